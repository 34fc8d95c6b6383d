"""Who backs up which volumes of Ceph."""

import pytest
from pyinfra.api.exceptions import DeployError

from deploys.backup import timers
from deploys.backup.volumes.choice import Request
from deploys.backup.volumes.claims import find_in_ceph
from deploys.backup.volumes.names import program_for
from homelab.site import Backup
from tests.unit.storage.sites import ceph_volume, with_ceph

CLAIM = {"kind": "PersistentVolumeClaim", "metadata": {"uid": "1"}, "spec": {}}


@pytest.mark.parametrize(
    ("disks", "volumes", "count"), [(("S3",), True, 1), (("S3",), False, 0), ((), True, 0)]
)
def test_only_the_first_control_plane_has_the_job(disks, volumes, count):
    site = with_ceph(disks).replace(backup=Backup(repository="sftp:me@nas:/b", volumes=volumes))
    having = [one for one in site.machines if timers.CEPH_VOLUMES in timers.jobs(site, one)]
    assert having == [*site.machines[:count]]


def test_a_volume_is_restored_with_its_namespace_but_with_no_machine():
    found = find_in_ceph("cp1", [CLAIM, ceph_volume()])
    (volume,) = Request(namespace="photos").select(found)
    assert program_for(volume.folder) == timers.CEPH_VOLUMES.command
    with pytest.raises(DeployError, match="no such volume"):
        Request(machine="cp1").select(found)


@pytest.mark.parametrize(
    "other", [{"phase": "Released"}, {"staticVolume": "true"}, {"subvolumePath": "/volumes/../a/b"}]
)
def test_only_what_the_driver_has_made_for_a_claim_counts(other):
    assert find_in_ceph("cp1", [CLAIM, ceph_volume(**other)]) == []
