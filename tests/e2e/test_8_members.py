"""Chapter 8: machines leave the cluster and join again, also the first control plane."""

from __future__ import annotations

import json

import pytest

from tests.e2e.support import etcd, manual, sites
from tests.e2e.support.cluster import Cluster
from tests.e2e.support.drift import drift
from tests.e2e.support.drifts.drift import ETCDCTL
from tests.e2e.support.health import wait_until_healthy
from tests.e2e.support.pyinfra import changes, deploy, predict, reset, without_gates
from tests.e2e.support.rig import Rig

pytestmark = [pytest.mark.usefixtures("healthy", "then_clean"), pytest.mark.long]


def test_a_reset_takes_ciliums_tc_filters_off_the_machine(rig):
    """Debian 12's kernel has no tcx, but containers have the kernel of their host."""
    if rig.site.kubernetes.cni != "cilium":
        pytest.skip("only with cilium")
    machine, values = rig.workers[-1], dict(rig.site.kubernetes.cilium_values)
    bpf = {**values.get("bpf", {}), "enableTCX": False}
    values = f"{{**_lab.kubernetes.cilium_values, 'bpf': {bpf!r}}}"
    site = sites.changed(rig, "tc", f"kubernetes=_lab.kubernetes.replace(cilium_values={values})")
    done = deploy(rig, "without-tcx", inventory=site)
    assert done.returncode == 0, done.output[-3000:]
    filters = "for side in ingress egress; do tc filter show dev eth0 $side; done"
    assert "cil_to_netdev" in rig.root(machine, filters)

    left = reset(rig, "reset-without-tcx", "--data", f"machine={machine}")
    assert left.returncode == 0, left.output[-3000:]
    assert "cil_" not in rig.root(machine, filters)
    joined = deploy(rig, "with-tcx")
    assert joined.returncode == 0, joined.output[-3000:]


def test_a_corrupt_member_is_replaced_as_the_manual_describes_it(rig):
    good, bad, pki = rig.control_planes[0], rig.control_planes[-1], "/etc/kubernetes/pki/etcd"
    (status,) = json.loads(rig.root(bad, f"{ETCDCTL} endpoint status -w json"))
    member = str(status["Status"]["header"]["member_id"])
    alarm = json.dumps({"action": "ACTIVATE", "alarm": "CORRUPT", "memberID": member})
    tls = f"--cacert {pki}/ca.crt --cert {pki}/server.crt --key {pki}/server.key"
    rig.root(good, f"curl -fsS {tls} -d '{alarm}' https://127.0.0.1:2379/v3/maintenance/alarm")
    found = drift(rig).ids
    stop, disarm = manual.commands("recover/backup.md", "When etcd has an alarm")
    rig.root(bad, stop, 120)
    rig.root(good, disarm)
    left = reset(rig, "reset-corrupt", "--data", f"machine={bad}")
    joined = deploy(rig, "rejoin-corrupt")
    assert left.returncode == 0, left.output[-3000:]
    assert joined.returncode == 0, joined.output[-3000:]
    assert f"etcd.corrupt/{bad}/CORRUPT" in found


@pytest.mark.parametrize("which", [-1, 0], ids=["the last", "the first"])
def test_a_control_plane_leaves_and_joins_again(rig: Rig, which: int) -> None:
    machine = rig.control_planes[which]
    left = reset(rig, f"reset-{machine}", "--data", f"machine={machine}")
    assert left.returncode == 0, left.output[-3000:]
    kept = next(name for name in rig.control_planes if name != machine)
    assert machine not in [member.name for member in etcd.members(rig, kept)]
    with Cluster(rig) as cluster:
        assert machine not in cluster.nodes()

    joined = deploy(rig, f"rejoin-{machine}")
    assert joined.returncode == 0, joined.output[-3000:]
    wait_until_healthy(rig)


def test_a_reset_that_would_break_quorum_is_refused(rig: Rig) -> None:
    dead, machine = rig.control_planes[:2]
    rig.lab.kill(dead)
    try:
        refused = reset(rig, "reset-refused", "--data", f"machine={machine}")
        assert refused.returncode == 1
        assert "quorum" in refused.output
        assert "Traceback" not in refused.output
    finally:
        rig.lab.start(dead)
    wait_until_healthy(rig)


def test_a_worker_leaves_and_is_added(rig: Rig) -> None:
    machine = rig.workers[-1]
    left = reset(rig, f"reset-{machine}", "--data", f"machine={machine}")
    assert left.returncode == 0, left.output[-3000:]
    with Cluster(rig) as cluster:
        assert machine not in cluster.nodes()

    with rig.setting(HOMELAB_WORKERS=str(len(rig.workers) - 1)):
        without = deploy(rig, "without-worker")
        assert without.returncode == 0, without.output[-3000:]
        wait_until_healthy(rig)

    predicted = predict(rig, "predict-add-worker")
    added = deploy(rig, "add-worker", "--json")
    assert added.returncode == 0, added.output[-3000:]
    assert without_gates(changes(added).made) == without_gates(changes(predicted).planned)
    wait_until_healthy(rig)


def test_the_reason_why_a_worker_cannot_join_is_reported(rig: Rig) -> None:
    """Its kubelet ends at once. The post-mortem names kubelet, and the machine joins after that
    is fixed."""
    machine, arguments = rig.workers[-1], "/etc/default/kubelet"
    left = reset(rig, f"reset-{machine}", "--data", f"machine={machine}")
    assert left.returncode == 0, left.output[-3000:]

    rig.root(machine, f"echo KUBELET_EXTRA_ARGS=--no-such-flag > {arguments}")
    try:
        failed = deploy(rig, "join-fails")
    finally:
        rig.root(machine, f"rm {arguments}")
    assert failed.returncode == 1
    assert "Traceback" not in failed.output, failed.output[-3000:]
    assert f"post-mortem of {machine}:" in failed.output, failed.output[-3000:]
    assert "not met: kubelet is healthy:" in failed.output, failed.output[-3000:]
    with Cluster(rig) as cluster:
        assert machine not in cluster.nodes()

    joined = deploy(rig, "join-fixed")
    assert joined.returncode == 0, joined.output[-3000:]
    wait_until_healthy(rig)
