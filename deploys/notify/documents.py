"""Notifications of a machine: about failed jobs and Prometheus' alerts, and when drift no longer
reads it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import timedelta

from deploys.certificates.documents import renewal, serving
from homelab.documents import job
from homelab.documents.document import Document, Layer
from homelab.documents.job import UNITS, Job
from homelab.documents.text import header, unit
from homelab.site.model import Site

RECEIVER = "/etc/kubernetes/homelab/notify"  # curl's options, from the controller
PROGRAM = "/usr/local/lib/homelab/notify"
DRIFT, ALERTS, WORKERS = "homelab-watch-drift", "homelab-watch-alerts", "homelab-watch-workers"
_BACKUP = ("homelab-backup", "homelab-drill")
_VOLUMES = ("homelab-volumes", "homelab-volumes-drill", "homelab-ceph-volumes")


def program(watcher: str) -> str:
    """The path of the program that the service runs."""
    return f"/usr/local/lib/homelab/{watcher.removeprefix('homelab-')}"


def notify(
    site: Site, script: str, watchers: Mapping[str, str], services: Sequence[str] | None = None
) -> Layer:
    """The layer of the programs, and a drop-in for each service whose failure is reported.

    ``script``: shell of the program that reports a failure. ``watchers``: shell of those of
    :data:`WATCHERS` that the machine runs (:mod:`deploys.notify.steps`).
    """
    if services is None:
        services = (renewal.NAME, *(_BACKUP if site.backup else ()), *watchers)
    documents = [
        Document(_drop_in(name), unit(site, "notify", DROP_IN.format(name=name)))
        for name in services
        if site.notify
    ]
    scripts = {PROGRAM: script} if documents else {}
    scripts |= {program(name): text for name, text in watchers.items()}
    for path, text in scripts.items():
        documents.append(Document(path, f"#!/bin/sh\n{header(site, 'notify')}{text}", mode=0o755))
    own = [JOBS[name] for name in watchers]
    others = [watcher for watcher in JOBS.values() if watcher not in own]
    wanted = {document.path for document in documents} | ({RECEIVER} if site.notify else set())
    known = dict.fromkeys((*_ALL, *map(_drop_in, services)))
    return Layer(
        "notify",
        (*documents, *job.documents(site, own)),
        activate=f"set -e\n{job.stop(others)}{job.start(own)}",
        absent=(*(path for path in known if path not in wanted), *job.paths(others)),
        units=job.timers(own),
    )


def _drop_in(service: str) -> str:
    return f"{UNITS}/{service}.service.d/notify.conf"


# Each service's description, the pause after a failure, and when it runs. Drift has a day to log in
# after a boot and after a deploy.
WATCHERS = {
    DRIFT: ("Check that drift still reads this machine", "10min",
            "OnActiveSec=1d\nOnUnitActiveSec=6h\nRandomizedDelaySec=30min"),
    ALERTS: ("Send Prometheus' new alerts", "1min", "OnActiveSec=2min\nOnUnitActiveSec=2min"),
    WORKERS: ("Send the workers' notifications", "10min", "OnActiveSec=5min\nOnUnitActiveSec=5min"),
}  # fmt: skip


def _watcher(name: str, command: str, what: str, again: str, when: str) -> Job:
    return Job(name, what, command, when, limit="15min", again=again, oldest=timedelta(days=3))


JOBS = {name: _watcher(name, program(name), *rest) for name, rest in WATCHERS.items()}
_SERVICES = (renewal.NAME, serving.JOB.name, *_BACKUP, *_VOLUMES, *WATCHERS)
_ALL = (RECEIVER, PROGRAM, *map(program, WATCHERS), *map(_drop_in, _SERVICES))

# Not OnFailure=: systemd 252 starts that unit only after the last automatic restart, and these
# services are restarted without a limit.
DROP_IN = f"""
[Service]
# With the machine's own mounts, because a service may hide /etc/kubernetes from itself.
ExecStopPost=-/usr/bin/nsenter --target 1 --mount {PROGRAM} {{name}}
# an API or a receiver that does not answer takes more than the default of 90 seconds
TimeoutStopSec=5min
"""

# Released names, which programs of users may import.
_ANY = _watcher("{name}", "{program}", "{what}", "{again}", "{when}")
SERVICE, TIMER = _ANY.service + DROP_IN, _ANY.timer
