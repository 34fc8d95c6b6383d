"""What a deploy does at the backup's repositories."""

from __future__ import annotations

import pytest

from deploys.backup import secret_files
from tests.plan import answers, plans
from tests.plan.cli import save_kubeconfig

TEXT = "RESTIC_PASSWORD=k7$hunter2\nVOLUMES_PASSWORD=other\n"


@pytest.fixture
def deploy(tmp_path, monkeypatch):
    """Deploys a finished cluster again. ``status``: what its machines say of the repositories."""
    monkeypatch.setenv("HOMELAB_BACKUP", "sftp:vagrant@10.77.0.22:/home/vagrant/backup")
    site = plans.site("lab")
    monkeypatch.chdir(tmp_path)
    save_kubeconfig(tmp_path, "lab")
    cluster = secret_files.cluster_files(site, TEXT, plans.FILES["lab"])
    layers = cluster, secret_files.volumes_files(site, TEXT)
    files = [(f"echo L {layer.name}", answers.layer_in_force(layer)) for layer in layers]

    def run(status, *flags, text=TEXT, more=()):
        (tmp_path / ".homelab/lab/restic.env").write_text(text)
        first = [("/repository status ", status), *files, *more]
        found = {name: [*first, *said] for name, said in answers.declared(site).items()}
        return plans.plan("lab", tmp_path, found, *flags)

    return run


def test_a_second_deploy_changes_nothing_and_names_a_weak_password(deploy):
    ran = deploy('["weak"]')
    assert ran.changes == []
    assert ran.err.count("the repository of the cluster does not have the password") == 1


def test_lost_repositories_are_made_and_filled_again(deploy):
    assert deploy('["missing", "unsaved"]').changes == [
        ("Backup: repository", ["cp1"]),
        ("Volumes: repository", ["cp1"]),
        ("Backup: the first one", ["cp1"]),
        ("Volumes: the first backup", ["cp1", "cp2", "cp3", "w1", "w2"]),
    ]


def test_without_an_answer_nothing_is_made_and_the_deploy_fails_at_its_end(deploy):
    ran = deploy("", "-y", more=[("repository save", {"success": False, "stderr": "no route"})])
    assert (ran.code, ran.steps[-1]) == (1, ("Backup: the first one", {"cp1": "Error"}))
    assert "repository make" not in str(ran.executed)


def test_a_line_that_is_not_understood_stops_the_deploy_before_its_first_step(deploy, tmp_path):
    ran = deploy("[]", "-y", text="hunter2\n")
    assert (ran.code, ran.steps) == (1, [])
    assert "restic.env: line 1 is no NAME=value" in ran.err
    assert "hunter2" not in ran.err
    assert (tmp_path / ".homelab/lab/restic.env").read_text() == "hunter2\n"
