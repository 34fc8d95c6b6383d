"""A cluster with Calico, before test_b_migration.py changes it to Cilium."""

import pytest

from homelab.artefacts import calico
from tests.e2e.support import policies
from tests.e2e.support.drift import SETTLED_S, drift, until_clean
from tests.e2e.support.drifts.drift import KUBECTL
from tests.e2e.support.pyinfra import deploy

pytestmark = [pytest.mark.long, pytest.mark.usefixtures("healthy")]


@pytest.fixture(scope="module", autouse=True)
def with_calico(rig):
    if rig.site.kubernetes.cni != "calico":
        pytest.skip("only in a lab with Calico: nox -s lab -- --cni calico")


def test_calico_enforces_a_policy(rig):
    policies.create(rig)
    policies.expect(rig)


def test_drift_finds_a_deleted_part_and_the_deploy_brings_it_back(rig):
    plane, part = rig.control_planes[0], "-n kube-system deployment/calico-kube-controllers"
    assert until_clean(rig, SETTLED_S).ids == set()
    rig.root(plane, f"{KUBECTL} delete {part}")
    assert drift(rig).ids == {"calico.missing/cluster/deployment-calico-kube-controllers"}
    done = deploy(rig, "calico-back")
    assert done.returncode == 0, done.output[-3000:]
    assert calico.CONTROLLERS in rig.root(plane, f"{KUBECTL} get {part} -o wide")
    assert until_clean(rig, SETTLED_S).ids == set()
