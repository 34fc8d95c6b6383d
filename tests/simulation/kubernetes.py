"""Models of etcd, the API servers and the kubelets."""

from base64 import b64decode, b64encode
from collections import Counter
from functools import partial

from deploys.fencing.programs import etcd, state, taint
from deploys.fencing.programs.api import ANSWER_S, CONFLICT, NOT_FOUND, ApiError
from tests.simulation.clock import current

RENEW_S, GRACE_S = 10, 50
PODS = 20  # of a node with a webhook
ELECTION_S = 1, 2
RETRY_S = 0.2, 7  # the backoff of kubelet's Lease controller


class Etcd:
    def __init__(self, cluster):
        self.cluster, self.keys, self.revision = cluster, {}, 0
        self.stopped = Counter()  # by control plane
        self.leader, self.is_electing = cluster.chance.choice(cluster.planes), False

    def serves(self, plane):
        return bool(self.leader) and self._hears(plane, self.leader)

    def state(self):
        return state.parse(
            {key.removeprefix(etcd.PREFIX): found for key, found in self.keys.items()}
        )[0]

    def put(self, key, text):
        self.revision += 1
        self.keys[key] = text, self.revision

    def reconsider(self):
        """A leader without a majority steps down, and an election follows."""
        if self.leader and not self._has_majority(self.leader):
            self.leader = None
        if not (self.leader or self.is_electing):
            self.is_electing = True
            self.cluster.clock.after(self.cluster.chance.uniform(*ELECTION_S), self._elect)

    def handle(self, plane, path, body):
        if path == "/v3/kv/range":
            return {
                "kvs": [
                    {"key": _encode(key), "value": _encode(text), "mod_revision": str(revision)}
                    for key, (text, revision) in self.keys.items()
                ]
            }
        for same in body["compare"]:
            if self.keys.get(_decode(same["key"]), ("", 0))[1] != same["mod_revision"]:
                return {}
        put = body["success"][0]["request_put"]
        key, before = _decode(put["key"]), self.keys.get(etcd.PREFIX + state.NAME)
        self.put(key, _decode(put["value"]))
        if key == etcd.PREFIX + state.NAME and before[0] != self.keys[key][0]:
            case = self.state().case
            self.cluster.clock.log(f"{plane} records {case or 'no case'}")
            self.cluster.happened("record")
        return {"succeeded": True}

    def _elect(self):
        able = [plane for plane in self.cluster.planes if self._has_majority(plane)]
        self.leader, self.is_electing = self.cluster.chance.choice(able or [None]), False
        self.cluster.clock.log(f"etcd's leader is {self.leader}" if able else "etcd has no quorum")
        self.cluster.judge.elected(self.leader)

    def _hears(self, one, other):
        is_stopped = self.stopped[one] or self.stopped[other]
        return not is_stopped and self.cluster.network.connects(one, other)

    def _has_majority(self, plane):
        planes = self.cluster.planes
        return 2 * sum(self._hears(plane, other) for other in planes) > len(planes)


class Node:
    """A Node, its Lease, its kubelet, and one pod of a StatefulSet."""

    def __init__(self, cluster, machine):
        self.cluster, self.machine, self.name = cluster, machine, machine.name
        self.renewed, self.version, self.taints, self.pod = -1.0, 0, [], 0
        self.cordoned = self.shuts_down = self.is_stuck = self.has_webhook = False
        self._boot = machine.booted
        cluster.clock.after(cluster.chance.uniform(0, RENEW_S), self._renew)

    def as_object(self):
        is_silent = self.cluster.clock.now - self.renewed > GRACE_S
        ready = "False" if self.shuts_down else "Unknown" if is_silent else "True"
        return {
            "metadata": {"name": self.name, "uid": self.name, "resourceVersion": str(self.version)},
            "spec": {"unschedulable": self.cordoned, "taints": self.taints},
            "status": {
                "conditions": [{"type": "Ready", "status": ready}],
                "addresses": [{"type": "InternalIP", "address": self.machine.address}],
            },
        }

    def reaches_api(self):
        return not self.is_stuck and any(map(self._reaches, self.cluster.planes))

    def _renew(self):
        cluster = self.cluster
        if not self.reaches_api():
            cluster.clock.after(cluster.chance.uniform(*RETRY_S), self._renew)
            return
        if self._boot != self.machine.booted:  # the Node's status has the boot ID
            self._boot, self.version = self.machine.booted, self.version + 1
        self.renewed = cluster.clock.now
        if self.taints:  # it is back, so Kubernetes deletes the pods
            self.pod = 0
        if not (self.taints or self.pod):
            self.pod = self.renewed
        cluster.judge.renewed(self.name)
        cluster.clock.after(RENEW_S * cluster.chance.uniform(1, 1.04), self._renew)

    def _reaches(self, plane):
        connects = self.cluster.network.connects
        if not self.cluster.etcd.serves(plane):
            return False
        return any(
            connects(self.name, one) and connects(one, plane)
            for one in self.cluster.balancers or [plane]
        )


def request(cluster, client, method, path, body=None):
    """Takes the place of Api.request, which is the client of etcd too."""
    process, chance = current(), cluster.chance
    me, began, answer = process.machine.name, cluster.clock.now, []
    can_wait = client._answer_s > ELECTION_S[1]
    if cluster.etcd.is_electing and can_wait and chance.random() < 0.5:  # others get lost
        process.sleep(ELECTION_S[1])
    path, _, deadline = path.partition("?timeout=")
    is_late = deadline and cluster.clock.now - began > float(deadline.removesuffix("s"))
    if cluster.etcd.serves(me) and not is_late:
        is_etcd = path.startswith("/v3/")
        handle = partial(cluster.etcd.handle, me) if is_etcd else partial(cluster.handle, method)
        try:
            answer.append(handle(path, body))
        finally:
            process.sleep(chance.uniform(0.002, 0.05))
    if answer and not cluster.network.loses_reply(me):
        return answer[0]
    left_s = max(began + client._answer_s - cluster.clock.now, 0)
    process.sleep(0 if cluster.etcd.stopped[me] else left_s)
    raise ApiError(f"{client._who} does not answer")


def handle(cluster, method, path, body):
    nodes, name = cluster.nodes, path.rpartition("/")[2].rpartition("=")[2]
    if path == taint.NODES:
        return {"items": [node.as_object() for node in nodes.values()]}
    if path == taint.LEASES:
        return {
            "items": [
                {"metadata": {"name": name}, "spec": {"renewTime": repr(node.renewed)}}
                for name, node in nodes.items()
            ]
        }
    node = nodes[name]
    if "/pods" in path and method == "GET":
        about = {"name": name, "namespace": "default", "uid": node.pod}
        return {
            "items": [{"metadata": about, "spec": {}}]
            * bool(node.pod)
            * (PODS if node.has_webhook else 1)
        }
    if method == "DELETE":
        if body["preconditions"]["uid"] != node.pod:
            raise ApiError("no such pod", NOT_FOUND)
        if node.has_webhook:
            current().sleep(ANSWER_S)
            raise ApiError("the API does not answer")
        node.pod = 0
        cluster.judge.pod_deleted(name)
    if method == "PATCH":
        if body["metadata"]["resourceVersion"] != str(node.version):
            raise ApiError("the object has been modified", CONFLICT)
        node.taints, node.version = body["spec"]["taints"], node.version + 1
        cluster.clock.log(f"{name} {'gets' if node.taints else 'loses'} the taint")
        if node.taints:
            cluster.judge.tainted(name)
            cluster.happened("taint")
    return node.as_object()


def _encode(text):
    return b64encode(text.encode()).decode()


def _decode(text):
    return b64decode(text).decode()
