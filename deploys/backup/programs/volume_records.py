"""The volumes of this machine, and what root notes about them, where no pod can write."""

from __future__ import annotations

import fcntl
import json
import os
import re
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import asdict, dataclass, field, fields
from pathlib import Path

from . import Failure
from . import volume_files as files
from .settings import Settings

PRIVATE = ".homelab"  # beside the volumes: on their file system, and lost only with them
UNCLAIMED = "unclaimed"  # in a volume's private folder: a deploy has found no PersistentVolume
FOLDER = re.compile(r"[A-Za-z0-9][A-Za-z0-9_.-]*")


def saved_as(folder: str) -> str:
    """NAMESPACE/CLAIM of a folder's snapshots. local-path names it VOLUME_NAMESPACE_CLAIM; a folder
    that somebody has made, "media", is media/media."""
    parts = [part for part in folder.lower().split("_") if part][-2:] or ["-"]
    return f"{parts[0].replace('.', '-')}/{parts[-1]}"


@dataclass
class Record:
    series: int = 0
    anew: bool = False  # the backups of its claim have other data
    had_data: bool = False
    may_be_empty: bool = False
    saved: float | None = None  # when the last backup that counts began
    doubts: list[str] = field(default_factory=list)  # tags of snapshots that may be incomplete
    pace: float = 1  # the time of the last large copy, as a part of what a slow machine needs
    leftover: bool = False  # at the last backup, it was no claim's volume
    restored_from: str = ""  # the machine that made the snapshot


class Volume:
    def __init__(self, settings: Settings, name: str) -> None:
        self.name, self.path = name, settings.volumes.resolve() / name
        if not FOLDER.fullmatch(name):
            raise Failure(f"{name!r} is no name of a volume: move it out of {settings.volumes}")
        self.claim, self.machine = saved_as(name), settings.machine
        self.private = self.path.parent / PRIVATE / name

    @property
    def present(self) -> bool:
        """False also for the file that stands in for a volume until its restore."""
        return files.is_real_folder(self.path)

    def made(self) -> float:
        """0 if the file system does not know it."""
        return float(files.birth(self.path).partition("-")[0])

    def unclaimed_since(self) -> float | None:
        try:
            return (self.private / UNCLAIMED).stat().st_mtime
        except FileNotFoundError:
            return None

    def kept(self) -> list[Path]:
        """The folders that a restore has put aside."""
        return sorted(self.private.glob(f"swap-*/{self.name}"))

    def read(self) -> Record | None:
        """None for a folder that is seen for the first time, whatever its name."""
        if not self.present:
            return None
        try:
            data = json.loads(self._file(self.path).read_text())
        except (FileNotFoundError, ValueError):
            return None
        return Record(**{key.name: data[key.name] for key in fields(Record) if key.name in data})

    def write(self, record: Record, folder: Path | None = None) -> None:
        """``folder``: the one that is about to become the volume."""
        self._write(asdict(record), self._file(folder or self.path))

    def retire_others(self) -> None:
        """A folder that a mount covers has old data if it shows again."""
        for file in {*self.private.glob("*.json")} - {self._file(self.path)}:
            with suppress(ValueError):
                if not (data := json.loads(file.read_text())).get("anew"):
                    self._write(data | {"anew": True, "series": time.time_ns()}, file)

    def _write(self, data: dict[str, object], target: Path) -> None:
        self.private.mkdir(exist_ok=True)
        with (draft := self.private / "draft").open("w") as file:
            json.dump(data, file)
            file.flush()
            os.fsync(file.fileno())
        draft.replace(target)

    def _file(self, folder: Path) -> Path:
        return self.private / f"{files.birth(folder)}.json"


def names(settings: Settings) -> list[str]:
    """All that should be volumes, also those of which only replaced data is left."""
    there = [path for path in settings.volumes.glob("[!.]*") if path.name != "lost+found"]
    return sorted(
        {path.name for path in (*there, *settings.volumes.glob(f"{PRIVATE}/*/swap-*/*"))}
        - {"carried"}
    )


def is_locked(settings: Settings) -> bool:
    """Return whether :func:`locked` would wait."""
    try:
        with (settings.volumes / PRIVATE / "lock").open() as lock:
            fcntl.flock(lock, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except BlockingIOError:
        return True
    except FileNotFoundError:
        pass
    return False


@contextmanager
def locked(settings: Settings) -> Iterator[None]:
    """Wait until no other backup or restore of volumes runs on this machine."""
    settings.volumes.mkdir(0o755, parents=True, exist_ok=True)
    (settings.volumes / PRIVATE).mkdir(0o700, exist_ok=True)
    with (settings.volumes / PRIVATE / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield
