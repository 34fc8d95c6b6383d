"""What a suite needs from the folder that HOMELAB_FILES names, because the lab can't build it.

    NEEDS = given.Needs(images=("quay.io/a/b:v1",), folders=("ceph",))
    pytestmark = [NEEDS.mark]

With the mark, a run that lacks something stops before it makes a lab.
"""

import shutil
from collections.abc import Iterable
from dataclasses import astuple, dataclass, replace
from itertools import chain
from pathlib import Path

import pytest
import yaml

from homelab.artefacts import starter
from homelab_tools.lab import Lab, LabError, given, load

MARK = "given"


@dataclass(frozen=True)
class Needs:
    """``images``: NAME:TAG, in any archive in ``images/``.
    ``folders``: of the starter. The file of each URL in them is in ``manifests/FOLDER/``.
    ``files``: other files, each as its path in the user's folder and where to get it.
    """

    images: tuple[str, ...] = ()
    folders: tuple[str, ...] = ()
    files: tuple[tuple[str, str], ...] = ()

    @property
    def mark(self) -> pytest.MarkDecorator:
        return pytest.mark.given(self)

    def require(self) -> given.Given:
        """The user's folder, with only the needed images. Ends the run if it lacks something."""
        try:
            found = given.find()
        except LabError as error:
            pytest.exit(str(error), pytest.ExitCode.USAGE_ERROR)
        held = {image.name: image for image in found.images} if found else {}
        names = [given.full_name(name) for name in self.images]
        files = [*self.files, *(one for name in self.folders for one in _manifests(name))]
        missing = [f"images/: docker save {name}" for name in names if name not in held]
        for path, source in files:
            if not (found and (found.folder / path).exists()):
                missing.append(f"{path}: {source}")
        if missing or not found:
            where = found.folder if found else f"a folder, and name it in {given.VARIABLE}"
            lines = [f"this suite needs files that the lab can't build. Put them into {where}:"]
            pytest.exit("\n  ".join(lines + missing), pytest.ExitCode.USAGE_ERROR)
        return replace(found, programs={}, images=tuple(held[name] for name in names))

    def load(self, lab: Lab) -> None:
        """Copy the images to each node that lacks them."""
        load.load(lab, self.require())

    def copy_starter(self, target: Path) -> Path:
        """A copy of the starter, in which ``folders`` have files in the place of URLs."""
        shutil.copytree(starter.FOLDER, target, dirs_exist_ok=True)
        self.replace_urls(target)
        return target

    def replace_urls(self, target: Path) -> None:
        """In ``folders`` of this copy of the starter."""
        source = self.require().folder
        for name in self.folders:
            settings = target / name / "kustomization.yaml"
            for path, url in _manifests(name):
                copy = settings.with_name(f"upstream-{Path(path).name}")
                shutil.copyfile(source / path, copy)
                settings.write_text(settings.read_text().replace(url, copy.name))


def chart(folder: str) -> tuple[str, str]:
    """For ``files``: the chart that a folder of the starter depends on."""
    (pin,) = yaml.safe_load((starter.FOLDER / folder / "Chart.yaml").read_text())["dependencies"]
    name, version = pin["name"], pin["version"]
    pull = f"helm pull {name} --repo {pin['repository']} --version {version}"
    return f"charts/{name}-{version}.tgz", pull


def _manifests(folder: str) -> list[tuple[str, str]]:
    urls = starter.URL.findall((starter.FOLDER / folder / "kustomization.yaml").read_text())
    return [(f"manifests/{folder}/{url.rpartition('/')[2]}", url) for url in urls]


def require_marked(tests: Iterable[pytest.Item], *more: Needs) -> None:
    """End the run with one list of everything that these tests and ``more`` lack."""
    marked = (mark.args[0] for test in tests for mark in test.iter_markers(MARK))
    if fields := [*zip(*map(astuple, (*marked, *more)), strict=True)]:
        Needs(*(tuple(dict.fromkeys(chain(*values))) for values in fields)).require()
