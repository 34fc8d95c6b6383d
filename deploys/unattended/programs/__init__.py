"""What runs on the machines: standard library only, for Python 3.11 or newer.

A request is a ConfigMap. Its ``state`` goes from IDLE to ASKS by the machine, to GO or REFUSED by
the first control plane, and to IDLE by the machine again.
"""

from __future__ import annotations

import fcntl
import json
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path

IDLE, ASKS, GO, REFUSED = "", "asks", "go", "refused"
LABEL = "homelab/machine"  # on all objects of a machine, and on the Lease while it has the turn
NO_RETRY = 75  # after this exit code, systemd waits for the timer and does not try again
PACE_S = 3
WEEK = 7 * 24 * 60  # minutes


class Failure(Exception):
    """Ends a command with this message and the exit code ``code``."""

    def __init__(self, message: str, code: int = 1) -> None:
        super().__init__(message)
        self.code = code


@dataclass(frozen=True)
class Settings:
    """The deploy writes them together with the programs."""

    machine: str
    window: str  # as the site declares it
    opens: int  # minutes after Monday, 00:00
    minutes: int
    order: Sequence[str]  # all machines; of those that wait, the first one gets the turn
    balancers: Sequence[str]  # machines that are no nodes, and so can't send a notification
    usher: str  # the control plane that gives the turns
    request: Sequence[str]  # curl, for this machine's request
    kubectl: Sequence[str]  # on control planes
    steps: Mapping[str, str]  # shell, by name
    not_from_apt: Sequence[str]
    lock: str  # a deploy's
    begun: str  # this file exists from before a request until after its end
    used: str  # this one from before the turn's first step
    rebooted: str  # and this one from before the reboot
    rebooting: str  # and this one, in /run, only until the reboot

    def is_open(self, now: datetime) -> bool:
        minute = (now.weekday() * 24 + now.hour) * 60 + now.minute
        return (minute - self.opens) % WEEK < self.minutes


def launch(main: Callable[[Settings], None], settings: str) -> int:
    """Run a command with the file ``settings``."""
    try:
        main(Settings(**json.loads(Path(settings).read_text())))
    except (Failure, OSError) as error:
        print(error, file=sys.stderr)
        return error.code if isinstance(error, Failure) else 1
    return 0


def say(text: str) -> None:
    print(text, flush=True)


def run(words: Sequence[str], what: str, stdin: str = "") -> str:
    """What the command prints. Failure, with ``what`` and the end of its errors, if it fails."""
    done = subprocess.run(words, input=stdin, capture_output=True, text=True, errors="replace")
    if done.returncode:
        why = done.stderr.strip()[-1500:] or f"exit code {done.returncode}"
        raise Failure(f"{what}: {why}", NO_RETRY if done.returncode == NO_RETRY else 1)
    return done.stdout


def step(settings: Settings, name: str) -> str:
    """What the step of that name prints."""
    return run(("sh", "-c", settings.steps[name]), f"the step '{name}' failed")


@contextmanager
def deploy_lock(settings: Settings, seconds: int) -> Iterator[bool]:
    """Whether it got the lock within ``seconds``. A deploy needs that of every machine."""
    with Path(settings.lock).open() as file:
        end = time.monotonic() + seconds
        while not (held := _try_lock(file.fileno())) and time.monotonic() < end:
            time.sleep(0.5)
        yield held


def _try_lock(descriptor: int) -> bool:
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True
