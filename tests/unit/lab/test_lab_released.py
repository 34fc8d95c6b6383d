"""Files that the released toolkits wrote, in released/. In their manifests, each artefact of the
sample site has its own path as its content."""

import json
import shutil
from pathlib import Path

import pytest

from deploys.cilium.operations import helm
from deploys.cilium.steps.pod_network import helm_for
from deploys.health.documents import traffic_manifests
from homelab.artefacts import bundle, contents, manifest, table
from homelab.artefacts.__main__ import main
from homelab.artefacts.errors import ArtefactError
from homelab.site import Artefacts, load_site
from homelab_tools.lab import LabError, host, netns, plan, ports, relay
from homelab_tools.lab.access import Settings
from homelab_tools.lab.paths import Paths


@pytest.fixture(params=["222942a", "33e5448"])
def written(request, tmp_path, monkeypatch):
    folder = shutil.copytree(
        Path(__file__).with_name("released") / request.param, tmp_path / request.param
    )
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setenv("HOMELAB_STATE_DIR", str(folder))
    monkeypatch.setattr(netns, "RUN", tmp_path / "netns")
    monkeypatch.setattr(host, "SYS", tmp_path / "sys")
    return folder


@pytest.fixture
def inventory(tmp_path):
    released = Path(__file__).parents[1] / "site/released/33e5448.py.txt"
    return str(shutil.copy(released, tmp_path / "homelab.py"))


@pytest.fixture
def site(written, inventory):
    for path in manifest.read(written).entries:
        (written / path).parent.mkdir(parents=True, exist_ok=True)
        (written / path).write_text(path)
    return load_site(inventory).replace(artefacts=Artefacts(source="bundle", base=str(written)))


def test_a_lab_opens(written):
    settings = Settings.read(written / "machines.json")
    assert settings == Settings(
        "homelab-node:1", plan.machines(1, 1), "/root/.cache/homelab/bundle-1"
    )
    settings.write(written / "machines.json", {})
    assert json.loads((written / "machines.json").read_text())["format"] == 1


def test_the_hosts_settings_are_restored(written):
    (host.SYS / "kernel").mkdir(parents=True)
    host.restore_host("lab")
    assert (host.SYS / "kernel/panic").read_text() == "7"


def test_a_bundle_needs_no_lock_file_and_no_download(written, site):
    site = site.replace(lock=contents.lock_of(site))
    needed = table.everything(site)
    assert {one.path for one in needed} == set(manifest.read(written).entries)
    assert bundle.verify(written, needed) == []
    assert "registry.k8s.io/e2e-test-images/busybox:1.36.1-1" in traffic_manifests(site)


def test_a_bundle_is_verified_and_copied_without_a_lock_file(written, site, inventory, tmp_path):
    copy = tmp_path / "copy"
    assert main([inventory, "--into", str(written), "--verify"]) == 0
    assert main([inventory, "--into", str(copy), "--from", str(written)]) == 0
    assert manifest.read(copy).entries == manifest.read(written).entries


def test_the_bundles_helm_gets_flags_that_it_knows(written, site):
    tool = helm_for(site.replace(lock=contents.lock_of(site)), written)
    known = {"222942a": ["--atomic"], "33e5448": ["--force-conflicts", "--rollback-on-failure"]}
    assert helm.upgrade_flags(tool, undo=True) == known[written.name]


@pytest.mark.parametrize(
    "change", [{"version": "1.36.5"}, {"version": "1.35.8"}, {"runtime": "cri-o"}]
)
def test_a_bundle_for_another_site_gives_no_lock(site, change):
    assert contents.lock_of(site.replace(kubernetes=site.kubernetes.replace(**change))) is None


@pytest.mark.parametrize("name", ["manifest.json", "machines.json", "sysctls.json"])
def test_a_newer_format_is_refused_and_kept(written, site, name, tmp_path):
    source = shutil.copytree(written, tmp_path / "source").as_uri() + "/"
    use = {
        "manifest.json": lambda: bundle.collect(site, written, source),
        "machines.json": lambda: Settings.read(written / name),
        "sysctls.json": lambda: host.restore_host("lab"),
    }
    (written / name).write_text('{"format": 2}')
    with pytest.raises((ArtefactError, LabError), match=f"{name}: has format 2, .*git pull$"):
        use[name]()
    assert (written / name).read_text() == '{"format": 2}'


def test_a_lab_of_0_5_0_keeps_its_ports(tmp_path, monkeypatch):
    monkeypatch.setenv("HOMELAB_STATE_DIR", str(tmp_path))
    monkeypatch.setattr(relay, "start", lambda *_: None)
    (paths := Paths("lab")).state.mkdir(exist_ok=True)
    shutil.copy(Path(__file__).with_name("released") / "1a4a0dfd/ports.json", paths.state)
    ports.open_ports(paths, {"api": ("10.77.0.10", 8443), "page": ("10.77.0.201", 80)}, "")
    assert ports.of(paths) == {"api": 40759, "page": 44735}
