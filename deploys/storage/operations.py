"""Let Ceph rest before the machines are switched off, and remove its layer."""

from __future__ import annotations

from collections.abc import Generator

from pyinfra import logger
from pyinfra.api import FunctionCommand, StringCommand, operation
from pyinfra.api.host import Host
from pyinfra.api.state import State

from deploys.backup.timers import CEPH_VOLUMES
from deploys.storage.documents import FILES, LAYER, POWER, RELINK, RESUME
from facts.layer import APPLIED
from operations.remote import run_script
from operations.step import step_script

TIMER = "homelab-ceph-not-off"
STILL_ON_S = 1200  # longer than all of `homelab off`


def rest_script() -> str:
    """Shell for a control plane. If the machines stay on, a timer undoes it."""
    return step_script(
        f"[ -e {POWER} ] || exit 0",  # no deploy has given Rook a disk yet
        f"systemctl stop {TIMER}.timer {TIMER}.service {RESUME} 2>/dev/null || :",
        f"systemctl stop {CEPH_VOLUMES.name} 2>/dev/null || :",  # its mounts outlive its pod
        f"systemd-run --quiet --collect --unit={TIMER} --on-active={STILL_ON_S} "
        f"--property=Restart=on-failure --property=RestartSec=10 {POWER} undo",
        f"{POWER} rest",
    )


@operation()
def rest() -> Generator[FunctionCommand]:
    """A failure is only a warning: a broken cluster must go off too."""
    yield FunctionCommand(_rest, [], {})


# pyinfra passes "state" and "host" by name.
def _rest(state: State, host: Host) -> None:
    done, output = run_script(host, rest_script())
    if not done:
        logger.warning(
            f"{host.name}: Ceph: {output.stderr}. The machines are switched off all the same; one "
            "that has a volume of Ceph mounted may hang, and lose its last writes"
        )


def remove_script() -> str:
    """With a link left, Rook would take a disk that its owner erases for another use."""
    rules, *others = FILES
    return step_script(
        f"systemctl disable --now {RESUME} 2>/dev/null || :",
        f"rm -f {rules}",
        f"[ ! -S /run/udev/control ] || {{ {RELINK}}}",
        f"rm -f {APPLIED}/{LAYER} {' '.join(others)}",
    )


@operation()
def remove() -> Generator[StringCommand]:
    """See :func:`remove_script`. Ceph keeps the disks that it has."""
    yield StringCommand(remove_script())
