"""What restore_volumes.py, reset.py and cluster.py plan for present and for lost volumes."""

from __future__ import annotations

import json
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from deploys.backup.volumes.claims import find_volumes
from facts.kubernetes.nodes import Nodes
from tests.plan import answers, plans
from tests.plan.cli import Ran, pyinfra
from tests.unit.backup.claims import claim, database, instance, volume


@pytest.fixture(autouse=True)
def repository(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOMELAB_BACKUP", "sftp:vagrant@10.77.0.22:/home/vagrant/backup")


# photos/lost was on a machine that is gone. A run was killed when it had deleted the volume of
# photos/killed, and before it made the new one.
ITEMS = [
    volume("pvc-1", "w1"), claim("photos", "data", "pvc-1"),
    volume("pvc-2", "gone"), claim("photos", "lost", "pvc-2"),
    claim("photos", "killed", "pvc-3"),
    volume("pvc-4", "cp1"), claim("wiki", "data", "pvc-4"),
]  # fmt: skip
FOLDERS = {"w1": "pvc-1_photos_data", "cp1": "pvc-4_wiki_data"}
LIST, CLAIMS, PLAN = "-xtype d", "get persistentvolumeclaims", "homelab/volumes plan"
CREDENTIALS = "/etc/kubernetes/homelab/volumes ] || echo there"
FAILS = {"success": False}
PASSWORD = "RESTIC_PASSWORD=hunter2\n"


def offer(id="ab" * 32, hours=5, problem="", free=10**9):
    time = (datetime.now(UTC) - timedelta(hours=hours)).isoformat()
    snapshot = {"id": id, "claim": "a/b", "kind": "consistent", "time": time, "bytes": 2_500_000}
    snapshot |= {"machine": "w1", "folder": "pvc-0_a_b", "site": "lab", "owner": "this site"}
    sizes = {"present_bytes": 7000, "free_bytes": free}
    return {"snapshot": None if problem else snapshot, **sizes, "problem": problem}


def run(folder, deploy, *data, says=(), away="", blank="", how="-y") -> Ran:
    """``says``: other answers of all machines."""
    site = plans.site("lab")
    found = answers.declared(site, dead=(away,))
    if blank:
        found[blank] = answers.bare(site)[blank]
    for name, usual in found.items():
        own = {
            CLAIMS: json.dumps({"items": ITEMS}),
            LIST: FOLDERS.get(name, ""),
            CREDENTIALS: "there",
            "|| echo there": "there",
            PLAN: json.dumps([offer()]),
            **dict(says),
        }
        found[name] = [*own.items(), *(pair for pair in usual if pair[0] not in own)]
    found.pop(away, None)
    flags = [word for item in data for word in ("--data", item)]
    return pyinfra(folder, plans.FILES["lab"], found, how, *flags, deploy=deploy)


def restore(folder: Path, *data: str, **more) -> Ran:
    return run(folder, "restore_volumes", *data, **more)


def ran_on(ran, machine):
    return [name for name, results in ran.steps if results.get(machine) == "Success"]


def test_a_namespace(tmp_path: Path) -> None:
    ran = restore(tmp_path, "namespace=photos")
    assert ran.code == 0, ran.err
    assert [name for name, _ in ran.steps if name.startswith("Volumes")] == [
        "Volumes: stop the pods of photos",
        "Volumes: restore",
        "Volumes: start the pods",
    ]


def test_other_machines_get_the_volumes_of_a_lost_one(tmp_path: Path) -> None:
    """Pods that need them wait already, so none is stopped."""
    ran = restore(tmp_path, "machine=gone")
    assert ran.code == 0, ran.err
    assert [name for name, _ in ran.steps if name.startswith("Volumes")] == [
        "Volumes: restore",
        "Volumes: start the pods",
    ]
    restored = [c for c in ran.executed["w2"] if "restore pvc-2_photos_lost photos/lost gone" in c]
    assert len(restored) == 1
    assert f"--snapshot {'ab' * 32}" in restored[0]
    assert any("volumes='pvc-2 pvc-3'" in command for command in ran.executed["cp1"])


def test_beside_an_unreadable_snapshot_the_command_for_a_readable_one_is_named(tmp_path):
    doubt = offer(problem="snapshot 0badf11e can't be read") | {"readable": offer()["snapshot"]}
    ran = restore(tmp_path, "claim=photos/lost", says={PLAN: json.dumps([doubt])})
    assert (ran.code, ran.steps) == (1, [])
    assert "restore_volumes.py --data claim=photos/lost --data snapshot=abababab" in ran.err
    assert "start=empty" not in ran.err


def test_a_time_must_be_a_date(tmp_path: Path) -> None:
    ran = restore(tmp_path, "namespace=photos", "before=yesterday")
    assert ran.code == 1
    assert "--data before=yesterday: write a day, 2026-12-20" in ran.err
    assert ran.steps == []


def test_without_a_name_it_lists_the_volumes(tmp_path: Path) -> None:
    for number, data in enumerate([(), ("namespace=music",)]):
        folder = tmp_path / str(number)
        folder.mkdir()
        ran = restore(folder, *data)
        assert ran.code == 1
        assert "There are: photos/data on w1, photos/lost on gone" in ran.err
        assert ran.steps == []


@pytest.mark.parametrize("named", ["../../../etc/cron.d/x", "x --all", "pvc-1"])
def test_a_claim_gets_no_volume_by_naming_it(named):
    stray = claim("friends", "mine", "pvc-9")
    stray["spec"]["volumeName"] = named
    items = [volume("pvc-1", "gone"), claim("photos", "data", "pvc-1"), stray]
    assert [str(one) for one in find_volumes(plans.site("lab"), items)] == ["photos/data"]


def test_a_new_claim_keeps_the_older_volume_that_the_cluster_has_bound_to_it():
    old, new = volume("pvc-1", "w1"), claim("photos", "data", "pvc-9")
    old["spec"]["claimRef"], new["spec"]["volumeName"] = {"uid": "9"}, "pvc-1"
    assert [v.folder for v in find_volumes(plans.site("lab"), [old, new])] == ["pvc-1_photos_data"]


def test_the_plan_shows_the_snapshot_and_what_it_overwrites(tmp_path):
    ran = restore(tmp_path, "namespace=wiki", "snapshot=01234567", how="--dry")
    assert ran.err.count("wiki/data on cp1: gets snapshot abababab") == 1
    assert "5 h old, 2.5 MB; OVERWRITES 7.0 kB" in ran.err
    assert any("plan --snapshot 01234567 " in command for command in ran.executed["cp1"])


@pytest.mark.parametrize(
    ("answer", "said"),
    [
        (json.dumps([offer(problem="no backup")]), "photos/lost,photos/killed --data start=empty"),
        (FAILS, "could not choose a snapshot for photos/data"),
        (json.dumps([offer(free=104_000_000)]), "after the others, its disk lacks"),
    ],
    ids=["no backup", "no answer", "no room for two"],
)
def test_without_a_snapshot_no_pod_stops(tmp_path, answer, said):
    ran = restore(tmp_path, "namespace=photos", says={PLAN: answer})
    assert (ran.code, ran.steps) == (1, [])
    assert said in ran.err


@pytest.mark.parametrize(("hours", "chosen"), [(6, "11111111"), (60, "22222222")])
def test_a_database_gets_its_primarys_snapshot_unless_that_is_stale(tmp_path, hours, chosen):
    says = {
        CLAIMS: json.dumps({"items": instance(1, "w1") + instance(2, "w2")}),
        "get crd": "there",
        "get clusters": json.dumps({"items": [database("db-1", [])]}),
        PLAN: json.dumps([offer("1" * 64, hours), offer("2" * 64)]),
    }
    ran = restore(tmp_path, "only=missing", says=says, how="--dry")
    assert f"login/db-1 on w1: gets snapshot {chosen}" in ran.err
    assert "db-2 is deleted, and cloned again from db-1, which is restored" in ran.err


def test_a_reset_backs_up_after_the_drain(tmp_path):
    ran = run(tmp_path, "reset", "machine=w1")
    assert "w1: backs up its volumes first: photos/data" in ran.err
    assert [name.removeprefix("Leave: ") for name, _ in ran.steps if "Leave" in name] == [
        "pods of w1 move away", "back up the volumes", "node w1", "end all pods",
        "back up the last writes", "wipe the machine",
    ]  # fmt: skip


def test_a_reset_can_be_repeated_on_a_machine_with_the_timer_but_no_credentials(tmp_path):
    ran = run(tmp_path, "reset", "machine=w1", blank="w1", says={CREDENTIALS: ""})
    assert ran.code == 0, ran.err
    assert ran_on(ran, "w1") == ["Leave: wipe the machine"]


@pytest.mark.parametrize(
    ("target", "here", "added", "beside"),
    [
        ("cluster=lab", "", PASSWORD, []),
        ("machine=cp1", "GOGC=9\n", PASSWORD, []),
        ("cluster=lab", PASSWORD, "", []),
        ("cluster=lab", "RESTIC_PASSWORD=old\n", "", [PASSWORD]),
        ("cluster=lab", "damaged\n", "", [PASSWORD]),
    ],
)
def test_the_last_copy_of_the_password_outlives_a_reset(tmp_path, target, here, added, beside):
    file = tmp_path / ".homelab/lab/restic.env"
    if here:
        file.parent.mkdir(parents=True)
        file.write_text(here)
    says = {"restic.env ] || cat": PASSWORD, "alarm list": answers.etcd(plans.site("lab"), ())}
    ran = run(tmp_path, "reset", target, says=says)
    assert ran.code == 0, ran.err
    assert file.read_text() == here + added
    assert [one.read_text() for one in file.parent.glob("restic-*")] == beside
    assert ("keep the backup" in ran_on(ran, "cp1")[0]) == (here != PASSWORD)
    assert "hunter2" not in ran.out + ran.err + str(ran.executed)


def test_a_replaced_password_outlives_a_reset(tmp_path):
    run(tmp_path, "reset", "cluster=lab", says={"replaced-*.json": '{"passwords": ["former"]}'})
    (kept,) = tmp_path.glob(".homelab/lab/restic*")
    assert "former" in kept.read_text()
    assert kept.stat().st_mode & 0o777 == 0o600


def test_no_cluster_is_deleted_while_its_passwords_cannot_be_read(tmp_path):
    ran = run(tmp_path, "reset", "cluster=lab", says={"restic.env ] || cat": FAILS})
    assert (ran.code, ran.steps) == (1, [])


def test_volumes_do_not_leave_together_with_their_backup(tmp_path):
    ran = run(tmp_path, "reset", "machine=w2", says={LIST: "media"})
    assert (ran.code, ran.steps) == (1, [])
    assert "media/media would leave together with their backup" in ran.err


def test_one_failed_backup_keeps_the_whole_cluster(tmp_path):
    ran = run(tmp_path, "reset", "cluster=lab", says={"volumes backup": FAILS})
    assert (ran.code, ran.steps[-1][0]) == (1, "Leave: back up the volumes")


@pytest.mark.parametrize(
    ("target", "away"), [("machine=w1", ""), ("machine=w1", "w1"), ("cluster=lab", "")]
)
def test_a_reset_without_a_backup_must_be_asked_for(tmp_path, target, away):
    how = {"says": {"|| echo there": ""}, "away": away}
    flag = f"without_backup={target.partition('=')[2]}"
    ran = run(tmp_path, "reset", target, "without_backup=w2", **how)
    assert (ran.code, ran.steps) == (1, [])
    assert "photos/data; nothing was changed" in ran.err
    assert f"add: --data {flag}" in ran.err
    assert ran_on(run(tmp_path, "reset", target, flag, **how), "cp1")


def test_a_machine_is_not_just_dropped_from_the_inventory(tmp_path):
    lab = plans.site("lab")
    gone = lab.machines[-1].replace(name="gone", address="10.77.0.29")
    nodes = answers.nodes(lab.replace(machines=(*lab.machines, gone)), dead=("gone",))
    says = {Nodes().command(): nodes, "get nodes -o name": "node/gone"}
    ran = run(tmp_path, "cluster", says=says)
    assert (ran.code, ran.steps) == (1, [])
    assert "deploys/reset.py --data machine=gone" in ran.err
    ran = run(tmp_path, "reset", "machine=gone", says={**says, "snapshots --json": "[]"})
    assert (ran.code, ran.steps) == (1, [])
    assert "no backup of photos/lost" in ran.err


def test_a_disk_that_cannot_be_searched_stops_a_reset_unless_its_data_may_be_lost(tmp_path):
    says = {"CACHEDIR.TAG": FAILS}
    ran = run(tmp_path, "reset", "machine=w1", says=says)
    assert (ran.code, ran.steps) == (1, [])
    assert "--data without_backup=w1" in ran.err
    assert ran_on(run(tmp_path, "reset", "machine=w1", "without_backup=w1", says=says), "cp1")


def test_the_data_of_a_dropped_machine_that_is_found_late_is_not_called_missing(
    tmp_path, monkeypatch
):
    monkeypatch.delenv("HOMELAB_BACKUP")
    ran = run(tmp_path, "cluster", says={"get nodes -o name": "node/gone", "not touched": FAILS})
    assert (ran.code, ran.steps[-1][0]) == (1, "Summary: missing volumes")
    assert "start=empty" not in ran.err


def test_a_blank_machine_blocks_its_volumes_before_it_joins(tmp_path, monkeypatch):
    monkeypatch.delenv("HOMELAB_BACKUP")
    ran = run(tmp_path, "cluster", blank="w1", says={LIST: ""})
    steps = ran_on(ran, "w1")
    assert steps.index("Volumes: no pod starts on a missing one") < steps.index("Workers: join")
    assert "photos/data: its data on w1 is missing" in ran.err
    assert "deploys/restore_volumes.py --data only=missing" in ran.err


def test_no_machine_joins_while_its_volumes_are_unknown(tmp_path, monkeypatch):
    monkeypatch.delenv("HOMELAB_BACKUP")
    ran = run(tmp_path, "cluster", blank="w1", says={CLAIMS: FAILS, "could not list": FAILS})
    assert (ran.code, ran.steps[-1][0]) == (1, "Volumes: no pod starts on a missing one")
    assert "Traceback" not in ran.err


def test_the_ids_are_on_all_control_planes_from_before_the_pods_stop_until_the_end(tmp_path):
    record, forget = "Restore: record the chosen snapshots", "Restore: forget the chosen snapshots"
    ran = restore(tmp_path, "namespace=wiki")
    names = [name for name, _ in ran.steps if not name.startswith("Stage")]
    assert (names[0], names[-1]) == (record, forget)
    assert {record, forget} <= {*ran_on(ran, "cp2")}
    failed = restore(tmp_path, "namespace=wiki", says={"volumes restore": FAILS})
    assert (failed.code, [name for name in ran_on(failed, "cp2") if "chosen" in name]) == (
        1,
        [record],
    )


def test_a_deploy_marks_a_folder_without_a_volume_before_the_first_backup(tmp_path):
    says = {LIST: "pvc-1_photos_data", "repository status": '["unsaved"]'}
    ran = run(tmp_path, "cluster", says={**says, **dict(answers.NO_FILES)})
    step = "Volumes: folders without a PersistentVolume"
    assert ran.code == 0, ran.err
    assert step not in ran_on(ran, "w1")
    assert ran_on(ran, "w2").index(step) < ran_on(ran, "w2").index("Volumes: the first backup")
    assert "w2: /var/lib/local-path/pvc-1_photos_data has no PersistentVolume" in ran.err
