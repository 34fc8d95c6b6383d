"""When the updates run, for how long, and how old their last success may be."""

from __future__ import annotations

from datetime import timedelta

from homelab import paths
from homelab.documents.job import Job
from homelab.site import derived
from homelab.site.model import Machine, Site
from homelab.site.weekly import read_weekly
from operations.lock import HOLDER

UPDATES, TURNS = "homelab-updates", "homelab-updates-turns"
COMMANDS = paths.COMMANDS
FOLDER = "/etc/kubernetes/homelab/updates"  # a reset deletes it, and so stops the updates
HEADER = f"{FOLDER}/authorization"


def command(name: str) -> str:
    """The path of the program that the service runs."""
    return f"{COMMANDS}/{name.removeprefix('homelab-')}"


def jobs(site: Site, machine: Machine) -> tuple[Job, ...]:
    """Those that ``machine`` has. A deploy that is refused prints a command's last word."""
    window = read_weekly(site.updates or "")
    if window is None:
        return ()
    updates = Job(
        UPDATES,
        "Install Debian's updates on this machine, when it has the turn",
        f"{command(UPDATES)} {HOLDER}{UPDATES}@{machine.name}",
        f"OnCalendar={window.day} {window.begin}",
        limit=f"{window.minutes}min 3h",
        again="5min",
        oldest=timedelta(days=8),
        shared=False,
        unit_lines=f"ConditionPathExists={HEADER}",
    )
    turns = Job(
        TURNS,
        "Let one machine at a time install Debian's updates",
        f"{command(TURNS)} {HOLDER}{TURNS}@{machine.name}",
        "OnActiveSec=30s\nOnUnitInactiveSec=2min\nAccuracySec=10s",
        limit=f"1h {2 * site.timings.gate_s}s",
        again="2min",
        oldest=timedelta(days=3),
        tries=5,
    )
    return (updates, turns) if machine in derived.control_planes(site) else (updates,)
