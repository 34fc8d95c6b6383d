"""What runs on the machines: standard library only, for Python 3.11 and restic 0.14 or newer.

A module with ``main(settings, argv)`` is installed as a command in /usr/local/lib/homelab.
"""

from __future__ import annotations

import signal
import sys
from collections.abc import Callable
from pathlib import Path

from .settings import Settings

NO_RETRY = 75  # after this exit code, systemd waits for the timer and does not try again


class Failure(Exception):
    """Ends a command with this message and the exit code ``code``."""

    def __init__(self, message: str, code: int = 1) -> None:
        super().__init__(message)
        self.code = code


def launch(main: Callable[[Settings, list[str]], int], settings: str) -> int:
    """Run a command with the file ``settings``. A signal lets its ``finally`` blocks run."""
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda got, _: sys.exit(f"stopped by {signal.Signals(got).name}"))
    try:
        return main(Settings.from_json(Path(settings).read_text()), sys.argv[1:])
    except (Failure, OSError) as error:
        print(error, file=sys.stderr)
        return error.code if isinstance(error, Failure) else 1
