"""`homelab drill`."""

from __future__ import annotations

import signal
import sys
from pathlib import Path
from typing import Any

import click

from homelab_tools.cli import runs
from homelab_tools.cli.common import Command, flag, inventory_option, json_option, load, value

FAULTS = ("vip", "api", "reboot", "plug")
EXAMPLE = """homelab drill
homelab drill plug --machine x99-2
homelab drill reboot --url https://example.home.internal"""


@click.command("drill", cls=Command, example=EXAMPLE)
@click.argument("faults", nargs=-1, type=click.Choice(FAULTS), metavar="[FAULT]...")
@value("--machine", "MACHINE", "For api, reboot, plug. Default: VIP's holder.")
@flag("--switch", "For plug: use the machine's power switch, and verify it for fencing.")
@value("--url", "URL", "Also measure this application. May be repeated.", multiple=True)
@value("--ca", "FILE", "For --url: also trust this CA. Default: .homelab/CLUSTER/home.crt.", Path)
@click.option(
    "--html",
    type=click.Path(dir_okay=False, readable=False, writable=True, path_type=Path),
    help="The report. Default: .homelab/CLUSTER/drill-TIME.html.",
)
@value(
    "--wait",
    "SECONDS",
    "How long to wait for a machine to come back. Default: 900.",
    click.IntRange(10, 1800),
    default=900,
)
@inventory_option
@runs.yes_option
@runs.dry_option
@json_option
def command(inventory: Path, as_json: bool, **given: Any) -> int:
    """Run a failover test on your cluster, and measure the downtime.

    \b
      vip     the VIP moves to another machine
      api     an API server is paused for ten seconds
      reboot  a machine reboots
      plug    you pull a machine's power plug

    Default: vip api. It refuses an unhealthy cluster, and asks before each fault. This is not
    the restore test of the backups.

    Exit codes: 0 passed; 2 a target was missed, or something is not back; 1 refused or stopped.
    """
    from homelab_tools.drill import report as forms
    from homelab_tools.drill.run import Drill, Request
    from homelab_tools.screens.terminal import Terminal

    site = load(inventory)
    for number in (signal.SIGTERM, signal.SIGHUP):  # as Ctrl-C, which undoes the fault
        if signal.getsignal(number) == signal.SIG_DFL:  # nohup has its own
            signal.signal(number, signal.default_int_handler)
    terminal = Terminal(sys.stderr if as_json else sys.stdout, sys.stderr)
    report = Drill(site, Request(**given), terminal).run()
    terminal.say(report.verdict.strip(), "bold", err=bool(report.code))
    if report.page:
        terminal.say(f"The timelines: {report.page}")
    if as_json:
        click.echo(forms.as_json(report))
    return report.code
