"""The layers of a machine: each file belongs to one layer, and only a changed declaration
changes them."""

from __future__ import annotations

from collections import Counter
from pathlib import Path

import gevent
import pytest

from deploys import run
from deploys.kubeadm import layers as kubeadm_layers
from deploys.kubeadm.documents import apiserver
from deploys.run import Run
from deploys.subjects import SUBJECTS
from homelab.site import derived
from homelab.site.model import Artefacts, Site, Switch
from homelab_tools.drift.catalogue.deployed_files import LAYERS
from operations.kubeadm import CONFIG, RECORDED, new_encryption_key
from operations.progress import Clock
from tests.unit.documents.document_sites import lab, rack
from tests.unit.preflight.surveys import sound

SITES = pytest.mark.parametrize(
    "site", [lab(), rack(), rack(updates="Sat 02:00-05:00")], ids=["lab", "rack", "updates"]
)


def run_of(site: Site, key: str = "a2V5") -> Run:
    """The run for valid machines on which nothing was deployed."""
    return Run(site, Clock(Path("timings.json")), sound(site), encryption_key=key)


@SITES
def test_a_file_belongs_to_one_layer(site: Site) -> None:
    """If two layers wrote the same file, each deploy would change it twice."""
    for machine in site.machines:
        found = SUBJECTS.machine_layers(run_of(site), machine)
        paths = Counter(document.path for layer in found for document in layer.documents)
        assert [path for path, count in paths.items() if count > 1] == []
        names = Counter(layer.name for layer in found)
        assert [name for name, count in names.items() if count > 1] == []
        for layer in found:
            assert set(layer.absent) & set(paths) == set()


def test_heartbeats_go_on_between_the_plans_of_two_machines(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Otherwise a busy controller loses its locks while it plans."""
    monkeypatch.setattr(run, "_run", [run_of(lab())])
    monkeypatch.setattr(run, "host", lab().machines[0])  # pyinfra's host has a name, too
    beats: list[int] = []
    gevent.spawn(beats.append, 1)
    assert run.this_machine().name == "cp1"
    assert beats


@SITES
def test_drift_has_rules_for_every_layer(site: Site) -> None:
    """A finding without a rule would stop the whole report."""
    for machine in site.machines:
        names = {layer.name for layer in SUBJECTS.machine_layers(run_of(site), machine)}
        assert names - set(LAYERS) == set()


@SITES
def test_only_root_can_read_secrets(site: Site) -> None:
    secret = [
        document
        for machine in site.machines
        for layer in SUBJECTS.machine_layers(run_of(site), machine)
        for document in layer.documents
        if document.secret
    ]
    assert {document.path for document in secret} >= {apiserver.ENCRYPTION}
    assert [d.path for d in secret if d.mode & 0o077 or d.owner != "root"] == []


@SITES
def test_all_control_planes_encrypt_with_the_same_key(site: Site) -> None:
    run = run_of(site)
    texts = {
        document.text
        for machine in derived.control_planes(site)
        for layer in SUBJECTS.machine_layers(run, machine)
        for document in layer.documents
        if document.path == apiserver.ENCRYPTION
    }
    assert len(texts) == 1
    assert run.encryption_key in texts.pop()


@SITES
def test_the_declaration_is_the_same_until_something_changes(site: Site) -> None:
    """The traffic test runs once for each declaration."""
    assert run_of(site).declaration == run_of(site).declaration
    later = site.replace(timings=site.timings.replace(check_fall=5))
    assert run_of(later).declaration != run_of(site).declaration
    assert run_of(site, key="b3RoZXI=").declaration != run_of(site).declaration


@SITES
def test_the_clusters_configuration_has_no_settings_of_one_etcd_member(site: Site) -> None:
    """A later upgrade or join on another machine reads its settings from the cluster."""
    machine = derived.control_planes(site)[1]
    layer = kubeadm_layers.control_plane(run_of(site), machine, "cp1=https://1.2.3.4:2380")
    texts = {document.path: document.text for document in layer.documents}
    assert "initial-cluster" in texts[CONFIG]
    assert "initial-cluster" not in texts[RECORDED]
    assert "heartbeat-interval" in texts[RECORDED]
    uploads = [line for line in layer.activate.splitlines() if "upload-config" in line]
    assert ['"$recorded"' in line for line in uploads] == [True]
    assert f"recorded={RECORDED}\n" in layer.activate


def test_the_control_planes_layer_can_transfer_etcds_leadership():
    layer = kubeadm_layers.control_plane(run_of(rack()), rack().machines[0], "")
    assert " move-leader " in layer.activate


def test_a_new_key_has_the_length_that_secretbox_wants() -> None:
    keys = {new_encryption_key() for _ in range(9)}
    assert len(keys) == 9
    assert {len(key) for key in keys} == {44}  # 32 bytes in base64


def test_the_packages_of_each_machine() -> None:
    site = lab()
    plane, worker = site.machines[0], site.machines[3]
    assert {"haproxy", "keepalived", "fio", "conntrack"} <= set(
        SUBJECTS.needed_packages(site, plane, True)
    )
    assert not {"haproxy", "keepalived", "fio"} & set(SUBJECTS.needed_packages(site, worker, True))
    assert "lldpd" not in SUBJECTS.needed_packages(site, worker, True)
    with_switch = site.replace(switch=Switch(address="10.77.0.2", ssh_user="admin"))
    assert "lldpd" in SUBJECTS.needed_packages(with_switch, worker, True)
    balancer = rack().machines[3]
    assert "conntrack" not in SUBJECTS.needed_packages(rack(), balancer, False)
    assert "keepalived" in SUBJECTS.needed_packages(rack(), balancer, False)


def test_crio_needs_a_package_to_import_a_bundles_images() -> None:
    bundle = Artefacts(source="bundle", base="/srv/bundle")
    crio = lab().kubernetes.replace(runtime="cri-o")
    for site, expected in (
        (lab(kubernetes=crio, artefacts=bundle), True),
        (lab(kubernetes=crio), False),
        (lab(artefacts=bundle), False),
    ):
        assert ("skopeo" in SUBJECTS.needed_packages(site, site.machines[3], True)) is expected


def test_a_container_needs_no_time_synchronisation() -> None:
    site = lab()
    machine = site.machines[0]
    clock = set(SUBJECTS.needed_packages(site, machine, False)) - set(
        SUBJECTS.needed_packages(site, machine, True)
    )
    assert clock == {"systemd-timesyncd"}
