"""The job that backs up Ceph, by a real restic. An image is a few bytes here; tests/ceph has the
real rbd."""

import json
import shutil
import subprocess
import time
from collections import defaultdict
from contextlib import nullcontext
from pathlib import Path

import pytest

from deploys.backup import timers
from deploys.backup.programs import NO_RETRY, Failure, ceph_blocks, ceph_files, ceph_images
from homelab import shell
from tests.unit.backup import test_volume_ceph as files
from tests.unit.storage.sites import block_volume

RELEASE = Path(__file__).parents[1] / "released/1a4a0dfd/ceph-block.tar.gz"
DATA = b"a disk"
LEFT, FOREIGN = "homelab-backup-0123abcd", ["homelab-backup-before-upgrade", "mine"]


class Plane(files.Plane):
    """It has photos/data in CephFS, and the images block/a and block/b."""

    def __init__(self, top):
        super().__init__(top)
        self.provision(1, files.OLD)
        self.volumes += [block_volume("a"), block_volume("b")]
        self.notes, self.snapshots = defaultdict(dict), defaultdict(list)
        self.broken, self.exported = {}, []
        self.stamp = self.settings.state / f"jobs/{timers.CEPH_VOLUMES.name}.saved"
        self.stamp.parent.mkdir()

    def rbd(self, settings, *words):
        match words:
            case "info", *_:
                return json.dumps({"size": len(DATA)})
            case "image-meta", "list", image, _:
                return json.dumps(self.notes[image])
            case "image-meta", "set", image, key, text:
                self.notes[image][key] = text
            case "snap", "ls", image, _:
                if self.snapshots[image] is None:
                    raise Failure("No such file or directory")
                return json.dumps([{"name": name} for name in self.snapshots[image]])
            case "snap", verb, spec:
                image, name = spec.split("@")
                (list.append if verb == "create" else list.remove)(self.snapshots[image], name)
        return ""

    def export(self, settings, spec, size):
        self.exported.append(name := spec.removeprefix("block/").partition("@")[0])
        if name in self.broken:
            raise self.broken[name]
        yield DATA

    def reads(self, *argv):
        """Return the exit code of a run, and the images that it has read."""
        self.exported = []
        try:
            return self.command(*argv), self.exported
        except Failure as failure:
            return failure.code, self.exported


@pytest.fixture
def plane(tmp_path, monkeypatch):
    plane = Plane(tmp_path)
    monkeypatch.setattr(ceph_files, "shown", files.moved)
    monkeypatch.setattr(ceph_files, "kubectl", plane.kubectl)
    monkeypatch.setattr(ceph_files, "ask", plane.ask)
    monkeypatch.setattr(ceph_files, "mounted", lambda *_: nullcontext(plane.top))
    monkeypatch.setattr(ceph_files, "own_mounts", lambda: None)
    monkeypatch.setattr(ceph_images, "ask", plane.rbd)
    monkeypatch.setattr(ceph_images, "read", plane.export)
    return plane


def test_only_a_backup_of_all_volumes_is_stamped(plane):
    plane.broken = {"a": Failure("no answer")}
    assert (plane.reads(), plane.stamp.exists()) == ((1, ["a", "b"]), False)
    plane.broken = {}
    plane.command()
    assert plane.stamp.exists()


@pytest.mark.parametrize("state", ["saved", "released", "left out", "half restored"])
def test_an_image_loses_only_the_snapshot_of_a_killed_run(plane, state):
    volume = plane.volumes[1]
    if state == "released":
        volume["status"]["phase"] = "Released"
    elif state == "left out":
        volume["metadata"]["labels"] = {ceph_images.LABEL: "false"}
    elif state == "half restored":
        plane.notes["block/a"][ceph_blocks.UNFINISHED] = "yes"
    plane.snapshots["block/a"] = [LEFT, *FOREIGN]
    assert ("a" in plane.reads()[1]) == (state == "saved")
    assert plane.snapshots["block/a"] == FOREIGN


@pytest.mark.parametrize("phase", ["Bound", "Released"])
def test_a_subvolume_loses_only_the_snapshot_of_a_killed_run(plane, phase):
    plane.volumes[0]["status"]["phase"] = phase
    for name in (LEFT, *FOREIGN):
        (plane.folder.with_name(".snap") / name).mkdir(parents=True)
    plane.command()
    assert sorted(path.name for path in plane.folder.with_name(".snap").iterdir()) == FOREIGN


def test_a_released_volume_without_an_image_fails_no_backup(plane, capsys):
    for volume in plane.volumes[1:]:
        volume["status"]["phase"] = "Released"
    plane.snapshots |= {"block/a": None, "block/b": [LEFT]}
    assert (plane.command(), plane.snapshots["block/b"]) == (0, [])
    assert "pvc-a" in capsys.readouterr().err


def test_a_static_volume_keeps_all_snapshots(plane):
    plane.volumes[1]["spec"]["csi"]["volumeAttributes"]["staticVolume"] = "true"
    plane.snapshots["block/a"] = [LEFT]
    assert (plane.command(), plane.snapshots["block/a"]) == (0, [LEFT])


def fail_once(plane):
    plane.broken = {"a": Failure("no answer")}
    assert plane.reads() == (1, ["a", "b"])
    plane.broken = {}


def test_a_retry_reads_only_what_has_failed_and_the_next_backup_reads_all(plane):
    fail_once(plane)
    between = time.time()
    assert plane.reads() == (0, ["a"])
    assert len(plane.kinds()) == 3  # also CephFS was saved once
    assert plane.stamp.stat().st_mtime < between  # the age of the oldest backup
    assert plane.reads() == (0, ["a", "b"])


def test_a_retry_continues_a_killed_run(plane):
    plane.broken = {"b": SystemExit("stopped by SIGTERM")}
    with pytest.raises(SystemExit):
        plane.command()
    plane.broken = {}
    assert plane.reads() == (0, ["b"])


@pytest.mark.parametrize("hours", [21, -1])
def test_an_image_that_keeps_failing_costs_the_others_no_night(plane, monkeypatch, hours):
    fail_once(plane)
    now = time.time
    monkeypatch.setattr(time, "time", lambda: now() + hours * 3600)
    assert plane.reads() == (0, ["a", "b"])


def test_a_retry_reports_a_volume_that_began_anew_without_reading_it(plane):
    plane.notes["block/b"]["homelab.pvc-b"] = '{"anew": true}'
    fail_once(plane)
    assert (plane.reads(), plane.stamp.exists()) == ((NO_RETRY, ["a"]), False)
    assert plane.reads() == (NO_RETRY, ["a", "b"])


def test_a_backup_by_hand_reads_all_and_spares_the_job_nothing(plane):
    fail_once(plane)
    plane.broken = {"a": Failure("no answer")}
    assert plane.reads("backup") == (1, ["a", "b"])
    assert plane.reads() == (1, ["a", "b"])


def test_homelab_backup_reads_all_while_the_job_awaits_its_retry(plane):
    fail_once(plane)
    script = shell.script("homelab_tools/backup_now.sh", job=timers.CEPH_VOLUMES.name)
    script = script.replace("/run/", f"{plane.settings.run}/")
    stubs = "systemctl() { echo yes; }; journalctl() { :; }\n"
    subprocess.run(["sh", "-c", stubs + script], check=True)
    assert plane.reads() == (0, ["a", "b"])


@pytest.fixture
def released(plane, tmp_path):
    """The image block/a with the backup and the metadata that 0.5.0 wrote."""
    shutil.rmtree(tmp_path / "nas/volumes")
    subprocess.run(["tar", "-C", tmp_path, "-xf", RELEASE], check=True)
    plane.volumes = [block_volume("a")]
    plane.notes |= json.loads((tmp_path / "image-meta.json").read_text())
    return plane


def test_an_image_of_0_5_0_goes_on_with_its_series(released):
    (before,) = map(json.loads, released.notes["block/a"].values())
    assert released.reads() == (0, ["a"])
    (after,) = map(json.loads, released.notes["block/a"].values())
    assert after.items() >= before.items()
    tags = [one["tags"] for one in json.loads(released.restic("snapshots", "--json"))]
    assert [{"disks/a", f"series={before['series']}"} <= {*one} for one in tags] == [True, True]


def test_a_block_volume_of_0_5_0_is_restored_into_a_new_image(released, monkeypatch):
    image = [bytes(len(DATA))]

    def write(settings, target, chunks, size):
        image[:] = chunks

    released.notes.clear()
    monkeypatch.setattr(ceph_images, "clients", lambda *_: [])
    monkeypatch.setattr(ceph_images, "read", lambda *_: iter(image))
    monkeypatch.setattr(ceph_images, "write", write)
    released.command("restore", "ceph-block-pvc-a_disks_a", "disks/a", "cp1", "9999-12-31")
    assert b"".join(image) == DATA
