"""Back up one volume: most of it while its pods run, the rest while they stand still.

So the snapshot is like the disk after a power cut, from which a database recovers.
"""

from __future__ import annotations

import os
import time
from contextlib import suppress
from pathlib import Path

from . import Failure, volume_reader
from . import volume_files as files
from . import volume_pods as pods
from .restic import Restic, TooSlow
from .settings import Settings
from .volume_reader import Incomplete
from .volume_records import UNCLAIMED, Record, Volume
from .volume_repository import size_of, when_unlocked
from .volume_sites import Owner
from .volume_snapshots import ANEW, CONSISTENT, IN_USE, LEFTOVER, copies

SHORT_S = 4  # Valkey's Sentinel replaces a server that is silent for 5 s
ONCE_S = SHORT_S / 3  # a rest that takes longer is copied while the pods run, too
LONGEST_S = 600
DIRTY_S = 3600  # by then a mapped page is on the disk, and its next change sets the mtime
FASTEST = 0.2  # of a guess: the next data may not compress as well as the last
TICK_S = 0.02  # the clock of files is up to one tick of the kernel late


class TooLarge(Failure):
    """The longest standstill was not enough."""


class LeftOut(Failure):
    """The snapshot lacks a part of the volume."""


def back_up(settings: Settings, restic: Restic, volume: Volume) -> Record:
    """Make a consistent snapshot, or raise Failure.

    It counts unless the record says ``anew`` or ``leftover``.
    """
    record = volume.read() or meet(settings, restic, volume)
    record.leftover = _is_leftover(settings, volume)
    try:
        when_unlocked(restic, lambda: _save(settings, restic, volume, record))
    finally:
        with suppress(Failure):  # then the doubts stay in the record
            settle_doubts(restic, volume, record)
    if points := _left_out(volume):
        raise LeftOut(
            f"what is mounted at {str(points[0])!r} was not saved, and the rest has the tag "
            f"{IN_USE}. Move its files into the volume, or leave it out by a file {files.TAG}"
        )
    if not record.anew:
        volume.retire_others()
    return record


def _is_leftover(settings: Settings, volume: Volume) -> bool:
    """A worker may not list PersistentVolumes, so the deploy marks the folders without one."""
    if (since := volume.unclaimed_since()) is None:
        return False
    if pods.users(settings, volume.name) or files.survey(volume.path, since).changed_entries:
        (volume.private / UNCLAIMED).unlink(missing_ok=True)  # it has become a volume since
        return False
    return True


def _left_out(volume: Volume) -> list[Path]:
    """restic's own view of the volume has no other mounts: volume_reader.py."""
    points = files.mounts_in(volume.path)
    caches = [volume.path / cache for cache in files.survey(volume.path).caches] if points else []
    return [point for point in points if not any(map(point.is_relative_to, caches))]


def accept(volume: Volume, may_be_empty: bool = False) -> None:
    """From now on, the present data is that of the claim. The older backups stay."""
    record = volume.read() or Record(series=time.time_ns())
    record.anew, record.may_be_empty = False, may_be_empty
    record.had_data = files.survey(volume.path).bytes > 0
    volume.write(record)


def settle_doubts(restic: Restic, volume: Volume, record: Record) -> None:
    """Give the tag in-use to what runs have saved that failed or were killed."""
    if record.doubts:
        restic.unlock()
        if ids := [one.id for one in restic.snapshots() if set(one.tags) & set(record.doubts)]:
            restic.run("tag", f"--add={IN_USE}", *ids)
        record.doubts = []
        volume.write(record)


def meet(settings: Settings, restic: Restic, volume: Volume) -> Record:
    """Judge a folder without a record by the snapshots of its claim."""
    made, now, size = volume.made(), time.time(), size_of(restic)
    found = [
        copy
        for copy in reversed(copies(restic.snapshots(), settings))
        if copy.claim == volume.claim
        and copy.kind in (CONSISTENT, IN_USE)
        and copy.owner is not Owner.OTHER
    ]
    own = [
        copy
        for copy in found
        if (copy.snapshot.host, copy.folder) == (settings.machine, volume.name)
        and 0 < made < copy.time.timestamp() <= now
    ]
    had_data = any(map(size, found))
    return Record(
        series=own[0].series if own and own == found else time.time_ns(),
        anew=had_data and not any(map(size, own)),
        had_data=had_data,
    )


def _save(settings: Settings, restic: Restic, volume: Volume, record: Record) -> None:
    limits = (SHORT_S, settings.stop_s, LONGEST_S)
    for attempt, limit in enumerate(limits):
        rest = files.survey(volume.path, record.saved or 0)
        if record.had_data and not (rest.bytes or record.may_be_empty or record.anew):
            record.anew, record.series = True, time.time_ns()
        if pods.users(settings, volume.name) and (attempt or _seconds(rest, record) > ONCE_S):
            rest = _copy_ahead(settings, restic, volume, record, rest)
        try:
            seconds = min(LONGEST_S, max(limit, 3 * _seconds(rest, record)))
            return _copy_at_rest(settings, restic, volume, record, rest, seconds)
        except (TooSlow, Incomplete) as failure:
            record.pace = 1
            if attempt == len(limits) - 1:
                kind = TooLarge if isinstance(failure, TooSlow) else Failure
                raise kind(f"no consistent snapshot in {len(limits)} attempts: {failure}") from None


def _seconds(rest: files.Survey, record: Record) -> float:
    return _guess(rest) * record.pace


def _note_pace(record: Record, read: files.Survey, began: float) -> None:
    if _guess(read) > 1:  # a shorter run tells only how long restic needs to begin and to end
        record.pace = min(1, max(FASTEST, (time.monotonic() - began) / _guess(read)))


def _guess(rest: files.Survey) -> float:
    """How many seconds restic reads on a slow machine."""
    return rest.changed_bytes / 30e6 + rest.changed_entries / 2000 + rest.entries / 20000


def _copy_ahead(
    settings: Settings, restic: Restic, volume: Volume, record: Record, rest: files.Survey
) -> files.Survey:
    """Copy while the pods run, as long as this halves the rest. restic reads only the files that
    changed since the snapshot before."""
    while True:
        began, tags = time.time(), [*_tags(volume, record, rest), IN_USE]
        with (
            volume_reader.opened(settings, restic, volume.path, tags, rest.caches) as reader,
            suppress(Incomplete),
        ):
            start = time.monotonic()
            reader.read(3600 + rest.bytes / 1e5)
            _note_pace(record, rest, start)
        before, rest = rest, files.survey(volume.path, began)
        if not ONCE_S < _seconds(rest, record) < _seconds(before, record) / 2:
            return rest


def _copy_at_rest(
    settings: Settings,
    restic: Restic,
    volume: Volume,
    record: Record,
    rest: files.Survey,
    seconds: float,
) -> None:
    doubt = f"run={os.urandom(6).hex()}"
    tags = [*_tags(volume, record, rest), doubt]
    if _left_out(volume):  # it must neither hide nor thin the whole ones
        tags.append(IN_USE)
    with volume_reader.opened(settings, restic, volume.path, tags, rest.caches) as reader:
        record.doubts.append(doubt)
        record.had_data |= rest.bytes > 0
        volume.write(record)
        start = time.monotonic()
        with pods.standstill(settings, volume.name, min(seconds, settings.stop_s)) as stopped:
            since = (record.saved or 0) - DIRTY_S
            files.mark_changed(volume.path, pods.mapped(settings, stopped), since)
            began = time.time()
            time.sleep(TICK_S)
            snapshot = reader.read(seconds if stopped else None)
            after = files.survey(volume.path, began)
        stood = f"; its pods stood still for {time.monotonic() - start:.1f} s" if stopped else ""
    if after.changed_entries or bool(after.bytes) != bool(rest.bytes):
        raise Incomplete("a pod that started meanwhile, or a program outside of pods, wrote to it")
    _note_pace(record, rest, start)
    record.doubts.remove(doubt)
    record.saved = record.saved if record.anew or record.leftover else began
    volume.write(record)
    print(f"{volume.claim}: snapshot {snapshot[:8]}, {rest.bytes / 1e6:.1f} MB{stood}")


def _tags(volume: Volume, record: Record, found: files.Survey) -> list[str]:
    name, *numbers = tags_of(volume, record)
    return [name, f"bytes={found.bytes}", *numbers]


def tags_of(volume: Volume, record: Record) -> list[str]:
    """Return the tags that say which data a snapshot has."""
    apart = f"{LEFTOVER}/" if record.leftover else f"{ANEW}/" if record.anew else ""
    numbers = {"series": record.series, "born": int(volume.made())}
    return [apart + volume.claim, *(f"{name}={number}" for name, number in numbers.items())]
