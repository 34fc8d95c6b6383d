"""Data is pruned only after its snapshots are gone."""

import os

import pytest

from deploys.backup.programs import Failure, volume_repository, volume_sites
from deploys.backup.programs.restic import Restic
from tests.unit.backup.repositories import machine
from tests.unit.operations.sandbox import tool


@pytest.fixture
def settings(tmp_path):
    """With one snapshot that is due, and one that stays."""
    found = machine(tmp_path)
    for kind in (["in-use"], []):
        (found.volumes / "file").write_text(str(kind))
        tags = ["a/b", *kind, *volume_sites.tags(found)]
        Restic(found.volumes_repository).backup("file", cwd=found.volumes, host="w1", tags=tags)
    return found


@pytest.fixture
def before_restic(tmp_path, monkeypatch):
    def install(lines):
        script = tmp_path / "restic"
        script.write_text(f'#!/bin/sh\ncd {tmp_path}\n{lines}\nexec {tool("restic")} "$@"\n')
        script.chmod(0o755)
        monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)

    return install


def test_a_snapshot_that_cannot_be_removed_keeps_its_data(settings, before_restic):
    before_restic(  # like 0.18.0, which goes on as if the file were gone
        f"""if [ "$3" = forget ]; then
            cp -r nas/volumes/snapshots . && {tool("restic")} "$@" && cp -rf snapshots nas/volumes
            echo 'unable to remove snapshot/0123abcd from the repository' >&2; exit 0
        fi"""
    )
    with pytest.raises(Failure, match="unable to remove"):
        volume_repository.thin(settings)
    Restic(settings.volumes_repository).check()


def test_pruning_waits_for_a_backup_that_begins_in_between(settings, before_restic, tmp_path):
    before_restic(
        """if [ "$3" = prune ] && mkdir once; then
            echo 'repository is already locked' >&2; exit 1
        fi"""
    )
    packs = {*tmp_path.glob("nas/volumes/data/*/*")}
    volume_repository.thin(settings)
    assert (tmp_path / "once").exists()
    assert {*tmp_path.glob("nas/volumes/data/*/*")} < packs
