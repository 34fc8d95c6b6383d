"""The lab's artefacts in one folder, laid out as upstream's servers lay out theirs.

Upstream's own files if they can be reached, else files built from source. The deploy fetches from
the folder with the code that fetches from upstream.
"""

import functools
import multiprocessing
import os
import shutil
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from multiprocessing.pool import ThreadPool
from pathlib import Path

from homelab.artefacts import bundle as collecting
from homelab.artefacts import fetch, table
from homelab.artefacts import images as upstream
from homelab.artefacts import manifest as manifests
from homelab.artefacts.errors import ArtefactError
from homelab.artefacts.location import UPSTREAM
from homelab.artefacts.manifest import Entry, Manifest
from homelab.artefacts.progress import Progress
from homelab.artefacts.releases import Releases
from homelab.artefacts.resolve import complete
from homelab.artefacts.verified import sha256
from homelab_tools.lab import bundles, cache, plan
from homelab_tools.lab.debian import Apt, architecture
from homelab_tools.lab.errors import LabError
from homelab_tools.lab.progress import say, step
from homelab_tools.lab.recipes import applications, golang, images
from homelab_tools.lab.recipes import manifests as platform_manifests
from homelab_tools.lab.recipes.parts import CILIUM, Part, wanted
from homelab_tools.lab.recipes.recipe import Sources
from homelab_tools.lab.shell import run
from homelab.site import lock as locks
from homelab.site.model import (
    Api,
    Artefacts,
    Kubernetes,
    Lock,
    Machine,
    Mesh,
    Network,
    Platform,
    Site,
)

ON_NODES = ("kubeadm", "kubelet", "kubectl")
# the modules that make a bundle
RECIPES = ("applications", "archive", "bundle", "images", "manifests", "recipe")
PATIENCE = 5.0  # seconds for upstream's first answer; without internet, each lab waits for it
OR_BUILD = "to build from source instead, set HOMELAB_BUILD=1"
# Programs that upstream has in archives, by the artefact of the table that they are.
LOOSE = {
    "etcdctl": ("etcdctl", "etcdutl"),
    "containerd": ("containerd", "ctr", "containerd-shim-runc-v2"),
    "runc": ("runc",),
    "crictl": ("crictl",),
    "cni-plugins": ("bridge", "host-local", "loopback", "portmap", "vlan"),
    "helm": ("helm",),
}


@dataclass(frozen=True)
class Stack:
    """The cluster's settings and versions. ``platform``: with Argo CD. ``mesh``: with peers.

    ``present``: the bundle of the lab's machines. They keep it while it has all that is wanted, and
    never change between built and downloaded files, which differ although their versions are equal.
    """

    kubernetes: Kubernetes
    lock: Lock
    platform: bool = False
    present: Path | None = None
    mesh: bool = False

    @property
    def parts(self) -> tuple[Part, ...]:
        """The parts to build, if upstream's files can't be had."""
        return wanted(self.kubernetes.cni == "cilium", self.platform)


@dataclass(frozen=True)
class Bundle:
    """A finished bundle, and the smallest site that needs all that is in it."""

    folder: Path
    site: Site


def bundle(apt: Apt, stack: Stack) -> Bundle:
    """Make the bundle, or take it from the cache. LabError if something can't be had."""
    return _collected(stack) or _built(apt, stack)


def forecast(stack: Stack) -> float:
    """How many seconds the building will take on two cores; 0 if all is there, or if upstream's
    files can be downloaded."""
    if is_downloaded(stack):
        return 0.0
    return sum(
        part.usual
        for part in stack.parts
        if not golang.place(part, version(stack.lock, part)).is_dir()
    )


def smallest(folder: Path, stack: Stack) -> Site:
    """One control plane that gets its artefacts from the folder."""
    machine = plan.machines(1, 0)[0]
    return Site(
        name="lab",
        machines=(Machine(name="cp1", address=machine.address, roles=("control_plane",)),),
        network=Network(subnet=str(plan.SUBNET), gateway=str(plan.GATEWAY), dns=()),
        api=Api(name="api.lab.internal", vip=str(plan.VIP)),
        kubernetes=stack.kubernetes.replace(version=stack.lock.kubernetes),
        artefacts=Artefacts(source="bundle", base=str(folder)),
        platform=Platform() if stack.platform else None,
        mesh=Mesh(id=1, peers=("peer.py",)) if stack.mesh else None,
        lock=stack.lock,
    )


def version(lock: Lock, part: Part) -> str:
    """What the lock says: a component's version, or an image's by its tag, v1.14.2 or 3.6.11-0; or
    the part's own version."""
    if part.version[0].isdigit():
        return part.version
    if part.version == "kubernetes":
        return str(lock.kubernetes)
    if "/" in part.version:
        return str(lock.images[part.version]).removeprefix("v").partition("-")[0]
    return str(lock.versions[part.version])


def is_downloaded(stack: Stack) -> bool:
    """Whether the bundle has upstream's files, or will have them."""
    if stack.present and (lock := bundles.lock_of(stack.present)):
        return bool(lock.files)
    if os.environ.get("HOMELAB_BUILD"):
        return False
    return _place_of_upstreams(stack).is_dir() or upstream_has(stack.lock.kubernetes)


def _collected(stack: Stack) -> Bundle | None:
    """Upstream's files; None if the lab builds its own. Raises LabError if a download fails."""
    if not is_downloaded(stack):
        return None
    place = _place_of_upstreams(stack)
    try:
        cache.built(place, lambda folder: _download(stack, place).replace(folder))
    except ArtefactError as error:
        lines = error.failures if isinstance(error, collecting.Incomplete) else [str(error)]
        then = "fetched files are kept" + ("" if stack.present else f"; {OR_BUILD}")
        raise LabError("the download is not complete", "\n".join(lines), then) from None
    return Bundle(place, smallest(place, replace(stack, lock=bundles.lock_of(place) or stack.lock)))


def _download(stack: Stack, place: Path) -> Path:
    """Download into a folder that outlasts a failure, and return it."""
    folder = cache.place("download", place.name.rpartition("-")[2])
    lock = stack.lock if stack.kubernetes.cni == "cilium" else bundles.without_cilium(stack.lock)
    with step("look up the checksums of upstream's files"):
        lock = complete(lock, releases(lock.files))
    collecting.collect(smallest(folder, replace(stack, lock=lock)), folder, UPSTREAM)
    (folder / locks.OF_BUNDLE).write_text(locks.text(lock))
    return folder


def _place_of_upstreams(stack: Stack) -> Path:
    """Where in the cache upstream's files are, or will be. This does not depend on checksums, so
    the files are found when upstream can't be reached."""
    needed = table.everything(smallest(Path("/"), stack), manifests.EMPTY)
    return cache.place("bundle", cache.key([], {one.path: "upstream" for one in needed}))


def releases(known: Mapping[str, str], pauses: tuple[float, ...] = fetch.PAUSES) -> Releases:
    """Upstream's releases; ``known`` has the checksums that must not have changed."""
    return Releases(UPSTREAM, known, Progress("look up", 0, quiet=True), pauses)


@functools.cache
def upstream_has(kubernetes: str) -> bool:
    """Whether upstream answers, and has this version. If not, the reason is printed."""
    first = table.path("kubeadm", kubernetes)
    try:
        with ThreadPool(1) as pool:  # without a name server, the system would wait much longer
            if pool.apply_async(releases({}, ()).sha256, [first]).get(PATIENCE):
                return True
        why = f"there is no {first}"
    except ArtefactError as error:
        why = str(error).removesuffix(f"; {fetch.FIX}")
    except multiprocessing.TimeoutError:
        why = f"no answer within {PATIENCE:g} s"
    say(f"the lab uses artefacts built from source, because upstream's can't be fetched: {why}")
    return False


def buildable(kubernetes: Kubernetes) -> Kubernetes:
    """Without what has no recipe: the images of Cilium's Envoy and of Hubble's web page."""
    return kubernetes.replace(envoy=False, hubble_ui=False)


def _built(apt: Apt, stack: Stack) -> Bundle:
    had = {part: golang.nearest(part, version(stack.lock, part)) for part in stack.parts}
    lock = _as_had(stack.lock, had)
    stack = replace(stack, kubernetes=buildable(stack.kubernetes), lock=lock)
    for line in applications.differences() if stack.platform else ():
        say(line)
    if stack.present and bundles.has_all(stack.present, smallest(stack.present, stack)):
        return Bundle(stack.present, smallest(stack.present, stack))
    with ThreadPoolExecutor(2) as pool:  # one build downloads or links while the other compiles
        folders = dict(zip(had, pool.map(golang.built, had, had.values()), strict=True))
    programs = {name: folders[part] / name for part in had for name in part.programs}
    arch = architecture()
    site = smallest(Path("/"), stack)
    facts = {
        **apt.versions([*images.PACKAGES, *(images.AGENT if _cilium(lock) else ())]),
        **{part.name: folder.name for part, folder in folders.items()},
        "architecture": arch,
        "site": repr(site),
        "applications": repr(applications.differences() if stack.platform else []),
    }

    def build(folder: Path) -> None:
        work = folder / "work"
        sources = Sources(programs, lock.kubernetes, _cilium(lock), apt, work)
        with step("make the images and the bundle", usual=60 if _cilium(lock) else 15):
            _place(folder, lock, programs, arch)
            for image in upstream.needed_images(site):
                images.write(image, sources, folder, arch)
            if _cilium(lock):
                _chart(folder, _cilium(lock))
            if stack.platform:
                platform_manifests.write(folder, programs["helm"], work)
            shutil.rmtree(work)
            (folder / locks.OF_BUNDLE).write_text(locks.text(lock))
            manifests.write(folder, _manifest(folder))

    recipe = [Path(__file__).with_name(f"{name}.py") for name in RECIPES]
    place = cache.built(cache.place("bundle", cache.key([*recipe, images.COMPILER], facts)), build)
    return Bundle(place, smallest(place, stack))


def _cilium(lock: Lock) -> str:
    return str(lock.versions.get("cilium", ""))


def _as_had(lock: Lock, had: Mapping[Part, str]) -> Lock:
    """The lock of what is built: other patch releases, maybe; and no checksums of upstream's."""
    versions, tags, kubernetes = {}, dict(lock.images), lock.kubernetes
    for part, found in had.items():
        asked = version(lock, part)
        if found != asked:
            say(f"{part.name} {asked} can't be had here: the lab runs {found}")
        if part.version == asked:
            continue
        if part.version == "kubernetes":
            kubernetes = found
        elif "/" in part.version:
            tags[part.version] = tags[part.version].replace(asked, found)
        else:
            versions[part.version] = found
    tags = {name: tag.partition("@")[0] for name, tag in tags.items()}
    if "cilium" in versions:
        ours = (*upstream.CILIUMS, upstream.HUBBLE[0], upstream.MESH)
        tags |= dict.fromkeys(ours, f"v{versions['cilium']}")
    return lock.replace(kubernetes=kubernetes, versions=versions, files={}, images=tags)


def _place(folder: Path, lock: Lock, programs: Mapping[str, Path], arch: str) -> None:
    """Programs for a node's disk, and for the controller."""
    places = dict.fromkeys(ON_NODES, f"dl.k8s.io/release/v{lock.kubernetes}/bin/linux/{arch}")
    for artefact, names in LOOSE.items():
        number = lock.versions.get("etcd" if artefact == "etcdctl" else artefact)
        places |= {name: f"{table.OWN}/{artefact}/{number}" for name in names if number}
    for name, place in places.items():
        dest = folder / place / name
        dest.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(programs[name], dest)
        dest.chmod(0o755)


def _chart(folder: Path, number: str) -> None:
    """Cilium's chart comes with its source; helm takes a folder's tar."""
    source = Path(golang.describe(CILIUM, number)["Dir"]) / "install/kubernetes"
    dest = folder / f"helm.cilium.io/cilium-{number}.tgz"
    dest.parent.mkdir()
    same = ["--sort=name", "--mtime=@0", "--owner=0", "--group=0", "--mode=u+w"]
    run(["tar", *same, "-C", source, "-czf", dest, "cilium"], env={"GZIP": "-n"})


def _manifest(folder: Path) -> Manifest:
    files = [path for path in sorted(folder.rglob("*")) if path.is_file()]
    found = {str(p.relative_to(folder)): Entry(sha256(p), p.stat().st_size) for p in files}
    return Manifest({path: entry for path, entry in found.items() if path != locks.OF_BUNDLE})
