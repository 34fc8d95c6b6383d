"""Which snapshots of one cluster or one volume are kept, and which one is the newest.

Only days, weeks and months that have a snapshot are counted. So neither a long pause nor a clock
that jumps ahead makes the others old.
"""

from __future__ import annotations

from collections.abc import Iterable
from datetime import UTC, datetime, timedelta

from .restic import Snapshot

PINNED = "pinned"  # the tag of a snapshot that is never deleted
SKEW = timedelta(minutes=10)  # between the clocks of two machines
WHOLE_DAYS = 3  # today, and the two days before
ONE_EACH = {"%F": 14, "%G-%V": 8, "%Y-%m": 12}  # days, weeks, months


def in_future(snapshot: Snapshot, now: datetime) -> bool:
    """Then one of two clocks was wrong, and the snapshot's age is unknown."""
    return snapshot.time > now + SKEW


def newest(snapshots: Iterable[Snapshot], now: datetime) -> Snapshot | None:
    """The newest one whose age is known."""
    return next(iter(_newest_first(snapshots, now)), None)


def to_forget(snapshots: Iterable[Snapshot], now: datetime) -> list[Snapshot]:
    """Snapshots that are pinned or dated in the future stay, and take the place of no other."""
    counted = [one for one in _newest_first(snapshots, now) if PINNED not in one.tags]
    kept = {one for day in _periods(counted, "%F")[:WHOLE_DAYS] for one in day}
    for form, number in ONE_EACH.items():
        kept |= {period[0] for period in _periods(counted, form)[:number]}
    return [one for one in counted if one not in kept]


def _newest_first(snapshots: Iterable[Snapshot], now: datetime) -> list[Snapshot]:
    past = (one for one in snapshots if not in_future(one, now))
    return sorted(past, key=lambda one: (one.time, one.id), reverse=True)


def _periods(snapshots: list[Snapshot], form: str) -> list[list[Snapshot]]:
    found: dict[str, list[Snapshot]] = {}
    for one in snapshots:
        found.setdefault(one.time.astimezone(UTC).strftime(form), []).append(one)
    return list(found.values())
