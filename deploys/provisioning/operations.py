"""The steps of an installation. Each begins anew: the choice of the boxes is made before."""

from __future__ import annotations

import json
import subprocess
import time
from collections.abc import Generator
from dataclasses import asdict
from pathlib import Path

from paramiko import SSHException
from pyinfra import logger
from pyinfra.api import FunctionCommand, StringCommand, operation
from pyinfra.api.host import Host
from pyinfra.api.state import State

from deploys.provisioning import program
from deploys.provisioning.programs.install import Job
from homelab import presence
from operations import connection
from operations.contact import POWER
from operations.login import Login
from operations.remote import run_script
from operations.step import step_script

STEP_S = 1800
Commands = Generator[StringCommand | FunctionCommand]


@operation()
def set_clock() -> Commands:
    """To the controller's time. A board without a working clock only keeps it until it boots."""
    yield StringCommand(f"date --set=@{time.time():.0f} && {{ hwclock --systohc --utc || :; }}")


@operation()
def step(which: str, job: Job) -> Commands:
    """A step of ``programs/install.py``."""
    yield FunctionCommand(_step, [which, job], {})


@operation()
def configure(job: Job, port: int) -> Commands:
    """Make the machine's own files, and pin its new host key on the controller."""
    yield FunctionCommand(_configure, [job, port], {})


@operation()
def reboot() -> Commands:
    """A moment later, so that this command can answer."""
    yield StringCommand("systemd-run --on-active=2 --timer-property=AccuracySec=1 systemctl reboot")


def _run(host: Host, which: str, job: Job) -> str | None:
    """The step's output; None if it has failed, which is logged with its cause."""
    script = step_script(program.command("install", which, json.dumps(asdict(job))))
    try:
        done, output = run_script(host, script, STEP_S, as_root=False)
        why = output.stderr
    except (OSError, SSHException) as error:
        done, why = False, repr(error)
    if done:
        return output.stdout
    lost = f"lost the SSH connection. {POWER}"
    logger.error(f"{host.name}: {lost if connection.is_lost(host) else why}")
    return None


# pyinfra passes "state" and "host" by name, and then the result False means failure.
def _step(state: State, host: Host, which: str, job: Job) -> bool:
    return _run(host, which, job) is not None


def _configure(state: State, host: Host, job: Job, port: int) -> bool:
    if (key := _run(host, "configure", job)) is None:
        return False
    try:
        pin(job, port, " ".join(key.split()[:2]))
    except (OSError, SSHException, subprocess.CalledProcessError) as error:
        logger.error(f"{host.name}: its host key can't be saved: {error}")
        return False
    return True


def pin(job: Job, port: int, key: str) -> None:
    """Replace the host keys of the machine's address, in the file that the deploy reads."""
    settings = Login(job.address, job.user, port).settings()
    file = Path(settings.known_hosts()[0] if settings else "~/.ssh/known_hosts").expanduser()
    # With a key for its first address, the deploy would go there: groups.ssh_address.
    addresses = filter(None, (job.address, job.first_address))
    names = [address if port == 22 else f"[{address}]:{port}" for address in addresses]
    file.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    for name in names if presence.is_file(file) else ():
        subprocess.run(["ssh-keygen", "-R", name, "-f", file], capture_output=True, check=True)
    lacks_newline = presence.is_file(file) and file.read_bytes()[-1:] not in (b"", b"\n")
    with file.open("a") as end:
        end.write("\n" * lacks_newline + f"{names[0]} {key}\n")
