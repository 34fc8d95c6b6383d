"""What a run has used of its commit, as a short text, and the changes that touch it.

The text is a compressed list with one mark for each path of the commit, in Git's order.
"""

from __future__ import annotations

import base64
import os
import re
import subprocess
import sys
import zlib
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from functools import cache
from itertools import accumulate, chain
from pathlib import Path, PurePosixPath

from tests.suites import sources
from tests.suites.collection import Use
from tests.suites.collector import PACKAGES

FORMAT = "1"  # changes with the meaning of the marks, and with the order of a module's units
# Any other mark is that of an imported module: a hexadecimal number with a bit for each unit.
UNUSED, WHOLE, LISTED = "", "*", "/"
# The collector sees who uses these. Any other file counts for every run, such as uv.lock, or the
# Vagrantfile, which only Ruby reads.
OBSERVED = re.compile(
    rf"({'|'.join(PACKAGES)})/.*\.(py|sh|lua|go|json|html|css|js)"
    r"|(docs|platform|inventories|tests|bench|\.ci|\.github)/.*"
    r"|[^/]*\.md|config\.py|LICENSE|\.shellcheckrc"
)
RESULTS = "docs/results/"  # the runs write there


class UnknownError(Exception):
    """The text or its commit can't be read."""


def encode(repo: Path, commit: str, use: Use) -> str:
    """It reads the working tree, so the text is valid only if nothing was :func:`edited`."""
    paths, whole = _paths(repo, commit), dict.fromkeys(use.whole, WHOLE)
    units = _used_units(
        repo, use, (p for p in paths if _counts_whole(whole, p) and p[-3:] != ".sh")
    )
    bits = {path: sum(one << n for n, one in enumerate(used)) for path, used in units.items()}
    known = dict.fromkeys(use.listed, LISTED) | dict.fromkeys(use.lines, WHOLE)
    known |= {path: f"{number:x}" for path, number in bits.items()} | whole
    marks = [known.get(path, UNUSED) for path in paths]
    return base64.b64encode(zlib.compress(",".join([FORMAT, *marks]).encode(), 9)).decode()


def decode(repo: Path, commit: str, text: str) -> dict[str, str]:
    """Return the mark of each path."""
    paths = _paths(repo, commit)
    try:
        version, *marks = zlib.decompress(base64.b64decode(text)).decode().split(",")
        if version == FORMAT and all(re.fullmatch(r"[*/]|[0-9a-f]*", mark) for mark in marks):
            return dict(zip(paths, marks, strict=True))
    except ValueError, zlib.error:
        pass
    raise UnknownError("its record has an unknown format")


def differing(repo: Path, commit: str) -> list[str]:
    """Return the files of the working tree that differ from the commit."""
    changed = _git(repo, commit, "diff", "--name-only", "--no-renames", "-z", commit, "--")
    new = _git(repo, commit, "ls-files", "--others", "--exclude-standard", "-z")
    paths = os.fsdecode(changed + new).split("\0")
    return sorted({path for path in paths if path and not path.startswith(RESULTS)})


def changes(repo: Path, commit: str, marks: Mapping[str, str]) -> Iterator[str]:
    """Yield each change since the commit that touches what has a mark."""
    for path in differing(repo, commit):
        if change := _change(repo, commit, marks, path):
            yield change


def edited(repo: Path, commit: str, marks: Mapping[str, str], since: float) -> str:
    """Name a file that a run which began at this time may have used in another version.

    A comment counts too, because it moves the lines by which the functions were found.
    """

    def was_written(path: str) -> bool:
        file = repo / path
        return not path.startswith(RESULTS) and file.is_file() and file.stat().st_mtime > since

    paths = [*differing(repo, commit), *filter(was_written, marks)]
    used = (path for path in paths if _counts(marks, path))
    return next(chain(used, changes(repo, commit, marks)), "")


def _counts(marks: Mapping[str, str], path: str) -> bool:
    """Whether the content of this file matters."""
    return bool(marks.get(path)) or _counts_whole(marks, path)


def _counts_whole(marks: Mapping[str, str], path: str) -> bool:
    return not OBSERVED.fullmatch(path) or WHOLE in map(marks.get, (path, *_folders(path)))


def _change(repo: Path, commit: str, marks: Mapping[str, str], path: str) -> str:
    file = repo / path
    if path not in marks:
        return f"{path} (new)" * (_counts(marks, path) or _would_be_found(marks, path))
    if not file.is_file():
        is_listed = marks[_folders(path)[0]] == LISTED
        return f"{path} (deleted)" * (_counts(marks, path) or is_listed)
    if not _counts(marks, path):
        return ""
    old, new = _content(repo, commit, path), file.read_bytes()
    if old == new:
        return f"{path} (mode)"
    if sources.meaning(path, old) == sources.meaning(path, new):
        return ""
    modules = [sources.module(path, text) for text in (old, new) if path.endswith(".py")]
    if _counts_whole(marks, path) or not (modules and modules[0] and modules[1]):
        return path
    where = _in_module(repo, marks, path, modules[0], modules[1])
    return where and f"{path} ({where})"


def _would_be_found(marks: Mapping[str, str], path: str) -> bool:
    """Whether a new file is in a listed folder, or would be loaded without being named."""
    folder = next(one for one in _folders(path) if one in marks)
    parent, _, name = path.rpartition("/")
    if name == "conftest.py":
        return any(mark and one.startswith(parent) for one, mark in marks.items())
    return marks[folder] == LISTED or (name == "__init__.py" and bool(marks.get(f"{parent}.py")))


def _in_module(
    repo: Path, marks: Mapping[str, str], path: str, old: sources.Module, new: sources.Module
) -> str:
    """Name a unit that was used and has changed, or the code that an import runs."""
    for bit, (name, code) in enumerate(old.units.items()):
        if int(marks[path], 16) >> bit & 1 and new.units.get(name) != code:
            return name

    def top(one: sources.Module, other: sources.Module) -> list[sources.Statement]:
        """Leave out the helpers and imports that came or went with the code that uses them."""
        own = one.loads - other.words
        return [s for s in one.top if s.name not in own or _runs_more(repo, marks, s.source)]

    before, after = top(old, new), top(new, old)
    titles = (one.title for one in before if one.title and one not in after)
    return "" if before == after else next(titles, "module level")


def _runs_more(repo: Path, marks: Mapping[str, str], source: str) -> bool:
    """Whether this import may load a module that the run has not loaded, except Python's own."""
    if not source or source.partition(".")[0] in sys.stdlib_module_names:
        return False
    names = accumulate(source.split("."), "{}/{}".format)
    files = [f"{name}{end}" for name in names for end in (".py", "/__init__.py")]
    found = [file for file in files if source[0] != "." and (repo / file).is_file()]
    return not found or not all(map(marks.get, found))


def _used_units(repo: Path, use: Use, whole: Iterable[str]) -> dict[str, list[bool]]:
    """For each imported module, which of its units the run has used.

    Nothing reports a read of a constant. So it counts if any used code, in any file, has its name.
    """
    files = {path: repo / path for path in use.lines if (repo / path).is_file()}
    parsed = {path: sources.module(path, file.read_bytes()) for path, file in files.items()}
    modules = {path: module for path, module in parsed.items() if module}
    ran = {
        path: {name for name, lines in module.lines.items() if lines & use.lines[path]}
        for path, module in modules.items()
    }
    texts = [os.fsdecode((repo / path).read_bytes()) for path in whole if (repo / path).is_file()]
    constants = defaultdict(list)
    for path, module in modules.items():
        texts += [statement.code for statement in module.top]
        texts += [module.units[name] for name in ran[path]]
        for name in module.units.keys() - module.lines.keys():
            constants[name].append(module.units[name])
    while texts:
        for name in sources.words(texts.pop()) & constants.keys():
            texts += constants.pop(name)
    return {
        path: [n in ran[path] if n in module.lines else n not in constants for n in module.units]
        for path, module in modules.items()
    }


def _folders(path: str) -> list[str]:
    """The folders above it, from the nearest one to ""."""
    return [*map(str, PurePosixPath(path).parents[:-1]), ""]


@cache
def _paths(repo: Path, commit: str) -> list[str]:
    listed = _git(repo, commit, "ls-tree", "-r", "-t", "-z", "--name-only", commit)
    return ["", *os.fsdecode(listed).split("\0")[:-1]]


@cache
def _content(repo: Path, commit: str, path: str) -> bytes:
    return _git(repo, commit, "cat-file", "blob", f"{commit}:{path}")


def _git(repo: Path, commit: str, *words: str) -> bytes:
    """Without the optional locks, root does not write the user's index."""
    command = ["git", "--no-optional-locks", "-C", str(repo), *words]
    done = subprocess.run(command, capture_output=True, check=False)
    if done.returncode:
        raise UnknownError(f"this clone lacks its commit {commit[:7]}; try git fetch --unshallow")
    return done.stdout
