"""The taint and the votes, with an API and an etcd in memory."""

from itertools import count
from types import SimpleNamespace

import pytest

from deploys.fencing.programs import by_hand, state, taint, votes
from deploys.fencing.programs.api import ApiError


class Api:
    """Its kubelets renew their Leases at each look, if they are in ``alive``."""

    def __init__(self):
        self.taints, self.pods, self.alive = {"w1": [], "w2": []}, [], ()
        self.refuses, self._clock = False, count()
        self.annotations, self.boot, self.volumes = {}, "first", []

    def items(self, path):
        if path == taint.NODES:
            return {name: self._node(name) for name in self.taints}
        return {name: {"spec": {"renewTime": str(next(self._clock))}} for name in self.alive}

    def request(self, method, path, body=None):
        name = path.rpartition("/")[2]
        if path.startswith(taint.NODES):
            self.taints[name] = body["spec"]["taints"] if body else self.taints[name]
            self.annotations |= body["metadata"]["annotations"] if body else {}
            return self._node(name)
        if method == "DELETE" and self.refuses:
            raise ApiError("failed calling webhook", 500)
        return {"items": self.pods}

    def _node(self, name):
        status = {"conditions": [{"type": "Ready", "status": "True"}]}
        status |= {"nodeInfo": {"bootID": self.boot}, "volumesInUse": self.volumes}
        metadata = {"resourceVersion": "1", "annotations": self.annotations}
        return {"metadata": metadata, "spec": {"taints": self.taints[name]}, "status": status}


class Etcd:
    def __init__(self):
        self.keys, self._revisions = {}, count(1)

    def read(self):
        return self.keys

    def write(self, name, text, _=None):
        self.keys[name] = text, next(self._revisions)
        return True


def pod(phase):
    about = {"name": "db-0", "namespace": "default", "uid": "u"}
    return {"metadata": about, "spec": {}, "status": {"phase": phase}}


def test_no_pod_is_deleted_on_a_node_that_is_back():
    api = Api()
    api.pods, api.refuses = [pod("Running")], True
    with pytest.raises(taint.PodsLeftError, match="keeps its pods"):
        taint.delete_pods(api, "w1")


@pytest.mark.parametrize(("phase", "left"), [("Running", [taint.TAINT]), ("Failed", [])])
def test_only_an_old_pod_that_could_start_keeps_the_taint(phase, left):
    api = Api()
    api.taints["w1"], api.pods, api.alive = [taint.TAINT], [pod(phase)], ["w1"]
    returns = taint.Returns(api)
    for _ in range(3):
        returns.look(api.items(taint.NODES), taint.renewals(api))
    assert api.taints["w1"] == left


@pytest.mark.parametrize(("driver", "left"), [("rbd", [taint.TAINT]), ("cephfs", [])])
def test_a_node_with_a_ceph_block_volume_keeps_the_taint_until_it_has_restarted(driver, left):
    api = Api()
    api.volumes = [f"kubernetes.io/csi/rook-ceph.{driver}.csi.ceph.com^0001-0009"]
    taint.fence(api, "w1")
    api.volumes, api.alive = [], ["w1"]
    returns = taint.Returns(api)
    for _ in range(5):
        returns.look(api.items(taint.NODES), taint.renewals(api))
    assert api.taints["w1"] == left
    api.boot = "second"
    returns.look(api.items(taint.NODES), taint.renewals(api))
    assert (api.taints["w1"], api.annotations[taint.MAPPED_IN]) == ([], None)


def test_the_return_of_one_node_does_not_end_the_wait_for_the_next(tmp_path, monkeypatch):
    api, clock = Api(), SimpleNamespace(now=0)
    api.taints["w1"], api.alive = [taint.TAINT], ["w1", "w2"]

    def sleep(seconds):
        clock.now += seconds
        if clock.now == 10 * by_hand.PACE_S:
            api.taints["w2"] = [taint.TAINT]

    monkeypatch.setattr(by_hand, "time", SimpleNamespace(monotonic=lambda: clock.now, sleep=sleep))
    monkeypatch.setattr(by_hand, "KUBECONFIG", tmp_path)
    by_hand.await_returns(api)
    assert api.taints == {"w1": [], "w2": []}
    assert 10 * by_hand.PACE_S < clock.now < by_hand.FIRST_S


def test_a_vote_counts_only_while_it_is_repeated():
    etcd, silent = Etcd(), {"w1": ["", "silent"]}
    mine, other = (votes.Ballot(etcd, name, 10) for name in ("cp1", "cp2"))
    other.publish(silent)
    assert (mine.fresh(0), mine.fresh(1)) == ({}, {})  # it may be older than a boot or a restore
    other.publish(silent)
    state.write(etcd, state.State(), 0)
    assert (mine.fresh(2), mine.fresh(12)) == ({"cp2": silent}, {})
