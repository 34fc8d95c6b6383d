"""What the real helm has installed is no finding. The same by hand, with its labels, is one."""

import subprocess

import pytest

from tests.built.programs import real_program
from tests.e2e.support import privileged
from tests.e2e.support.drift import SETTLED_S, until_clean
from tests.e2e.support.privileged import NAMESPACE, kubectl, objects
from tests.e2e.support.rig import OUTSIDE, in_network

pytestmark = pytest.mark.usefixtures("healthy")


def test_helms_record_counts_and_its_labels_do_not(rig, tmp_path):
    with in_network(OUTSIDE):
        helm = str(real_program("helm"))
    (tmp_path / "templates").mkdir()
    (tmp_path / "Chart.yaml").write_text("{apiVersion: v2, name: agent, version: 1.0.0}")
    (tmp_path / "templates/all.yaml").write_text(objects(rig, "agent"))
    install = [helm, "install", "agent", str(tmp_path), f"--kubeconfig={rig.kubeconfig}"]
    assert until_clean(rig, SETTLED_S).ids == set()
    kubectl(rig, f"create namespace {NAMESPACE}")
    try:
        subprocess.run(rig.lab.nsenter([*install, "-n", NAMESPACE]), check=True, timeout=180)
        label = {"app.kubernetes.io/managed-by": "Helm"}
        privileged.assert_only_the_record_counts(rig, label, privileged.ids("agent"))
    finally:
        kubectl(rig, "delete clusterrolebinding agent --ignore-not-found")
        kubectl(rig, f"delete namespace {NAMESPACE} --timeout=180s")
    assert until_clean(rig, SETTLED_S).ids == set()
