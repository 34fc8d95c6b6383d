"""The user's folder for a lab: programs in ``bin/``, and image archives in ``images/``."""

import os
from dataclasses import dataclass
from pathlib import Path

from homelab.artefacts.artefact import SEGMENT
from homelab.artefacts.errors import ArtefactError
from homelab.artefacts.image_id import ids_by_name
from homelab_tools.lab.errors import LabError
from homelab_tools.lab.paths import Paths
from homelab_tools.lab.progress import say

VARIABLE = "HOMELAB_FILES"
LAYOUT = "put programs into its bin/, and archives of `docker save` into its images/"


@dataclass(frozen=True)
class Image:
    """One name of an image in an archive. ``id`` is "sha256:…"."""

    archive: Path
    name: str
    id: str


@dataclass(frozen=True)
class Given:
    """What a folder has. The programs are by name."""

    folder: Path
    programs: dict[str, Path]
    images: tuple[Image, ...]


def find(named: str | None = None, lab: Paths | None = None) -> Given | None:
    """Read the folder of the option, else of the variable, else the one that the lab was made with.

    None if there is none of them.
    """
    if folder := named or os.environ.get(VARIABLE):
        return read(Path(folder).expanduser().resolve(), for_suites=not named)
    if lab and _link(lab).is_dir():
        return read(_link(lab).readlink(), for_suites=True)
    if lab and _link(lab).is_symlink():  # the lab has its copies, and must stay usable
        say(f"no files are copied: {_link(lab).readlink()} is gone")
    return None


def remember(lab: Paths, files: Given) -> None:
    """Record the folder for the lab's later commands."""
    _link(lab).unlink(missing_ok=True)
    _link(lab).symlink_to(files.folder)


def _link(lab: Paths) -> Path:
    return lab.state / "files"


def read(folder: Path, for_suites: bool = False) -> Given:
    """Raises LabError if the folder is missing or empty, or has a file that the lab can't use.

    ``for_suites``: it may have nothing but the manifests that a suite needs.
    """
    what = f"the lab's files in {folder}"
    if not folder.is_dir():
        raise LabError(what, "there is no such folder", f"name another with --files or {VARIABLE}")
    programs = {path.name: path for path in _visible(folder / "bin")}
    for name, path in programs.items():
        if not path.is_file() or not SEGMENT.match(name):
            why = f"bin/{name} is not a file with a name of letters, digits and ._+-"
            raise LabError(what, why, "rename or remove it")
    images: dict[str, Image] = {}
    for image in (one for path in _visible(folder / "images") for one in _images_in(path)):
        first = images.setdefault(image.name, image)
        if first.id != image.id:
            why = f"{first.archive.name} and {image.archive.name} both have {image.name}"
            raise LabError(what, why, "remove one of them")
    if not (programs or images or (for_suites and _visible(folder / "manifests"))):
        raise LabError(what, "there are none", LAYOUT)
    return Given(folder, programs, tuple(images.values()))


def _visible(folder: Path) -> list[Path]:
    return sorted(folder.glob("[!.]*"))


def _images_in(archive: Path) -> list[Image]:
    then = "write it with: docker save NAME:TAG --output FILE"
    try:
        found = ids_by_name(archive)
    except ArtefactError:
        raise LabError(f"{archive} is not an archive of images", "", then) from None
    if not found:
        raise LabError(f"{archive} has no image with a name", "", then)
    return [Image(archive, full_name(name), id_) for name, id_ in found.items()]


def full_name(name: str) -> str:
    """``nginx:1`` -> ``docker.io/library/nginx:1``, as in github.com/distribution/reference."""
    first, slash, _ = name.partition("/")
    if not slash:
        return f"docker.io/library/{name}"
    return name if {".", ":"} & {*first} or first == "localhost" else f"docker.io/{name}"
