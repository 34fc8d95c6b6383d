"""Change a machine's network over that same network: the change is on trial until it is proven.

The machine checks links, gateway and the like (``deploys/networking/programs/network_trial.sh``);
the controller proves by a new login that the machine can be reached. Without that login the machine
rolls the change back, even if the controller is dead.

The machine at the new address must have one of the host keys from before the change, because this
run goes on to send secrets there.
"""

from __future__ import annotations

import base64
import io
import re
import tarfile
import time
from collections.abc import Generator
from dataclasses import dataclass

import gevent
from paramiko import SSHException
from pyinfra import host, logger
from pyinfra.api import FunctionCommand, StringCommand, operation
from pyinfra.api.exceptions import PyinfraError
from pyinfra.api.host import Host
from pyinfra.api.state import State
from pyinfra.facts.server import Command

from deploys.networking.documents.probes import Probe
from deploys.networking.documents.trial import KEEP, SCRIPT
from facts.layer import APPLIED, Layers, differences
from homelab.documents.document import Layer
from operations import lock
from operations.host_key import Stranger, connect_again
from operations.remote import run_script

PACE_S = 1.0
BACK_S = 100  # to roll back: at most 60 s for the gateway, then a restart
LOGIN_S = 30  # a login on an emulated machine takes seconds


@dataclass(frozen=True)
class Trial:
    """A network to try. ``addresses``: where SSH may answer, the new address first."""

    layer: Layer
    names: tuple[str, ...]  # interfaces that it creates
    probes: tuple[Probe, ...]
    seconds: int
    addresses: tuple[str, ...]
    # shell for the kept network, and a text if it fails, in which {} is its output
    warnings: tuple[tuple[str, str], ...] = ()


def pack_trial(trial: Trial) -> str:
    """The input of ``network_trial.sh begin``, a base64 tar."""
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as archive:
        for document in trial.layer.documents:
            _add(archive, f"new{document.path}", document.text, document.mode)
        _add(archive, f"new{APPLIED}/{trial.layer.name}", trial.layer.record, 0o644)
        _add(archive, "names", "".join(f"{name}\n" for name in trial.names), 0o600)
        _add(archive, "activate", trial.layer.activate + "\n", 0o600)
        _add(archive, "keep", KEEP, 0o600)
        for number, probe in enumerate(trial.probes, start=1):
            _add(archive, f"probes/{number:02}", probe.text(), 0o600)
    return base64.encodebytes(buffer.getvalue()).decode()


def _add(archive: tarfile.TarFile, name: str, text: str, mode: int) -> None:
    content = text.encode()
    entry = tarfile.TarInfo(name)
    entry.size, entry.mode = len(content), mode
    archive.addfile(entry, io.BytesIO(content))


@operation()
def try_out(trial: Trial) -> Generator[StringCommand | FunctionCommand]:
    """Apply ``trial.layer``, and keep it if the machine and the controller can prove it.

    Else the step fails with the check that failed, and the machine restores its old network.

    .. code:: python

        network_trial.try_out(name="Network: bond and address, with rollback", trial=trial)
    """
    reasons = differences(trial.layer, host.get_fact(Layers, layers=[trial.layer])["network"])
    if not reasons:
        host.noop("the network is as declared")
        return
    host.log("; ".join(reasons[:4]) + ("; …" if len(reasons) > 4 else ""))
    keys = frozenset((host.get_fact(Command, "cat /etc/ssh/ssh_host_*_key.pub") or "").split())
    yield StringCommand(f"{SCRIPT} begin {trial.seconds}", _stdin=pack_trial(trial))
    yield FunctionCommand(prove_network, [trial, keys], {})


def prove_network(state: State, host: Host, trial: Trial, keys: frozenset[str]) -> bool:
    """Log in again and again until the trial has ended; confirm it when the machine is healthy.

    False, with the reason logged, if the network was rolled back. pyinfra uses the result of a
    function whose first arguments are ``state`` and ``host``; an exception would print a traceback.
    """
    began = time.monotonic()
    last_answer = ""
    while time.monotonic() - began < trial.seconds + BACK_S:
        for address in trial.addresses:
            # only a login at the new address proves the change; the old one may still answer
            command = "confirm" if address == trial.addresses[0] else "verdict"
            answer = ask_machine(host, address, f"{SCRIPT} {command}", keys)
            if answer is None:
                continue
            if answer.startswith(("confirmed", "rolled back")) and (
                reason := follow_address(host, address, keys)
            ):
                logger.error(f"{host.name}: network: {answer}, but {reason}. Run it again")
                return False
            if answer.startswith("confirmed"):
                host.log(f"kept: proven by a new login at {address}")
                _warn(host, trial)
                return True
            if answer.startswith("rolled back"):
                logger.error(describe_failure(host.name, answer))
                return False
            if answer != last_answer and answer.startswith("trial: waiting"):
                host.log(f"{answer} ({time.monotonic() - began:.0f} s)")
            last_answer = answer
        time.sleep(PACE_S)
    logger.error(
        f"{host.name}: network: no answer at {' or '.join(trial.addresses)}, though the "
        f"machine should have its old network back by now. Its last answer: "
        f"{last_answer or 'none'}. Look at its console (docs/network/bonding.md)"
    )
    return False


def _warn(host: Host, trial: Trial) -> None:
    for test, text in trial.warnings:
        passed, output = run_script(host, test)
        if not passed:
            logger.warning(f"{host.name}: {text.format(output.stdout.strip())}")


def describe_failure(name: str, verdict: str) -> str:
    """The machine's verdict as the deploy's last line."""
    reason = re.sub(r"^rolled back \S+: ", "", verdict)
    return (
        f"{name}: network: the change was rolled back, the old network is in force. "
        f"Failed: {reason}"
    )


def ask_machine(host: Host, address: str, command: str, keys: frozenset[str]) -> str | None:
    """The last output line of ``command`` by a new login; None if that fails."""
    try:
        with gevent.Timeout(LOGIN_S):
            connector = connect_again(host, address, keys)
            try:
                status, output = run_script(host, command, login=connector)
            finally:
                connector.disconnect()
    except Stranger as error:
        logger.warning(f"{host.name}: {error}")
        return None
    except (PyinfraError, SSHException, OSError, EOFError, gevent.Timeout) as error:
        logger.debug(f"{host.name}: {address}: {error}")
        return None
    lines = output.stdout.strip().splitlines()
    return (lines[-1] if lines else "") if status else None


def follow_address(host: Host, address: str, keys: frozenset[str]) -> str:
    """Use ``address`` for the rest of this run. Returns why that failed, or ""."""
    old = host.connector
    try:
        host.connector = connect_again(host, address, keys)
        lock.take_over(host)
    except (PyinfraError, SSHException, OSError, EOFError) as error:
        return str(error) or type(error).__name__
    finally:
        if host.connector is not old:
            old.disconnect()
    return ""
