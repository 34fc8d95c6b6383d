"""`homelab status`."""

from __future__ import annotations

import shutil
import sys
from datetime import UTC, datetime
from pathlib import Path

import click

from homelab_tools.cli.common import Command, flag, inventory_option, json_option, load, value
from homelab_tools.exits import Exit


@click.command("status", cls=Command, example="homelab status")
@inventory_option
@json_option
@flag("--all everything", "Every machine, and no line is cut.")
@value(
    "--wait",
    "SECONDS",
    "For each machine's login, and again for its answers. Default: 2.",
    click.IntRange(1, 600),
    default=2,
)
def command(inventory: Path, as_json: bool, everything: bool, wait: int) -> int:
    """Show the health of the cluster on one screen.

    Exit codes: 0 healthy; 2 something is wrong or unknown; 1 no machine answers.
    """
    from homelab_tools.status import screen
    from homelab_tools.status.judge import judge
    from homelab_tools.status.read import read

    site = load(inventory)
    seen = read(site, wait)
    status = judge(site, seen, datetime.now(UTC))
    width = shutil.get_terminal_size().columns if sys.stdout.isatty() else sys.maxsize
    shown = [screen.as_json(status)] if as_json else screen.lines(status, width, everything)
    click.echo("\n".join(shown))
    if all(machine.silent for machine in seen.values()):
        return Exit.FAILED
    return Exit.OK if status.healthy else Exit.FOUND
