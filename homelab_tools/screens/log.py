"""The file with all that pyinfra would have printed. Only the user can read it."""

from __future__ import annotations

import os
import time
from collections.abc import Callable
from contextlib import suppress
from itertools import count
from pathlib import Path

from homelab.escape import make_visible

FOLDER = Path(".homelab/logs")
KEPT = 30  # of each command, so that many plans do not remove the log of the last deploy


class Log:
    """A full disk on the controller must not stop a run: then it warns, and ``path`` is None."""

    def __init__(self, warn: Callable[[str], None]) -> None:
        self.warn = warn
        self.path: Path | None = None
        self.file = -1

    def open(self, command: str, folder: Path = FOLDER) -> None:
        stem = f"{command}-{time.strftime('%Y%m%d-%H%M%S')}"
        try:
            for one in (folder.parent, folder):
                one.mkdir(mode=0o700, exist_ok=True)
            for old in sorted(folder.glob(f"{command}-[0-9]*.log"))[: 1 - KEPT]:
                old.unlink(missing_ok=True)
            for number in count():
                path = folder / (f"{stem}_{number}.log" if number else f"{stem}.log")
                with suppress(FileExistsError):
                    self.file = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
                    self.path = path
                    if "SUDO_UID" in os.environ and os.geteuid() == 0:  # a lab's deploy
                        owner = folder.stat()
                        os.fchown(self.file, owner.st_uid, owner.st_gid)
                    return
        except OSError as error:
            self.warn(f"{folder}: {error.strerror}: this run has no log")

    def write(self, text: str) -> None:
        if self.path is None:
            return
        now = time.strftime("%H:%M:%S")
        lines = (f"{now} {make_visible(line.expandtabs(4))}\n" for line in text.splitlines())
        try:
            os.write(self.file, "".join(lines).encode())
        except OSError as error:
            path, self.path = self.path, None
            self.warn(f"{path}: {error.strerror}: the log ends here")
