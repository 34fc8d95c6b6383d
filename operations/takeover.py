"""The check that another keepalived can take the VIP, before its holder gives it up.

A backup sends no adverts, so the holder can't know that there is one. The controller asks them.
"""

from __future__ import annotations

import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any

import gevent
from pyinfra import logger
from pyinfra.api import FunctionCommand
from pyinfra.api.exceptions import DeployError
from pyinfra.api.host import Host

from homelab import shell
from homelab.paths import HAPROXY_DOWN, VIP_CHECK
from operations.quiet import read_quietly

# After a boot, keepalived's check fails until the switch forwards, and until the ingress answers.
PATIENCE_S = 180
READY = "ready"
QUESTION = shell.script("operations/takeover.sh", down=HAPROXY_DOWN, check=VIP_CHECK, ready=READY)


def find_obstacles(holder: Host, vip: str, others: Sequence[Host]) -> list[str]:
    """Return why each of ``others`` can't take the VIP; nothing if one can, or none has to."""
    if f" {vip}/" not in read_quietly(holder, f"ip -4 -o address show to {vip}/32"):
        return []
    found = []
    for other in others:
        try:
            said = read_quietly(other, QUESTION).strip()
        except DeployError:
            said = "no answer"
        if said == READY:
            return []
        found.append(f"{other.name}: {said}")
    return found


@dataclass(frozen=True)
class Takeover:
    """``others``: the names of the machines that could take ``vip``."""

    vip: str
    others: tuple[str, ...]


def require_successor(takeover: Takeover | None) -> Iterator[FunctionCommand]:
    """Yield a command that fails if this machine holds the VIP, and no other can take it."""
    if takeover and takeover.others:
        yield FunctionCommand(_wait, [takeover.vip, takeover.others], {})


# pyinfra passes "state" and "host" by name, and then the result False means failure.
def _wait(state: Any, host: Any, vip: str, others: Sequence[str]) -> bool:
    end, hosts = time.monotonic() + PATIENCE_S, [state.inventory.get_host(one) for one in others]
    while obstacles := find_obstacles(host, vip, hosts):
        if time.monotonic() >= end:
            logger.error(
                f"{host.name} keeps the VIP {vip}, because no other machine can take it: "
                f"{'; '.join(obstacles)}.\n"
                "    on one of them: sudo systemctl start haproxy keepalived; then run this again\n"
                "    look on each: sudo journalctl -u keepalived -u haproxy -n 20"
            )
            return False
        gevent.sleep(1)
    return True
