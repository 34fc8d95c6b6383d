"""The notes about PVCs that the backup leaves out, and about a second default StorageClass."""

import json
from dataclasses import replace

import pytest

from deploys.backup.drift import coverage_findings
from deploys.backup.programs import ceph_images
from deploys.backup.programs.ceph_files import DRIVER
from deploys.backup.volumes.coverage import uncovered
from deploys.storage.drift import class_findings
from facts.ceph import Ceph
from facts.kubernetes import storage, storage_get
from facts.kubernetes.api_get import pick
from homelab_tools.drift.report import Report
from homelab_tools.status import screen
from homelab_tools.status.judge import judge
from tests.unit.drift.drift_views import view
from tests.unit.status.test_status_judge import NOW, SITE, WITH_CEPH, rack, said

LOCAL = {"hostPath": {"path": "/var/lib/local-path/pvc-1_a_b"}, "storageClassName": "local-path"}
LONGHORN = {"csi": {"driver": "driver.longhorn.io"}, "storageClassName": "longhorn"}
SUBVOLUME = {"subvolumePath": "/volumes/csi/csi-vol-1/abc"}
STATIC = SUBVOLUME | {"staticVolume": "true"}
CEPH_FILES = {"csi": {"driver": DRIVER, "volumeAttributes": SUBVOLUME}}
GA, BETA = storage_get.DEFAULT


def volume(spec, claim="a/b", phase="Bound"):
    reference = dict(zip(("namespace", "name"), claim.split("/"), strict=True))
    return {"spec": {**spec, "claimRef": reference}, "status": {"phase": phase}}


def storage_class(name, year, **annotations):
    made = f"{year}-01-01T00:00:00Z"
    return {"metadata": {"name": name, "creationTimestamp": made, "annotations": annotations}}


def read(volumes=(), classes=()):
    """The objects as they leave the machine."""
    lists = {"volumes": [*volumes], "classes": [*classes]}
    texts = {name: json.dumps(pick(lists[name], storage_get.FIELDS[name])) for name in lists}
    return storage.parse(said(**texts))


TWO = (
    storage_class("local-path", 2026, **{GA: "true"}),
    storage_class("longhorn", 2027, **{GA: "true"}),
)


@pytest.mark.parametrize(
    ("spec", "saved"),
    [
        (LOCAL, True),
        ({"local": {"path": "/var/lib/local-path/media/films/"}, "storageClassName": "own"}, True),
        (CEPH_FILES, True),
        (LONGHORN, False),
        ({"nfs": {"server": "nas", "path": "/var/lib/local-path/media"}}, False),
        (LOCAL | {"hostPath": {"path": "/mnt/pvc-1_a_b"}}, False),
        (LOCAL | {"hostPath": {"path": "/var/lib/local-path-2/pvc-1_a_b"}}, False),
        (LOCAL | {"hostPath": {"path": "/var/lib/local-path/a/../../b"}}, False),
        (LOCAL | {"hostPath": {"path": "/var/lib/local-path/.deleted/pvc-1_a_b"}}, False),
        ({"csi": {"driver": "rook-ceph.rbd.csi.ceph.com"}}, False),
        ({"csi": {"driver": DRIVER, "volumeAttributes": STATIC}}, False),
    ],
)  # fmt: skip
def test_the_place_of_the_data_decides(spec, saved):
    assert uncovered(WITH_CEPH, read([volume(spec)]).volumes) == ([] if saved else ["a/b"])


def test_the_inventory_decides_which_jobs_run():
    volumes = read([volume(LOCAL), volume(CEPH_FILES, "a/ceph")]).volumes
    assert uncovered(SITE, volumes) == ["a/ceph"]
    only_etcd = WITH_CEPH.replace(backup=SITE.backup.replace(volumes=False))
    assert uncovered(only_etcd, volumes) == ["a/b", "a/ceph"]
    assert uncovered(SITE.replace(backup=None), volumes) == []


def test_a_deleted_pvc_and_the_backups_own_are_not_named():
    volumes = [volume(LONGHORN, phase="Released"), volume(LONGHORN, "rook-ceph/homelab-backup")]
    assert uncovered(SITE, read(volumes).volumes) == []


def test_a_volumes_password_stays_on_the_machine():
    spec = {"mountOptions": ["password=WORD"], "csi": {"volumeAttributes": {"key": "WORD"}}}
    assert "WORD" not in json.dumps(read([volume(spec)]).to_json())


def test_the_newest_default_class_is_first():
    more = (storage_class("b", 2027, **{BETA: "true"}), storage_class("c", 2028, **{GA: "false"}))
    assert read(classes=(*TWO, *more)).default_classes == ("b", "longhorn", "local-path")


def test_drift_names_both_and_exits_with_0():
    seen = view({"cp1": {"storage": read([volume(LONGHORN), volume(LOCAL, "a/c")], TWO)}}, SITE)
    found = (*coverage_findings(seen), *class_findings(seen))
    assert [(one.id, one.actual) for one in found] == [
        ("backup.claim-uncovered/cluster/a-b", "none: its volume has the StorageClass longhorn"),
        ("storage.two-defaults/cluster/local-path-longhorn", "2, and new PVCs get longhorn"),
    ]
    assert Report("rack", NOW, 1, (), found).exit_code == 0


def test_drift_does_not_repeat_the_finding_about_ceph():
    facts = {"storage": read([volume(LONGHORN)], TWO[:1]), "ceph": Ceph(True, unsaved=("a/b",))}
    seen = view({"cp1": facts}, WITH_CEPH)
    assert [one.rule for one in coverage_findings(seen)] == ["ceph.no-backup"]


@pytest.mark.parametrize(
    ("attributes", "labels", "is_saved"),
    [
        ({}, {}, True),
        ({"staticVolume": "true"}, {}, False),
        ({"encrypted": "true"}, {}, False),
        ({"imageName": "--help"}, {}, False),
        ({}, {ceph_images.LABEL: "false"}, False),
    ],
)
def test_a_block_volume_is_a_finding_only_if_the_backup_leaves_it_out(attributes, labels, is_saved):
    about = {"pool": "block", "imageName": "csi-vol-1"} | attributes
    block = volume({"csi": {"driver": ceph_images.DRIVER, "volumeAttributes": about}})
    facts = {
        "storage": read([block | {"metadata": {"labels": labels}}], TWO[:1]),
        "ceph": Ceph(True, unsaved=("a/b",)),
    }
    found = [one.rule for one in coverage_findings(view({"cp1": facts}, WITH_CEPH))]
    assert found == ([] if is_saved else ["ceph.no-backup"])


def test_status_names_both_and_stays_healthy():
    claims = [f"a/{number}" for number in range(10)]
    found = judge(SITE, rack(claims=read([volume(LONGHORN, one) for one in claims], TWO)), NOW)
    report = json.loads(screen.as_json(found))
    assert report["healthy"]
    assert report["uncovered_pvcs"] == claims
    assert report["default_storage_classes"] == ["longhorn", "local-path"]
    text = "\n".join(screen.lines(found, 80))
    assert "a/7 and 2 more: --all" in text
    assert "new PVCs get longhorn" in text
    assert "a/9." in "\n".join(screen.lines(found, 80, everything=True))
    quiet = replace(found, uncovered_pvcs=(), default_storage_classes=("local-path",))
    assert "Note" not in "\n".join(screen.lines(quiet, 80))


def test_no_answer_is_not_an_empty_list():
    assert json.loads(screen.as_json(judge(SITE, rack(), NOW)))["uncovered_pvcs"] is None
