"""`homelab fence`."""

import sys
from pathlib import Path

import click

from homelab_tools.cli import runs
from homelab_tools.cli.common import Command, flag, inventory_option, load


@click.command("fence", cls=Command, example="homelab fence x99-4")
@click.argument("machine")
@inventory_option
@flag("-y --yes", "Do not ask: you have made sure that the machine is off.")
@runs.dry_option
def command(machine: str, inventory: Path, yes: bool, dry: bool) -> None:
    """Move the pods of a machine that is off to other nodes.

    It refuses while any machine still reaches MACHINE. When MACHINE has restarted, it gets pods
    again without a command.
    """
    from homelab_tools.fence.by_hand import fence
    from homelab_tools.screens.terminal import Terminal

    fence(load(inventory), machine, Terminal(sys.stdout, sys.stderr), yes, dry)
