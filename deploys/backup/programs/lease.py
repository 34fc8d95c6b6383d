"""The timers of all control planes start a backup, and a Lease lets one of them make it."""

from __future__ import annotations

import json
import os
import time
from datetime import UTC, datetime

from . import plane
from .settings import Settings

NAME = "homelab-backup"
SECONDS = 5 * 3600  # until shortly before the next round
OPTIONS = ("--request-timeout=20s", "--namespace=kube-system")


def started_by_timer(settings: Settings) -> bool:
    """Whether this is the first start after the timer has just fired. In doubt, it is not.

    systemd gives TRIGGER_UNIT to later starts by hand too. A persistent timer touches its stamp.
    """
    stamp = settings.timer_stamps / f"stamp-{os.environ.get('TRIGGER_UNIT')}"
    if not stamp.exists():
        return False
    fired, seen = stamp.stat().st_mtime, settings.run / f"{NAME}.fired"
    first = not seen.exists() or seen.read_text() != str(fired)
    seen.write_text(str(fired))
    return first and abs(time.time() - fired) < 20


def take(settings: Settings) -> str:
    """The machine whose turn it is. Of two that write together, the API server accepts one."""
    kubectl, now = (*settings.kubectl, *OPTIONS), datetime.now(UTC)
    lease = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": NAME}}
    found = json.loads(
        plane.run(*kubectl, "get", "lease", NAME, "--ignore-not-found", "-ojson") or "{}"
    )
    if found and (holder := found["spec"]["holderIdentity"]) != settings.machine:
        age = now - datetime.fromisoformat(found["spec"]["renewTime"])
        if abs(age.total_seconds()) < SECONDS:  # a wrong clock may have dated it in the future
            return str(holder)
    spec = {
        "holderIdentity": settings.machine,
        "leaseDurationSeconds": SECONDS,
        "renewTime": f"{now:%FT%T.%fZ}",
    }
    text = json.dumps({**lease, **found, "spec": spec})
    plane.run(*kubectl, "replace" if found else "create", "-f", "-", stdin=text)
    return settings.machine


def give_up(settings: Settings) -> None:
    """Let another control plane try."""
    plane.succeeds(*settings.kubectl, *OPTIONS, "delete", "lease", NAME)
