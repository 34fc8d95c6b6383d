"""Rook and Ceph from the starter's folder, under Argo CD: docs/applications/storage.md."""

import base64
import json
import time
from itertools import pairwise

import pytest

from deploys.backup.timers import CEPH_VOLUMES
from homelab_tools.lab.paths import REPO
from operations.ceph import spare_script
from tests.e2e.support.drift import drift
from tests.e2e.support.fencing import homelab
from tests.e2e.support.maintenance import cordoned, offer_update, own_sources
from tests.e2e.support.power import boots, starting_again
from tests.e2e.support.pyinfra import changes, deploy, without_gates
from tests.e2e.support.rook import NEEDS, running
from tests.unit.docs_pages import fences

pytestmark = [NEEDS.mark, pytest.mark.long]

OF_THE_TEST = {
    ("access.starting", "/etc/systemd/system/lab-disk.service"),
    ("pod.privileged", "records/Deployment/writer"),
}


@pytest.fixture(scope="module")
def lab(healthy, platform):
    with running(platform) as lab:
        lab.start_writer()
        yield lab


@pytest.fixture(scope="module", autouse=True)
def first_sync(lab):
    return lab.last_sync()


def test_a_bucket_keeps_an_object_and_drift_says_that_it_has_no_backup(rig, lab):
    (claims,) = (
        one.text for one in fences(REPO / "docs/applications/storage.md") if one.info == "yaml"
    )
    lab.apply(claims.split("---")[1])
    phase = "get objectbucketclaim archive -o jsonpath={.status.phase}"
    lab.until("the bucket", lambda: lab.kubectl(phase) != "Bound", 600)
    place, keys = json.loads(lab.kubectl("get configmap,secret archive -o json"))["items"]
    user = ":".join(base64.b64decode(value).decode() for _, value in sorted(keys["data"].items()))
    url = "http://{BUCKET_HOST}:{BUCKET_PORT}/{BUCKET_NAME}/page".format(**place["data"])
    curl = f"-n rook-ceph exec -i deployment/rook-ceph-tools -- curl -sS {url} -K -"
    signed = f"{curl} -f --aws-sigv4 aws:amz:us-east-1:s3 -H x-amz-content-sha256:UNSIGNED-PAYLOAD"
    login = f"<<'END'\nuser = \"{user}\"\nEND"
    lab.kubectl(f"{signed} -X PUT -H content-type:text/plain -d kept {login}")
    assert lab.kubectl(f"{signed} {login}") == "kept"
    assert "AccessDenied" in lab.kubectl(f"{curl} </dev/null")
    found = drift(rig, inventory=str(lab.platform.inventory)).findings
    said = [one["actual"] for one in found if one["id"].startswith("ceph.no-backup")]
    assert said == ["none of default/archive"]
    lab.kubectl("delete objectbucketclaim archive")


def test_the_pod_of_a_dead_machine_goes_on_with_every_synced_record(rig, lab, targets):
    lab.wait_until_whole()
    dead = lab.next_record().node
    (other,) = set(rig.workers) - {dead}
    died = time.time()
    rig.lab.kill(dead)
    try:
        seconds = round(lab.next_record(without=dead).at - died)
        guard = rig.lab.run_on(rig.control_planes[0], spare_script(other, 0), 120)
    finally:
        rig.lab.start(dead)
    lab.wait_until_whole()
    lab.assert_has(lab.confirmed())
    assert (guard.returncode, "not enough monitors" in guard.stderr) == (1, True), guard.stderr
    targets.compare("the next record is synced after a power cut", seconds, 180)


def test_the_pod_of_a_fenced_machine_goes_on_with_every_synced_record(rig, lab, targets):
    """By the command, because a power switch needs three control planes."""
    lab.wait_until_whole()
    dead, died = lab.next_record().node, time.time()
    rig.lab.kill(dead)
    try:
        assert homelab(rig, "fence", dead, "-y", inventory=lab.platform.inventory).returncode == 0
        seconds = round(lab.next_record(without=dead).at - died)
    finally:
        rig.lab.start(dead)
    lab.until("the taint goes", lambda: "out-of-service" in lab.kubectl(f"get node {dead} -o json"))
    lab.wait_until_whole()
    lab.assert_has(lab.confirmed())
    targets.compare("the next record is synced after `homelab fence`", seconds, 180)


def test_all_machines_are_updated_and_reboot_under_writes(rig, lab, targets):
    before, began = boots(rig), lab.next_record().at
    with own_sources(rig), starting_again(rig):
        for name in rig.nodes:
            offer_update(rig, name)
        said = lab.run("patch")
    assert all(f"Ceph can spare {name}" in said for name in rig.nodes)
    assert not before.items() & boots(rig).items()
    assert cordoned(rig) == set()
    lab.wait_until_whole()
    lab.next_record()
    lab.assert_has(confirmed := lab.confirmed())
    pause = max(b.at - a.at for a, b in pairwise(confirmed) if a.at >= began)
    targets.compare("the longest pause between two records in a patch", pause, 180)


def test_a_volume_is_saved_under_writes_and_restored(rig, lab):
    plane = rig.control_planes[0]
    lab.in_writer("cd /data; echo yesterday >mood; chown 7:8 mood; sync mood; ln -sfn /etc link")
    confirmed = lab.confirmed()
    taint = f"taint node {plane} node-role.kubernetes.io/control-plane:NoSchedule"
    lab.kubectl(taint)  # as that of a control plane which is no worker
    try:
        rig.root(plane, f"systemctl start {CEPH_VOLUMES.name}", 400)
        (driver,) = json.loads(lab.kubectl("-n rook-ceph get daemonsets -o json"))["items"]
        assert driver["status"]["desiredNumberScheduled"] == len(rig.nodes)
    finally:
        lab.kubectl(f"{taint}-")
    lab.in_writer("cd /data; rm mood link records; echo today >later")
    assert "OVERWRITES" in lab.run("restore_volumes", "namespace=records")
    lab.next_record()
    lab.assert_has(confirmed)
    found = lab.in_writer("cd /data; ls; cat mood; stat -c %u:%g mood; readlink link")
    assert found.split() == ["link", "mood", "records", "yesterday", "7:8", "/etc"]
    replaced = "/usr/local/lib/homelab/restic-volumes ls --tag replaced/records/data latest"
    assert "_records_data/later\n" in rig.root(plane, replaced)
    assert "homelab-backup" not in lab.kubectl("-n rook-ceph get pods,pvc,pv")
    (volume,) = lab.ceph("fs subvolume ls files csi")
    assert lab.ceph(f"fs subvolume snapshot ls files {volume['name']} csi") == []


def test_drift_finds_only_what_the_test_has_added(rig, lab):
    def others():
        findings = drift(rig, inventory=str(lab.platform.inventory)).findings
        return {(one["rule"], one["subject"]) for one in findings} ^ OF_THE_TEST

    lab.until("only these findings", others, 60)


def test_argo_cd_had_nothing_to_undo(lab, first_sync):
    assert lab.last_sync() == first_sync


def test_a_second_deploy_changes_nothing(rig, lab):
    again = deploy(rig, "again", "--json", inventory=lab.platform.inventory)
    assert again.returncode == 0, again.output[-3000:]
    assert without_gates(changes(again).made) == set()
