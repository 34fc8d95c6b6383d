"""The cluster and each claim have a young backup in the repository."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta

from deploys.backup.timers import VOLUMES
from deploys.backup.volumes.coverage import uncovered
from deploys.notify.drift import HOUR, describe_age
from facts.view import View
from facts.volume_ages import Dated
from homelab.drift.finding import CLUSTER, Finding

OLDEST = timedelta(days=1)  # there are four backups a day


def findings(view: View) -> Iterator[Finding]:
    """Folders and snapshots that could not be read are reported as unknown, and not here."""
    snapshots = view.cluster_fact(lambda facts: facts.snapshots.items if facts.snapshots else None)
    for observed in view.machines:
        read = observed.facts.volumes
        for folder in (read.items or ()) if read else ():
            if folder.leftover:
                wanted = "a PersistentVolume"
                yield Finding("backup.leftover", observed.name, folder.folder, wanted, "none")
            elif not folder.good:
                actual = "a new or emptied folder"
                yield Finding("backup.claim-empty", observed.name, folder.claim, "its data", actual)
            elif snapshots is not None:
                yield from _too_old(view.now, observed.name, folder, snapshots)


def _too_old(
    now: datetime, machine: str, folder: Dated, snapshots: Sequence[Dated]
) -> Iterator[Finding]:
    """A folder that is new, or was just restored, has time until its first night is over."""
    times = [
        snapshot.time
        for snapshot in snapshots
        if snapshot.good and (snapshot.machine, snapshot.folder) == (machine, folder.folder)
    ]
    if all(abs(now - time) > VOLUMES.oldest for time in (folder.time, *times)):
        wanted = f"a backup at most {VOLUMES.oldest // HOUR} hours old"
        actual = describe_age(now, max(times, default=None))
        yield Finding("backup.claim-old", machine, folder.claim, wanted, actual)


def cluster_findings(view: View) -> Iterator[Finding]:
    """The cluster has a backup that is not older than a day."""
    read = view.cluster_fact(lambda facts: facts.backup)
    if read is None or read.unread or (read.newest and abs(view.now - read.newest) <= OLDEST):
        return
    age = describe_age(view.now, read.newest)
    yield Finding("backup.old", CLUSTER, "newest", "at most 24 hours old", age)


def coverage_findings(view: View) -> Iterator[Finding]:
    """Yield one finding for what the backup leaves out in Ceph, and one for each other PVC."""
    volumes = view.cluster_fact(lambda facts: facts.storage.volumes if facts.storage else None)
    if view.site.backup is None:
        return
    volumes = volumes or {}
    left_out = uncovered(view.site, volumes)
    named = view.cluster_fact(lambda facts: facts.ceph.unsaved if facts.ceph else None) or ()
    unsaved = [claim for claim in named if claim in left_out or claim not in volumes]
    if unsaved and view.site.backup.volumes:
        actual = f"none of {', '.join(unsaved)}"
        yield Finding("ceph.no-backup", CLUSTER, "volumes", "a backup", actual)
    for claim in left_out:
        if not view.site.backup.volumes:
            why = "the backup has volumes=False"
        elif claim in named:
            continue
        elif name := volumes[claim]["spec"].get("storageClassName"):
            why = f"its volume has the StorageClass {name}"
        else:
            why = "its volume has no StorageClass"
        yield Finding("backup.claim-uncovered", CLUSTER, claim, "a backup", f"none: {why}")


OF_MACHINE = ()
OF_CLUSTER = (cluster_findings, findings, coverage_findings)
