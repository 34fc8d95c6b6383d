"""The lab uses upstream's files where it can reach them, although the shipped lock file lacks some
checksums."""

from __future__ import annotations

import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from homelab.artefacts import images, table
from homelab.artefacts.progress import Progress
from homelab.artefacts.releases import Releases
from homelab.artefacts.resolve import resolve
from homelab.artefacts.verify import verify
from homelab.site import Kubernetes
from homelab.site.lock import OF_BUNDLE, read, text
from homelab.site.model import Lock
from homelab_tools.lab import LabError, lifecycle, paths, twin
from homelab_tools.lab.access import Settings
from homelab_tools.lab.newer import newer_bundle
from homelab_tools.lab.recipes import bundle
from homelab_tools.lab.recipes.bundle import Stack
from tests.unit.artefacts.mirror import Mirror, serving
from tests.unit.artefacts.sites import make_bundle
from tests.unit.artefacts.upstream import Upstream
from tests.unit.locks import BUILT

VERSION = "1.36.8"
CILIUM = Kubernetes(version=VERSION)
BRIDGE = CILIUM.replace(cni="bridge", kube_proxy=True, hubble=False)
FIRST = f"dl.k8s.io/release/v{VERSION}/bin/linux/amd64/kubeadm.sha256"


@pytest.fixture
def upstream(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Mirror]:
    """All of upstream's servers as one on loopback."""
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.delenv("HOMELAB_BUILD", raising=False)
    monkeypatch.setenv("NO_PROXY", "127.0.0.1")
    with serving(Upstream(tmp_path / "upstream").folder) as server:
        monkeypatch.setattr(bundle, "UPSTREAM", server.base)
        bundle.upstream_has.cache_clear()
        yield server
    bundle.upstream_has.cache_clear()


@pytest.fixture
def whole(tmp_path: Path, upstream: Mirror) -> Lock:
    """A complete lock; the server has every file in it."""
    releases = Releases(upstream.base, {}, Progress("look up", 0, quiet=True), ())
    lock = resolve(VERSION, Lock(), releases)
    for path in lock.files:
        file = tmp_path / "upstream" / path
        if not file.exists():  # tests/unit/artefacts/upstream.py has checksums of these texts
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(f"https://{path}" if path.startswith("github.com") else file.name)
    site = bundle.smallest(tmp_path, Stack(CILIUM, lock))
    make_bundle(tmp_path / "upstream", tuple(one.path for one in images.needed_images(site)))
    return lock


@pytest.fixture
def shipped(whole: Lock) -> Lock:
    """The lock without some checksums, as ``inventories/homelab.lock``."""
    lacking = ("helm", "containerd/containerd", "runc")
    return whole.replace(
        files={
            path: "" if any(name in path for name in lacking) else sha256
            for path, sha256 in whole.files.items()
        }
    )


def test_missing_checksums_are_looked_up(upstream: Mirror, whole: Lock, shipped: Lock) -> None:
    assert "" in shipped.files.values()
    assert bundle.forecast(Stack(CILIUM, shipped)) == 0
    found = bundle._collected(Stack(CILIUM, shipped))
    assert found
    assert read(found.folder / OF_BUNDLE) == whole

    upstream.asked.clear()
    bundle.upstream_has.cache_clear()
    assert bundle.forecast(Stack(CILIUM, shipped)) == 0
    assert bundle._collected(Stack(CILIUM, shipped)) == found
    assert upstream.asked == []


@pytest.mark.parametrize("trouble", ["503", "hang"])
def test_a_lab_without_internet_does_not_wait(
    upstream: Mirror,
    shipped: Lock,
    trouble: str,
    monkeypatch: pytest.MonkeyPatch,
    capfd: pytest.CaptureFixture[str],
) -> None:
    monkeypatch.setattr(bundle, "PATIENCE", 0.3)
    upstream.asked.clear()
    upstream.trouble = {FIRST: [trouble] * 9}
    began = time.monotonic()
    assert [bundle._collected(Stack(CILIUM, shipped)) for _ in range(2)] == [None, None]
    assert time.monotonic() - began < 30  # how long the server hangs
    assert upstream.asked == [FIRST]
    (line,) = capfd.readouterr().err.splitlines()
    assert "built from source, because upstream's can't be fetched: " in line
    assert line.endswith(("HTTP 503 Service Unavailable, after 0 s", "no answer within 0.3 s"))


@pytest.mark.parametrize("by_33e5448", [False, True])
def test_a_downloaded_bundle_has_all_that_a_twin_with_bridge_needs(
    shipped, whole, by_33e5448, monkeypatch
):
    folder = bundle._collected(Stack(BRIDGE, shipped)).folder
    assert "cilium" not in read(folder / OF_BUNDLE).versions
    if by_33e5448:
        (folder / OF_BUNDLE).write_text(text(whole))
    monkeypatch.setenv("HOMELAB_BUNDLE", str(folder))
    site = twin.of_environment()
    assert site.kubernetes.cni == "bridge"
    assert verify(folder, table.everything(site)) == []
    again = lifecycle.stack("", None, Settings("image", (), str(folder)))
    assert (again.kubernetes.cni, again.present) == ("bridge", folder)


def test_a_failed_download_keeps_the_others(upstream, whole):
    runc = table.path("runc", whole.versions["runc"])
    upstream.trouble = {runc: ["403"]}
    with pytest.raises(LabError, match=r"runc.amd64: HTTP 403 .* again; fetched files are kept"):
        bundle._collected(Stack(CILIUM, whole))
    assert not paths.newest_bundle().exists()
    upstream.asked.clear()
    found = bundle._collected(Stack(CILIUM, whole))
    assert [path for path in upstream.asked if not path.endswith((".sha256", ".json"))] == [runc]
    assert verify(found.folder, table.everything(found.site)) == []


def test_only_checksums_of_files_at_github_need_its_api(upstream, shipped):
    upstream.asked.clear()
    bundle._collected(Stack(CILIUM, shipped))
    asked = [path.split("/")[3] for path in upstream.asked if path.startswith("api.github.com")]
    assert asked == ["containerd", "runc"]


def test_living_machines_keep_their_built_bundle(upstream, tmp_path, monkeypatch):
    monkeypatch.setattr(bundle.golang, "nearest", lambda part, version: version)
    monkeypatch.setattr(bundle.golang, "built", lambda *_: pytest.fail("it builds"))
    present = make_bundle(tmp_path / "built")
    (present / OF_BUNDLE).write_text(text(BUILT))
    assert bundle.bundle(None, Stack(BRIDGE, BUILT, present=present)).folder == present
    assert upstream.asked == []


def test_living_machines_with_downloaded_files_get_no_built_ones(upstream, shipped):
    present = bundle._collected(Stack(BRIDGE, shipped)).folder
    bundle.upstream_has.cache_clear()
    upstream.trouble = {FIRST: ["403"]}
    with pytest.raises(LabError, match="the download is not complete"):
        bundle._collected(Stack(CILIUM, shipped, present=present))


def test_a_build_can_be_asked_for(shipped, monkeypatch):
    monkeypatch.setenv("HOMELAB_BUILD", "1")
    assert bundle._collected(Stack(CILIUM, shipped)) is None


def test_the_upgrade_of_a_downloaded_bundle_is_downloaded(shipped, tmp_path, monkeypatch):
    present = bundle._collected(Stack(BRIDGE, shipped))
    Upstream(tmp_path / "upstream").kubernetes("1.37.1")
    monkeypatch.setattr(bundle.golang, "nearest", lambda *_: pytest.fail("it builds"))
    monkeypatch.setattr(lifecycle, "artefacts", lambda stack: (stack, None))
    wanted = newer_bundle(present.site, "1.37.2")
    assert (wanted.lock.kubernetes, wanted.present) == ("1.37.1", present.folder)
