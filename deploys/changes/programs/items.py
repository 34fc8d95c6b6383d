"""The items that make up a machine's configuration, and their file format."""

from __future__ import annotations

import hashlib
import os
import re
from typing import NamedTuple
from urllib.parse import unquote

FORMAT = "homelab-config-record 1"
_UNSAFE = re.compile(r"[^ -$&-~]")

Key = tuple[str, str]  # the kind, such as "file", and the name


class Item(NamedTuple):
    """``value`` may be shown in a report. What may be secret is only in the salted hashes."""

    value: str = ""  # empty: there is no such item
    content: str = ""  # a hash; empty if ``lines`` were put together from two versions
    lines: str = ""  # a short hash of each line of a text file
    since: int = 0  # the time of its last change in seconds since 1970, if the machine knows it


Items = dict[Key, Item]
ABSENT = Item()


def digest(salt: str, data: bytes, size: int = 12) -> str:
    return hashlib.blake2s(data, key=salt.encode(), digest_size=size).hexdigest()


def join(*fields: object) -> str:
    """Return one line of ASCII. A file's name may have any byte."""
    return "\t".join(_UNSAFE.sub(_escape, str(field)) for field in fields) + "\n"


def split(line: str) -> list[str]:
    return [unquote(field, errors="surrogateescape") for field in line.split("\t")]


def _escape(character: re.Match[str]) -> str:
    return "".join(f"%{byte:02X}" for byte in character[0].encode(errors="surrogateescape"))


def dumps(items: Items) -> str:
    body = f"{FORMAT}\n" + "".join(join(*key, *item) for key, item in sorted(items.items()))
    return f"{body}{hashlib.sha256(body.encode()).hexdigest()}\n"


def loads(text: str) -> Items:
    """Parse :func:`dumps`. Raises ValueError with the words that follow "the record"."""
    first, _, _ = text.partition("\n")
    if first != FORMAT and re.fullmatch(rf"{FORMAT[:-1]}\d+", first):
        raise ValueError(f"has format {first.split()[-1]}, which needs a newer toolkit")
    body, checksum = text[:-65], text[-65:-1]
    if first != FORMAT or hashlib.sha256(body.encode()).hexdigest() != checksum:
        raise ValueError("is damaged")
    rows = map(split, body.splitlines()[1:])
    return {(kind, name): Item(a, b, c, int(since)) for kind, name, a, b, c, since in rows}


def load(path: str) -> Items:
    """Read a file. Raises ValueError as :func:`loads` does."""
    try:
        with open(path, encoding="ascii", errors="replace") as file:
            return loads(file.read())
    except FileNotFoundError:
        raise ValueError("is missing") from None


def save(path: str, items: Items) -> None:
    """Replace a file, so that a power cut leaves the old or the new one."""
    with open(f"{path}.new", "w", encoding="ascii") as file:
        file.write(dumps(items))
        file.flush()
        os.fsync(file.fileno())
    os.replace(f"{path}.new", path)
    sync_folder(path)


def sync_folder(path: str) -> None:
    folder = os.open(os.path.dirname(path), os.O_RDONLY)
    try:
        os.fsync(folder)
    finally:
        os.close(folder)
