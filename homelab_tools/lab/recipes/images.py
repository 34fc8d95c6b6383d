"""Make the cluster's container images from the built programs and Debian packages.

Each image has the name of upstream's image, so the deploy uses it without pulling anything.
"""

import shutil
from collections.abc import Callable
from pathlib import Path

from homelab.artefacts.artefact import Artefact
from homelab_tools.lab import root as roots
from homelab_tools.lab.errors import LabError
from homelab_tools.lab.recipes import applications, golang
from homelab_tools.lab.recipes.archive import image
from homelab_tools.lab.recipes.parts import CILIUM, KUBERNETES
from homelab_tools.lab.recipes.recipe import (
    BUSYBOX,
    USELESS,
    Recipe,
    Sources,
    busybox,
    debian,
    install,
    program,
)
from homelab_tools.lab.shell import run

PATH = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
# libxt_statistic.so needs libm (in libc6) for each Service with two or more endpoints.
# Without it, iptables-restore fails.
KUBE_PROXY = (
    *("libc6", "iptables", "libxtables12", "libip4tc2", "libip6tc2", "libnftnl11", "libmnl0"),
    *("conntrack", "libnetfilter-conntrack3", "libnfnetlink0", "libgcc-s1"),
)
PACKAGES = sorted({*KUBE_PROXY, *BUSYBOX})
# Programs that Cilium's agent runs (images/runtime in its source). Cilium 1.20 needs clang 19.
AGENT = ("clang-19", "bpftool", "iproute2", "iptables", "ipset", "kmod", "ca-certificates")
# A third of the image that the agent does not need: clang's files for other languages.
UNUSED = ("usr/include", "usr/lib/gcc", "usr/lib/x86_64-linux-gnu/perl", "usr/share", "var/cache")
BPF = "var/lib/cilium/bpf"
COMPILER = Path(__file__).with_name("source") / "clang.sh"
# A node has a fraction of a core, so each garbage collection delays the API's answers. This trades
# memory for fewer of them, as far as a VM of the lab has it: https://go.dev/doc/gc-guide#GOGC
ENVIRONMENTS = {"kube-apiserver": ["GOGC=400", "GOMEMLIMIT=1200MiB"], "etcd": ["GOGC=400"]}


def write(wanted: Artefact, sources: Sources, bundle: Path, arch: str) -> None:
    """Write the image's tar. Raises LabError for an image without a recipe."""
    name = wanted.name.rpartition("/")[2]
    if name not in RECIPES:
        raise LabError(f"{wanted.reference} can't be built", "it has no recipe", "disable it")
    recipe = RECIPES[name](sources)
    root = sources.work / name
    root.mkdir(parents=True)
    recipe.fill(root)
    dest = bundle / wanted.path
    dest.parent.mkdir(parents=True, exist_ok=True)
    environment = [PATH, *ENVIRONMENTS.get(name, ())]
    image(root, dest, wanted.reference, arch, {"Env": environment, **recipe.config})
    shutil.rmtree(root)


def _kube_proxy(sources: Sources) -> Recipe:
    def fill(root: Path) -> None:
        debian(sources, KUBE_PROXY, root)
        install(sources.programs["kube-proxy"], root / "usr/local/bin/kube-proxy")
        # When the package is configured, update-alternatives creates these links.
        for family in ("iptables", "ip6tables"):
            for tail in ("", "-save", "-restore"):
                link = root / "usr/sbin" / f"{family}{tail}"
                link.symlink_to(f"{family}-nft{tail}")

    return Recipe(fill)


def _pause(sources: Sources) -> Recipe:
    """Built from upstream's C source: `kubeadm upgrade` runs it with -v, and waits for its end.

    Several versions of Kubernetes use the same tag, so the image must not contain their version.
    """

    def fill(root: Path) -> None:
        source = Path(golang.describe(KUBERNETES, sources.kubernetes)["Dir"])
        flags = ["-Os", "-Wall", "-static", "-s"]
        run(["gcc", *flags, "-o", root / "pause", source / "build/pause/linux/pause.c"])

    return Recipe(fill, {"Entrypoint": ["/pause"], "User": "65535:65535"})


def _cilium(sources: Sources) -> Recipe:
    """Like images/cilium/Dockerfile of Cilium. The agent compiles its BPF programs itself."""

    def fill(root: Path) -> None:
        bare = roots.bare(sources.apt, "agent-base", AGENT)
        run(["tar", "-C", root, "--exclude=./dev/*", "-xf", bare])
        for folder in (*USELESS, *UNUSED):
            shutil.rmtree(root / folder, ignore_errors=True)
        install(COMPILER, root / "usr/local/bin/clang")
        for name, file in sources.programs.items():
            if name.startswith("cilium-") and name != "cilium-operator-generic":
                where = "opt/cni/bin" if name == "cilium-cni" else "usr/bin"
                install(file, root / where / name)
        install(sources.programs["hubble"], root / "usr/bin/hubble")
        install(sources.programs["loopback"], root / "cni/loopback")
        module = Path(golang.describe(CILIUM, sources.cilium)["Dir"])
        shutil.copytree(module / "bpf", root / BPF, ignore=shutil.ignore_patterns("*tests*"))
        for script in ("images/cilium/init-container.sh", "plugins/cilium-cni/install-plugin.sh",
                       "plugins/cilium-cni/cni-uninstall.sh"):  # fmt: skip
            install(module / script, root / Path(script).name)

    return Recipe(fill, {"Cmd": ["/usr/bin/cilium-dbg"]})


def _beside_cilium(*names: str) -> Callable[[Sources], Recipe]:
    """Like images/hubble-relay and images/clustermesh-apiserver of Cilium."""

    def recipe(sources: Sources) -> Recipe:
        programs = program(*names, folder="usr/bin")(sources)

        def fill(root: Path) -> None:
            programs.fill(root)
            module = Path(golang.describe(CILIUM, sources.cilium)["Dir"])
            if (settings := module / names[0] / "etcd-config.yaml").exists():
                install(settings, root / "var/lib/cilium" / settings.name)
            for folder in (root / "tmp", root / "var/run/cilium"):
                folder.mkdir(parents=True)
                folder.chmod(0o1777)

        more = {"User": "65532:65532", "Env": [PATH, "GOPS_CONFIG_DIR=/tmp"]}
        return Recipe(fill, {**programs.config, **more})

    return recipe


RECIPES: dict[str, Callable[[Sources], Recipe]] = {
    "kube-apiserver": program("kube-apiserver"),
    "kube-controller-manager": program("kube-controller-manager"),
    "kube-scheduler": program("kube-scheduler"),
    "kube-proxy": _kube_proxy,
    "pause": _pause,
    "etcd": program("etcd", "etcdctl"),
    "coredns": program("coredns", folder=""),
    "busybox": busybox,
    "cilium": _cilium,
    "operator-generic": program("cilium-operator-generic", folder="usr/bin"),
    "hubble-relay": _beside_cilium("hubble-relay"),
    "clustermesh-apiserver": _beside_cilium("clustermesh-apiserver", "etcd"),
    **applications.RECIPES,
}
