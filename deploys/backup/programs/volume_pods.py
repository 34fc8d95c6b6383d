"""The processes that use a volume: find them, stop them, and let them go on whatever happens."""

from __future__ import annotations

import os
import signal
import subprocess
import time
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from itertools import pairwise
from pathlib import Path

from .restic import TooSlow
from .settings import Settings
from .volume_files import mounts

STOPPED = "homelab-stopped"  # in /run: the id of each stopped process
GUARD = 'read -r _; [ ! -e "$0" ] || for id in $(cat "$0"); do kill -CONT "$id"; done'


def is_source(source: str, folder: str, inside: str = "") -> bool:
    """Is this source of a mount the volume's folder, or below it? A pod chooses the names below its
    own volumes, so only the first folder that is named like a volume counts."""
    for parent, part in pairwise(source.split("/")):
        if part == folder or part.startswith(("pvc-", "kubernetes.io~")):
            return part == folder and inside in ("", parent)
    return False


def users(settings: Settings, folder: str, inside: str = "") -> set[int]:
    """The pods' processes that have mounted it. The source is field 4 of proc_pid_mountinfo(5)."""
    # What is mounted on the folder has a source without the folder's name.
    disk = None if inside else mounts().get(settings.volumes.resolve() / folder)

    def has_it(line: str) -> bool:
        _, _, device, source, *_ = line.split(" ")
        on_disk = disk and device == disk[0] and Path(source).is_relative_to(disk[1])
        return bool(on_disk) or is_source(source, folder, inside)

    return {
        int(process.name)
        for process in settings.proc.iterdir()
        if process.name.isdecimal() and "kubepods" in _read(process / "cgroup")
        for line in _read(process / "mountinfo").split("\n")
        if line and (disk or folder in line) and has_it(line)
    }


def mapped(settings: Settings, pids: Iterable[int]) -> set[int]:
    """The inodes of files that they write through mmap(2), which does not always change a time."""
    lines = (line for pid in pids for line in _read(settings.proc / f"{pid}/maps").split("\n"))
    rows = (line.split(" ") for line in lines if line and not line.endswith("(deleted)"))
    return {int(row[4]) for row in rows if row[1] in ("rw-s", "rwxs")}


@contextmanager
def standstill(settings: Settings, folder: str, seconds: float) -> Iterator[set[int]]:
    """Stop the volume's users, within ``seconds``. Signals work with either version of cgroups."""
    deadline, stopped = time.monotonic() + seconds, set[int]()
    with _resumed_afterwards(settings):
        # A process may start another one before it stops, and it completes a write that it began.
        while True:
            moving = {pid for pid in stopped if _moves(settings, pid)}
            new = users(settings, folder) - stopped
            if not moving and not new:
                break
            if time.monotonic() > deadline:
                raise TooSlow(f"the processes {sorted(moving | new)} do not stop")
            with (settings.run / STOPPED).open("a") as file:
                file.writelines(f"{pid}\n" for pid in sorted(new))
            stopped |= new
            for pid in sorted(moving | new):
                _send(pid, signal.SIGSTOP)
            time.sleep(0.005)
        yield stopped


def resume(settings: Settings) -> None:
    for pid in reversed(_read(settings.run / STOPPED).split()):
        _send(int(pid), signal.SIGCONT)
    (settings.run / STOPPED).unlink(missing_ok=True)


@contextmanager
def _resumed_afterwards(settings: Settings) -> Iterator[None]:
    """A second process outlives a kill of this one. If both die, the unit's ExecStopPost acts."""
    guard = ["sh", "-c", GUARD, str(settings.run / STOPPED)]
    with subprocess.Popen(guard, stdin=subprocess.PIPE, start_new_session=True):
        try:
            yield
        finally:
            resume(settings)


def _moves(settings: Settings, pid: int) -> bool:
    try:
        threads = list((settings.proc / f"{pid}/task").iterdir())
    except (FileNotFoundError, ProcessLookupError):
        return False
    states = {state for thread in threads for state in _status(thread)[:1]}
    # A parent in vfork(2) waits in state D for its stopped child; a later survey finds any write.
    waits = states & {"D"} and not any("clone" in _read(thread / "wchan") for thread in threads)
    return bool(states & {"R", "S"} or waits)


def _status(process: Path) -> list[str]:
    """proc_pid_stat(5) after the name, which may hold any character."""
    return _read(process / "stat").rpartition(")")[2].split()


def _send(pid: int, number: int) -> None:
    with suppress(ProcessLookupError):
        os.kill(pid, number)


def _read(file: Path) -> str:
    """Nothing if the process has ended. Not in text mode: that makes lines of a name with a CR."""
    try:
        return os.fsdecode(file.read_bytes())
    except OSError:
        return ""
