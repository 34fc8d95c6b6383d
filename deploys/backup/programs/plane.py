"""The control plane on which a program runs: its commands, its static pods, a folder for work."""

from __future__ import annotations

import fcntl
import os
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from . import Failure
from .settings import Settings


def run(*words: str | Path, stdin: str = "") -> str:
    """What the command prints. Failure if it fails."""
    done = subprocess.run(words, input=stdin, capture_output=True, text=True, errors="replace")
    if done.returncode:
        last = done.stderr.strip().rpartition("\n")[2][-500:]
        raise Failure(f"{words[0]} failed with {done.returncode}: {last}")
    return done.stdout


def succeeds(*words: str | Path) -> bool:
    return subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True).returncode == 0


def static_pod_pids(settings: Settings, container: str) -> list[int]:
    said = run("sh", "-c", f'{settings.static_pods}\nstatic_pod_pids "$1"', "sh", container)
    return [int(word) for word in said.split()]


@contextmanager
def work_folder(settings: Settings, name: str) -> Iterator[Path]:
    """An empty folder that only root can read. A second program that wants it waits."""
    folder = settings.state / name
    with (settings.run / f"homelab-{name}-folder.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        shutil.rmtree(folder, ignore_errors=True)  # a power cut may have left it
        folder.mkdir(mode=0o700, parents=True)
        try:
            yield folder
        finally:
            shutil.rmtree(folder, ignore_errors=True)


@contextmanager
def explained(text: str) -> Iterator[None]:
    """Put ``text`` before the message of a failure."""
    try:
        yield
    except (Failure, OSError) as error:
        raise Failure(f"{text}: {error}", getattr(error, "code", 1)) from None


def stamp_saved(settings: Settings, job: str, when: float | None = None) -> None:
    """For the status. The job's own stamp is also new if another machine had the turn."""
    with suppress(OSError):  # the backup is made, also if this disk is full
        (stamp := settings.state / "jobs" / f"{job}.saved").touch()
        if when:
            os.utime(stamp, (when, when))
