"""Install pinned files on the controller itself, from upstream, a mirror or a bundle."""

from __future__ import annotations

import os
import shutil
import tarfile
import tempfile
from collections.abc import Callable, Generator, Sequence
from pathlib import Path
from typing import Any

from pyinfra import host, logger
from pyinfra.api import FunctionCommand, operation
from pyinfra.api.exceptions import DeployError

from homelab.artefacts import fetch as fetching
from homelab.artefacts.artefact import Install
from homelab.artefacts.errors import ArtefactError
from homelab.artefacts.verified import Verified, sha256
from homelab.private_folder import make_folder_of
from operations.artefacts import Pinned


@operation()
def fetch(wanted: Sequence[Pinned], folder: str) -> Generator[FunctionCommand]:
    """Install the artefacts below ``folder`` on this controller, each after its hash is verified.

    .. code:: python

        controller.fetch(name="Pod network: helm", wanted=pinned(...), folder=".homelab/rack")
    """
    missing = [item for item in wanted if not in_place(item, Path(folder))]
    if not missing:
        host.noop(f"{', '.join(item.artefact.name for item in wanted)}: in {folder}")
        return
    yield FunctionCommand(_place_here, [missing, Path(folder)], {})


@operation()
def write_private(path: str, text: Callable[[], str]) -> Generator[FunctionCommand]:
    """Write a file that contains a secret, readable by its owner alone."""
    yield FunctionCommand(_write_here, [Path(path), text], {})


@operation()
def write_text(path: str, text: Callable[[], str]) -> Generator[FunctionCommand]:
    """As :func:`write_private`, unless the file has this text already."""
    try:
        if Path(path).read_text() == text():
            host.noop(f"{path} is as wanted")
            return
    except OSError:  # one of the files does not exist yet
        pass
    yield from write_private._inner(path=path, text=text)


def write_file(path: Path, text: str) -> None:
    """Write the file with mode 0600, by one rename."""
    make_folder_of(path)
    temporary = path.with_suffix(".new")
    temporary.unlink(missing_ok=True)
    with os.fdopen(os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "w") as file:
        file.write(text)
    temporary.replace(path)


def in_place(item: Pinned, folder: Path) -> bool:
    """Whether every file of the artefact is installed with the right content and mode."""
    verified = Verified()
    for place in item.artefact.install:
        target = folder / place.target
        try:
            found = verified.hash(target)
            stamp = _stamp(target).read_text() if place.member else f"{item.sha256} {item.sha256}"
            mode = target.stat().st_mode & 0o777
        except OSError:
            return False
        if (stamp.split(), mode) != ([item.sha256, found], place.mode):
            return False
    verified.save()
    return True


def place(item: Pinned, folder: Path) -> None:
    """Fetch, verify, and install each file by one rename. Raises ArtefactError or OSError."""
    folder.mkdir(mode=0o700, parents=True, exist_ok=True)
    url = item.source if "://" in item.source else Path(item.source).resolve().as_uri()
    with tempfile.TemporaryDirectory(dir=folder, prefix=".fetched-") as temporary:
        fetched = Path(temporary) / "artefact"
        fetching.download(url, fetched, item.sha256)
        for wanted in item.artefact.install:
            file = _member(item, wanted, fetched)
            file.chmod(wanted.mode)
            target = folder / wanted.target
            target.parent.mkdir(mode=0o700, exist_ok=True)
            if wanted.member:  # in_place() can't compare it with the archive's hash
                _stamp(target).write_text(f"{item.sha256} {sha256(file)}\n")
            file.replace(target)


def _member(item: Pinned, wanted: Install, fetched: Path) -> Path:
    if not wanted.member:
        return fetched
    file = fetched.with_name(Path(wanted.member).name)
    with tarfile.open(fetched) as archive:
        try:
            source = archive.extractfile(wanted.member)
        except KeyError:
            source = None
        if source is None:
            raise ArtefactError(f"{item.artefact.path} has no file {wanted.member}")
        with source, file.open("wb") as out:
            shutil.copyfileobj(source, out)
    return file


def _stamp(target: Path) -> Path:
    """Path of the file beside ``target`` that holds the SHA-256 of its archive and its own."""
    return target.with_name(f"{target.name}.sha256")


# pyinfra passes "state" and "host" by name, and then the result False means failure. An exception
# would print a traceback.
def _write_here(state: Any, host: Any, path: Path, text: Callable[[], str]) -> bool:
    try:
        write_file(path, text())
    except (OSError, DeployError) as error:
        why = getattr(error, "strerror", None) or error
        logger.error(f"{path}: {why}. Correct this, and run the same command again")
        return False
    return True


def _place_here(state: Any, host: Any, missing: Sequence[Pinned], folder: Path) -> bool:
    try:
        for item in missing:
            place(item, folder)
    except (ArtefactError, OSError, tarfile.TarError) as error:
        logger.error(f"{host.print_prefix}on the workstation: {error}")
        return False
    return True
