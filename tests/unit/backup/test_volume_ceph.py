"""The backup of CephFS on bad days, by a real restic. Ceph is a folder here, and its snapshot a
copy; the suite rook-lab has the real one."""

import json
import os
import shutil
from contextlib import contextmanager, nullcontext
from dataclasses import replace
from pathlib import Path

import pytest

from deploys.backup.programs import NO_RETRY, Failure, ceph_files, ceph_volumes, volume_reader
from deploys.backup.programs.restic import Restic
from tests.unit.backup.repositories import machine, spoil
from tests.unit.backup.volume_machine import CLAIM, TAG, Worker, content
from tests.unit.storage.sites import ceph_volume

OLD, NEW = {"a/file": "old"}, {"b/other": "new"}


class Plane(Worker):
    def __init__(self, top):
        super().__init__(replace(machine(top, "cp1"), ceph=("ceph",)))
        self.top, self.pods, self.quota = top / "cephfs", [], "infinite"

    def provision(self, number, texts):
        self.volumes = [ceph_volume(number)]
        self.folder = self.top / f"csi/csi-vol-{number}/inner"
        self.restore = ("restore", f"ceph-pvc-{number}_photos_data", CLAIM, "cp1", "9999-12-31")
        self.write(texts)

    def rewrite(self, texts):
        shutil.rmtree(self.folder)
        self.folder.mkdir()
        self.write(texts)

    def kubectl(self, settings, verb, kind, *words):
        return json.dumps({"items": self.pods if kind == "pods" else self.volumes})

    def ask(self, settings, verb, one, name=""):
        snapshots = self.folder.with_name(".snap")
        if verb == "info":
            return json.dumps({"bytes_used": 3, "bytes_quota": self.quota})
        if verb == "snapshot create":
            shutil.copytree(self.folder, snapshots / name / "inner", symlinks=True)
        if verb == "snapshot rm":
            shutil.rmtree(snapshots / name)
        return json.dumps([{"name": path.name} for path in snapshots.glob("*")])

    def command(self, *argv):
        return ceph_volumes.main(self.settings, list(argv))


@contextmanager
def moved(source, target):
    """In the place of a mount, which only root may make."""
    source.rename(target)
    try:
        yield
    finally:
        target.rename(source)


@pytest.fixture
def plane(tmp_path, monkeypatch):
    plane = Plane(tmp_path)
    if os.geteuid():
        monkeypatch.setattr(ceph_files, "shown", moved)
    monkeypatch.setattr(ceph_files, "kubectl", plane.kubectl)
    monkeypatch.setattr(ceph_files, "ask", plane.ask)
    monkeypatch.setattr(ceph_files, "mounted", lambda *_: nullcontext(plane.top))
    monkeypatch.setattr(ceph_files, "own_mounts", lambda: None)
    plane.provision(1, OLD)
    plane.command()
    return plane


def test_a_restore_keeps_caches_follows_no_link_and_can_be_undone(plane, tmp_path):
    cache = {"b/films/CACHEDIR.TAG": TAG, "b/films/one": "long"}
    plane.rewrite(NEW | cache)
    (outside := tmp_path / "outside").mkdir()
    (outside / "file").write_text("the machine's")
    (plane.folder / "a").symlink_to(outside)
    plane.command(*plane.restore)
    assert (content(plane.folder), content(outside)) == (OLD | cache, {"file": "the machine's"})
    plane.command(*plane.restore, "--snapshot", plane.asks("list")[-1]["id"])
    assert content(plane.folder) == NEW | cache


def test_the_volume_of_a_new_ceph_gets_the_old_data_also_after_a_night(plane):
    plane.provision(2, NEW)
    with pytest.raises(Failure, match=CLAIM) as failed:
        plane.command()
    assert failed.value.code == NO_RETRY
    plane.command(*plane.restore)
    plane.command()
    assert content(plane.folder) == OLD
    assert plane.kinds() == ["consistent", "anew", "replaced", "consistent"]


def test_an_emptied_volume_counts_only_when_it_is_accepted(plane):
    plane.rewrite({})
    with pytest.raises(Failure, match=CLAIM):
        plane.command()
    plane.command("accept", CLAIM)
    plane.command()
    assert plane.kinds() == ["consistent", "anew", "consistent"]


def test_half_of_a_restore_is_never_the_newest_backup(plane, monkeypatch):
    def half(*_):
        plane.write({"a/file": "o"})
        raise Failure("no power")

    with monkeypatch.context() as patch:
        patch.setattr(Restic, "restore", half)
        with pytest.raises(Failure, match="no power"):
            plane.command(*plane.restore)
    with pytest.raises(Failure, match=CLAIM):
        plane.command()
    plane.command(*plane.restore)
    assert content(plane.folder) == OLD


@pytest.mark.parametrize(
    ("texts", "quota", "reason"),
    [
        (NEW, 2, "too small"),
        ({"b/CACHEDIR.TAG": TAG, "b/film": "x" * 100}, 100, "too small"),
        ({"a/CACHEDIR.TAG": TAG, "a/file": "only here"}, 999, "'a/file' of the snapshot"),
        ({"a/file/b/CACHEDIR.TAG": TAG}, 999, "'a/file' of the snapshot"),
        ({"CACHEDIR.TAG": TAG}, 999, "'a' of the snapshot"),
    ],
)
def test_a_snapshot_that_does_not_fit_changes_nothing(plane, texts, quota, reason):
    plane.rewrite(texts)
    plane.quota = quota
    with pytest.raises(Failure, match=reason):
        plane.command(*plane.restore)
    assert content(plane.folder) == texts


@pytest.mark.parametrize("namespace", ["photos", "sharing"])
def test_nothing_is_restored_under_a_pod(plane, namespace):
    plane.volumes.append(shared := ceph_volume(2, staticVolume="true", rootPath="/volumes/csi"))
    shared["spec"]["claimRef"]["namespace"] = "sharing"
    spec = {"volumes": [{"persistentVolumeClaim": {"claimName": "data"}}]}
    plane.pods = [{"metadata": {"namespace": namespace, "name": "a"}, "status": {}, "spec": spec}]
    with pytest.raises(Failure, match=f"pods still use .* {namespace}/a"):
        plane.command(*plane.restore)


def test_beside_an_unreadable_snapshot_only_an_id_restores(plane, tmp_path):
    plane.rewrite(NEW)
    plane.command()
    older, newest = (one["id"] for one in plane.asks("list"))
    spoil(tmp_path / "nas/volumes", newest)
    with pytest.raises(Failure, match="may be the newest"):
        plane.command(*plane.restore)
    assert content(plane.folder) == NEW
    plane.command(*plane.restore, "--snapshot", older)
    assert content(plane.folder) == OLD


def test_damaged_data_is_noticed_before_the_volume_is_emptied(plane, tmp_path):
    plane.rewrite(NEW)
    pack = min(tmp_path.glob("nas/volumes/data/*/*"), key=lambda path: path.stat().st_size)
    pack.write_bytes(pack.read_bytes()[::-1])
    with pytest.raises(Failure, match="can't be read"):
        plane.command(*plane.restore)
    assert content(plane.folder) == NEW


def test_only_the_snapshots_of_killed_runs_are_deleted_in_ceph(plane):
    snapshots = plane.folder.with_name(".snap")
    for name in ("homelab-backup-0123abcd", "mine"):
        (snapshots / name).mkdir()
    plane.command()
    assert [path.name for path in snapshots.iterdir()] == ["mine"]


@pytest.mark.parametrize("fails", ["saving", "reading it back"])
def test_nothing_is_overwritten_without_a_copy(plane, monkeypatch, fails):
    def read(reader):
        if fails == "saving":
            raise Failure("the server's disk is full")
        spoil(Path(plane.settings.volumes_repository.address), made := usual(reader))
        return made

    usual = volume_reader.Reader.read
    monkeypatch.setattr(volume_reader.Reader, "read", read)
    plane.rewrite(NEW)
    with pytest.raises(Failure, match="the present data can't be saved"):
        plane.command(*plane.restore)
    assert content(plane.folder) == NEW


@pytest.mark.parametrize("answers", [(["a/b"],), ([], ["a/b"])], ids=["before", "meanwhile"])
def test_pods_are_looked_for_before_and_after_the_copy(plane, monkeypatch, answers):
    left = iter(answers)
    monkeypatch.setattr(ceph_files, "users", lambda *_: next(left))
    plane.rewrite(NEW)
    with pytest.raises(Failure, match="pods still use"):
        plane.command(*plane.restore)
    assert (content(plane.folder), len(plane.kinds())) == (NEW, len(answers))


def test_another_sites_volume_is_only_offered(plane):
    plane.settings = replace(plane.settings, site="flat")
    plane.provision(2, NEW)
    with pytest.raises(Failure, match=r"--snapshot \w+ .* of another site"):
        plane.command(*plane.restore)
    assert content(plane.folder) == NEW
