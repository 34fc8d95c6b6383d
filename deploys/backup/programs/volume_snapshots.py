"""Which snapshot of a volume is restored, and which are deleted. Pure; tags: docs/formats.md."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from datetime import datetime, timedelta

from . import retention
from .restic import Snapshot

CONSISTENT, IN_USE, ANEW, REPLACED = "consistent", "in-use", "anew", "replaced"
CLAIM = re.compile(rf"(?:({ANEW}|{REPLACED})/)?([a-z0-9-]+/[a-z0-9.-]+)")
DAY = timedelta(days=1)


@dataclass(frozen=True)
class Copy:
    """A snapshot of one volume."""

    snapshot: Snapshot
    claim: str  # NAMESPACE/CLAIM
    folder: str
    kind: str
    bytes: int | None  # None if no tag says it
    series: int  # data that begins anew gets another number, and does not thin the old data

    @staticmethod
    def of(snapshot: Snapshot) -> Copy | None:
        """None for a snapshot of something else."""
        named = next(filter(None, map(CLAIM.fullmatch, snapshot.tags)), None)
        if not named or len(snapshot.paths) != 1:
            return None
        pairs = (re.fullmatch(r"(\w+)=([0-9]{1,30})", tag) for tag in snapshot.tags)
        numbers = {pair[1]: int(pair[2]) for pair in pairs if pair}
        kind = named[1] or (IN_USE if IN_USE in snapshot.tags else CONSISTENT)
        folder = snapshot.paths[0].rpartition("/")[2]
        return Copy(
            snapshot, named[2], folder, kind, numbers.get("bytes"), numbers.get("series", 0)
        )

    @property
    def time(self) -> datetime:
        return self.snapshot.time

    def to_json(self) -> dict[str, object]:
        return {
            "id": self.snapshot.id,
            "claim": self.claim,
            "machine": self.snapshot.host,
            "folder": self.folder,
            "time": self.time.isoformat(),
            "kind": self.kind,
            "bytes": self.bytes,
        }


@dataclass(frozen=True)
class Wish:
    """What a restore asks for."""

    folder: str
    claim: str
    home: str  # the machine that had the volume: others may back up older copies of it
    before: datetime = datetime.max  # on the clock of the machine that made the snapshot
    snapshot: str = ""  # an id, or its beginning; of any kind and claim
    in_use: bool = False


def copies(snapshots: Iterable[Snapshot]) -> list[Copy]:
    return [copy for copy in map(Copy.of, snapshots) if copy]


def choose(
    found: Iterable[Copy], wish: Wish, now: datetime, size: Callable[[Copy], int]
) -> Copy | None:
    """The newest snapshot of the volume, or else of its claim. An empty one only if all are."""
    if wish.snapshot:
        named = [copy for copy in found if copy.snapshot.id.startswith(wish.snapshot)]
        return named[0] if len(named) == 1 else None
    fitting = [
        copy
        for copy in found
        if copy.claim == wish.claim
        and copy.kind in (CONSISTENT, IN_USE)
        and copy.time.replace(tzinfo=None) < wish.before
        and not retention.in_future(copy.snapshot, now)
    ]
    fitting.sort(key=lambda c: (c.folder == wish.folder, c.snapshot.host == wish.home, c.time))
    allowed = [copy for copy in reversed(fitting) if copy.kind == CONSISTENT or wish.in_use]
    if with_data := next(filter(size, allowed), None):
        return with_data
    return allowed[0] if allowed and not any(map(size, fitting)) else None


def to_forget(found: Iterable[Copy], now: datetime) -> list[Snapshot]:
    """Only snapshots of the same data and kind push each other out. Replaced data stays."""
    groups: dict[tuple[object, bool], list[Snapshot]] = defaultdict(list)
    for copy in found:
        if copy.kind != REPLACED and retention.PINNED not in copy.snapshot.tags:
            place = (copy.claim, copy.snapshot.host, copy.folder)
            data = (place, copy.series, copy.kind == ANEW, copy.bytes == 0)
            groups[data, IN_USE in copy.snapshot.tags].append(copy.snapshot)
    old = []
    for (same, in_use), group in groups.items():
        better = groups.get((same, False), []) if in_use else []
        used_up = [one for one in group if any(one.time < b.time < one.time + DAY for b in better)]
        old += used_up + retention.to_forget([one for one in group if one not in used_up], now)
    return old
