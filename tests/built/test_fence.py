"""The scripts of `homelab fence`, of `status` and of a deploy, with a real API server."""

import json
import time

import pytest

from deploys.failover.programs.endpoints import REASON
from deploys.fencing import by_hand
from deploys.fencing.operations import remove_script
from deploys.fencing.programs.by_hand import PACE_S
from deploys.fencing.programs.taint import KEY, MAPPED_IN
from facts.kubernetes import nodes
from homelab.shell import ROOT
from homelab.site import Machine
from homelab_tools.status import read
from tests.built import fencing_cluster as cluster
from tests.built.fencing_cluster import NODES, pod, pods, power, taints
from tests.unit.drill.drill_sites import site
from tests.unit.operations.sandbox import Sandbox, wait_until

W1 = Machine(name="w1", address=NODES["w1"], roles=("worker",))


@pytest.fixture(scope="module")
def plane(tmp_path_factory):
    with Sandbox(tmp_path_factory.mktemp("fence")) as sandbox:
        yield cluster.start(sandbox, ROOT)


def test_a_machine_answers_a_ping_or_a_connection_and_no_route_is_no_silence(plane):
    both = by_hand.reach_script([NODES["w1"], "192.168.0.99"], 1)
    for rule in ("tcp dport 10250", "icmp type echo-request"):
        chain = f"chain i {{ type filter hook input priority 0; {rule} drop; }}"
        plane.does(f"nft 'table ip t {{ {chain}; }}'")
        said = plane.does(both)
        plane.does("nft delete table ip t")
        assert said == f"answering: {NODES['w1']}\n"
    unasked = plane.sh(by_hand.reach_script(["192.168.1.99"], 1))
    assert (unasked.code, unasked.out) == (1, "")


def test_a_node_is_fenced_only_when_it_is_off_and_returns_by_itself(plane):
    other = {"key": "other", "operator": "Exists"}
    stays = pod("agent", "w1", {"operator": "Exists"})
    cluster.create(plane, pod("db-0", "w1"), pod("web", "w1", other), stays, pod("far", "w2"))
    before, fence = taints(plane, "w1"), by_hand.fence_script(W1)
    assert "answers again" in plane.sh(fence).err
    assert (
        "another address" in plane.sh(by_hand.fence_script(W1.replace(address="192.168.0.99"))).err
    )
    plane.does(f"ip address delete {W1.address}/32 dev lo")
    assert "still renews its Lease" in plane.sh(fence).err
    assert (taints(plane, "w1"), len(pods(plane))) == (before, 4)

    power(plane, "w1", False)
    plane.does(by_hand.unfence_script())
    assert plane.does(fence).split() == ["default/db-0", "default/web"]
    assert plane.does(fence) == ""
    assert (taints(plane, "w1"), pods(plane)) == ([*before, KEY], ["agent", "far"])

    power(plane, "w1", True)
    wait_until(lambda: not plane.path(by_hand.UNIT).exists(), "the service deletes itself")
    assert taints(plane, "w1") == before
    assert plane.files("/etc/systemd") == set()


def test_a_node_with_a_ceph_block_volume_returns_only_after_a_restart(plane):
    def report(**status):
        patch = json.dumps({"status": status})
        plane.does(f"kubectl patch node w1 --subresource=status -p '{patch}'")

    def awaits_restart():
        return (
            nodes.parse(plane.does(nodes.Nodes().command()).splitlines()).node("w1").awaits_restart
        )

    volume = "kubernetes.io/csi/rook-ceph.rbd.csi.ceph.com^0001"
    report(nodeInfo={"bootID": "first"}, volumesInUse=[volume])
    power(plane, "w1", False)
    plane.does(by_hand.unfence_script())
    plane.does(by_hand.fence_script(W1))
    power(plane, "w1", True)
    report(volumesInUse=None)
    time.sleep(5 * PACE_S)
    assert (KEY in taints(plane, "w1"), awaits_restart()) == (True, True)
    report(nodeInfo={"bootID": "second"})
    wait_until(lambda: not plane.path(by_hand.UNIT).exists(), "the service deletes itself")
    assert (KEY in taints(plane, "w1"), awaits_restart()) == (False, False)
    assert MAPPED_IN not in plane.does("kubectl get node w1 -o json")


def test_a_fenced_node_returns_although_the_last_switch_is_removed(plane):
    plane.does(f"kubectl taint node w1 {KEY}=nodeshutdown:NoExecute")  # the owner's
    plane.does(remove_script(True))
    assert not plane.path(by_hand.UNIT).exists()
    power(plane, "w2", False)
    plane.does(f"kubectl taint node w2 {KEY}=homelab:NoExecute")
    plane.does("kubectl delete pod far --force --ignore-not-found")
    plane.does(remove_script(True))
    power(plane, "w2", True)
    wait_until(lambda: KEY not in taints(plane, "w2"), "the taint goes")
    assert KEY in taints(plane, "w1")


def test_status_learns_which_workloads_have_a_local_volume_on_each_node(plane):
    def volume(claim, node, kind="local-path", phase="Bound"):
        rule = {"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}
        spec = {"storageClassName": kind, "claimRef": {"namespace": "default", "name": claim}}
        spec["nodeAffinity"] = {"required": {"nodeSelectorTerms": [{"matchExpressions": [rule]}]}}
        spec |= {"accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1"}}
        head = {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": claim}}
        cluster.create(plane, head | {"spec": spec | {"hostPath": {"path": "/a"}}})
        set_phase(f"pv/{claim}", phase)

    def set_phase(name, phase):
        patch = json.dumps({"status": {"phase": phase}})
        plane.does(f"kubectl patch {name} --subresource=status -p '{patch}'")

    def user(name, claim, kind="", owner="", **labels):
        one = pod(name, None)
        one["spec"]["volumes"] = [{"name": "a", "persistentVolumeClaim": {"claimName": claim}}]
        above = {"apiVersion": "apps/v1", "kind": kind, "name": owner, "uid": "u"}
        owners = [above | {"controller": True}] if owner else []
        one["metadata"] |= {"labels": labels, "ownerReferences": owners}
        return one

    web = user(
        "my-web-5d4f-x", "files", "ReplicaSet", "my-web-5d4f", **{"pod-template-hash": "5d4f"}
    )
    database = user("sql-0", "data-sql-0", "StatefulSet", "sql")
    cluster.create(plane, web, database, user("shell", "files"), user("done", "files"))
    set_phase("pod/done", "Succeeded")
    for given in (("files", "w1"), ("unused", "w1"), ("data-sql-0", "w2")):
        volume(*given)
    volume("moves", "w1", "ceph-files")
    volume("deleted", "w1", phase="Released")
    command, parse = read.questions_for(site(), site().machines[0], 30)["tied"]
    assert parse(plane.does(command).splitlines()) == {
        "w1": ["default/my-web", "default/shell", "default/unused (PVC)"],
        "w2": ["default/sql"],
    }


def test_status_counts_the_pods_that_are_out_of_service(plane):
    node = site().machines[0].name
    command, parse = read.questions_for(site(), site().machines[0], 30)["out_of_service"]
    assert parse(plane.does(command).splitlines()) == {}
    for name, reason in (("out", REASON), ("crashes", "ContainersNotReady")):
        cluster.create(plane, pod(name, node))
        status = {"conditions": [{"type": "Ready", "status": "False", "reason": reason}]}
        patch = json.dumps({"status": status})
        plane.does(f"kubectl patch pod/{name} --subresource=status -p '{patch}'")
    endpoint = {"addresses": ["10.0.0.1"], "nodeName": node, "conditions": {"ready": False}}
    head = {"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "metadata": {"name": "a"}}
    cluster.create(plane, head | {"addressType": "IPv4", "endpoints": [endpoint]})
    assert parse(plane.does(command).splitlines()) == {node: 1}
