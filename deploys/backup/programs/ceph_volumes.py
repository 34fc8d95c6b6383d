"""Back up and restore the volumes of the StorageClasses of Ceph, on a control plane."""

from __future__ import annotations

import argparse
import errno
import json
import os
import stat
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from datetime import datetime
from functools import partial
from pathlib import Path

from . import (
    NO_RETRY,
    Failure,
    ceph_blocks,
    ceph_files,
    ceph_images,
    volume_backup,
    volume_reader,
    volume_restore,
    volumes,
)
from . import volume_files as files
from .ceph_blocks import BlockVolume
from .ceph_files import COMMAND, ELSEWHERE, UNSAVED, Subvolume
from .ceph_progress import Progress
from .plane import explained, stamp_saved
from .restic import Restic
from .settings import Settings
from .volume_records import Record, Volume, is_locked, locked, saved_as
from .volume_repository import read_back
from .volume_snapshots import REPLACED, Copy, Wish

JOB = f"homelab-{COMMAND}"


class CephVolume(Volume):
    """``path`` shows a snapshot of ``live``. The record is beside the data, out of pods' reach."""

    def __init__(self, settings: Settings, source: Subvolume, top: Path) -> None:
        super().__init__(settings, source.folder)
        self.settings, self.source, self.base = settings, source, top / source.group / source.name
        self.live, self.private = self.base / source.inner, self.base / "homelab"
        self.unfinished = self.private / "restoring"

    def made(self) -> float:
        about = self.source.volume["metadata"]
        return datetime.fromisoformat(about["creationTimestamp"]).timestamp()

    def _file(self, folder: Path) -> Path:
        return self.private / "record.json"

    @contextmanager
    def frozen(self) -> Iterator[None]:
        with ceph_files.frozen(self.settings, self.source, self.base, self.path):
            yield


def parser() -> argparse.ArgumentParser:
    top, add = volumes.shared_parser(COMMAND, __doc__)
    add("backup", help="one snapshot of each volume; the default")
    return top


def main(settings: Settings, argv: list[str]) -> int:
    args = parser().parse_args(argv or ["backup"])
    if not settings.ceph:
        raise Failure("only the first control plane of a site with data_disks backs up Ceph")
    tried = settings.run / f"{JOB}.tried"  # a reboot ends it, as it ends systemd's retries
    work = settings.state / COMMAND  # the backup of local-path may run at the same time
    work.mkdir(0o700, exist_ok=True)
    settings = replace(settings, volumes=work, run=work)
    restic = Restic(settings.volumes_repository)
    if args.command == "plan":
        if is_locked(settings):  # the restore would wait for hours, with its pods down
            stop = f"sudo systemctl stop {JOB}"
            raise Failure(f"a backup or restore is running on {settings.machine}. Wait, or: {stop}")
        print(json.dumps([plan(settings, restic, wish) for wish in volumes.wishes(args)]))
        return 0
    ceph_files.own_mounts()
    with locked(settings):
        if argv:  # not the job: a person wants a new backup, or changes a volume
            Progress(tried).forget()
        match args.command:
            case "backup":
                back_up(settings, restic, None if argv else tried)
            case "accept":
                for claim in args.claims:
                    _accept(settings, claim, args.may_be_empty)
                    print(f"{claim} goes on with its present data, from its next backup on")
            case "keep" if block := _block(settings, args.folder):
                ceph_blocks.keep(restic, block)
            case "keep":
                with _opened(settings, args.folder) as volume, volume.frozen():
                    _keep(restic, volume)
            case "restore":
                if block := _block(settings, args.folder):
                    copy = ceph_blocks.restore(restic, block, *volumes.wishes(args))
                else:
                    with _opened(settings, args.folder) as volume:
                        copy = restore(restic, volume, *volumes.wishes(args))
                print(f"{args.claim} has its data of snapshot {copy.snapshot.short_id}")
    return 0


def _accept(settings: Settings, claim: str, may_be_empty: bool) -> None:
    if block := _block(settings, claim):
        ceph_blocks.accept(block)
        return
    with _opened(settings, claim) as volume, volume.frozen():
        volume_backup.accept(volume, may_be_empty)
        volume.unfinished.unlink(missing_ok=True)


def _blocks(settings: Settings) -> list[BlockVolume]:
    images = ceph_images.images(ceph_files.persistent_volumes(settings))
    return [BlockVolume(settings, image) for image in images]


def _block(settings: Settings, name: str) -> BlockVolume | None:
    return next((one for one in _blocks(settings) if name in (one.name, one.claim)), None)


def _named(settings: Settings, name: str) -> Subvolume:
    for one in ceph_files.listed(settings):
        if name in (one.folder, saved_as(one.folder)):
            return one
    raise Failure(f"{name} is no volume of ceph-files or ceph-block")


@contextmanager
def _opened(settings: Settings, name: str) -> Iterator[CephVolume]:
    source = _named(settings, name)
    with ceph_files.mounted(settings, source) as top:
        yield CephVolume(settings, source, top)


def back_up(settings: Settings, restic: Restic, tried: Path | None = None) -> None:
    """Back up each volume, also if another one fails. ``tried``: the file of :class:`Progress`."""
    _remove_snapshots(settings)
    progress = Progress(tried)
    found, codes = ceph_files.listed(settings), dict[str, int]()

    @contextmanager
    def noting(claim: str) -> Iterator[None]:
        try:
            yield
        except (Failure, OSError) as error:
            print(f"{claim}: {error}", file=sys.stderr)
            codes[claim] = getattr(error, "code", 1)

    for system in sorted({one.attributes["fsName"] for one in found}):
        together = [one for one in found if one.attributes["fsName"] == system]
        with noting(f"CephFS:{system}"), ceph_files.mounted(settings, together[0]) as top:
            for volume in (CephVolume(settings, one, top) for one in together):
                with noting(volume.claim):
                    progress.once(volume, partial(_save, restic, volume))
    for block in _blocks(settings):  # last, because each is read whole
        with noting(block.claim):
            progress.once(block, partial(ceph_blocks.back_up, restic, block))
    if all(code == NO_RETRY for code in codes.values()):  # no retry follows
        progress.forget()
    if codes:
        left = " ".join(codes)
        raise Failure(f"no complete backup on {settings.machine} of: {left}", min(codes.values()))
    stamp_saved(settings, JOB, progress.oldest)


def _remove_snapshots(settings: Settings) -> None:
    """Remove the snapshots of killed runs, also from volumes that are no longer backed up.

    Ceph deletes no image that has one: https://github.com/ceph/ceph-csi/issues/3416
    """
    items = ceph_files.persistent_volumes(settings)
    found: list[Subvolume | ceph_images.Image] = [*ceph_files.provisioned(items)]
    for one in found + ceph_images.provisioned(items):
        try:
            if isinstance(one, Subvolume):
                ceph_files.remove_snapshots(settings, one)
            else:
                ceph_images.remove_snapshots(settings, one)
        except Failure as failure:  # a released volume may outlast its data
            name = one.volume["metadata"]["name"]
            print(f"{name} may keep the snapshot of a killed run: {failure}", file=sys.stderr)


def _save(restic: Restic, volume: CephVolume) -> None:
    if volume.unfinished.exists():
        raise Failure("its restore was interrupted: start the same command again", NO_RETRY)
    with volume.frozen():
        if volume_backup.back_up(volume.settings, restic, volume).anew:
            raise Failure(volumes.two_ways(volume.settings, volume, COMMAND), NO_RETRY)


def plan(settings: Settings, restic: Restic, wish: Wish) -> dict[str, object]:
    """As :func:`volumes.plan`. Nothing is mounted."""
    if block := _block(settings, wish.folder):
        return ceph_blocks.plan(restic, block, wish)
    about = json.loads(ceph_files.ask(settings, "info", _named(settings, wish.folder)))
    row = {"folder": wish.folder, "claim": wish.claim, "present_bytes": about["bytes_used"]}
    try:
        copy = _choose(settings, restic, Volume(settings, wish.folder), wish, about["bytes_quota"])
    except volume_restore.Refused as refusal:
        return row | {"snapshot": None} | refusal.to_json()
    return row | {"snapshot": copy.to_json(), "problem": ""}


def _choose(
    settings: Settings, restic: Restic, volume: Volume, wish: Wish, quota: int | str
) -> Copy:
    copy = volume_restore.find_in_ceph(settings, restic, volume, wish)
    size = (copy.bytes or 0) + (_staying(volume.path) if volume.present else 0)
    if isinstance(quota, int) and size > quota:  # or it is "infinite"
        raise volume_restore.Refused(f"{volume.claim} is too small: let it request {size} bytes")
    return copy


def _staying(top: Path) -> int:
    """The bytes that backups leave out."""
    found = (one.status for one in files.walk(top, caches=True) if one.cache is not None)
    return sum(one.st_size for one in found if stat.S_ISREG(one.st_mode))


def restore(restic: Restic, volume: CephVolume, wish: Wish) -> Copy:
    """CephFS can't swap two folders. So the data is replaced in place, but only when both the old
    and the new data were read from the repository."""
    quota = json.loads(ceph_files.ask(volume.settings, "info", volume.source))["bytes_quota"]
    _require_unused(volume)
    with volume.frozen():
        old, copy = volume.read() or Record(), _choose(volume.settings, restic, volume, wish, quota)
        read_back(restic, copy.snapshot.id)
        _require_fit(restic, copy, files.survey(volume.path).caches)
        with explained(UNSAVED):
            _keep(restic, volume)
    _require_unused(volume)
    volume.private.mkdir(exist_ok=True)
    with volume.unfinished.open("w") as mark:
        os.fsync(mark.fileno())
    (scratch := volume.path.with_name(".restore")).mkdir(exist_ok=True)
    with ceph_files.shown(volume.live, target := scratch / copy.folder):
        _empty(target)
        restic.restore(copy.snapshot.id, scratch, "--verify")
        files.flush(target)
    volume.write(replace(old, series=copy.series, anew=False, had_data=bool(copy.bytes)))
    volume.unfinished.unlink()
    return copy


def _require_unused(volume: CephVolume) -> None:
    if pods := ceph_files.users(volume.settings, volume.source):
        raise Failure(f"pods still use the volume of {volume.claim}: {', '.join(pods)}")


def _require_fit(restic: Restic, copy: Copy, caches: list[str]) -> None:
    """Nothing may land beside the volume, or on files that no backup has."""
    top = Path("/", copy.folder)
    tagged = {top / cache for cache in caches}
    ways = {way for folder in tagged for way in (folder, *folder.parents)}
    said = restic.run("--no-lock", "ls", "--json", copy.snapshot.id, "/", *ways)
    _, *entries = map(json.loads, said.strip().split("\n"))
    kinds = {Path(one["path"]): one["type"] for one in entries}
    if kinds.get(top) != "dir" or not all(path.is_relative_to(top) for path in kinds):
        raise Failure(f"snapshot {copy.snapshot.short_id} does not hold the folder of one volume")
    for path, kind in kinds.items():
        if (path in ways and kind != "dir") or (path.parent in tagged and path.name != files.TAG):
            raise Failure(
                f"{str(path.relative_to(top))!r} of the snapshot would replace what a {files.TAG} "
                f"keeps out of backups. Nothing was changed. Delete that tag, or {ELSEWHERE}"
            )


def _keep(restic: Restic, volume: CephVolume) -> None:
    """Save the frozen volume as replaced data, and read it back."""
    found = files.survey(volume.path)
    if found.entries:
        tags = [f"{REPLACED}/{volume.claim}", f"bytes={found.bytes}"]
        tags += ["half-restored"] if volume.unfinished.exists() else []
        with volume_reader.opened(volume.settings, restic, volume.path, tags, found.caches) as one:
            read_back(restic, one.read())


def _empty(top: Path) -> None:
    """What backups leave out stays."""
    folders = []
    for entry in (one for one in files.walk(top) if one.cache is None):
        if stat.S_ISDIR(entry.status.st_mode):
            folders.append(top / entry.folder / entry.name)
        else:
            os.unlink(entry.name, dir_fd=entry.parent)
    for folder in reversed(folders):
        try:
            folder.rmdir()
        except OSError as error:
            if error.errno != errno.ENOTEMPTY:
                raise
