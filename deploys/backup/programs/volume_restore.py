"""Restore one volume: beside it, verified, then swapped in. The old folder goes when it is saved.

In the volume's private folder, ``scratch-*`` holds nothing of value. ``swap-BIRTH`` holds the
restored folder, which has this birth, and after the swap the old one. So the disk says how far a
killed run came.
"""

from __future__ import annotations

import json
import os
import shutil
import sys
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

from . import Failure, volume_reader
from . import volume_files as files
from . import volume_pods as pods
from .ceph_images import PREFIX as IMAGE
from .restic import MOVE_IT, PartlyListed, Restic
from .settings import Settings
from .volume_backup import settle_doubts
from .volume_records import PRIVATE, UNCLAIMED, Record, Volume
from .volume_repository import read_back, size_of
from .volume_snapshots import (
    CONSISTENT,
    IN_USE,
    REPLACED,
    Copy,
    Wish,
    candidates,
    choose,
    copies,
    set_aside,
)

SPARE = 100_000_000  # bytes that stay free: etcd and kubelet may be on the same disk


def listed(restic: Restic, wanted: str, settings: Settings | None = None) -> tuple[list[Copy], str]:
    """The snapshots, and why they may not hold the newest one. An id ``wanted`` needs no other."""
    try:
        return copies(restic.snapshots(), settings), ""
    except PartlyListed as partly:
        if wanted:
            return copies(partly.besides(wanted), settings), ""
        return copies(partly.readable, settings), f"{partly.doubt}. {MOVE_IT}"


def find(restic: Restic, found: list[Copy], volume: Volume, wish: Wish) -> Copy:
    """The snapshot that a restore takes, with its size. Failure if there is none."""
    record = volume.read() or Record()
    doubts = set(record.doubts)
    found = [
        replace(c, kind=IN_USE) if c.kind == CONSISTENT and doubts & set(c.snapshot.tags) else c
        for c in found
    ]
    now, size = datetime.now(UTC), size_of(restic)
    if volume.present and volume.machine == wish.home != record.restored_from:
        wish = replace(wish, made=volume.made())
    if copy := choose(found, wish, now, size):
        if copy.folder.startswith(IMAGE) != volume.name.startswith(IMAGE):
            raise Refused(
                f"snapshot {copy.snapshot.short_id} does not fit {wish.claim}: a block volume's "
                "backup fits only a PVC of ceph-block, and the reverse"
            )
        return replace(copy, bytes=size(copy))
    if wish.snapshot:
        problem = f"{wish.snapshot} is not the id of exactly one snapshot of a volume"
        raise Refused(f"{problem}: its volume stays as it is")
    if several := candidates(found, wish, now, size):
        raise Unclear(f"it is not clear which snapshot has the data of {wish.claim}", several)
    if copy := next(iter(candidates(found, replace(wish, in_use=True), now, size)), None):
        problem = (
            f"{wish.claim} has no consistent backup, only snapshot {copy.snapshot.short_id}, "
            "which was made while pods wrote or lacks a part, and is restored only by its id"
        )
    else:
        when = f" before {wish.before:%Y-%m-%d %H:%M}" if wish.before.year < 9999 else ""
        problem = f"{wish.claim} has no backup{when}"
        if others := set_aside(found, wish, now):
            raise Unclear(f"{problem}, but other folders have its name", others)
    raise Refused(f"{problem}: its volume stays as it is")


def find_in_ceph(settings: Settings, restic: Restic, volume: Volume, wish: Wish) -> Copy:
    """As :func:`find`, for a volume that any control plane may have saved."""
    found, doubt = listed(restic, wish.snapshot, settings)
    if doubt:
        raise Refused(f"{doubt}. Or name a snapshot, with --snapshot ID")
    return find(restic, found, volume, replace(wish, home=""))


class Refused(Failure):
    """The repository has answered, and the restore is not possible."""

    def to_json(self) -> dict[str, object]:
        return {"problem": str(self)}


class Unclear(Refused):
    """A person must choose one of the ``offered`` snapshots."""

    def __init__(self, problem: str, offered: Sequence[Copy]) -> None:
        self.problem, self.offered = problem, offered
        lines = "".join(
            f"\n  --snapshot {one.snapshot.short_id} ({one.snapshot.host}:{one.folder}, "
            f"{one.time:%F %R}, {one.kind}, of {one.owner.value})"
            for one in offered
        )
        super().__init__(f"{problem}: its volume stays as it is. Name one:{lines}")

    def to_json(self) -> dict[str, object]:
        return {"problem": self.problem, "candidates": [one.to_json() for one in self.offered]}


def free_bytes(volume: Volume) -> int:
    return shutil.disk_usage(next(filter(Path.exists, volume.path.parents))).free


def require_room(volume: Volume, needed: int, free: int) -> None:
    if free < needed + SPARE:
        raise Refused(
            f"no room to restore {volume.claim} beside its present data: {volume.path.parent} has "
            f"{free / 1e9:.1f} GB free, and needs {(needed + SPARE) / 1e9:.1f} GB"
        )


def require_swappable(volume: Volume) -> None:
    if volume.path.is_symlink() or volume.path.is_mount():
        raise Refused(f"{volume.path} is a link or a mount point, which can't be swapped")
    if points := files.mounts_in(volume.path):  # it would be deleted with the old folder
        raise Refused(f"something is mounted at {str(points[0])!r}. Unmount it for the restore")


def leftovers(volume: Volume) -> list[Path]:
    """What killed runs have left, and is of no value."""
    swaps = [swap for swap in volume.private.glob("swap-*") if not _has_old(swap / volume.name)]
    return [*volume.private.glob("scratch-*"), *swaps]


def _has_old(folder: Path) -> bool:
    return files.is_real_folder(folder) and folder.parent.name != f"swap-{files.birth(folder)}"


def restore(settings: Settings, restic: Restic, volume: Volume, wish: Wish) -> Copy:
    found, doubt = listed(restic, wish.snapshot, settings)
    if doubt:
        raise Refused(f"{doubt}. Or name a snapshot, with --snapshot ID")
    copy = find(restic, found, volume, wish)
    _require_unused(settings, volume)
    require_swappable(volume)
    _tidy(volume)
    require_room(volume, copy.bytes or 0, free_bytes(volume))
    old = volume.read() or Record()
    record = Record(copy.series, False, bool(copy.bytes), old.may_be_empty, old.saved, old.doubts)
    record.restored_from = copy.snapshot.host
    try:
        new = _prepare(restic, volume, copy)
        volume.write(record, new)
        files.flush(new)
        _require_unused(settings, volume)
        if volume.path.exists():
            files.exchange(new, volume.path)
        else:
            new.rename(volume.path)
        (volume.private / UNCLAIMED).unlink(missing_ok=True)
        files.flush(volume.path)
    finally:
        _tidy(volume)
    with suppress(Failure):  # the nightly backup tries both again, and reports them
        settle_doubts(restic, volume, record)
    try:
        save_replaced(settings, restic, volume)
    except Failure as failure:
        print(f"{volume.claim}: {failure}", file=sys.stderr)
    return copy


def _prepare(restic: Restic, volume: Volume, copy: Copy) -> Path:
    """The complete new folder."""
    (scratch := _scratch(volume)).mkdir(parents=True)
    restic.restore(copy.snapshot.id, scratch, "--verify")
    found = list(scratch.iterdir())
    if [path.name for path in found] != [copy.folder] or not files.is_real_folder(found[0]):
        raise Failure(f"snapshot {copy.snapshot.short_id} does not hold the folder of one volume")
    new = found[0].rename(scratch / volume.name)
    whole = files.carry_over(volume.path, new) if volume.present else {}
    (scratch / "carried").write_text(json.dumps([cache for cache in whole if whole[cache]]))
    for cache in (cache for cache in whole if not whole[cache]):
        print(
            f"{volume.claim}: the snapshot has other files in the place of {cache or './'}, "
            "so this folder is saved with the replaced data, in spite of its CACHEDIR.TAG",
            file=sys.stderr,
        )
    return scratch.rename(volume.private / f"swap-{files.birth(new)}") / volume.name


def save_replaced(settings: Settings, restic: Restic, volume: Volume) -> None:
    """Delete each old folder when its snapshot was read back: it may share a damaged pack."""
    _tidy(volume)
    for old in volume.kept():
        try:
            if pods.users(settings, volume.name, inside=PRIVATE):
                raise Failure("a pod that started during the restore uses it")
            if any(old.iterdir()):
                carried = json.loads((old.parent / "carried").read_text())
                tags = [f"{REPLACED}/{volume.claim}", f"bytes={files.survey(old).bytes}"]
                with volume_reader.opened(settings, restic, old, tags, carried) as reader:
                    read_back(restic, reader.read())
        except Failure as failure:
            raise Failure(f"the data that a restore replaced stays in {old}: {failure}") from None
        files.remove(old.parent.rename(_scratch(volume)))


def _tidy(volume: Volume) -> None:
    for folder in leftovers(volume):
        with suppress(Failure):  # the restic of a killed run may still write there
            files.remove(folder.rename(_scratch(volume)))


def _scratch(volume: Volume) -> Path:
    return volume.private / f"scratch-{os.urandom(6).hex()}"


def _require_unused(settings: Settings, volume: Volume) -> None:
    if pods.users(settings, volume.name):
        raise Failure(f"pods still use the volume of {volume.claim}")
