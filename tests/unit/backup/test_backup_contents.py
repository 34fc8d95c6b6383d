"""What a cluster's backup must hold, and what a restore tries before the wipe and does after it."""

import json
import shutil
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from deploys.backup.programs import (
    Failure,
    archive,
    backup,
    catalogue,
    drill,
    etcd_space,
    lease,
    new_keys,
    restore,
    retention,
)
from deploys.backup.programs import plane as commands
from deploys.backup.programs.restic import Restic, Snapshot
from deploys.kubeadm.documents import apiserver
from tests.unit.backup.control_plane import Plane, etcd_snapshot
from tests.unit.documents.document_sites import lab

NOW = datetime(2030, 1, 1, tzinfo=UTC)
OLD_KEY, NEW_KEY = (apiserver.encryption(lab(), key).text for key in ("b2xk", "bmV3"))


@pytest.fixture
def plane(tmp_path, monkeypatch):
    plane = Plane(tmp_path, monkeypatch)
    plane.settings = replace(plane.settings, encryption=tmp_path / "declared.yaml")
    plane.settings.encryption.write_text(NEW_KEY)
    return plane


def collected(plane):
    archive.collect(plane.settings, folder := plane.settings.state / restore.FOLDER)
    return folder


def test_a_backup_has_the_key_with_which_the_api_server_runs(plane, tmp_path):
    assert (collected(plane) / archive.KEY).read_text() == NEW_KEY
    (used := tmp_path / "used.yaml").write_text(OLD_KEY)
    manifest = plane.settings.manifests / "kube-apiserver.yaml"
    manifest.write_text(f"- --encryption-provider-config={used}\n")
    assert (collected(plane) / archive.KEY).read_text() == OLD_KEY


@pytest.mark.parametrize("fault", ["key is missing", "ca.key is missing", "checksum", "etcdutl"])
def test_what_could_not_be_restored_is_no_backup(plane, fault):
    if fault == "key is missing":
        plane.settings = replace(plane.settings, encryption=None)
        plane.write({"secrets/default/one": "k8s:enc:secretbox:v1:key1:x"})
    elif fault == "ca.key is missing":
        (plane.settings.pki / "ca.key").write_text("")
    elif fault == "checksum":
        plane.db.write_bytes(plane.db.read_bytes().replace(b"kube-system", b"kube-systen"))
    else:
        (plane.folder / "etcdutl").write_text("#!/bin/sh\nexit 1")
    code, said = plane.run(backup)
    assert (code, fault in said, plane.restic.snapshots()) == (1, True, [])


def test_a_cluster_that_fails_to_be_saved_is_not_taken_for_an_empty_one(plane):
    shutil.rmtree(plane.folder / "nas")
    code, said = plane.run(restore, "save", catalogue.BEFORE_RESTORE)
    assert (code, "could not write to the repository" in said) == (1, True)


def test_a_timer_that_has_failed_lets_another_control_plane_try(plane, monkeypatch):
    calls = plane.folder / "calls"
    plane.settings = replace(plane.settings, kubectl=("sh", "-c", 'echo "$*" >>"$0"', str(calls)))
    monkeypatch.setattr(lease, "started_by_timer", lambda _: True)
    assert (plane.run(backup)[0], "delete lease" in calls.read_text()) == (0, False)
    plane.db.unlink()
    assert (plane.run(backup)[0], "delete lease" in calls.read_text()) == (1, True)


def test_a_work_folder_has_nothing_of_a_killed_run(plane):
    (plane.settings.state / "reading").mkdir()
    (plane.settings.state / "reading" / archive.KEY).write_text("of another backup")
    with commands.work_folder(plane.settings, "reading") as folder:
        assert list(folder.iterdir()) == []


def test_each_of_the_last_eight_weeks_keeps_a_backup():
    daily = [Snapshot(str(days), NOW - timedelta(days)) for days in range(100)]
    kept = set(daily) - set(retention.to_forget(daily, NOW))
    assert {f"{one.time:%G-%V}" for one in kept} >= {f"{one.time:%G-%V}" for one in daily[:50]}


def test_an_id_that_two_backups_begin_with_names_none():
    with pytest.raises(Failure, match="2 backups of this site"):
        catalogue.by_id([Snapshot("ab1", NOW), Snapshot("ab2", NOW)], "ab", NOW)


def test_the_backup_of_another_site_is_not_restored(plane):
    other = plane.back_up_as_released()
    plane.settings = replace(plane.settings, site="flat")
    assert "no backup of this site" in plane.show()["refused"]
    assert "0 backups of this site" in plane.show(other)["refused"]


def test_the_backup_of_the_cluster_before_does_not_pass_the_drill(plane):
    plane.back_up_as_released()
    plane.found()
    (plane.folder / "etcdutl").write_text("#!/bin/sh\nexit 1")  # no drill gets to its servers
    assert "this cluster has no backup" in plane.run(drill)[1]


@pytest.mark.parametrize("fault", ["no objects", "etcdutl failed"])
def test_a_backup_is_tried_before_the_wipe(plane, fault):
    if fault == "no objects":
        plane.db.write_bytes(etcd_snapshot({}))
    else:
        (plane.folder / "etcdutl").write_text('#!/bin/sh\n[ "$2" != restore ]')
    code, said = plane.run(restore, "read", plane.back_up_as_released(), "{}")
    assert (code, fault in said) == (1, True)
    assert not (plane.settings.state / restore.FOLDER).exists()


def test_the_files_of_a_backup_are_verified(plane, monkeypatch):
    options, usual = [], Restic.restore
    monkeypatch.setattr(Restic, "restore", lambda *words: options.extend(words) or usual(*words))
    assert plane.run(restore, "read", plane.back_up_as_released(), "{}") == (0, "")
    assert "--verify" in options


def test_the_copy_of_a_full_etcd_must_have_all_objects(plane, monkeypatch):
    def lossy(stream, buckets):
        write(stream, buckets | {b"key": buckets[b"key"][1:]})

    write = etcd_space._write
    monkeypatch.setattr(etcd_space, "_write", lossy)
    plane.db.write_bytes(data := etcd_snapshot({"a": "1", "b": "2"}, etcd_space.NOSPACE))
    with pytest.raises(Failure, match="has other objects"):
        etcd_space.make_room(plane.db)
    assert plane.db.read_bytes() == data


def test_a_blank_machine_without_etcdutl_shows_the_backup_of_a_full_etcd(plane):
    plane.db.write_bytes(etcd_snapshot({"namespaces/kube-system": "1"}, etcd_space.NOSPACE))
    assert plane.run(backup)[0] == 0
    (plane.folder / "etcdutl").unlink()
    assert plane.show().get("refused") is None


def test_the_files_of_a_silent_etcd_are_kept_with_their_key_and_on_the_disk(plane, monkeypatch):
    (plane.settings.etcd / "member/snap").mkdir()
    (plane.settings.etcd / "member/snap/db").write_text("data")
    calls = []
    monkeypatch.setattr(commands, "run", lambda *words: calls.append(words[0]))
    kept = Path(json.loads(plane.run(restore, "keep")[1])["kept"])
    assert ((kept / archive.KEY).read_text(), calls) == (NEW_KEY, ["sync"])


def place(plane, authorities=""):
    """The backup that was read takes the place of the wiped cluster."""
    shutil.rmtree(plane.db.parent)
    assert plane.run(restore, "place", "cp1", "192.0.2.1", authorities) == (0, "")


def test_each_restored_etcd_is_another_cluster_with_later_revisions(plane, monkeypatch):
    """Else the old members would overwrite it, and clients would keep their caches."""
    said, run = [], commands.run
    monkeypatch.setattr(commands, "run", lambda *words: said.extend(map(str, words)) or run(*words))
    for _ in range(2):
        collected(plane)
        place(plane)
    assert len({word for word in said if word.startswith("--initial-cluster-token=")}) == 2
    assert {"--bump-revision=1000000000", "--mark-compacted"} <= {*said}


def test_with_new_authorities_the_old_key_only_reads_and_stays_until_all_is_written(
    plane, monkeypatch
):
    settings = plane.settings
    (collected(plane) / archive.KEY).write_text(OLD_KEY)
    shutil.rmtree(settings.pki)
    place(plane, "new")
    both = settings.encryption.read_text()
    assert (both.index("bmV3") < both.index("b2xk"), settings.pki.exists()) == (True, False)

    monkeypatch.setattr(new_keys.time, "sleep", lambda _: None)
    monkeypatch.setattr(commands, "static_pod_pids", lambda *_: [])
    secrets = json.dumps({"items": [{"type": "Opaque"}]})
    refuses = ("sh", "-c", '[ "$1" = get ] && echo "$0"', secrets)
    assert plane.run(restore, "renew-secrets", *refuses)[0] == 1
    assert settings.encryption.read_text() == both
    assert plane.run(restore, "renew-secrets", "sh", "-c", 'echo "$0"', secrets)[0] == 0
    assert settings.encryption.read_text() == NEW_KEY
