"""A backup or a restore that must not go on: the programs refuse, and their steps fail."""

from dataclasses import replace

import pytest

from deploys.backup import operations
from deploys.backup import restore as steps
from deploys.backup.programs import backup, etcd_space, restore
from deploys.backup.volumes import operations as volumes
from deploys.backup.volumes.names import PROGRAM
from deploys.kubeadm import from_backup
from facts.preflight.survey import CLAIM
from tests.unit.backup.control_plane import ETCDCTL, Plane, etcd_snapshot
from tests.unit.documents.document_sites import lab

FOLDER = "pvc-1_photos_data"
STEPS = {
    "read": lambda: operations.read_backup._inner(steps.read_script(lab(), "latest"), print, ""),
    "renew secrets": lambda: from_backup.renew_secrets._inner(from_backup.renew_secrets_script()),
    "back up": lambda: volumes.back_up._inner("advice"),
    "verify": lambda: volumes.back_up._inner("advice", verify=True),
    "save replaced": lambda: volumes.save_replaced._inner({FOLDER: "photos/data"}),
    "restore": lambda: volumes.restore_volumes._inner([(FOLDER, "photos/data", "w1")], "2030"),
}


def test_a_member_without_a_quorum_is_saved_only_on_demand(tmp_path, monkeypatch):
    """Its data may be old, and would become the latest backup."""
    plane = Plane(tmp_path, monkeypatch)
    alone = f'case "$*" in *"endpoint health" | *"alarm list") exit 1 ;; esac; {ETCDCTL}'
    plane.settings = replace(plane.settings, etcdctl=("sh", "-c", alone, str(plane.db)))
    for words in ((), ("--pin",)):
        assert plane.run(backup, *words) == (1, "no backup: etcd on cp1 is not healthy")
    assert plane.run(restore, "save", "before-restore") == (0, '{"pinned": null}\n')
    assert plane.restic.snapshots() == []
    assert plane.run(backup, "--without-quorum")[0] == 0
    assert len(plane.restic.snapshots()) == 1


@pytest.mark.parametrize("step", STEPS)
def test_a_step_ends_as_its_program_does(machine, step):
    """The next step deletes data. The fake hosts of tests/plan run no shell."""
    machine.program("program", '#!/bin/sh\nexit "$(cat /code)"')
    for path in (steps.RESTORE, PROGRAM):
        machine.does(f"install -D /usr/local/bin/program {path}")
    machine.write(f"{volumes.VOLUMES}/{FOLDER}/data")
    for code in (0, 75):
        machine.write("/code", str(code))
        assert machine.sh(next(STEPS[step]()).get_raw_value()).code == code


def test_a_corrupt_etcd_is_neither_saved_nor_restored(tmp_path, monkeypatch):
    plane = Plane(tmp_path, monkeypatch)
    alarm = b"\x08\x07" + etcd_space.CORRUPT
    plane.db.write_bytes(etcd_snapshot({"namespaces/kube-system": "x"}, alarm))
    assert plane.run(backup) == (1, backup.CORRUPT)
    assert "the alarm CORRUPT" in plane.show(plane.back_up_as_released())["refused"]


def test_the_last_backup_of_a_machine_is_read_back():
    (command,) = STEPS["verify"]()
    assert f"{PROGRAM} backup --verify" in command.get_raw_value()


def test_a_machine_whose_wipe_has_stopped_is_no_member(machine):
    """Else the next run would take the rest for a cluster."""
    machine.write(CLAIM, '{"phase": "member"}')
    machine.program("rm", "#!/bin/sh\nexit 9")
    (command,) = operations.wipe_cluster._inner()
    assert machine.sh(command.get_raw_value()).code == 9
    assert machine.read(CLAIM) == '{"phase": "joining"}'
