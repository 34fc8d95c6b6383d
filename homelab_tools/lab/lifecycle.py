"""`up` creates a lab's machines and waits for their SSH; `down` removes the lab."""

import math
import shutil
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path

from homelab.hints import hint
from homelab.site.load import load_site
from homelab.site.lock import require_lock
from homelab_tools.lab import (
    bundles,
    cache,
    calico,
    create_containers,
    crio,
    debian,
    given,
    host,
    image,
    load,
    name_server,
    netns,
    plan,
    ports,
    provider,
    pulls,
    relay,
    root,
    system,
    twin,
)
from homelab_tools.lab.access import Settings
from homelab_tools.lab.containers import Containers
from homelab_tools.lab.daemon import Daemon, unmount_below
from homelab_tools.lab.errors import LabError
from homelab_tools.lab.faults import Lab
from homelab_tools.lab.paths import Paths
from homelab_tools.lab.progress import say, step
from homelab_tools.lab.recipes import bundle as recipes
from homelab_tools.lab.recipes.bundle import Bundle, Stack
from homelab_tools.lab.vms import box as vm_box
from homelab_tools.lab.vms import lifecycle as vms
from homelab_tools.lab.vms.faults import Vms

WITHOUT_DOCKER = tuple(package for package in debian.NEEDED if package != "docker.io")
VM_BASE = "vm-base"
# Kinds in the cache. Not the compiled programs (go-*), because the next bundle can reuse them.
PRUNED = (
    "bundle",
    "download",
    "node-base",
    "agent-base",
    "argocd-base",
    "valkey-base",
    "conformance-base",
    "conformance-images",
    "node",
    "fleet-root",
    VM_BASE,
    "box",
    crio.RELEASE,
    crio.BUNDLE,
)


def stack(
    like: str, cni: str | None, before: Settings | None, runtime: bundles.Runtime | None = None
) -> Stack:
    """The stack of the site ``like``, or of ``inventories/homelab.py``.

    ``cni`` chooses another pod network than the site's. Without it, an existing lab keeps its own,
    and a new lab has "bridge" if Cilium would have to be built: that doubles the time to the first
    cluster. Raises SiteError if the site's lock file is missing or for another version, because the
    lock file determines what the lab gets. ``runtime`` chooses another runtime for a new lab.
    """
    site = load_site(like or twin.RACK)
    require_lock(site, like or str(twin.RACK))
    present = Path(before.bundle) if before else None
    kept = bundles.runtime_of(present) if present else None
    if kept and runtime not in (None, kept):
        then = remove_first()
        raise LabError(f"the lab's runtime is {kept!r}, and can't be changed", "", then)
    if like and kept not in (None, runtime or site.kubernetes.runtime):
        say(f"the lab keeps its runtime {kept!r}; the site has {site.kubernetes.runtime!r}")
    kubernetes = site.kubernetes.replace(
        runtime=kept or runtime or site.kubernetes.runtime,
        image_repository=None,  # as in twin.set_artefacts
    )
    if present and not cni:
        cni = bundles.cni_of(present, bundles.lock_of(present))
    chosen = Stack(kubernetes, site.lock, present=present)
    if not like and not cni and (minutes := build_of_cilium(chosen)):
        say(f'the pod network is "bridge": Cilium takes {minutes} minutes more to build, once; '
            f"with it: {hint('lab', 'down')}, then {hint('lab', '--cni', 'cilium')}")  # fmt: skip
        cni = "bridge"
    return _without_cilium(chosen, cni) if cni in ("bridge", "calico") else chosen


def _without_cilium(wanted: Stack, cni: str) -> Stack:
    small = wanted.kubernetes.replace(cni=cni, kube_proxy=True, hubble=False, wireguard=False)
    return replace(wanted, kubernetes=small)


def build_of_cilium(wanted: Stack) -> int:
    """How many minutes more a lab takes because Cilium has to be built. 0 if it is not wanted, or
    is in the cache, or can be downloaded."""
    if wanted.kubernetes.cni != "cilium":
        return 0
    wanted = crio.with_containerd(wanted)
    more = recipes.forecast(wanted) - recipes.forecast(_without_cilium(wanted, "bridge"))
    return math.ceil(more / 60)


def artefacts(
    wanted: Stack | None = None,
    kind: str = "node-base",
    packages: Sequence[str] = image.PACKAGES,
    suite: str = debian.SUITE,
    files: given.Given | None = None,
) -> tuple[Bundle, Path]:
    """Build what is missing: the bundle, and a tar of Debian for the machines.

    ``wanted``: None means the stack of a new lab. ``files``: None means those of HOMELAB_FILES.
    """
    system.require_x86()
    debian.install_needed(WITHOUT_DOCKER)
    wanted = wanted or stack("", None, None)
    release = None
    if wanted.kubernetes.runtime == "cri-o":  # first, so that no build is in vain
        release = crio.release(wanted, files or given.find())
        wanted, packages = crio.with_containerd(wanted), (*packages, *crio.PACKAGES)
    added = calico.to_add(wanted, files or given.find())
    wanted = calico.without(wanted) if added else wanted
    apt = debian.Apt()
    machines = apt if suite == apt.suite else debian.Apt(suite)
    missing = not root.cached_folder(machines, kind, packages).is_dir()
    seconds = max(recipes.forecast(wanted), root.USUAL * missing)
    if seconds:
        say(f"the artefacts must be built first, once: about {round(seconds / 60)} minutes")
    with ThreadPoolExecutor() as pool:  # one needs the CPU, the other network and disk
        bundle = pool.submit(recipes.bundle, apt, wanted)
        bare = pool.submit(root.bare, machines, kind, packages)
    made = calico.add(bundle.result(), added) if added else bundle.result()
    if release:
        return crio.add(made, release, containers=kind != VM_BASE), bare.result()
    return made, bare.result()


def up(
    name: str,
    wanted: tuple[plan.Machine, ...],
    machines_own: bool = False,
    asked: str | None = None,
    suite: str | None = None,
    like: str = "",
    cni: str | None = None,
    runtime: bundles.Runtime | None = None,
    folder: str | None = None,
    with_pulls: bool = False,
) -> Lab:
    """Create the lab, or its missing machines, and wait until all answer SSH.

    `asked` is the provider; None: see :func:`choose_provider`. `suite` is the Debian release of new
    VMs; None: the same as the existing ones. `like`, `cni` and `runtime`: see :func:`stack`.
    `folder` has the user's programs and images: see :func:`given.find`. `with_pulls` lets node
    containers pull images through the workstation.
    """
    system.require_x86()
    paths = Paths(name)
    before = Settings.read(paths.machines_file)
    files = given.find(folder, paths)
    chosen = choose_provider(before, asked, len(wanted), machines_own)
    debian.install_needed((*WITHOUT_DOCKER, *vms.NEEDED) if chosen == "libvirt" else debian.NEEDED)
    runs = stack(like, cni, before, runtime)
    if chosen == "libvirt":
        release = suite or (before.suite if before else debian.SUITE)
        lab = _start_vms(paths, wanted, release, runs, like, files)
    elif suite in (None, debian.SUITE):
        lab = _start_containers(paths, wanted, machines_own, runs, like, files, with_pulls)
    else:
        raise LabError(f"node containers can't run {suite}", "", "add --provider libvirt")
    bundles.record_use(paths, lab.settings.bundle if lab.settings else "")
    if files:
        given.remember(paths, files)
    for kind in PRUNED:
        cache.prune(kind, keep=vms.boxes_in_use() | bundles.in_use())
    say(f"the lab {name!r} is up: " + ", ".join(f"{m.name} {m.address}" for m in wanted))
    return lab


def choose_provider(
    before: Settings | None, asked: str | None, machines: int, machines_own: bool = False
) -> str:
    """The provider: an existing lab's own, else the requested one, else containers."""
    if before:
        if asked not in (None, before.provider):
            what = f"the lab's machines are made by the provider {before.provider!r}"
            raise LabError(what, "", remove_first())
        return before.provider
    if asked == "libvirt" and (lacking := provider.lack_of_memory(machines)):
        say(f"{lacking}; for fewer machines: --control-planes 1 --workers 0")
    return asked or "docker"


def _start_containers(
    paths: Paths,
    wanted: tuple[plan.Machine, ...],
    machines_own: bool,
    runs: Stack,
    like: str,
    files: given.Given | None,
    with_pulls: bool,
) -> Lab:
    bundle, bare = artefacts(runs, files=files)
    if files:
        load.refuse_clusters_own(files, bundle.folder)
    with cache.locked(f"lab-{paths.name}"):
        paths.state.mkdir(parents=True, exist_ok=True)
        host.prepare_host(paths.name)
        daemon = Daemon(paths, machines_own)
        daemon.start()
        before = Settings.read(paths.machines_file)
        tag = before.image if before else ""
        if not tag or create_containers.find_missing(daemon, wanted):
            tag = create_containers.import_image(daemon, image.node(bare, crio.base_of(bundle)))
        create_containers.make_network(daemon)
        if not machines_own:
            name_server.start(paths)
        (relay.start if with_pulls else relay.stop)(pulls.MODULE, paths)
        folder = str(bundle.folder)
        settings = Settings(tag, wanted, folder, machines_own, like=like, pulls=with_pulls)
        create_containers.describe(paths, settings)
        lab = Containers(paths.name)
        create_containers.bring_up(lab)
    return lab


def _start_vms(
    paths: Paths,
    wanted: tuple[plan.Machine, ...],
    suite: str,
    runs: Stack,
    like: str,
    files: given.Given | None,
) -> Lab:
    bundle, bare = artefacts(runs, VM_BASE, vm_box.PACKAGES, suite, files)
    if files:
        load.refuse_clusters_own(files, bundle.folder)
    box = vm_box.box(bare, crio.base_of(bundle))
    with cache.locked(f"lab-{paths.name}"):
        paths.state.mkdir(parents=True, exist_ok=True)
        host.prepare_host(paths.name, vms=True)
        return vms.up(paths, wanted, box, str(bundle.folder), suite, like)


def down(name: str) -> None:
    """Remove a lab completely, in whatever state it is."""
    lab = provider.open_lab(name)
    with cache.locked(f"lab-{name}"), step(f"take the lab {name!r} down"):
        _stop_machines(lab)
        unmount_below(lab.paths.state)
        shutil.rmtree(lab.paths.state, ignore_errors=True)
        shutil.rmtree(lab.paths.seen_by_vagrant, ignore_errors=True)
        host.restore_host(name)
        folder = lab.paths.seen_by_vagrant.parent
        if folder.is_dir() and [path.name for path in folder.iterdir()] == [".gitignore"]:
            shutil.rmtree(folder)


def _stop_machines(lab: Lab) -> None:
    """End the machines and the lab's servers, and VMs of an earlier lab of the same name."""
    for module in (ports.MODULE, pulls.MODULE):
        relay.stop(module, lab.paths)
    if not lab.machines_own:
        vms.end_processes(Vms(lab.name))
    if isinstance(lab, Containers):
        if lab.machines_own:
            lab.end_losses()
        if lab.docker.alive():
            create_containers.remove(lab)
        name_server.stop(lab.paths)
        lab.daemon.stop()
    else:
        netns.remove(lab.paths.netns)


def remove_first() -> str:
    return f"remove it first ({hint('lab', 'down')}), or choose another --name"
