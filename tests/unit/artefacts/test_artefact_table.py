"""Which artefacts a machine needs, and whether their URLs are those that upstream documents."""

from __future__ import annotations

from pathlib import Path
from typing import Literal

import pytest
from hypothesis import given
from hypothesis import strategies as st

from homelab.artefacts import table
from homelab.artefacts.artefact import Artefact, is_safe_path
from homelab.artefacts.errors import ArtefactError
from homelab.artefacts.images import images_of
from homelab.artefacts.location import url
from homelab.artefacts.manifest import EMPTY
from homelab.documents import kept
from homelab.site import Api, Machine
from tests.unit.artefacts.sites import CP, FILES, MACHINES, WORKER, bundled, make_bundle, rack
from tests.unit.locks import COMPLETE, LOCK, VERSION

Runtime = Literal["containerd", "cri-o"]
GITHUB = "https://github.com"
# Each URL is written out, so that a mistake in the table's formulas is not repeated here.
URLS = {
    "kubeadm": "https://dl.k8s.io/release/v{}/bin/linux/amd64/kubeadm",
    "kubelet": "https://dl.k8s.io/release/v{}/bin/linux/amd64/kubelet",
    "kubectl": "https://dl.k8s.io/release/v{}/bin/linux/amd64/kubectl",
    "crictl": f"{GITHUB}/kubernetes-sigs/cri-tools/releases/download/v{{0}}/"
    "crictl-v{0}-linux-amd64.tar.gz",
    "etcdctl": f"{GITHUB}/etcd-io/etcd/releases/download/v{{0}}/etcd-v{{0}}-linux-amd64.tar.gz",
    "cni-plugins": f"{GITHUB}/containernetworking/plugins/releases/download/v{{0}}/"
    "cni-plugins-linux-amd64-v{0}.tgz",
    "containerd": f"{GITHUB}/containerd/containerd/releases/download/v{{0}}/"
    "containerd-{0}-linux-amd64.tar.gz",
    "runc": f"{GITHUB}/opencontainers/runc/releases/download/v{{}}/runc.amd64",
    "cri-o": "https://storage.googleapis.com/cri-o/artifacts/cri-o.amd64.v{}.tar.gz",
    "helm": "https://get.helm.sh/helm-v{}-linux-amd64.tar.gz",
    "cilium": "https://helm.cilium.io/cilium-{}.tgz",
}
IMAGES = [
    "registry.k8s.io/kube-apiserver",
    "registry.k8s.io/kube-controller-manager",
    "registry.k8s.io/kube-scheduler",
    "registry.k8s.io/kube-proxy",
    "registry.k8s.io/pause",
    "registry.k8s.io/etcd",
    "registry.k8s.io/coredns/coredns",
    "quay.io/cilium/cilium",
    "quay.io/cilium/operator-generic",
    "quay.io/cilium/cilium-envoy",
    "registry.k8s.io/e2e-test-images/busybox",
]
RUNTIMES: tuple[Runtime, ...] = ("containerd", "cri-o")


def names(artefacts: tuple[Artefact, ...]) -> list[str]:
    return [artefact.name for artefact in artefacts]


def locked(name: str) -> str:
    """The locked version of a program in URLS."""
    if name in ("kubeadm", "kubelet", "kubectl"):
        return VERSION
    return str(LOCK.versions["etcd" if name == "etcdctl" else name])


@pytest.mark.parametrize("runtime", RUNTIMES)
def test_every_url_is_the_documented_one(runtime: Runtime) -> None:
    declared = rack(runtime=runtime)
    found = [*table.needed(declared, CP), *table.needed_on_controller(declared)]
    other = {"containerd": "cri-o", "cri-o": "containerd"}[runtime]
    assert {a.name: url(declared, a) for a in found} == {
        name: template.format(locked(name)) for name, template in URLS.items() if name != other
    }


@pytest.mark.parametrize("runtime", RUNTIMES)
def test_every_path_of_the_table_has_a_locked_checksum(runtime: Runtime) -> None:
    """Each path of the table must be in the lock file. Otherwise a typo in one of them would
    leave the file without a checksum."""
    declared = rack(runtime=runtime, hubble=True)
    files = [a for a in table.everything(declared) if a.kind != "image"]
    assert {a.path: (a.sha256, a.why) for a in files} == {
        a.path: (COMPLETE.files[a.path], "") for a in files
    }


def test_the_lock_file_has_no_unused_file() -> None:
    found = {a.path for runtime in RUNTIMES for a in table.everything(rack(runtime=runtime))}
    assert set(LOCK.files) <= found


def test_an_unknown_checksum_is_none() -> None:
    path = URLS["runc"].format(locked("runc")).removeprefix("https://")
    declared = rack().replace(lock=COMPLETE.replace(files={**COMPLETE.files, path: ""}))
    (runc,) = [a for a in table.needed(declared, CP) if a.name == "runc"]
    assert (runc.sha256, runc.why) == (None, "the lock file has no SHA-256 for it")


def test_missing_versions_of_the_lock_file_are_named() -> None:
    declared = rack().replace(lock=LOCK.replace(versions={}))
    with pytest.raises(ArtefactError, match=r"version of crictl is known: the lock file .*-s lock"):
        table.needed(declared, CP)
    declared = rack().replace(lock=LOCK.replace(images={}))
    with pytest.raises(ArtefactError, match=r"image registry.k8s.io/pause is known: the lock file"):
        table.needed_images(declared)


def test_the_roles_determine_the_artefacts() -> None:
    declared = rack()
    assert "etcdctl" in names(table.needed(declared, CP))
    assert "etcdctl" not in names(table.needed(declared, WORKER))
    lonely = Machine(name="lb", address="10.77.0.31", roles=("balancer",))
    apart = declared.replace(
        machines=(*MACHINES, lonely), api=Api(name="a.b", vip="10.77.0.9", balancers="machines")
    )
    assert table.needed(apart, lonely) == ()


def test_the_images_are_those_of_kubeadm_and_cilium() -> None:
    images = table.needed_images(rack())
    assert names(images) == IMAGES
    for image in images:
        kubeadms = f"v{VERSION}" if "/kube-" in image.name else ""
        tag, _, digest = (kubeadms or LOCK.images[image.name]).partition("@")
        assert (image.version, image.digest or "") == (tag, digest)
        assert image.path == f"images/{image.name}_{tag}.tar"
        assert image.sha256 is None
        assert image.why


def test_the_settings_determine_the_images() -> None:
    fewer = rack(coredns=False, kube_proxy=False, cni="bridge")
    assert not any("proxy" in i.name or "dns" in i.name for i in table.needed_images(fewer))
    assert table.needed_on_controller(fewer) == ()
    more = table.needed_images(rack(hubble=True))
    assert sum("hubble" in image.name for image in more) == 3
    assert not any("envoy" in image.name for image in table.needed_images(rack(envoy=False)))


def test_an_own_registry_replaces_the_one_of_kubeadms_images() -> None:
    """Only the default registry has CoreDNS in a subfolder. Cilium's images stay in their own
    registry."""
    own = table.needed_images(rack(image_repository="r.lan:5000/k8s"))
    assert names(own) == [
        *(f"r.lan:5000/k8s/{name.rpartition('/')[2]}" for name in IMAGES[:7]),
        *IMAGES[7:],
    ]
    assert own[6].version == LOCK.images["registry.k8s.io/coredns/coredns"]
    assert own[0].path == f"images/r.lan_5000/k8s/kube-apiserver_v{VERSION}.tar"


def test_images_from_upstream_are_not_files() -> None:
    declared = rack()
    with pytest.raises(ValueError, match="in a registry, not as a file"):
        url(declared, table.needed_images(declared)[0])


def test_the_labs_bundle_contains_its_own_builds(tmp_path: Path) -> None:
    """Single files replace upstream's archives, each at the path where the archive would be
    unpacked."""
    found = table.needed(bundled(make_bundle(tmp_path)), CP)
    assert {a.name: a.install[0].target for a in found} == {
        **{
            name: f"/usr/local/bin/{name}"
            for name in ("kubeadm", "kubelet", "kubectl", "crictl", "etcdctl", "etcdutl",
                         "runc", "containerd", "containerd-shim-runc-v2", "ctr")
        },
        **{
            name: f"/opt/cni/bin/{name}"
            for name in ("bridge", "host-local", "loopback", "portmap", "vlan")
        },
    }  # fmt: skip
    assert {a.kind for a in found} == {"binary"}
    assert {a.path for a in found} == {path for path in FILES if not path.startswith("images/")}


def test_an_own_build_of_another_version_is_not_used(tmp_path: Path) -> None:
    """Otherwise the deploy would install an older build that the lock file does not name."""
    files = tuple(f"lab.homelab/runc/{v}/runc" for v in ("1.0.0", "99.0.0"))
    found = table.needed(bundled(make_bundle(tmp_path, files)), CP)
    assert [a.version for a in found if a.name == "runc"] == [locked("runc")]


def test_an_upstream_file_in_a_bundle_is_preferred_to_an_own_build(tmp_path: Path) -> None:
    path = URLS["runc"].format(locked("runc")).removeprefix("https://")
    files = (path, f"lab.homelab/runc/{locked('runc')}/runc")
    found = table.needed(bundled(make_bundle(tmp_path, files)), CP)
    assert [a.path for a in found if a.name == "runc"] == [path]


NUMBERS = st.builds("{}.{}.{}".format, *[st.integers(0, 99)] * 3)


@given(
    version=NUMBERS,
    runtime=st.sampled_from(RUNTIMES),
    repository=st.sampled_from([None, "r.lan/k8s", "127.0.0.1:5000/x", "localhost:5000/a/b"]),
)
def test_every_relative_path_is_safe(
    version: str, runtime: Runtime, repository: str | None
) -> None:
    declared = rack(version=version, runtime=runtime, hubble=True, image_repository=repository)
    lock = COMPLETE.replace(kubernetes=version, versions=dict.fromkeys(LOCK.versions, version))
    found = table.everything(declared.replace(lock=lock), EMPTY)
    for artefact in found:
        assert is_safe_path(artefact.path)
        assert (Path("/base") / artefact.path).resolve() == Path("/base") / artefact.path
        for place in artefact.install:
            assert ".." not in place.target


@pytest.mark.parametrize(
    "path", ["", "/etc/passwd", "a/../b", "../a", "a//b", "a/", "a b", "a\n", "-a", ".a", "a/%2e"]
)
def test_an_unsafe_path_is_refused(path: str) -> None:
    with pytest.raises(ArtefactError, match="not a safe relative path"):
        Artefact("x", "1", path, "binary")


@pytest.mark.parametrize("settings", [{}, {"image_repository": "r.lan:5000/k8s"}])
def test_a_worker_lacks_only_the_images_of_static_pods(settings):
    site = rack(**settings)
    assert images_of(site, CP) == table.needed_images(site)
    lacking = {*images_of(site, CP)} - {*images_of(site, WORKER)}
    assert {image.name.rpartition("/")[2] for image in lacking} == {*kept.NAMES}
