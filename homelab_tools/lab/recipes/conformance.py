"""Build Kubernetes' conformance tests and their images from its Go module."""

import os
import shutil
from collections.abc import Mapping
from pathlib import Path

from homelab_tools.lab import cache
from homelab_tools.lab.debian import architecture
from homelab_tools.lab.paths import cache_root
from homelab_tools.lab.progress import step
from homelab_tools.lab.recipes import archive, golang
from homelab_tools.lab.recipes.parts import CORE, KUBERNETES
from homelab_tools.lab.recipes.recipe import install, newer_debian
from homelab_tools.lab.shell import run

PACKAGES = (
    "github.com/onsi/ginkgo/v2/ginkgo",
    "k8s.io/sample-apiserver",
    f"{KUBERNETES}/test/images/agnhost",
    f"{KUBERNETES}/test/images/nonewprivs",
)
USUAL = 600  # seconds on two cores, after the cluster's own programs
TOOLS = ("bind9-dnsutils", "busybox", "curl", "iproute2", "netcat-openbsd", "nginx")
PATH = "/usr/local/bin:/usr/sbin:/usr/bin"
NGINX = "events {}\nhttp { server { listen 80; root /usr/share/nginx/html; } }\n"
_AGNHOST = {"Entrypoint": ["/agnhost"], "Cmd": ["pause"]}
# Most have the same files, so a node unpacks them once. They differ as their Dockerfiles in
# test/images do.
IMAGES: Mapping[str, Mapping[str, object]] = {
    "agnhost": _AGNHOST,
    "busybox": {"Cmd": ["sh"]},
    "glibc-dns-testing": {"Cmd": ["bash"]},
    "jessie-dnsutils": {"Cmd": ["bash"]},  # its name until Kubernetes 1.35
    "kitten": {},
    "nautilus": {**_AGNHOST, "Cmd": ["test-webserver"]},
    "nginx": {"Cmd": ["nginx", "-g", "daemon off;"], "StopSignal": "SIGQUIT"},
    "nonewprivs": {"Cmd": ["nnp"]},
    "sample-apiserver": {"Entrypoint": ["/sample-apiserver"]},
}


def programs(version: str) -> Path:
    """The folder with e2e.test, ginkgo and the images' programs; built unless it is cached."""
    like = CORE[0]  # with the same flags, the compiler reuses the cluster's packages

    def build(folder: Path) -> None:
        work, log = folder / "work", cache_root() / "build-conformance.log"
        work.mkdir()
        log.unlink(missing_ok=True)
        (work / "go.mod").write_text(f"module {KUBERNETES}/{golang.OWN}\n\ngo 1.27\n")
        words = {"v": version, **dict(zip(("major", "minor"), version.split("."), strict=False))}
        stamps = [f"-X={name}={value.format(**words)}" for name, value in like.stamps.items()]
        linked = " ".join(["-s -w", *stamps])
        flags = ["-gcflags=all=-dwarf=false", f"-ldflags={linked}", f"-tags={like.tags}"]
        # golang.py can't build tests, and a change of that file would build every program again
        edits = (f"-require={KUBERNETES}@v{version}", *golang._replaced(like, version))
        with step(f"build the conformance tests of Kubernetes {version}", usual=USUAL):
            golang._go(["mod", "edit", *edits], work)
            test = ["test", "-c", "-vet=off", *flags, "-o", f"{folder}/e2e.test"]
            golang._go([*test, f"{KUBERNETES}/test/e2e"], work, log=log)
            golang._go(["build", *flags, "-o", f"{folder}/", *PACKAGES], work, log=log)
        shutil.rmtree(work)

    facts = {"cluster": golang.place(like, version).name, "packages": " ".join(PACKAGES)}
    return cache.built(cache.place("go-conformance", cache.key([], facts)), build)


def write(name: str, version: str, work: Path) -> Path:
    """Write an image's archive in the folder ``work``; the next call overwrites it."""
    sources = Path(golang.describe(KUBERNETES, version)["Dir"]) / "test/images"
    root = work / (name if name in ("kitten", "busybox") else "root")
    if not root.exists():
        root.mkdir(parents=True)
        if name == "kitten":
            _kitten(root, sources)
        elif name == "busybox":
            _busybox(root)
        else:
            _fill(root, sources, programs(version))
    config = {"Env": [f"PATH={PATH}"], **IMAGES[name]}
    archive.image(root, work / "image.tar", f"{name}:built", architecture(), config)
    return work / "image.tar"


def _kitten(root: Path, sources: Path) -> None:
    """It is only mounted as a volume, whose test looks for "Alpine Linux" in it."""
    shutil.copyfile(sources / "kitten/html/data.json", root / "data.json")
    (root / "etc").mkdir()
    (root / "etc/os-release").write_text('NAME="a stand-in for Alpine Linux"\n')


def _fill(root: Path, sources: Path, built: Path) -> None:
    newer_debian("conformance-base", TOOLS, root)
    for name in ("agnhost", "sample-apiserver"):
        install(built / name, root / name)
    (root / "agnhost-2").symlink_to("agnhost")
    (root / "uploads").mkdir()
    for file in ("agnhost/porter/localhost.crt", "agnhost/porter/localhost.key",
                 "nautilus/html/data.json", "nautilus/html/nautilus.jpg"):  # fmt: skip
        shutil.copyfile(sources / file, root / Path(file).name)
    install(built / "nonewprivs", root / "usr/local/bin/nnp")
    (root / "usr/local/bin/nnp").chmod(0o6755)
    with (root / "etc/passwd").open("a") as users, (root / "etc/group").open("a") as groups:
        users.write("user-defined-in-image:x:1000:1000::/:/bin/sh\n")
        groups.write("user-defined-in-image:x:1000:\n")
        groups.write("group-defined-in-image:x:50000:user-defined-in-image\n")
    (root / "etc/nginx/nginx.conf").write_text(NGINX)
    (root / "usr/share/nginx/html").mkdir(parents=True)
    (root / "usr/share/nginx/html/index.html").write_text("nginx\n")
    (root / "usr/bin/sh").unlink()
    (root / "usr/bin/sh").symlink_to("bash")
    for applet in _applets(root):  # as in upstream's Alpine
        if not any(os.path.lexists(root / folder / applet) for folder in ("usr/bin", "usr/sbin")):
            (root / "usr/bin" / applet).symlink_to("busybox")


def _busybox(root: Path) -> None:
    """One test expects busybox's own words from /bin/sh. Four need variables with a dash in their
    name, which Debian's busybox drops: they call `sh`, which is bash."""
    newer_debian("conformance-base", TOOLS, root)
    for applet in _applets(root):
        (root / "usr/bin" / applet).unlink(missing_ok=True)
        (root / "usr/sbin" / applet).unlink(missing_ok=True)
        (root / "usr/bin" / applet).symlink_to("busybox")
    (root / "usr/local/bin/sh").symlink_to("/usr/bin/bash")


def _applets(root: Path) -> set[str]:
    return {*run(["chroot", root, "busybox", "--list"]).split()} - {"busybox"}
