"""The files of a volume. A pod has made them and may change them, so no link is followed."""

from __future__ import annotations

import ctypes
import errno
import os
import re
import shutil
import stat
import subprocess
import time
from collections.abc import Collection, Iterable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

from . import Failure

TAG = "CACHEDIR.TAG"  # https://bford.info/cachedir/
SIGNATURE = b"Signature: 8a477f597d28d172789f06886806bc55"
READ = os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK
DEPTH = 400  # below the limits for recursion and for open files
AT_FDCWD, RENAME_EXCHANGE = -100, 2
MOUNTS = Path("/proc/self/mountinfo")


class Entry(NamedTuple):
    parent: int  # its open folder
    folder: str  # "" or "a/b/"
    name: str
    status: os.stat_result
    cache: str | None  # the folder with a tag that it is in


def walk(top: Path, caches: bool = False) -> Iterator[Entry]:
    """All below ``top``, a folder before its content. Without ``caches``, only their tags."""

    def below(parent: int, folder: str, cache: str | None) -> Iterator[Entry]:
        if folder.count("/") > DEPTH:
            raise Failure(f"{top} has more than {DEPTH} levels of folders")
        # a line of restic's --exclude-file can't hold every name
        if cache is None and folder.isprintable() and _has_tag(parent):
            cache = folder
        for name in os.listdir(parent) if caches or cache is None else [TAG]:
            try:
                status = os.lstat(name, dir_fd=parent)
                yield Entry(parent, folder, name, status, cache)
                if stat.S_ISDIR(status.st_mode):
                    with _opened(name, os.O_DIRECTORY, parent) as child:
                        yield from below(child, f"{folder}{name}/", cache)
            except OSError as error:
                if error.errno not in (errno.ENOENT, errno.ENOTDIR, errno.ELOOP):  # it has gone
                    raise

    with _opened(top, os.O_DIRECTORY) as opened:
        yield from below(opened, "", None)


@contextmanager
def _opened(name: str | Path, flags: int, parent: int | None = None) -> Iterator[int]:
    file = os.open(name, READ | flags, dir_fd=parent)
    try:
        yield file
    finally:
        os.close(file)


def _has_tag(folder: int) -> bool:
    with suppress(OSError), _opened(TAG, os.O_PATH, folder) as tag:
        if stat.S_ISREG(os.fstat(tag).st_mode):  # never open a pipe or a device
            with Path(f"/proc/self/fd/{tag}").open("rb") as file:
                return file.read(len(SIGNATURE)) == SIGNATURE
    return False


@dataclass
class Survey:
    """What a backup of a folder has to read."""

    bytes: int = 0
    entries: int = 0
    changed_bytes: int = 0
    changed_entries: int = 0
    caches: list[str] = field(default_factory=list)


def survey(top: Path, since: float = 0) -> Survey:
    """Changes are those after the time ``since``, by ctime, which a pod cannot set."""
    found, linked = Survey(), set()
    for entry in walk(top):
        status = entry.status
        if entry.cache is not None:
            found.caches.append(entry.cache)
            continue
        size = status.st_size if stat.S_ISREG(status.st_mode) and status.st_ino not in linked else 0
        if size and status.st_nlink > 1:
            linked.add(status.st_ino)
        found.entries += 1
        found.bytes += size
        if since <= status.st_ctime <= time.time():
            found.changed_entries += 1
            found.changed_bytes += size
    found.changed_entries += since <= top.lstat().st_ctime <= time.time()
    return found


def exclusions(top: Path, caches: Iterable[str]) -> str:
    """restic's --exclude-file. Its --exclude-caches would open a tag that is a link or a pipe."""
    folders = (re.sub(r"[][\\*?]", r"\\\g<0>", f"{top}/{cache}") for cache in caches)
    return "".join(f"{folder}*\n!{folder}{TAG}\n" for folder in folders).replace("$", "$$")


def mark_changed(top: Path, inodes: Collection[int], since: float) -> None:
    """Give these files a new ctime, if they were written after ``since``: restic reads them."""
    for parent, _, name, status, _ in walk(top) if inodes else ():
        if status.st_ino in inodes and status.st_mtime >= since:
            times = (status.st_atime_ns, status.st_mtime_ns)
            os.utime(name, ns=times, dir_fd=parent, follow_symlinks=False)


def carry_over(old: Path, new: Path) -> dict[str, bool]:
    """Give ``new`` hard links to all that backups leave out of ``old``. What ``new`` has stays.

    Returns for each folder with a tag whether all of it found its place.
    """
    whole = dict.fromkeys(survey(old).caches, True)
    ways = {cache[: slash.end()] for cache in whole for slash in re.finditer("/", cache)}
    real = {""}  # folders of new that are no links, and below none
    for parent, folder, name, status, cache in walk(old, caches=True) if whole else ():
        if cache is None and f"{folder}{name}/" not in ways:
            continue
        target, is_folder = new / folder / name, stat.S_ISDIR(status.st_mode)
        if folder not in real:
            placed = False
        elif os.path.lexists(target):
            placed = is_real_folder(target) if is_folder else (folder, name) == (cache, TAG)
        else:
            placed = True
            if is_folder:
                target.mkdir()
                os.chown(target, status.st_uid, status.st_gid)
                with _opened(name, os.O_DIRECTORY, parent) as source:
                    shutil.copystat(f"/proc/self/fd/{source}", target)
            else:
                os.link(name, target, src_dir_fd=parent, follow_symlinks=False)
        if placed and is_folder:
            real.add(f"{folder}{name}/")
        if not placed and cache is not None:
            whole[cache] = False
    return whole


def mounts() -> dict[Path, tuple[str, str]]:
    """Device and source by mount point: fields 3 to 5 of proc_pid_mountinfo(5)."""
    rows = (line.split(" ") for line in os.fsdecode(MOUNTS.read_bytes()).split("\n") if line)
    return {
        Path(re.sub(r"\\([0-7]{3})", lambda code: chr(int(code[1], 8)), point)): (device, source)
        for _, _, device, source, point, *_ in rows
    }


def mounts_in(top: Path) -> list[Path]:
    return [point for point in mounts() if top in point.parents]


def is_real_folder(path: Path) -> bool:
    return not path.is_symlink() and path.is_dir()


def birth(path: Path) -> str:
    """``SECONDS-INODE``: a renamed folder keeps it, one that is made anew has another."""
    return _tool("stat", "--format=%.9W-%i", path)


def exchange(one: Path, other: Path) -> None:
    """Swap two names at once (rename(2)): kubelet would make a missing volume anew."""
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.renameat2(AT_FDCWD, bytes(one), AT_FDCWD, bytes(other), RENAME_EXCHANGE):
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()), str(other))


def flush(path: Path) -> None:
    _tool("sync", "--file-system", path)


def remove(path: Path) -> None:
    _tool("rm", "-rf", "--one-file-system", path)


def _tool(*words: str | Path) -> str:
    plain = {**os.environ, "LC_ALL": "C"}
    done = subprocess.run(words, env=plain, capture_output=True, text=True, errors="replace")
    if done.returncode:
        raise Failure(done.stderr.strip()[-2000:])
    return done.stdout.strip()
