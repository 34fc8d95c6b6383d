"""The deploy's work at a repository, and the repositories of the release 33e5448."""

from __future__ import annotations

import json
import shutil

import pytest

from deploys.backup import credentials
from deploys.backup.programs import Failure, repository
from deploys.backup.programs.environment import FILE, Credentials
from deploys.backup.programs.restic import Restic
from homelab.site import Backup
from tests.unit.backup.repositories import PASSWORD, machine, make_repository, opened_by, released


def test_a_backup_is_due_until_one_has_succeeded_with_these_files(tmp_path, capsys):
    settings = machine(tmp_path)

    def after(*backup):
        code = backup and repository.main(settings, ["save", "cluster", *backup])
        repository.main(settings, ["status", "cluster"])
        return code or 0, json.loads(capsys.readouterr().out)

    assert after("true") == (0, [])
    assert after("false") == (1, ["unsaved"])
    assert after("true") == (0, [])
    (settings.inventory / "site.py").write_text("changed")
    assert after() == (0, ["unsaved"])
    after("true")
    shutil.rmtree(tmp_path / "nas/cluster")
    assert after() == (0, ["missing", "unsaved"])
    make_repository(tmp_path / "nas/cluster")
    assert after() == (0, ["unsaved"])


@pytest.mark.parametrize("of_release", [False, True])
def test_a_machine_keeps_the_password_that_the_repository_needs(tmp_path, of_release):
    own, address = machine(tmp_path).cluster_repository, tmp_path / "nas/cluster"
    if of_release:
        (own.folder / FILE).unlink()
        (own.folder / "restic.env").write_text(f"export RESTIC_PASSWORD={PASSWORD}$cut\n")
        assert Restic(own).exists()

    def accept(password):
        repository.accept(own, opened_by("", tmp_path / password, Credentials((password,))).folder)

    with pytest.raises(Failure, match="This machine keeps its own"):
        accept("mistyped")
    shutil.rmtree(address)
    address.symlink_to(address)  # no answer
    accept(PASSWORD)
    with pytest.raises(Failure, match="the old one stays"):
        accept("untried")
    address.unlink()
    accept("for-a-new-one")
    assert PASSWORD in next(own.folder.glob("replaced-*")).read_text()
    make_repository(address, "changed")
    accept("changed")


def test_a_repository_whose_password_was_cut_restores_whole(tmp_path):
    restic = Restic(released(tmp_path)["cluster_repository"])
    assert "weak" in repository.status(restic, [])
    restic.restore("latest", tmp_path / "out", "--verify")
    assert b"/registry/secrets/default/one" in (tmp_path / "out/etcd.db").read_bytes()
    assert (tmp_path / "out/pki/ca.key").read_text() == "the text of ca.key\n"


def test_the_manual_ends_a_weak_password(tmp_path):
    make_repository(tmp_path / "nas", "k7")
    own, new = (
        opened_by(tmp_path / "nas", tmp_path / name, credentials.of_cluster(text))
        for name, text in (("own", "RESTIC_PASSWORD=k7$Qm"), ("new", "RESTIC_PASSWORD='k7$Qm'"))
    )
    (tmp_path / "typed").write_text("k7$Qm")
    Restic(own).run("key", "passwd", "--new-password-file", tmp_path / "typed")
    repository.accept(own, new.folder)
    assert repository.status(Restic(new), []) == ["unsaved"]


@pytest.mark.parametrize("typed", ['"k7$Qm2vXp9Lr"', "k7$Qm2vXp9Lr"])
def test_its_volumes_open_with_the_first_line_alone(tmp_path, typed):
    address = released(tmp_path)["volumes_repository"].address
    text = credentials.complete(f"RESTIC_PASSWORD={typed}\n", [credentials.VOLUMES], tmp_path)
    own = credentials.of_volumes(text, Backup(repository="sftp:nas:/srv"))
    restic = Restic(opened_by(address, tmp_path / "new", own))
    assert restic.run("--no-lock", "dump", "latest", "/pvc-1_photos_data/album/file") == "old"
