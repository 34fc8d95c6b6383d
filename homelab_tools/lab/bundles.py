"""The finished bundles in the cache: what they have, and which labs use them."""

import os
import shutil
from collections.abc import Mapping
from pathlib import Path
from typing import Literal

from homelab.artefacts import calico, manifest, table
from homelab.artefacts.verified import sha256
from homelab.site.lock import OF_BUNDLE, read
from homelab.site.model import Lock, Site
from homelab_tools.lab import cache
from homelab_tools.lab.paths import Paths, state_root

FOR_CILIUM = ("cilium", "helm")
BASE = "base"  # in a bundle with CRI-O: a link to the bundle that it was made from
Runtime = Literal["containerd", "cri-o"]


def lock_of(folder: Path) -> Lock | None:
    """A bundle's lock, which names Cilium only if the bundle has it; None if there is none."""
    if not (folder / OF_BUNDLE).exists():
        return None
    lock = read(folder / OF_BUNDLE)
    chart = folder / table.path("cilium", lock.versions.get("cilium", "0"))
    # 33e5448 gave each downloaded bundle the whole lock.
    lacking = (folder / manifest.NAME).exists() and lock.files and not chart.exists()
    return without_cilium(lock) if lacking else lock


def without_cilium(lock: Lock) -> Lock:
    """The lock of a bundle for the small pod network."""
    gone = {table.path(name, lock.versions[name]) for name in FOR_CILIUM if name in lock.versions}
    return lock.replace(
        versions={name: one for name, one in lock.versions.items() if name not in FOR_CILIUM},
        files={path: sha256 for path, sha256 in lock.files.items() if path not in gone},
    )


def cni_of(folder: Path, lock: Lock | None) -> Literal["cilium", "calico", "bridge"]:
    """The pod network of a lab with this bundle."""
    if lock and "cilium" in lock.versions:
        return "cilium"
    return "calico" if (folder / calico.MANIFESTS.path).exists() else "bridge"


def crio_files(folder: Path) -> list[str]:
    """The paths of CRI-O's files in a bundle: upstream's archive, or single programs."""
    patterns = (table.path("cri-o", "0.0.0").replace("0.0.0", "*"), f"{table.OWN}/cri-o/*/*")
    return sorted(str(file.relative_to(folder)) for one in patterns for file in folder.glob(one))


def runtime_of(folder: Path) -> Runtime:
    """The runtime of a lab with this bundle."""
    return "cri-o" if crio_files(folder) else "containerd"


def base_of(folder: Path) -> Path:
    """The bundle without CRI-O."""
    return (folder / BASE).readlink() if (folder / BASE).is_symlink() else folder


def has_all(folder: Path, site: Site) -> bool:
    """Whether the site's bundle, in ``folder``, has the site's versions and all its artefacts."""
    if lock_of(folder) != site.lock:
        return False
    return all((folder / artefact.path).exists() for artefact in table.everything(site))


def with_files(base: Path, added: Mapping[str, Path]) -> Path:
    """A bundle in the cache that also has these files, by their paths in it."""
    held = manifest.read(base).entries
    new = {
        path: manifest.Entry(sha256(file), file.stat().st_size)
        for path, file in added.items()
        if path not in held
    }

    def build(folder: Path) -> None:
        shutil.copytree(base, folder, copy_function=os.link, dirs_exist_ok=True)
        for path in new:
            (folder / path).parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(added[path], folder / path)
        manifest.write(folder, manifest.Manifest({**held, **new}))

    facts = {path: entry.sha256 for path, entry in new.items()} | {"base": base.name}
    return cache.built(cache.place("bundle", cache.key([], facts)), build) if new else base


def record_use(paths: Paths, folder: str) -> None:
    """Record the bundle of a lab's machines, so that the cache keeps it as long as they exist."""
    link = paths.state / "bundle"
    link.unlink(missing_ok=True)
    link.symlink_to(folder)


def in_use() -> set[str]:
    """The names of the bundles that labs use."""
    used = [link.readlink() for link in state_root().glob("*/bundle")]
    return {folder.name for one in used for folder in (one, base_of(one))}
