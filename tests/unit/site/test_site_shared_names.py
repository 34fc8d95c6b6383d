"""Names agree where one layer can't import them from another."""

from typing import get_args

from deploys.backup.documents import command
from deploys.backup.programs import ceph_files, ceph_volumes
from deploys.backup.volumes.names import program_for
from homelab.paths import CEPH_NAMESPACE
from homelab.site.declared import fields
from homelab.site.model import Kubernetes
from homelab_tools.lab.options import CNIS


def test_the_backup_of_ceph():
    assert ceph_files.NAMESPACE == CEPH_NAMESPACE
    assert program_for(ceph_files.PREFIX) == command(ceph_volumes.__name__.rpartition(".")[2])


def test_the_option_cni_offers_only_what_a_site_can_declare():
    assert set(CNIS) <= set(get_args(fields(Kubernetes)["cni"]))
