"""The files of mirrors and runtimes on a machine, and what drift says about them."""

import re
import tomllib
from pathlib import Path

import pytest

from deploys.host.drift import overrides
from deploys.mirrors.documents import hosts_file, logins, mirrors
from deploys.mirrors.operations import remove_script
from deploys.runtime.documents.runtime import runtime
from deploys.runtime_classes import documents as classes
from deploys.runtime_classes.drift import cluster_findings
from deploys.runtime_classes.operations import prune_script
from facts.host.overrides import Overrides, UnitFile
from facts.kubernetes.applied import MISSING, Applied
from facts.layer import Layers, differences
from homelab import site as names
from homelab.paths import CRIO_LOGINS
from homelab.site import Mirror, Runtime, check
from homelab_tools.lab.shell import run
from operations.layer import apply_script, pack_documents
from tests.unit.docs_pages import REPO
from tests.unit.documents.document_sites import BARE, lab
from tests.unit.drift.drift_views import view
from tests.unit.site.example_site import changed

LOGIN = "YW5uOnNlY3JldA=="
NAS = Mirror(url="https://nas/v2/hub/", registries=("docker.io",), ca="PEM", login_file="login")
OPEN = Mirror(url="http://192.168.0.5:5001", registries=("ghcr.io", "docker.io"))
HUB = hosts_file("docker.io")
CRUN = Runtime(name="crun", path="/usr/local/bin/crun")
NVIDIA = Runtime(name="nvidia", path="/usr/bin/nvidia", node_selector={"gpu": "nvidia"})


def site_with(**settings):
    return lab(kubernetes=lab().kubernetes.replace(**settings))


def apply(machine, layer):
    return machine.sh(apply_script(layer), pack_documents(layer.documents))


def deploy(machine, site):
    has_login = any(one.login_file for one in site.kubernetes.mirrors)
    for layer in (mirrors(site), *[logins(site, {"login": LOGIN})] * has_login):
        assert (said := apply(machine, layer)).code == 0, said.err


def reasons(machine, layer):
    said = machine.does(Layers().command([layer]))
    assert LOGIN not in said
    return differences(layer, Layers().process(said.splitlines())[layer.name])


def test_mirrors_keep_their_order_and_only_one_gets_its_login():
    (hub,) = logins(site_with(mirrors=(NAS, OPEN)), {"login": LOGIN}).documents
    assert (hub.path, hub.mode, hub.secret) == (HUB, 0o600, True)
    assert [(url, host.get("header")) for url, host in tomllib.loads(hub.text)["host"].items()] == [
        ("https://nas/v2/hub", {"Authorization": f"Basic {LOGIN}"}),
        ("http://192.168.0.5:5001/v2", None),
    ]
    site = site_with(mirrors=(NAS, OPEN), runtime="cri-o")
    listed = tomllib.loads(runtime(site, site.machines[0], BARE).documents[-1].text)["registry"]
    assert listed[0]["mirror"] == [
        {"location": "nas:443/hub", "insecure": False},
        {"location": "192.168.0.5:5001", "insecure": True},
    ]


@pytest.mark.parametrize(("engine", "file"), [("containerd", HUB), ("cri-o", CRIO_LOGINS)])
def test_drift_finds_each_change_of_a_file_with_a_login(machine, engine, file):
    site = site_with(mirrors=(NAS, OPEN), runtime=engine)
    for edit in (f"sed -i s/{LOGIN}/eDp5/", "chmod 644", "rm"):
        deploy(machine, site)
        assert reasons(machine, mirrors(site)) == []
        machine.does(f"{edit} {file}")
        assert file in str(reasons(machine, mirrors(site)))


def test_drift_finds_a_changed_url_of_a_mirror_with_a_login(machine):
    deploy(machine, site_with(mirrors=(NAS,)))
    moved = site_with(mirrors=(NAS.replace(url="https://nas/other"),))
    assert HUB in str(reasons(machine, mirrors(moved)))


@pytest.mark.parametrize("engine", ["containerd", "cri-o"])
def test_a_removal_leaves_the_machine_as_it_was(machine, engine):
    machine.write(HUB, "# mine\n")
    machine.write("/etc/containers/certs.d/nas:443/ca.crt")
    before = machine.files("/etc", "/var")
    deploy(machine, site_with(mirrors=(NAS, OPEN), runtime=engine))
    if engine == "containerd":
        machine.write(HUB, "# an edit that the deploy overwrites\n")
    deploy(machine, site_with(mirrors=(OPEN,), runtime=engine))
    assert machine.sh(f"grep -rs -e {LOGIN} -e PEM /etc/c*").out == ""
    machine.does(remove_script())
    assert (machine.files("/etc", "/var"), machine.read(HUB)) == (before, "# mine\n")


@pytest.mark.parametrize(
    ("settings", "left"),
    [({}, [0, 1, 2]), ({"mirrors": (NAS,)}, [1, 2]), ({"spegel": True}, [2]),
     ({"mirrors": (NAS,), "runtime": "cri-o"}, [0, 1, 2])],
)  # fmt: skip
def test_only_undeclared_servers_are_findings(settings, left):
    paths = (HUB, hosts_file("_default"), "/etc/containers/registries.conf.d/mine.conf")
    read = Overrides(registries=tuple(UnitFile(path, 0.0) for path in paths))
    seen = view({"cp1": {"overrides": read}}, site_with(**settings))
    found = [finding.subject for finding in overrides.findings(seen, seen.machine("cp1"))]
    assert found == [paths[number] for number in left]


def test_the_runtimes_activation_leaves_spegels_files(machine):
    site = site_with(spegel=True)
    machine.program("systemctl", "")
    machine.write(hosts_file("_default"), "[host.'http://192.168.0.11:30021']\n")
    machine.does(runtime(site, site.machines[0], BARE).activate)
    assert machine.files("/etc/containerd") == {hosts_file("_default")}


@pytest.mark.parametrize("engine", ["containerd", "cri-o"])
def test_a_runtime_is_only_on_the_nodes_that_its_class_selects(engine):
    site = site_with(runtimes=(CRUN, NVIDIA), runtime=engine)

    def handlers(labels):
        text = runtime(site, site.machines[0].replace(labels=labels), BARE).documents[0].text
        assert tomllib.loads(text)
        return re.findall(r"runtimes\.(\w+)\]", text)

    assert handlers({"gpu": "intel"}) == ["runc", "crun"]
    assert handlers({"gpu": "nvidia", "a": "b"}) == ["runc", "crun", "nvidia"]
    assert [(one["handler"], one.get("scheduling")) for one in classes.manifests(site)] == [
        ("crun", None),
        ("nvidia", {"nodeSelector": {"gpu": "nvidia"}}),
    ]


def test_a_missing_program_stops_the_deploy_and_only_listed_classes_are_deleted(machine):
    site = site_with(runtimes=(CRUN, NVIDIA))
    layer = classes.programs(site, site.machines[0])
    machine.program("kubectl", 'echo "$@" >>/tmp/asked')
    assert f"has no program {CRUN.path}" in apply(machine, layer).err
    machine.does(prune_script([]))
    machine.program("crun", "")
    assert apply(machine, layer).code == 0
    machine.does(prune_script(["crun"]))
    assert re.findall(r"runtimeclass/\S+", machine.read("/tmp/asked")) == ["runtimeclass/nvidia"]
    assert reasons(machine, layer) == []
    machine.does(f"rm {CRUN.path}")
    assert CRUN.path in str(reasons(machine, layer))


def test_crio_restarts_only_for_a_program_that_is_newer_than_its_start(machine):
    site = site_with(runtimes=(CRUN,), runtime="cri-o")
    machine.program("systemctl", '#!/bin/sh\necho "$@"')
    machine.program("crun", "")
    for when, said in (("yesterday", "restart crio.service\n"), ("tomorrow", "")):
        machine.does(f"mkdir -p /run/homelab; touch -d {when} /run/homelab/crio.loaded")
        assert machine.does(classes.programs(site, site.machines[0]).activate) == said


def test_a_deleted_class_is_a_finding():
    read = Applied({"runtimes": {"runtimeclass/crun": (MISSING,)}})
    assert [f.rule for f in cluster_findings(view({"cp1": {"applied": read}}))] == [
        "runtimes.object"
    ]


@pytest.mark.parametrize("text", ["s3cret", "ann:s3cret\nbob:s3cret", ":s3cret"])
def test_no_error_shows_a_login(tmp_path, text):
    (file := tmp_path / "login").touch(0o600)
    file.write_text(text)
    plain = NAS.replace(ca=None, login_file=None)
    for wrong in ({"login_file": str(file)}, {"login_file": "ann:s3cret"},
                  {"url": "https://ann:s3cret@nas"}):  # fmt: skip
        (fault,) = check(changed({"kubernetes.mirrors": (plain.replace(**wrong),)}), "site.py")
        assert "s3cret" not in str(fault)


def test_the_manuals_examples_are_valid(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HOME", str(tmp_path))
    run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=ca",
         "-out", tmp_path / "ca.crt", "-keyout", tmp_path / "ca.key"])  # fmt: skip
    (login := tmp_path / ".config/homelab/mirror-login").parent.mkdir(parents=True)
    login.touch(0o600)
    login.write_text("ann:secret\n")
    page = (REPO / "docs/operate/registries.md").read_text()
    blocks = re.findall(r"```python\n(.*?)```", page, re.S)
    assert len(blocks) == 4
    for block in blocks:
        value = eval(block, {**vars(names), "Path": Path})
        one = (
            {"kubernetes.mirrors": (value,)} if isinstance(value, Mirror) else {"kubernetes": value}
        )
        labels = {"machines[3].labels": {"nvidia.com/gpu.present": "true"}}
        assert check(changed(one | labels), "site.py") == []
