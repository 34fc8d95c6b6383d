"""Back up and restore the volumes of the StorageClass ceph-block, each as one file of raw bytes."""

from __future__ import annotations

import hashlib
import json
import time
from collections.abc import Iterable, Iterator
from dataclasses import asdict, fields, replace
from datetime import datetime
from pathlib import Path

from . import NO_RETRY, Failure, ceph_files, ceph_images, volume_backup, volume_restore, volumes
from . import volume_sites as sites
from .ceph_files import ANSWER_S, COMMAND, UNSAVED
from .ceph_images import CHUNK, Image
from .plane import explained
from .restic import Restic
from .settings import Settings
from .volume_records import Record, Volume
from .volume_repository import read_back, when_unlocked
from .volume_snapshots import REPLACED, Copy, Wish

UNFINISHED = "homelab.restoring"


class BlockVolume(Volume):
    """Its record is in the image's metadata, out of pods' reach."""

    def __init__(self, settings: Settings, image: Image) -> None:
        super().__init__(settings, image.folder)
        self.settings, self.image = settings, image
        # A clone inherits the metadata, but is another volume.
        self._key = f"homelab.{image.volume['metadata']['name']}"

    def made(self) -> float:
        about = self.image.volume["metadata"]
        return datetime.fromisoformat(about["creationTimestamp"]).timestamp()

    def read(self) -> Record | None:
        if (text := self._notes().get(self._key)) is None:
            return None
        data = json.loads(text)
        return Record(**{key.name: data[key.name] for key in fields(Record) if key.name in data})

    def write(self, record: Record, folder: Path | None = None) -> None:
        self._note(self._key, json.dumps(asdict(record)))

    @property
    def is_half_restored(self) -> bool:
        return self._notes().get(UNFINISHED) == "yes"

    def mark_half_restored(self, wanted: bool) -> None:
        self._note(UNFINISHED, "yes" if wanted else "no")

    def _notes(self) -> dict[str, str]:
        return dict(ceph_images.ask_json(self.settings, "image-meta", "list", self.image.spec))

    def _note(self, key: str, text: str) -> None:
        ceph_images.ask(self.settings, "image-meta", "set", self.image.spec, key, text)


def back_up(restic: Restic, volume: BlockVolume) -> None:
    if volume.is_half_restored:
        raise Failure("its restore was interrupted: start the same command again", NO_RETRY)
    record = volume.read() or volume_backup.meet(volume.settings, restic, volume)
    record.had_data = True
    volume.write(record)
    snapshot, size = _save(restic, volume, volume_backup.tags_of(volume, record))
    print(f"{volume.claim}: snapshot {snapshot}, {size / 1e6:.1f} MB")
    if record.anew:
        raise Failure(volumes.two_ways(volume.settings, volume, COMMAND), NO_RETRY)


def accept(volume: BlockVolume) -> None:
    """From now on, the present data is that of the claim. The older backups stay."""
    volume.write(replace(volume.read() or Record(series=time.time_ns()), anew=False))
    volume.mark_half_restored(False)


def keep(restic: Restic, volume: BlockVolume) -> None:
    """Save the volume as replaced data, and read it back."""
    tags = [f"{REPLACED}/{volume.claim}", *["half-restored"] * volume.is_half_restored]
    read_back(restic, _save(restic, volume, tags)[0])


def _save(restic: Restic, volume: BlockVolume, tags: list[str]) -> tuple[str, int]:
    """Return the ID of restic's snapshot, and the image's size."""
    settings, said = volume.settings, list[str]()
    with ceph_images.frozen(settings, volume.image) as frozen:
        size = ceph_images.size(settings, frozen)
        words = restic.command(
            "backup", "--json", "--quiet", "--stdin", f"--stdin-filename={volume.name}",
            f"--host={settings.machine}", "--force",  # an unreadable earlier one must not stop it
            f"--tag={','.join((*tags, f'bytes={size}', *sites.tags(settings)))}",
        )  # fmt: skip

        def copy() -> None:
            chunks, env = ceph_images.read(settings, frozen, size), restic.environment
            said.append(ceph_images.feed(words, "restic backup", chunks, env(restic.password)))

        when_unlocked(restic, copy)
    summary = next(line for line in reversed(said[0].splitlines()) if '"snapshot_id"' in line)
    return str(json.loads(summary)["snapshot_id"])[:8], size


def plan(restic: Restic, volume: BlockVolume, wish: Wish) -> dict[str, object]:
    """As :func:`volumes.plan`."""
    size = ceph_images.size(volume.settings, volume.image.spec)
    row = {"folder": wish.folder, "claim": wish.claim, "present_bytes": size}
    try:
        copy = _choose(restic, volume, wish, size)
    except volume_restore.Refused as refusal:
        return row | {"snapshot": None} | refusal.to_json()
    return row | {"snapshot": copy.to_json(), "problem": ""}


def _choose(restic: Restic, volume: BlockVolume, wish: Wish, room: int) -> Copy:
    copy = volume_restore.find_in_ceph(volume.settings, restic, volume, wish)
    if (copy.bytes or 0) > room:
        problem = f"{volume.claim} is too small: let it request {copy.bytes} bytes"
        raise volume_restore.Refused(problem)
    return copy


def restore(restic: Restic, volume: BlockVolume, wish: Wish) -> Copy:
    """Overwrite the image, when both the old and the new data were read from the repository."""
    settings, image = volume.settings, volume.image
    _await_unused(volume)
    room = ceph_images.size(settings, image.spec)
    old, copy = volume.read() or Record(), _choose(restic, volume, wish, room)
    wanted = _digest(_dump(restic, copy), room)
    with explained(UNSAVED):
        keep(restic, volume)
    _await_unused(volume)
    volume.mark_half_restored(True)
    ceph_images.write(settings, image, _dump(restic, copy), room)
    if _digest(ceph_images.read(settings, image.spec, room), room) != wanted:
        raise Failure(f"{volume.claim} differs from its snapshot: start the same command again")
    volume.write(replace(old, series=copy.series, anew=False, had_data=True))
    volume.mark_half_restored(False)
    return copy


def _dump(restic: Restic, copy: Copy) -> Iterator[bytes]:
    words = restic.command("--no-lock", "dump", copy.snapshot.id, f"/{copy.folder}")
    what, env = f"restic dump {copy.snapshot.short_id}", restic.environment(restic.password)
    return ceph_images.output_of(words, what, copy.bytes or 0, env)


def _digest(chunks: Iterable[bytes], size: int) -> bytes:
    """Return the hash of these bytes, with zeros up to ``size``."""
    found = hashlib.sha256()
    for chunk in chunks:
        found.update(chunk)
        size -= len(chunk)
    for rest in range(size, 0, -CHUNK):
        found.update(bytes(min(rest, CHUNK)))
    return found.digest()


def _await_unused(volume: BlockVolume) -> None:
    """kubelet unmaps an image some time after its pod has ended."""
    settings, claim = volume.settings, volume.image.claim
    if pods := ceph_files.pods_with(settings, {(claim["namespace"], claim["name"])}):
        raise Failure(f"pods still use the volume of {volume.claim}: {', '.join(pods)}")
    end = time.monotonic() + ANSWER_S
    while clients := ceph_images.clients(settings, volume.image):
        if time.monotonic() > end:
            raise Failure(
                f"the volume of {volume.claim} is still open at {', '.join(clients)}. Unmap it "
                "there, or switch that node off; then start the same command again"
            )
        time.sleep(2)
