"""Models of pods, Services, the controller manager and kubelet's reports."""

from dataclasses import dataclass, field

from deploys.failover.programs import endpoints
from deploys.fencing.programs.api import CONFLICT, ApiError
from tests.simulation.kubernetes import GRACE_S

TICK_S = 0.25
LEASE_S, RETRY_S = 15, 2  # of the controller manager
REPORT_S = 10  # syncPeriod of kubelet's status manager
RESYNC_S = 1  # endpointSliceChangeMinSyncDelay
SPECS = {
    "plain": {},
    "database": {"volumes": [{"name": "a", "persistentVolumeClaim": {"claimName": "a"}}]},
    "agent": {"priorityClassName": "system-node-critical"},
}


@dataclass(eq=False)
class Pod:
    name: str
    node: str
    kind: str
    services: list
    healthy: bool = True  # as its kubelet sees it
    ready: bool = True  # as the API has it
    reason: str = ""
    version: int = 0

    def as_object(self):
        condition = {"type": "Ready", "status": str(self.ready), "reason": self.reason}
        return {
            "metadata": _about(self.name, self.version, dict.fromkeys(self.services, "yes")),
            "spec": SPECS[self.kind],
            "status": {"conditions": [condition]},
        }


@dataclass(eq=False)
class Service:
    """With its one EndpointSlice."""

    name: str
    ready: dict = field(default_factory=dict)  # by pod
    version: int = 0
    due: float = 0.0  # until then, the controller does not notice another writer

    def as_object(self):
        return {"metadata": _about(self.name), "spec": {"selector": {self.name: "yes"}}}

    def as_slice(self):
        labels = {endpoints.SERVICE: self.name, endpoints.MANAGER: endpoints.CONTROLLER}
        return {
            "metadata": _about(self.name, self.version, labels),
            "addressType": "IPv4",
            "ports": [{"name": "http"}],
            "endpoints": [
                {"conditions": {"ready": ok}, "nodeName": pod.node, "targetRef": {"uid": pod.name}}
                for pod, ok in self.ready.items()
            ],
        }


class Workloads:
    def __init__(self, cluster):
        self.cluster, self.pods, self.services = cluster, {}, {}
        self.leader, self._renewed = cluster.chance.choice(cluster.planes), 0.0
        self._reports = {name: cluster.chance.uniform(0, REPORT_S) for name in cluster.nodes}
        self._noticed = set()  # the nodes that Kubernetes knows to be silent
        cluster.clock.after(0, self._tick)

    def add(self, name, nodes, kind="plain", services=None):
        """Add a pod on each node. By default, a Service of the same name selects them."""
        services = [name] if services is None else services
        for number, node in enumerate(nodes):
            pod = self.pods[f"{name}-{number}"] = Pod(f"{name}-{number}", node, kind, services)
            for one in services:
                self.services.setdefault(one, Service(one)).ready[pod] = True

    def is_controlled(self):
        return self.cluster.etcd.serves(self.leader)

    def serving(self, service):
        return sorted(pod.node for pod, ready in self.services[service].ready.items() if ready)

    def handle(self, method, path, body):
        if method == "GET" and "/pods?" in path:
            pods = (pod for pod in self.pods.values() if path.endswith(f"={pod.node}"))
            return {"items": [pod.as_object() for pod in pods]}
        if method == "GET":
            form = Service.as_object if path.endswith("/services") else Service.as_slice
            return {"items": [*map(form, self.services.values())]}
        assert method == "PATCH", f"{method} {path}"
        name = path.removesuffix("/status").rpartition("/")[2]
        target = (self.pods if "/pods/" in path else self.services)[name]
        if body["metadata"].get("resourceVersion", str(target.version)) != str(target.version):
            raise ApiError("the object has been modified", CONFLICT)
        if "/pods/" in path:
            (condition,) = body["status"]["conditions"]
            self.cluster.alarms.pod_written(target, condition["status"] == "True")
            self._set(target, condition["status"] == "True", condition["reason"])
        else:
            ready = {
                self.pods[one["targetRef"]["uid"]]: one["conditions"]["ready"]
                for one in body["endpoints"]
            }
            self.cluster.alarms.slice_written(target, ready)
            target.ready, target.version = ready, target.version + 1
            target.due = self.cluster.clock.now + RESYNC_S
        return {}

    def _set(self, pod, ready, reason=""):
        if pod.ready != ready:
            pod.ready, pod.reason, pod.version = ready, reason, pod.version + 1
            self.cluster.clock.log(f"{pod.name} on {pod.node} is {'' if ready else 'not '}ready")
            for name in pod.services:
                self.services[name].due = 0.0

    def _tick(self):
        cluster, now = self.cluster, self.cluster.clock.now
        for name, node in cluster.nodes.items():
            if now >= self._reports[name]:
                self._reports[name] += REPORT_S
                for pod in self._on(name) if node.reaches_api() else ():
                    self._set(pod, pod.healthy)
        if self.is_controlled():
            self._renewed = now
            self._control(now)
        elif now - self._renewed > LEASE_S + RETRY_S:
            self.leader = next(filter(cluster.etcd.serves, cluster.planes), self.leader)
        cluster.alarms.look()
        cluster.clock.after(TICK_S, self._tick)

    def _control(self, now):
        late = {name for name, node in self.cluster.nodes.items() if now - node.renewed > GRACE_S}
        for name in sorted(late - self._noticed):
            for pod in self._on(name):
                self._set(pod, False)
        self._noticed = late
        for service in self.services.values():
            wanted = {pod: pod.ready for pod in service.ready}
            if wanted != service.ready and now >= service.due:
                service.ready, service.version = wanted, service.version + 1

    def _on(self, node):
        return [pod for pod in self.pods.values() if pod.node == node]


def _about(name, version=0, labels=None):
    return {
        "name": name,
        "namespace": "default",
        "uid": name,
        "resourceVersion": str(version),
        "labels": labels or {},
    }
