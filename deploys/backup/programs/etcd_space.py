"""A backup under etcd's alarm NOSPACE, and its way back.

Such a snapshot holds the alarm, and is as large as the quota. So a restore writes the file anew;
the pages: go.etcd.io/bbolt, internal/common.

Not with etcd's programs: etcdutl's restore and defrag keep the alarm and all revisions, and
--mark-compacted only schedules a compaction. Only a running etcd clears an alarm. A blank machine
has none until the backup is in place, which is too late to refuse one that would be full again.
https://github.com/etcd-io/etcd/blob/v3.6.11/etcdutl/snapshot/v3_snapshot.go#L371
https://github.com/etcd-io/etcd/blob/v3.6.11/server/etcdserver/apply/apply.go#L232
"""

from __future__ import annotations

import hashlib
import re
import shutil
import struct
from collections.abc import Iterable
from pathlib import Path
from typing import BinaryIO

from . import Failure, etcd_file, plane
from .etcd_file import BRANCH, HEADER
from .settings import Settings

ROOM = 2**31 - 2**25  # etcd's default quota, less what a new cluster writes
# the end of a key in the bucket "alarm": etcdserverpb.AlarmMember
NOSPACE, CORRUPT = b"\x10\x01", b"\x10\x02"
PAGE, LEAF, META, BUCKET = 4096, 2, 4, 1
MAGIC, VERSION, NO_FREELIST = 0xED0CDAED, 2, 2**64 - 1

Item = tuple[bytes, bytes | memoryview]


def is_full(settings: Settings) -> bool:
    """Whether NOSPACE is the only alarm. Only a member with a quorum answers this question."""
    try:
        said = plane.run(*settings.etcdctl, "--command-timeout=15s", "alarm", "list")
    except Failure:
        return False
    return set(re.findall(r"alarm:(\w+)", said)) == {"NOSPACE"}


def was_full(file: Path) -> bool:
    return _has_alarm(file, NOSPACE)


def was_corrupt(file: Path) -> bool:
    """Such a snapshot passes all checks of etcdutl, and the restored etcd takes no writes."""
    return _has_alarm(file, CORRUPT)


def _has_alarm(file: Path, alarm: bytes) -> bool:
    return any(key.endswith(alarm) for key, _ in etcd_file.buckets(file).get(b"alarm", ()))


def make_room(file: Path) -> None:
    """If this verified snapshot has the alarm, leave that out, and all old revisions."""
    if was_corrupt(file):
        raise Failure("it was made while etcd had the alarm CORRUPT. Restore an older backup")
    if not was_full(file):
        return
    buckets: dict[bytes, Iterable[Item]] = {**etcd_file.buckets(file)}
    buckets[b"alarm"] = [item for item in buckets[b"alarm"] if not item[0].endswith(NOSPACE)]
    present = etcd_file.present(file)
    buckets[b"key"] = sorted(present.values(), key=lambda item: item[0])
    with (new := file.with_suffix(".new")).open("w+b") as stream:
        _write(stream, buckets)
    if (size := new.stat().st_size) > ROOM:
        raise Failure(
            f"it was made while etcd had no space, and its objects alone need {size >> 20} MiB, so "
            "the restored etcd would be full again. Restore an older backup, by its id"
        )
    if shutil.which("etcdutl"):  # a blank machine lacks it for the plan, but not for the restore
        plane.run("etcdutl", "snapshot", "status", new)  # bbolt checks all pages
    if etcd_file.present(new) != present:
        raise Failure("its copy without old revisions has other objects. Restore an older backup")
    new.replace(file)


def _write(stream: BinaryIO, buckets: dict[bytes, Iterable[Item]]) -> None:
    stream.write(bytes(2 * PAGE))
    roots = [(name, struct.pack("<Q8x", _tree(stream, items))) for name, items in buckets.items()]
    root = _tree(stream, roots, BUCKET)
    pages = stream.tell() // PAGE
    for number in (0, 1):
        meta = struct.pack("<III4xQ8xQQQ", MAGIC, VERSION, PAGE, root, NO_FREELIST, pages, number)
        stream.seek(number * PAGE)
        stream.write(struct.pack("<QH6x", number, META) + meta + struct.pack("<Q", _fnv(meta)))
    stream.seek(0)
    stream.write(hashlib.file_digest(stream, "sha256").digest())  # type: ignore[call-overload]


def _tree(stream: BinaryIO, items: Iterable[Item], flags: int = 0, kind: int = LEAF) -> int:
    """Write sorted items, and the branches above them. Returns the number of the top page."""
    groups: list[list[Item]] = [[]]
    size = 0
    for item in items:
        if size > 16 * PAGE and len(groups[-1]) > 1:  # a page may be long; so few bytes are unused
            groups.append([])
            size = 0
        groups[-1].append(item)
        size += HEADER + len(item[0]) + len(item[1])
    if len(groups) > 1 and len(groups[-1]) == 1:  # bbolt needs two items in a branch
        groups[-2:] = [groups[-2] + groups[-1]]
    numbers = [_page(stream, group, flags, kind) for group in groups]
    if len(numbers) == 1:
        return numbers[0]
    above = [(g[0][0], struct.pack("<Q", n)) for g, n in zip(groups, numbers, strict=True)]
    return _tree(stream, above, kind=BRANCH)


def _page(stream: BinaryIO, items: list[Item], flags: int, kind: int) -> int:
    number, elements, data = stream.tell() // PAGE, bytearray(), bytearray()
    for key, value in items:
        start = HEADER * len(items) - len(elements) + len(data)
        if kind == BRANCH:
            elements += struct.pack("<II", start, len(key)) + value
            data += key
        else:
            elements += struct.pack("<IIII", flags, start, len(key), len(value))
            data += key + value
    more = (HEADER + len(elements) + len(data) - 1) // PAGE
    page = struct.pack("<QHHI", number, kind, len(items), more) + elements + data
    stream.write(page.ljust((more + 1) * PAGE, b"\0"))
    return number


def _fnv(data: bytes) -> int:
    """FNV-1a with 64 bits."""
    value = 0xCBF29CE484222325
    for byte in data:
        value = (value ^ byte) * 0x100000001B3 % 2**64
    return value
