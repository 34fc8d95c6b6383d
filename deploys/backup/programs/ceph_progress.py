"""What the job's earlier tries have saved, so that a retry does not read it again."""

from __future__ import annotations

import json
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from . import NO_RETRY, Failure
from .volume_records import Volume

# Less than a day, because the retries for a broken volume go on through the next night.
VALID_S = 20 * 3600


class Progress:
    """Remembers in ``file`` when each volume's backup began, and a failure that no retry mends."""

    def __init__(self, file: Path | None = None) -> None:
        self._file, self._settled = file, dict[str, tuple[float, str]]()
        self.oldest: float | None = None  # of the earlier backups that this try relies on
        if file:
            with suppress(OSError, ValueError):  # then all volumes are read
                self._settled = json.loads(file.read_text())

    def once(self, volume: Volume, save: Callable[[], None]) -> None:
        """Call ``save``, or repeat its result in an earlier try."""
        now = time.time()
        began, problem = self._settled.get(volume.name, (0, ""))
        if 0 <= now - began < VALID_S:
            if problem:
                raise Failure(problem, NO_RETRY)
            self.oldest = min(began, self.oldest or began)
            print(f"{volume.claim}: saved by an earlier try, {(now - began) / 3600:.1f} h ago")
            return
        try:
            save()
        except Failure as failure:
            if failure.code == NO_RETRY:
                self._note(volume, now, str(failure))
            raise
        self._note(volume, now, "")

    def forget(self) -> None:
        """Let the next run read all volumes."""
        if self._file:
            self._file.unlink(missing_ok=True)

    def _note(self, volume: Volume, began: float, problem: str) -> None:
        self._settled[volume.name] = began, problem
        if self._file:
            with suppress(OSError):  # the backup is made all the same
                self._file.write_text(json.dumps(self._settled))
