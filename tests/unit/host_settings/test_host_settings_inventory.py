"""The manual's examples load, and a ``Host`` can't take what the deploy itself sets."""

from dataclasses import replace

import pytest

from deploys.backup import controller_files
from deploys.host.documents import sysctls
from deploys.host.drift import packages
from deploys.host_settings import documents
from deploys.preflight import software
from deploys.subjects import SUBJECTS
from facts.layer import FileState, LayerState
from facts.view import Facts, Observed
from homelab.artefacts import table
from homelab.documents.traits import Traits
from homelab.site import Host, HostFile, SiteError, host_owners, host_settings, load_site
from homelab_tools.drift.read import worth_a_diff
from homelab_tools.lab import twin
from tests import host_page
from tests.unit.deploys.test_deploys_layers import run_of
from tests.unit.documents.document_sites import lab, rack

INVENTORY = """
from homelab.site import Host, HostFile, HostMount, load_site

_rack = load_site({rack!r})
_site = _rack.replace(host={host}, machines=[m.replace(host={host}) for m in _rack.machines])
"""


@pytest.fixture
def write(tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))
    (tmp_path / ".config").mkdir()
    (tmp_path / ".config/iscsid.conf").touch(0o600)

    def write(host):
        file = tmp_path / "site.py"
        file.write_text(INVENTORY.format(rack=str(twin.RACK), host=host.strip()))
        return file

    return write


@pytest.mark.parametrize(
    ("text", "host"), [*zip(host_page.blocks("python"), host_page.HOSTS, strict=True)], ids=range(7)
)
def test_an_example_of_the_manual_loads_unchanged(write, text, host):
    site = load_site(write(text))
    assert site.host == site.machines[0].host == host
    assert {*host.packages} <= {*SUBJECTS.needed_packages(site, site.machines[0], False)}


def test_a_secret_file_is_backed_up_and_drift_does_not_need_it(write, tmp_path):
    file = write(host_page.blocks("python")[0])
    assert "~/.config/iscsid.conf" in controller_files._paths(load_site(file), file)
    (tmp_path / ".config/iscsid.conf").rename(tmp_path / "key")
    site = load_site(file, ssh_key=tmp_path / "key")
    assert documents.layer(site, site.host) == documents.layer(site, host_page.FIRST)


@pytest.mark.parametrize(
    "host",
    [
        'Host(files=[HostFile(path="/etc/a", secret_file="hunter2")])',
        'Host(files=[HostFile(path="/etc/a", secret="hunter2")])',
        'Host(files=[HostFile(path="/etc/a", content="hunter2", secret=True)])',
        'Host(sysctls={"net.ipv4.tcp_fastopen_key": "hunter2"})',
    ],
)
def test_an_error_does_not_repeat_a_secret(write, host):
    with pytest.raises(SiteError) as error:
        load_site(write(host))
    assert "hunter2" not in str(error.value)


def test_a_machine_overrides_the_cluster():
    one, other = (HostFile(path="/etc/a", content=text) for text in "12")
    site = lab(host=Host(packages=("aa",), sysctls={"a.a": "1", "a.b": "1\t2"}, files=(one,)))
    own = Host(packages=("bb",), sysctls={"a.a": "2"}, files=(other,))
    assert host_settings.of_machine(site, site.machines[0].replace(host=own)) == Host(
        packages=("aa", "bb"), sysctls={"a.a": "2", "a.b": "1 2"}, files=(other,)
    )


def test_a_container_leaves_the_shared_kernel_alone():
    site = lab(host=host_page.FIRST)
    host = documents.applicable(site, site.machines[0], Traits(container=True))
    assert (host.sysctls, host.modules, len(host.files)) == ({}, (), 2)


def test_a_file_that_was_secret_gets_no_diff():
    layer = documents.layer(lab(), Host(files=(HostFile(path="/etc/a", content="public"),)))
    now = FileState("0" * 64, 0o600, "root", "root")
    for state, shown in ((now, []), (replace(now, mode=0o644), ["/etc/a"])):
        facts = Facts(layers={layer.name: LayerState(files={"/etc/a": state})})
        assert worth_a_diff(Observed(lab().machines[0], facts, layers=(layer,))) == shown


@pytest.mark.parametrize("runtime", ["containerd", "cri-o"])
def test_all_that_the_deploy_sets_is_refused(runtime):
    site = rack(updates="Sat 02:00-05:00")
    site = site.replace(kubernetes=site.kubernetes.replace(runtime=runtime))
    machine = site.machines[0]
    layers = SUBJECTS.layers_to_read(run_of(site), machine)
    paths = {document.path for layer in layers for document in layer.documents}
    paths |= {path for layer in layers for path in layer.absent}
    # The layer of the mirrors sweeps all of /etc, but only for files with its own header.
    paths |= {f"{layer.swept}/x" for layer in layers if layer.swept.count("/") > 1}
    paths |= {
        place.target + "/x" * (item.kind == "archive" and not place.member)
        for item in table.needed(site, machine)
        for place in item.install
    }
    allowed = [p for p in paths if p.startswith(host_owners.FOLDERS) and not host_owners.of_file(p)]
    assert allowed == []
    names = sysctls(site, machine, Traits())
    accepted = [name for name in names if not host_owners.of_sysctl(site, name)]
    assert accepted == [*host_owners.LIMITS]  # only with a higher value
    unwanted = (*software.FIREWALLS, *software.DOCKER, *packages.NOT_FROM_APT, *software.CLOCKS)
    assert [name for name in unwanted if not host_owners.reason(host_owners.PACKAGES, name)] == []


@pytest.mark.parametrize("path", ["/var/lib/local-path/README", "/var/lib/kubelet/seccomp/a.json"])
def test_a_file_beside_the_volumes_is_accepted(path):
    assert not host_owners.of_file(path)


def test_the_backup_refuses_a_secret_file_that_it_cannot_look_at(write, tmp_path):
    file = write(host_page.blocks("python")[0])
    site = load_site(file)
    (tmp_path / ".config/iscsid.conf").unlink()
    (tmp_path / ".config/iscsid.conf").symlink_to("iscsid.conf")
    with pytest.raises(controller_files.Failure, match=r"iscsid\.conf can't be read for the"):
        controller_files._paths(site, file)
