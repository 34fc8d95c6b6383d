"""The repository of all machines' volumes. One control plane thins and tests it."""

from __future__ import annotations

import subprocess
import time
from collections.abc import Callable
from datetime import UTC, datetime
from functools import cache
from operator import attrgetter

from . import Failure
from .restic import Restic
from .settings import Settings
from .volume_sites import Owner
from .volume_snapshots import CONSISTENT, IN_USE, LEFTOVER, Copy, copies, to_forget

PARTS = 8  # so many weekly drills read all data once
WHOLE = 20e9  # up to so many bytes in the volumes, each drill reads all
LOCKED = "repository is already locked"
PAUSES_S = (0, 5, 15, 40, 60, 180, 300)


def thin(settings: Settings) -> None:
    """Delete old snapshots that were made while pods wrote. The others wait for a drill."""
    restic = Restic(settings.volumes_repository)
    old = to_forget(copies(restic.snapshots(), settings), datetime.now(UTC))
    try:
        _delete(restic, [one.id for one in old if IN_USE in one.tags])
    except Failure as failure:
        if LOCKED not in str(failure):
            raise
        print("a backup of volumes still runs, so old snapshots wait for the next time")


def drill(settings: Settings) -> None:
    """Check the repository, and read the newest snapshot of one claim: each week another one.

    Then delete the old snapshots of what was read: newer ones may all share a damaged pack.
    """
    restic, week = Restic(settings.volumes_repository), int(time.time() // (7 * 86400))
    found = of_site(settings, restic)
    empty_first = sorted(found, key=lambda copy: copy.bytes != 0)  # reading these proves nothing
    newest = {copy.claim: copy for copy in empty_first if copy.kind == CONSISTENT}
    small = sum(map(size_of(restic), newest.values())) <= WHOLE
    part = "100%" if small else f"{week % PARTS + 1}/{PARTS}"
    when_unlocked(restic, lambda: restic.check(part))
    if not newest:
        if any(copy.kind != LEFTOVER for copy in found):
            raise Failure("no volume has a consistent backup: see journalctl -u homelab-volumes")
        print("the volumes' repository is intact, and has no snapshot of this site's volumes")
        return
    copy = newest[sorted(newest)[week % len(newest)]]
    read_back(restic, copy.snapshot.id)
    print(f"read {part} of the volumes' repository, and {copy.claim} of {copy.snapshot.short_id}")
    same = attrgetter("snapshot.host", "folder", "series", "kind")
    old = to_forget((one for one in found if small or same(one) == same(copy)), datetime.now(UTC))
    _delete(restic, [one.id for one in old])


def _delete(restic: Restic, ids: list[str]) -> None:
    """A backup may take the lock between the two steps, and the first can't be repeated."""
    if ids:
        when_unlocked(restic, lambda: restic.forget(ids, prune=False))
        when_unlocked(restic, restic.prune)


def of_site(settings: Settings, restic: Restic) -> list[Copy]:
    """The snapshots that count as this site's backups."""
    found = copies(restic.snapshots(), settings)
    own = {copy.folder for copy in found if copy.owner is Owner.THIS}
    return [
        copy
        for copy in found
        if copy.owner is not Owner.OTHER and (copy.owner is not Owner.UNSURE or copy.folder in own)
    ]


def read_back(restic: Restic, snapshot: str) -> None:
    """Read all files of a snapshot from the server; restic compares each part with its hash."""
    done = subprocess.run(
        restic.command("--no-lock", "dump", snapshot, "/"), env=restic.environment(restic.password),
        stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
        encoding="utf-8", errors="replace",
    )  # fmt: skip
    if done.returncode:
        raise Failure(f"snapshot {snapshot[:8]} can't be read: {done.stderr.strip()[-2000:]}")
    try:
        # dump ends with 0 at a folder that it can't read: sendTrees in internal/dump/common.go
        restic.size(snapshot)
    except Failure as failure:
        raise Failure(f"snapshot {snapshot[:8]} can't be read: {failure}") from None


def size_of(restic: Restic) -> Callable[[Copy], int]:
    """Asks restic only about snapshots that have no tag for it, and only once."""
    return cache(lambda copy: restic.size(copy.snapshot.id) if copy.bytes is None else copy.bytes)


def when_unlocked(restic: Restic, work: Callable[[], None]) -> None:
    """Backups and thinning lock each other out. restic 0.14 has no --retry-lock."""
    for pause in PAUSES_S:
        try:
            return work()
        except Failure as failure:
            if LOCKED not in str(failure):
                raise
        time.sleep(pause)
        restic.unlock()
    return work()
