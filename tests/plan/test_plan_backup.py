"""The plans of a site with a backup, and of a restore."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from deploys.backup.restore import FOLDER
from deploys.kubeadm.documents import apiserver
from tests.plan import answers, plans
from tests.plan.cli import Ran, pyinfra

SAVE = "restore save before-restore"
PASSWORD = (answers.TOKEN_HEX * 9)[:48]


@pytest.fixture(autouse=True)
def repository(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOMELAB_BACKUP", "sftp:vagrant@10.77.0.22:/home/vagrant/backup")


def shown(**made_with):
    archive = {"cluster": "a", "ca": "b", "objects": 412, "size": 3 << 20, "made_with": made_with}
    said = {"id": "5ec2e7ab" * 8, "about": "5ec2e7ab (3 days old)", "notes": [], "archive": archive}
    return "set -- show ", json.dumps(said)


def living(*more):
    found = answers.declared(plans.site("lab"))
    return {name: [*more, *answers.NO_FILES, *answer] for name, answer in found.items()}


def restore(folder: Path, found: answers.Answers, *data: str, how: tuple[str, ...]) -> Ran:
    found["cp1"][:0] = [shown(), (SAVE, '{"pinned": "0123abcd"}')]
    flags = [word for item in data for word in ("--data", item)]
    return pyinfra(folder, plans.FILES["lab"], found, *how, *flags, deploy="restore")


def test_a_living_cluster_is_wiped_only_on_demand(tmp_path: Path) -> None:
    found = answers.declared(plans.site("lab"))
    for number, (data, why) in enumerate({
        (): "name the backup: --data snapshot=latest",
        ("snapshot=latest",): "cp1, cp2, cp3, w1, w2: the cluster on them would be wiped",
        ("snapshot=latest", "cluster=rack"): "If this is what you want: --data cluster=lab",
        ("snapshot=latest", "cluster=lab", "authorities=old"): "the only value is new",
    }.items()):  # fmt: skip
        folder = tmp_path / str(number)
        folder.mkdir()
        ran = restore(folder, found, *data, how=plans.DRY)
        assert ran.code == 1
        assert why in ran.err


def test_a_cluster_in_a_new_subnet_still_counts_as_living(tmp_path):
    found = json.loads(json.dumps(living()).replace(":2380", "0:2380"))  # etcd's old addresses
    ran = restore(tmp_path, found, "snapshot=latest", how=plans.DRY)
    assert ran.code == 1
    assert "cp1, cp2, cp3, w1, w2: the cluster on them would be wiped" in ran.err


def test_an_interrupted_restore_of_blank_machines_begins_again(tmp_path: Path) -> None:
    """Its machines are no members yet, so no cluster is lost."""
    site = plans.site("lab")
    claim = json.dumps({"site": site.name, "phase": "joining"})
    found = answers.bare(site)
    for answer in found.values():
        (survey, said), *_ = answer
        answer[0] = (survey, f"{said}\n@claim {claim}")
        answer[:0] = answers.NO_FILES
    ran = restore(tmp_path, found, "snapshot=latest", how=plans.DRY)
    assert ran.code == 0, ran.err


def test_after_an_interrupted_restore_no_empty_cluster_begins(tmp_path: Path) -> None:
    found = answers.bare(plans.site("lab"))
    (survey, said), *_ = found["cp1"]
    found["cp1"][0] = (survey, f"{said}\n@restoring --data snapshot=5ec2e7ab")
    ran = plans.plan("lab", tmp_path, found, *plans.DRY)
    assert ran.code == 1
    assert "Finish the restore: pyinfra /" in ran.err
    assert ".py deploys/restore.py --data snapshot=5ec2e7ab" in ran.err
    assert ran.steps == []


def test_a_restore_that_has_wiped_only_some_machines_is_named(tmp_path: Path) -> None:
    """The power failed during the wipe. The backup was read on cp1."""
    site = plans.site("lab")
    found, wiped = answers.declared(site), answers.bare(site)["cp2"]
    for name, answer in found.items():
        (survey, said), *_ = answer
        answer[0] = (survey, f"{said}\n@restoring 5ec2e7ab" if name == "cp1" else said)
        answer[:0] = answers.NO_FILES
    assert plans.plan("lab", tmp_path, found, *plans.DRY).code == 0  # the wipe has not begun
    found["cp2"] = [*answers.NO_FILES, *wiped]
    ran = plans.plan("lab", tmp_path, found, *plans.DRY)
    assert ran.code == 1
    assert "cp1: a restore was interrupted, and has begun to wipe the old cluster" in ran.err


def test_a_restore_begins_with_the_backup(tmp_path: Path) -> None:
    """The present cluster is wiped after the backup has been read, and before the new one starts.
    The password is printed nowhere, and kept on the controller."""
    site = plans.site("lab")
    found = answers.declared(site)
    found["cp1"].insert(
        0, (f"cat {FOLDER}/encryption.yaml", apiserver.encryption(site, "b2xk").text)
    )
    found["cp1"].insert(0, ("else echo open; fi", "open"))
    for answer in found.values():
        answer[:0] = answers.NO_FILES
    ran = restore(tmp_path, found, "snapshot=latest", "cluster=lab", how=("-y", "-vvv"))
    assert ran.code == 0, ran.err
    steps = [name for name, _ in ran.steps]
    wanted = [
        "Restore: record the chosen backup",
        "Backup: password on this workstation",
        "Backup: password, SSH key and inventory",
        "Restore: a pinned backup of the present cluster",
        "Restore: read the backup 5ec2e7ab",
        "Restore: wipe the present cluster",
        "First control plane: certificates",
        "Restore: forget the workers and tokens of the backup",
        "Control planes: cp2, etcd learner announced",
        "Control planes: recorded",
        "Workers: join",
        "Backup: the first one",
        "Restore: forget the chosen backup",
    ]
    assert [name for name in steps if name in wanted] == wanted
    (gate,) = (command for command in ran.executed["cp1"] if "gate=health" in command.lower())
    assert "seconds=900" in gate.lower()  # blank machines pull all images meanwhile
    assert "delete csr" in gate  # a kubelet may have asked for an address of the backup
    kept = tmp_path / ".homelab/lab/restic.env"
    first, second = kept.read_text().splitlines()
    assert first == f"RESTIC_PASSWORD={PASSWORD}"
    # always the same for this first one, so that an old copy of the file is enough
    assert second == "VOLUMES_PASSWORD=621e1ee1f3e691701a4333959a80caacd1071111c3dc3a72"
    assert kept.stat().st_mode & 0o777 == 0o600
    assert PASSWORD not in ran.out + ran.err + str(ran.executed)


def test_new_authorities_replace_those_of_the_backup(tmp_path: Path) -> None:
    """The second API server has only the new key, so it must start after the Secrets have it."""
    site = plans.site("lab")
    found = answers.declared(site)
    for answer in found.values():
        answer[:0] = answers.NO_FILES
    data = ("snapshot=latest", "cluster=lab", "authorities=new")
    ran = restore(tmp_path, found, *data, how=("-y",))
    assert ran.code == 0, ran.err
    steps = [name for name, _ in ran.steps]
    renewed = steps.index("Restore: Secrets and tokens with the new keys")
    assert steps.index("First control plane: health check") < renewed
    assert renewed < steps.index("Control planes: cp2, etcd learner announced")
    assert not [c for c in ran.executed["cp1"] if f"cat {FOLDER}/encryption.yaml" in c]


@pytest.mark.parametrize(
    ("said", "why"),
    [
        ('["5ec2e7ab (3 days old)"]', "deploys/restore.py --data snapshot=latest"),
        ("", "it is not known whether this cluster has backups"),
    ],
)
def test_an_empty_cluster_begins_only_without_backups_or_on_demand(tmp_path, said, why):
    found = {n: [*answers.NO_FILES, *a] for n, a in answers.bare(plans.site("lab")).items()}
    found["cp1"].append((answers.BACKUPS, said))
    ran = plans.plan("lab", tmp_path, found, "-y")
    assert (ran.code, ran.steps) == (1, [])
    assert why in ran.err
    assert "deploys/cluster.py --data start=empty" in ran.err
    if said:
        assert plans.plan("lab", tmp_path, found, *plans.DRY, "--data", "start=empty").code == 0


def test_a_restore_shows_and_compares_the_backup_not_the_running_cluster(tmp_path):
    found = answers.declared(plans.site("lab"))
    for answer in found.values():
        answer[0] = (answers.SURVEY, f"{answer[0][1]}\n@runs kubelet 1.99.0")
        answer[:0] = [shown(dnsDomain="other"), *answers.NO_FILES]
    data = ("snapshot=01234567", "cluster=lab")
    ran = restore(tmp_path, found, *data, how=("-y",))
    assert (ran.code, ran.steps) == (1, [])
    assert "dnsDomain is other, the inventory says cluster.local" in ran.err
    assert sum("show 01234567 " in command for command in ran.executed["cp1"]) == 1
    ran = restore(tmp_path, found, *data, "accept=dnsDomain", how=plans.DRY)
    assert ran.code == 0, ran.err
    for text in (
        "5ec2e7ab (3 days old)",
        "3.0 MiB, 412 objects",
        "keys of the cluster on cp1, cp2",
    ):
        assert text in ran.err


def test_without_a_quorum_the_other_members_keep_their_files(tmp_path):
    found = living((SAVE, '{"pinned": null}'), ("restore keep", '{"kept": "/kept"}'))
    found["cp2"].insert(0, (f"{SAVE} --without-quorum", '{"pinned": "0123abcd"}'))
    ran = restore(tmp_path, found, "snapshot=latest", "cluster=lab", how=("-y",))
    assert [n for n in found if f"{n}: etcd's files stay in /kept" in ran.err] == ["cp1", "cp3"]


@pytest.mark.parametrize("saved", [{"success": False}, '{"pinned": null}'], ids=["fails", "silent"])
def test_a_cluster_that_cannot_be_saved_is_not_wiped(tmp_path, saved):
    found = living((SAVE, saved), ("restore keep", {"success": False}))
    ran = restore(tmp_path, found, "snapshot=latest", "cluster=lab", how=("-y",))
    assert ran.code == 1
    assert ran.steps[-1] == ("Restore: a pinned backup of the present cluster", {"cp1": "Error"})
    assert "--data save=no" in ran.err


def test_a_refused_latest_names_the_command_for_the_backup_that_it_offers(tmp_path):
    said = {"success": False, "stderr": "0badf11e can't be read\n  --data snapshot=5ec2e7ab (old)"}
    flags = ("--data", "snapshot=latest", "--data", "cluster=lab", "--data", "authorities=new")
    found = living(("set -- show ", said))
    ran = pyinfra(tmp_path, plans.FILES["lab"], found, "-y", *flags, deploy="restore")
    assert (ran.code, ran.steps) == (1, [])
    assert (
        "restore.py --data snapshot=5ec2e7ab --data cluster=lab --data authorities=new" in ran.err
    )
