"""The commands that are nox sessions too, and need no file of their own."""

from __future__ import annotations

from argparse import Namespace
from collections.abc import Callable
from importlib import import_module
from pathlib import Path
from typing import Any

import click

from homelab_tools import sudo
from homelab_tools.cli.common import TYPED, Decorator, Tool, flag, options, value
from homelab_tools.cli.common import inventory_option as inventory

CNIS = ("cilium", "calico", "bridge")
PATH = click.Path(readable=False, path_type=Path)
TOOLS: dict[str, click.Command] = {}
cni_option = value("--cni", CNIS, "Override the inventory's CNI; bridge builds in half the time.")
_json = flag("--json", "Print JSON, for a script.")


def _add(
    name: str, module: str, text: str, example: str, *parameters: Decorator,
    before: Callable[[Namespace], object] = lambda given: None, **settings: Any,
) -> None:  # fmt: skip
    """The command calls ``start`` of the module, whose import would slow down --help."""

    def run(given: Namespace) -> Any:
        before(given)
        return import_module(f"homelab_tools.{module}").start(given)

    declare = click.command(name, Tool, help=text, example=f"homelab {name}{example}", **settings)
    TOOLS[name] = declare(options(*parameters)(run))


def _become_root(given: Namespace) -> None:
    ctx = click.get_current_context()
    sudo.become_root("homelab_tools.cli", [str(ctx.command.name), *ctx.meta[TYPED]])


def _check_switch(given: Namespace) -> None:
    if given.dry + given.apply + given.cables > 1:
        raise click.UsageError("choose one of --dry, --apply and --cables")
    if given.json and given.apply:
        why = "--apply prints its progress, so it has no --json"
        raise click.UsageError(f"{why}: leave one of them out")


# fmt: off
_add("check", "check", "Show the inventory, or all of its errors.", " --all",
     flag("--all", "Also list every machine, bond, port, forward and version."), _json, inventory,
     before=lambda given: setattr(given, "inventory", [given.inventory]))
_add("lock", "relock", "Look up versions and checksums, and write the lock file.", " --check",
     flag("--check", "Write nothing; the exit code is not 0 if the lock file would change."),
     _json, inventory)
_add("prepare", "prepare", "Give the SSH user sudo without a password.\n\nMACHINE: default: all.",
     " x99-4", click.argument("machine", nargs=-1), inventory)
_add("network", "report.show", "Check the bonds of all machines.", "", _json, inventory,
     before=lambda given: import_module("gevent.monkey").patch_all())  # see report/__main__.py
_add("wake", "wake",
     "Switch all machines on, and wait for the cluster.\n\nIf a machine stays silent and has a "
     "verified power switch, it asks whether to cut and restore its power.", "", inventory)
_add("switch", "switch.__main__", "Compare the switch with the inventory, or change it.",
     " --machine x99-4 --apply",
     value("--machine", "NAME", "Only the ports of this machine."),
     flag("--plain",
          "Take the ports out of their LACP groups to install Debian; contacts no machine."),
     flag("--dry", "Only compare; that is the default."),
     flag("--apply", "Change the switch, test it, save it."),
     flag("--cables", "Check each NIC's port by LLDP."),
     flag("--json", "Print JSON, for a script; not with --apply."), inventory, check=_check_switch)
_add("router", "router", "Show the router's settings, or test them from outside.",
     " --probe home.example.org",
     value("--probe", "ADDRESS", "Scan the router's public name or address; this needs root."),
     _json, inventory, before=lambda given: _become_root(given) if given.probe else None)
_add("bundle", "bundle", "Collect all artefacts, for an air-gapped cluster.", " --into /srv/bundle",
     value("--into", "FOLDER", "The bundle's folder.", Path),
     value("--from base", "BASE", "A mirror's URL or another bundle's folder; default: upstream."),
     flag("--verify", "Only verify, fetch nothing."),
     flag("--full", "Hash unchanged files again, too."), inventory)
_add("controller", "new_controller",
     "Get the inventory and its files back from the backup. No file is overwritten.\n\n"
     "REPOSITORY: as backup.repository in the inventory.\n\nCREDENTIALS: your copy of restic.env.",
     " sftp:backup@nas:/srv/homelab restic.env --ssh-key backup",
     click.argument("repository"), click.argument("credentials", type=PATH),
     value("--ssh-key", "FILE", "For sftp: your copy of backup.ssh_key.", Path),
     value("--snapshot", "ID", "The backup; default: the newest one."))
_add("rehearse", "lab.rehearse", "Test an upgrade in the lab, and measure the downtime.",
     " --kubernetes 1.37.2",
     value("--kubernetes", "VERSION", "For example 1.37.2.", required=True),
     flag("--keep", "Keep the lab after a success, too."), cni_option, inventory,
     before=_become_root)
# fmt: on
