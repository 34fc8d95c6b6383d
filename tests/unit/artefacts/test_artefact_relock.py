"""The complete `lock` command against local servers; no upstream host is contacted."""

from __future__ import annotations

import json
import time
from collections.abc import Iterator
from ipaddress import ip_address
from pathlib import Path
from typing import Any

import pytest

from homelab.artefacts import kubeadm_images
from homelab.site import load_site
from homelab_tools.lab.paths import REPO
from homelab_tools.relock import main
from tests.unit.artefacts.mirror import Mirror, serving
from tests.unit.artefacts.upstream import CHARTS, CONSTANTS, ETCD, GO, Upstream, sha256

KUBEADM = "dl.k8s.io/release/v1.36.8/bin/linux/amd64/kubeadm"
GITHUB = "api.github.com/repos/etcd-io/etcd/releases"
SOURCE = CONSTANTS.format("1.36.8")
CHART = "helm.cilium.io/cilium-1.20.5.tgz"
ASKED = (f"{KUBEADM}.sha256", f"{GITHUB}?per_page=100", CHARTS, CHART, ETCD, SOURCE)
CONTAINERD = "containerd-{}-linux-amd64.tar.gz"


class Rack:
    """An inventory whose lock file the command writes, and the output of the last run."""

    def __init__(self, folder: Path, server: Mirror, capsys: pytest.CaptureFixture[str]) -> None:
        self.inventory, self.lock = folder / "rack.py", folder / "rack.lock"
        self.server, self.capsys = server, capsys
        self.shipped = (REPO / "inventories/homelab.py").read_text()
        self.inventory.write_text(self.shipped)
        self.out: list[str] = []
        self.err = ""

    def run(self, *options: str) -> int:
        code = main([str(self.inventory), *options], self.server.base, pauses=(0.0,))
        said = self.capsys.readouterr()
        self.out, self.err = said.out.splitlines(), said.err
        return code

    def declare(self, old: str, new: str) -> None:
        assert old in self.shipped
        self.inventory.write_text(self.shipped.replace(old, new))

    def fails(self, *said: str) -> None:
        """The command must fail with all these texts, write nothing and leave no temporary file."""
        before = self.lock.read_bytes() if self.lock.exists() else None
        assert self.run() == 2
        assert (self.lock.read_bytes() if self.lock.exists() else None) == before
        assert not [*self.lock.parent.glob(".*.part")]
        assert not self.out
        for part in (*said, f"nothing was written to {self.lock}"):
            assert part in self.err

    @property
    def written(self) -> Any:
        return json.loads(self.lock.read_text())


@pytest.fixture
def upstream(tmp_path: Path) -> Upstream:
    return Upstream(tmp_path / "upstream")


@pytest.fixture
def rack(tmp_path: Path, upstream: Upstream, capsys: pytest.CaptureFixture[str]) -> Iterator[Rack]:
    with serving(upstream.folder) as server:
        yield Rack(tmp_path, server, capsys)


def test_the_first_run_locks_everything_that_a_site_needs(rack: Rack) -> None:
    assert rack.run() == 0
    assert rack.out[:3] == ["Kubernetes 1.36.8", "cilium 1.20.5", "cni-plugins 1.9.1"]
    assert not [line for line in rack.out if "checksum" in line]
    shipped = json.loads((REPO / "inventories/homelab.lock").read_text())
    assert rack.written["format"] == 1
    for part in ("kubernetes", "versions", "files", "images"):
        assert [*rack.written[part]] == [*shipped[part]]
    assert rack.written["versions"] == {
        "cilium": "1.20.5", "cni-plugins": "1.9.1", "containerd": "2.4.2", "cri-o": "1.36.3",
        "crictl": "1.36.0", "etcd": "3.6.14", "helm": "4.3.2", "runc": "1.5.3",
    }  # fmt: skip
    assert all(len(digest) == 64 for digest in rack.written["files"].values())
    assert rack.written["images"] == {
        "quay.io/cilium/cilium": f"v1.20.5@sha256:{sha256('1.20.5')}",
        "quay.io/cilium/cilium-envoy": "v1.39.6-17@sha256:ee",
        "quay.io/cilium/clustermesh-apiserver": "v1.20.5",
        "quay.io/cilium/hubble-relay": "v1.20.5",
        "quay.io/cilium/hubble-ui": "v0.13.6@sha256:ff",
        "quay.io/cilium/hubble-ui-backend": "v0.13.6@sha256:bb",
        "quay.io/cilium/operator-generic": f"v1.20.5@sha256:{sha256('1.20.5')}",
        "registry.k8s.io/coredns/coredns": "v1.14.2",
        "registry.k8s.io/e2e-test-images/busybox": "1.36.1-1",
        "registry.k8s.io/etcd": "3.6.11-0",
        "registry.k8s.io/pause": "3.10.2",
    }
    assert load_site(rack.inventory).lock.kubernetes == "1.36.8"


def test_a_second_run_changes_nothing(rack: Rack) -> None:
    rack.run()
    written = rack.lock.stat().st_mtime_ns
    assert rack.run() == 0
    assert rack.out == ["nothing changed"]
    assert rack.lock.stat().st_mtime_ns == written
    assert rack.run("--check") == 0


def test_a_new_release_is_locked_and_reported(rack: Rack, upstream: Upstream) -> None:
    rack.run()
    upstream.release("containerd/containerd", "2.4.3", CONTAINERD)
    # a patch release of an older series
    upstream.release("containerd/containerd", "2.3.9", CONTAINERD)
    upstream.release("containerd/containerd", "3.0.0", CONTAINERD)
    upstream.release("containerd/containerd", "2.5.0-rc.1", CONTAINERD)
    upstream.release("containerd/containerd", "2.5.0", CONTAINERD, prerelease=True)
    before = rack.lock.read_bytes()
    assert rack.run("--check") == 1
    assert rack.lock.read_bytes() == before
    assert rack.run() == 0
    assert rack.out == ["containerd 2.4.2 -> 2.4.3"]
    assert rack.run() == 0
    assert rack.out == ["nothing changed"]


def test_a_new_kubernetes_version_updates_the_dependent_versions(
    rack: Rack, upstream: Upstream
) -> None:
    """CRI-O and crictl for this version are released later; until then, those of the previous
    minor version are used."""
    rack.run()
    upstream.kubernetes("1.37.0")
    upstream.crio("1.38.0")
    rack.declare('version="1.36.8"', 'version="1.37.0"')
    assert rack.run() == 0
    assert rack.out == ["Kubernetes 1.36.8 -> 1.37.0"]
    upstream.crio("1.37.0")
    assert rack.run() == 0
    assert rack.out == ["cri-o 1.36.3 -> 1.37.0"]


def test_a_missing_checksum_is_added(rack: Rack) -> None:
    rack.run()
    helm = "get.helm.sh/helm-v4.3.2-linux-amd64.tar.gz"
    whole = rack.written
    rack.lock.write_text(json.dumps(whole | {"files": whole["files"] | {helm: ""}}))
    assert rack.run() == 0
    assert rack.out == ["checksum of helm-v4.3.2-linux-amd64.tar.gz added"]
    assert rack.written == whole


def test_homelab_reports_an_outdated_lock_as_a_finding(rack: Rack, monkeypatch) -> None:
    rack.run()
    rack.lock.write_text(json.dumps(rack.written | {"files": {}}))
    assert rack.run("--check") == 1
    monkeypatch.setenv("HOMELAB_COMMAND", "homelab")
    assert rack.run("--check", "--json") == 2
    assert json.loads("".join(rack.out))["changed"]
    assert "homelab lock -i " in rack.err


def test_a_release_without_its_file_is_skipped(rack: Rack, upstream: Upstream) -> None:
    upstream.release("containerd/containerd", "2.4.3", CONTAINERD, digest=None)
    upstream.release("opencontainers/runc", "1.5.4")  # its files are not uploaded yet
    upstream.release("cri-o/cri-o", "1.36.5")  # its file was never uploaded
    assert rack.run() == 0
    assert "containerd 2.4.3 is skipped" in rack.err
    found = rack.written["versions"]
    assert (found["containerd"], found["runc"], found["cri-o"]) == ("2.4.2", "1.5.3", "1.36.3")


def test_no_checksum_at_all_is_a_failure(rack: Rack, upstream: Upstream) -> None:
    rack.run()
    (upstream.folder / "get.helm.sh/helm-v4.3.2-linux-amd64.tar.gz.sha256sum").unlink()
    rack.fails("no release of helm 4 can be used: get.helm.sh has no file with a SHA-256")


@pytest.mark.parametrize("trouble", ["503", "cut"])
@pytest.mark.parametrize("path", ASKED)
def test_a_host_that_fails_during_the_run(rack: Rack, path: str, trouble: str) -> None:
    rack.run()
    rack.declare("hubble=True", "hubble=False")
    rack.server.trouble = {path: [trouble] * 2}
    rack.fails("can't fetch", path.partition("?")[0], "run the same command again")
    assert rack.run() == 0


def test_an_unreachable_server(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    with serving(tmp_path) as server:
        rack = Rack(tmp_path, server, capsys)
    rack.fails("can't fetch dl.k8s.io/", "refused")


@pytest.mark.parametrize("path", [GITHUB, CHARTS, ETCD, SOURCE])
@pytest.mark.parametrize("answer", ["<html>log in to this network</html>", "[1]", '{"tags": 0}'])
def test_an_answer_in_an_unknown_format(
    rack: Rack, upstream: Upstream, path: str, answer: str
) -> None:
    upstream.put(path, answer)
    rack.fails(path, "is malformed")


def test_a_login_page_is_not_accepted_as_a_checksum(rack: Rack, upstream: Upstream) -> None:
    upstream.put(f"{KUBEADM}.sha256", "<html>log in to this network</html>")
    rack.fails(f"{KUBEADM}: '<html>log' is not a SHA-256")


def test_kubeadm_is_not_even_downloaded(rack: Rack) -> None:
    assert rack.run() == 0
    assert [path for path in rack.server.asked if KUBEADM in path] == [f"{KUBEADM}.sha256"]


def test_a_changed_release_is_refused(rack: Rack, upstream: Upstream) -> None:
    """The release is refused even if file and checksum match: somebody could have replaced both
    after stealing upstream's keys."""
    rack.run()
    upstream.kubernetes("1.36.8", "another kubeadm")
    rack.fails(f"upstream changed the SHA-256 of {KUBEADM}", 'write "" for it into the lock file')
    whole = rack.written
    rack.lock.write_text(json.dumps(whole | {"files": whole["files"] | {KUBEADM: ""}}))
    assert rack.run() == 0
    assert rack.out == ["checksum of kubeadm added"]


def test_an_unreleased_version_is_refused(rack: Rack) -> None:
    rack.run()
    rack.declare('version="1.36.8"', 'version="1.36.99"')
    rack.fails("✗ Kubernetes 1.36.99 is not released: no dl.k8s.io/")


def test_the_image_tags_follow_the_patch_release(rack: Rack, upstream: Upstream) -> None:
    rack.run()
    upstream.kubernetes("1.36.9")
    upstream.constants("1.36.9", coredns="v1.14.3")
    rack.declare('version="1.36.8"', 'version="1.36.9"')
    assert rack.run() == 0
    assert rack.out[1:] == ["registry.k8s.io/coredns/coredns v1.14.2 -> v1.14.3"]


def test_an_etcd_that_is_too_old(rack: Rack, upstream: Upstream) -> None:
    upstream.etcd("3.6.8-0", "3.7.0-0")
    rack.fails("registry.k8s.io/etcd has no tag of 3.6.11 or later: the newest is 3.6.8-0")


@pytest.mark.parametrize(
    ("kubeadms", "tags"), [("3.6.8-0", ["3.6.8-0"]), ("v3.6.8", ["3.6.14-0", "v3.6.9"])]
)
def test_etcd_tags_with_a_v(rack, upstream, kubeadms, tags):
    upstream.constants("1.36.8", etcd=kubeadms)
    upstream.etcd(*tags, "v3.6.14", "v3.6.15-arm64", "v3.6.16-rc.0", "v3.7.0")
    assert rack.run() == 0
    assert rack.written["images"]["registry.k8s.io/etcd"] == "v3.6.14"


def test_kubernetes_1_35_computes_the_keys_of_its_etcd_versions():
    text = GO.format(key="uint8(skew(0).Minor())", etcd="3.6.6-0", coredns="v1", pause="3")
    assert kubeadm_images.parse_source(text, "1.35.4")["registry.k8s.io/etcd"] == "3.6.6-0"


def test_a_kubernetes_with_etcd_3_5(rack, upstream):
    upstream.constants("1.36.8", etcd="3.5.21-0")
    upstream.release("etcd-io/etcd", "3.5.33", "etcd-v{}-linux-amd64.tar.gz")
    upstream.etcd("3.5.21-0", "3.5.26-0", "3.6.11-0")
    assert rack.run() == 0
    assert rack.written["images"]["registry.k8s.io/etcd"] == "3.5.26-0"


def test_a_release_on_githubs_second_page(rack, upstream):
    for patch in range(100):
        upstream.release("etcd-io/etcd", f"3.7.{patch}")
        upstream.release("opencontainers/runc", f"1.6.{patch}", "runc.amd64")
    assert rack.run() == 0
    assert rack.written["versions"]["etcd"] == "3.6.14"
    assert [path for path in rack.server.asked if "&page" in path] == [f"{ASKED[1]}&page=2"]


@pytest.mark.parametrize("status", ["403", "429"])
def test_githubs_limit_says_how_long_to_wait(rack, status, monkeypatch):
    monkeypatch.delenv("GITHUB_TOKEN", raising=False)
    reset = str(int(time.time()) + 1800)
    rack.server.headers = {"x-ratelimit-remaining": "0", "x-ratelimit-reset": reset}
    rack.server.trouble = {ASKED[1]: [status]}
    rack.fails("GitHub's limit of requests is reached", "in 30 min, or set GITHUB_TOKEN")


def test_only_githubs_api_gets_the_token(rack, monkeypatch):
    monkeypatch.setenv("GITHUB_TOKEN", "hidden\n")
    assert rack.run() == 0
    api = [path for path in rack.server.asked if path.startswith("api.github.com/")]
    assert rack.server.tokens == dict.fromkeys(api, "Bearer hidden")


@pytest.mark.parametrize("token", ["hidden", "hidden\nin two lines"])
def test_a_wrong_token_is_named_but_not_shown(rack, token, monkeypatch):
    monkeypatch.setenv("GITHUB_TOKEN", token)
    rack.server.trouble = {ASKED[1]: ["401"]}
    rack.fails("GITHUB_TOKEN", "unset it")
    assert "hidden" not in rack.err


def test_a_mirror_is_never_contacted(rack: Rack, tmp_path: Path) -> None:
    with serving(tmp_path) as mirror:
        # a site with the address 127.0.0.1 is refused; this number is the same address
        base = mirror.base.replace("127.0.0.1", str(int(ip_address("127.0.0.1"))))
        source = f'Artefacts(source="mirror", base="{base}")'
        rack.declare('Artefacts(source="upstream")', source)
        assert rack.run() == 0
    assert not mirror.asked


def test_other_errors_of_the_site_stop_the_command(rack: Rack) -> None:
    rack.declare('gateway="192.168.10.1"', 'gateway="192.168.10.999"')
    assert rack.run() == 2
    assert "192.168.10.999" in rack.err
    assert "lock file" not in rack.err
    assert not rack.server.asked


@pytest.mark.parametrize(
    ("stable", "said"),
    [("v1.36.10\n", 'write version="1.36.10" there, then: ./nox -s lock -- /'),
     ("<html>", "It is unknown whether"), ("v1.36.8", ""), ("v1.36.1", "")],
)  # fmt: skip
def test_a_newer_patch_of_kubernetes_is_only_reported(rack, upstream, stable, said):
    upstream.put("dl.k8s.io/release/stable-1.36.txt", stable)
    assert rack.run() == 0
    assert f"pyinfra {rack.inventory} deploys/cluster.py" in rack.err
    assert (rack.run("--check"), rack.out) == (0, ["nothing changed"])
    assert said in rack.err if said else "Kubernetes" not in rack.err
    assert rack.written["kubernetes"] == "1.36.8"
