"""A copy of the starter repository, on a Git server in the lab's network."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from urllib.request import urlretrieve

from homelab.artefacts import starter
from homelab_tools.lab import plan
from homelab_tools.lab.paths import REPO
from homelab_tools.lab.recipes import manifests
from tests.e2e.support.rig import OUTSIDE, in_network

PORT = 9418  # git daemon's


@dataclass(frozen=True)
class Repository:
    """The working tree; each commit is served at once."""

    folder: Path
    url: str = f"git://{plan.GATEWAY}/platform"

    def commit(self, message: str) -> None:
        """Commit all changes."""
        identity = ("-c", "user.name=lab", "-c", "user.email=lab@localhost")
        for words in (("add", "--all"), (*identity, "commit", "--quiet", "-m", message)):
            subprocess.run(["git", "-C", self.folder, *words], check=True)


def replace_urls(folder: Path, bundle: Path) -> None:
    """The lab has no internet, so the manifests with a URL are files in the repository instead.
    They come from the bundle if it was built."""
    for settings in folder.glob("*/kustomization.yaml"):
        text = settings.read_text()
        for url in filter(text.__contains__, starter.urls()):
            place, name = bundle / url.removeprefix("https://"), url.rpartition("/")[2]
            place = place if place.exists() else bundle / manifests.path(url)
            if place.exists():
                shutil.copy(place, settings.parent / name)
            else:
                with in_network(OUTSIDE):
                    urlretrieve(url, settings.parent / name)
            settings.write_text(text.replace(url, name))


@contextmanager
def serving(folder: Path, bundle: Path) -> Iterator[Repository]:
    """Serve ``platform/`` from ``folder``."""
    repository = Repository(folder / "platform")
    shutil.copytree(REPO / "platform", repository.folder)
    replace_urls(repository.folder, bundle)
    subprocess.run(["git", "init", "--quiet", "-b", "main", repository.folder], check=True)
    repository.commit("begin")
    serve = ("daemon", "--export-all", f"--base-path={folder}", f"--listen={plan.GATEWAY}")
    git = ("setpriv", "--pdeathsig=TERM", "git")  # git passes TERM on to git-daemon, its child
    with subprocess.Popen([*git, *serve, f"--port={PORT}"]) as daemon:
        try:
            yield repository
        finally:
            daemon.terminate()
