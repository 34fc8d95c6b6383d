"""The gate against two holders of the VIP.

The API answers on the VIP in that state too, and a holder that gets no adverts can't know of the
other one. So the controller asks every machine.
"""

from __future__ import annotations

import time
from collections.abc import Generator, Iterable
from typing import Any

import gevent
from gevent.util import wrap_errors
from pyinfra import host, inventory, logger, state
from pyinfra.api import FunctionCommand, operation
from pyinfra.api.exceptions import DeployError
from pyinfra.api.host import Host

from operations import gate
from operations.effects import noted_in
from operations.quiet import read_quietly

SECONDS = 30  # during a move two machines have the VIP for one advert at most


def address_command(vip: str) -> str:
    """Shell that prints a line if the machine has the VIP, on any interface."""
    return f"ip -4 -o address show to {vip}/32"


def find_problem(hosts: Iterable[Host], vip: str) -> str:
    """The holders if there are several, or why a machine could not be asked; otherwise ""."""
    # All at once, so that the answers are of the same moment.
    ask = wrap_errors(Exception, read_quietly)
    jobs = {h.name: gevent.spawn(ask, h, address_command(vip)) for h in hosts}
    holders = []
    for name, answer in [(name, job.get()) for name, job in jobs.items()]:
        if isinstance(answer, DeployError):
            return f"the holders of {vip} are not known: {answer}"
        if isinstance(answer, Exception):
            raise answer
        if f" {vip}/" in answer:
            holders.append(name)
    return _several(holders, vip)


def _several(holders: list[str], vip: str) -> str:
    return f"{' and '.join(sorted(holders))} hold {vip}" if len(holders) > 1 else ""


@noted_in(gate.STEPS)
@operation()
def require_one_holder(vip: str, speaker: str, surveyed: list[str]) -> Generator[FunctionCommand]:
    """Fail if several machines still hold the VIP after :data:`SECONDS`; changes nothing.

    Call it on every machine, so that it follows their earlier steps. Only ``speaker`` asks. The
    plan takes the holders that the preflight has ``surveyed``, which saves a round trip.
    """
    problem = host.name == speaker and (
        find_problem(inventory.get_active_hosts(), vip)
        if state.is_executing
        else _several(surveyed, vip)
    )
    if not problem:
        host.noop("no second holder of the VIP")
        return
    if not state.is_executing:
        logger.warning(f"{problem}: the run fails unless its changes repair that")
    yield FunctionCommand(_wait, [vip, SECONDS], {})


# pyinfra passes "state" and "host" by name, and then the result False means failure.
def _wait(state: Any, host: Any, vip: str, seconds: int) -> bool:
    end = time.monotonic() + seconds
    while problem := find_problem(state.inventory.get_active_hosts(), vip):
        if time.monotonic() >= end:
            logger.error(
                f'health check "one holder of the VIP": not passed within {seconds} s: '
                f"{problem}.\n"
                "Connections to the API fail at random while it has two holders. A packet filter "
                "or the switch drops VRRP (IP protocol 112), or somebody added the address.\n"
                "    look on each: sudo nft list ruleset; sudo journalctl -u keepalived -n 20"
            )
            return False
        gevent.sleep(1)
    return True
