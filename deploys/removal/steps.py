"""Change the control planes' lists, and tell the owner what to do if a dead machine returns."""

from __future__ import annotations

import shlex
from pathlib import Path

from pyinfra import logger

from deploys.removal import operations
from deploys.removal.documents import WIPE
from deploys.removal.ledger import Ledger
from deploys.removal.reading import secrets_of
from homelab.hints import hint
from homelab.site import derived
from homelab.site.model import Machine, Site
from operations.run import Run


def set_lists(name: str, run: Run, plane: Machine, wanted: Ledger) -> None:
    """Plan the step ``name``, if the control plane has other lists than ``wanted``."""
    secrets = secrets_of(run)
    present = secrets.machines[plane.name].ledger.files
    add = {file: secrets.fetch(h) for file, h in wanted.files.items() if file not in present}
    delete = sorted(present.keys() - wanted.files.keys())
    if add or delete:
        operations.change_lists(name=name, add=lambda: add, delete=delete)


def disclose(run: Run, plane: Machine, dead: Machine, speaks: bool) -> None:
    """Let a control plane tell ``dead`` of its removal when it returns."""
    wanted = secrets_of(run).known.without(dead.name)
    if speaks:
        logger.warning(on_return(run.site, dead, dead.name in wanted.disclosed.values()))
    set_lists(f"Leave: {dead.name} stops itself if it returns", run, plane, wanted)


def wipe_command(site: Site, machine: Machine) -> str:
    """Return the command that wipes a removed machine, whatever the inventory says by then.

    ``reset --machine`` would not find a machine that was deleted there, and would wipe a successor
    that has its name. An undeclared machine probably has the login of the others.
    """
    login = machine if machine in site.machines else derived.control_planes(site)[0]
    words = ["-i", str(Path(login.ssh_key).expanduser())] if login.ssh_key else []
    if login.ssh_port != 22:
        words += ["-p", str(login.ssh_port)]
    if login.ssh_host_key == "ignore":
        words += ["-oStrictHostKeyChecking=no", "-oUserKnownHostsFile=/dev/null"]
    sudo = ["sudo"] if login.ssh_user != "root" else []
    return shlex.join(["ssh", *words, f"{login.ssh_user}@{machine.address}", *sudo, WIPE])


def on_return(site: Site, machine: Machine, has_secret: bool) -> str:
    name = machine.name
    if has_secret:
        return (
            f"if {name} comes back, it stops its services by itself. Then wipe it: "
            f"{wipe_command(site, machine)}"
        )
    return (
        f"if {name} comes back, it may take the VIP, join again and write backups, because no "
        "deploy has prepared it to notice its removal. Erase its disk before you connect it. Or, "
        "while the inventory declares it and no successor has its name, wipe it: "
        f"{hint('reset', machine=name, without_backup=name)}"
    )
