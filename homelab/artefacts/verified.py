"""A cache of file hashes, so that a second deploy need not read a gigabyte again.

A file counts as unchanged while its path, size, mtime, ctime (ns), inode and device are the same.
ctime makes this safe: every write sets it and, unlike mtime, ``touch -d`` can't reset it. The hash
of a file that changed less than RACY ago is not cached: the file could change again within one
tick of the file system's clock (as in git's index, https://git-scm.com/docs/racy-git).
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

CHUNK = 1 << 20
RACY = 2 * 10**9  # ns


def cache_file() -> Path:
    """The cache's path, in the user's cache folder."""
    root = os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache"
    return Path(root) / "homelab" / "verified.json"


def sha256(path: Path, on_bytes: Callable[[int], None] = lambda count: None) -> str:
    """The file's SHA-256. ``on_bytes`` is called with the size of each chunk. Raises OSError if the
    file can't be read."""
    digest = hashlib.sha256()
    with path.open("rb") as file:
        while chunk := file.read(CHUNK):
            digest.update(chunk)
            on_bytes(len(chunk))
    return digest.hexdigest()


class Verified:
    """The hashes of earlier runs; ``full`` ignores them."""

    def __init__(self, file: Path | None = None, full: bool = False) -> None:
        self.file = file or cache_file()
        self.known: dict[str, str] = {} if full else self._load()
        self.fresh: dict[str, str] = {}

    def hash(self, path: Path, on_bytes: Callable[[int], None] = lambda count: None) -> str:
        """The file's SHA-256, from the cache if the file is unchanged."""
        key = self._key(path)
        if key in self.known:
            return self.known[key]
        value = sha256(path, on_bytes)
        stat = path.stat()
        youngest = max(stat.st_mtime_ns, stat.st_ctime_ns)
        if key == self._key(path) and time.time_ns() - youngest > RACY:
            self.fresh[key] = value
        return value

    def save(self) -> None:
        """Write new hashes to the cache file. If that fails, the next run only takes longer."""
        if not self.fresh:
            return
        with contextlib.suppress(OSError):
            self.file.parent.mkdir(parents=True, exist_ok=True)
            merged = self._load() | self.fresh  # another process may have written it meanwhile
            paths = {key.partition("\n")[0]: key for key in merged}  # each file's newest key
            kept = {key: merged[key] for path, key in paths.items() if Path(path).exists()}
            handle, part = tempfile.mkstemp(dir=self.file.parent, prefix=".verified-")  # 0600
            with os.fdopen(handle, "w") as out:
                json.dump(kept, out, indent=1)
            Path(part).rename(self.file)

    def _key(self, path: Path) -> str:
        stat = path.stat()
        numbers = (stat.st_size, stat.st_mtime_ns, stat.st_ctime_ns, stat.st_ino, stat.st_dev)
        return f"{path.resolve()}\n" + " ".join(map(str, numbers))

    def _load(self) -> dict[str, str]:
        try:
            loaded = json.loads(self.file.read_text())
        except OSError, ValueError:
            return {}
        return loaded if isinstance(loaded, dict) else {}
