"""A job is a program that a timer runs: with a time limit, a retry, and two stamps for drift."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import timedelta

from homelab.documents.document import Document
from homelab.documents.text import enable_unit, unit
from homelab.paths import REMOVAL_SERVICE, REMOVED
from homelab.site.model import Site

UNITS = "/etc/systemd/system"
# NAME.done has the time of the last success, or of the installation. NAME.failed has that of the
# first failure since then. systemd itself forgets both at a reboot.
STAMPS = "/var/lib/homelab/jobs"
NO_RETRY = 75  # exit code of a failure that only the timer's next run should try again
# system.slice goes before all pods, also before etcd, and Nice= counts only within a cgroup:
# sched(7), "The nice value and group scheduling". A slice without a file has the default weight.
# With that, busy pods keep over 80 % of twelve threads during a job, but less than half of two.
SLICE = "homelab.slice"
ON_CONTROL_PLANE = "ConditionPathExists=/etc/kubernetes/admin.conf"
UNLESS_REMOVED = f"After={REMOVAL_SERVICE}\nConditionPathExists=!{REMOVED}"  # see deploys/removal
_STAMP = (
    f"mkdir -p {STAMPS}; if [ $$SERVICE_RESULT = success ]; "
    "then touch $$0.done; rm -f $$0.failed; else : >>$$0.failed; fi"
)


@dataclass(frozen=True)
class Job:
    """systemd.service(5) and systemd.timer(5) explain the lines and the spans of time."""

    name: str
    what: str
    command: str
    when: str  # lines of [Timer]
    limit: str  # of one try
    again: str  # the pause after a failure
    oldest: timedelta  # drift reports a last success that is older
    tries: int = 3  # failures in a row until a notification: a NAS that restarts needs none
    shared: bool = True  # all control planes do the same, so one notification is enough
    unit_lines: str = ON_CONTROL_PLANE
    service_lines: str = ""

    @property
    def service(self) -> str:
        return f"""\
[Unit]
Description={self.what}
{self.unit_lines}
{UNLESS_REMOVED}

[Service]
Type=oneshot
Slice={SLICE}
ExecStart={self.command}
TimeoutStartSec={self.limit}
Restart=on-failure
RestartSec={self.again}
RestartPreventExitStatus={NO_RETRY}
Environment=NOTIFY_AFTER={self.tries} NOTIFY_SHARED={int(self.shared)}
{self.service_lines}
ExecStopPost=-/bin/sh -c '{_STAMP}' {STAMPS}/{self.name}
"""

    @property
    def timer(self) -> str:
        return f"""\
[Unit]
Description={self.what}

[Timer]
{self.when}

[Install]
WantedBy=timers.target
"""


def documents(site: Site, jobs: Sequence[Job]) -> tuple[Document, ...]:
    """The jobs' services and timers."""
    return tuple(
        Document(f"{UNITS}/{job.name}.{kind}", unit(site, "job", text))
        for job in jobs
        for kind, text in (("service", job.service), ("timer", job.timer))
    )


def timers(jobs: Sequence[Job]) -> tuple[str, ...]:
    """The units that must be enabled and active."""
    return tuple(f"{job.name}.timer" for job in jobs)


def start(jobs: Sequence[Job]) -> str:
    """Shell that starts the timers. A stamp that exists keeps its time."""
    if not jobs:
        return ""
    names = " ".join(timers(jobs))
    stamps = "".join(f": >>{STAMPS}/{job.name}.done\n" for job in jobs)
    return f"mkdir -p {STAMPS}\n{stamps}{enable_unit(names)}systemctl restart {names}\n"


def stop(jobs: Sequence[Job]) -> str:
    """Shell that ends jobs whose :func:`paths` were deleted, also those that wait for a retry."""
    if not jobs:
        return ""
    names = " ".join(f"{job.name}.{kind}" for kind in ("timer", "service") for job in jobs)
    lines = [f"systemctl {verb} {names} 2>/dev/null || :" for verb in ("stop", "reset-failed")]
    lines += [f"rm -f {STAMPS}/{job.name}.*" for job in jobs]
    return "\n".join([*lines, "systemctl daemon-reload\n"])


def paths(jobs: Sequence[Job]) -> tuple[str, ...]:
    """What must be absent on a machine without these jobs."""
    files = ("timers.target.wants/{}.timer", "{}.service", "{}.timer")
    return tuple(f"{UNITS}/{file.format(job.name)}" for job in jobs for file in files)
