"""Chapter 3: the commands that only read, on a healthy cluster."""

import tarfile

import pytest

from tests.e2e.support import balancers, failing_pods, looking
from tests.e2e.support.waiting import Condition, wait_for

pytestmark = pytest.mark.usefixtures("healthy")


def test_init_reads_the_machines_and_leaves_them_their_vip(rig, tmp_path):
    machines = {machine.name: machine.address for machine in rig.site.machines}
    site = looking.init(rig, tmp_path, *machines.values())
    assert {machine.name: machine.address for machine in site.machines} == machines
    assert site.network.subnet == rig.site.network.subnet
    assert site.api.vip != rig.vip


def test_the_status_is_healthy(rig):
    found = {}

    def unhealthy():
        found.update(looking.status(rig))
        return "" if found["healthy"] else str(found["checks"])

    wait_for([Condition("the status is healthy", unhealthy)], 60)
    assert [row["machine"] for row in found["machines"] if row["vip"]] == [balancers.holder(rig)]
    assert [row["etcd"] for row in found["machines"]].count("leader") == 1


def test_the_kubeconfig_is_that_of_the_deploy(rig):
    before = rig.kubeconfig.read_text()
    rig.kubeconfig.unlink()
    try:
        looking.homelab(rig, "kubeconfig")
        is_same = rig.kubeconfig.read_text() == before  # pytest would print the key
        assert is_same
    finally:
        rig.kubeconfig.touch(0o600)
        rig.kubeconfig.write_text(before)


def test_logs_hides_the_passwords_of_failing_pods(rig, tmp_path):
    node, file = rig.nodes[-1], tmp_path / "logs.tar.gz"
    failing_pods.fail(rig, node)
    # Drift takes longest, and may be missing.
    looking.homelab(rig, "logs", "--output", file, "--wait", 10, code=None)
    with tarfile.open(file) as archive:
        files = {m.name.partition("/")[2]: archive.extractfile(m).read().decode() for m in archive}
    assert [name for name, text in files.items() if failing_pods.PASSWORD in text] == []
    kubelet = files[f"machines/{node}/kubelet.log"]
    for kept in ('pod="default/post-start"', "PostStartHookError", "executable file not found"):
        assert kept in kubelet
    assert "StartContainer for" in files[f"machines/{node}/runtime.log"]
