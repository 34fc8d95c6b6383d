"""The properties of fast failover. docs/applications/failover.md names each assumption."""

from deploys.failover.programs.endpoints import REASON
from tests.simulation.judge import HarmError

BACK_S = 12
EVIDENCE_S = 8  # a vote, and the writes that follow from it, are at most this old
TOGETHER_S = 3  # a shorter silence may pass unnoticed while a service waits for etcd
STALE_S = 6  # between reading an EndpointSlice and writing its pod

REACHED = "a node that a control plane reaches loses its endpoints"
MINORITY = "no majority has missed the node"
LAST = "a Service loses its last ready endpoint"
TOGETHER = "a node loses its endpoints although another one fell silent with it"
READY = "another than kubelet calls a pod ready"
LASTING = "a healthy pod stays out of service"
FORBIDDEN = "a pod with a PVC, an agent or a pod without a Service is touched"
SLOW = "a dead node keeps its endpoints"


class Alarms:
    """Sees the true state of the network, and nothing of the services' memory."""

    def __init__(self, cluster):
        self.cluster, self.clock = cluster, cluster.clock
        self.writes = []  # when, and the pod
        self._deaf = {}  # by control plane and machine: when it last had no sure connection
        self._outside = {}  # by control plane: when it last was without etcd
        self._together = set()  # the machines of a common outage that have not returned
        self._out = {}  # by pod that a service has taken out: since when nothing hinders its return
        self._failed = {}  # by pod: when it was last unready for another reason

    def look(self):
        cluster, now = self.cluster, self.clock.now
        self._look_at_network()
        self._together -= set(filter(cluster.network.is_up, self._together))
        for pod in cluster.workloads.pods.values():
            if not pod.healthy or (not pod.ready and pod.reason != REASON):
                self._failed[pod] = now
        for pod, since in [*self._out.items()]:
            if pod.ready and all(cluster.workloads.services[s].ready[pod] for s in pod.services):
                del self._out[pod]
            elif not self._can_return(pod):
                self._out[pod] = now
            elif now - since > BACK_S:
                del self._out[pod]
                self._harm(LASTING, pod.name)

    def outage(self, names, seconds):
        """Call it just before these machines fall silent together for at least ``seconds``."""
        cluster = self.cluster
        is_calm = all(self.clock.now - at > EVIDENCE_S for at in self._deaf.values())
        if len(names) > 1 and seconds >= TOGETHER_S and is_calm:
            names = set(names) & cluster.machines.keys()
            self.clock.after(0, lambda: self._protect(names))

    def expect_out(self, node, service, seconds):
        """Call it when a single node dies in a calm cluster."""

        def check():
            if node in self.cluster.workloads.serving(service):
                self._harm(SLOW, node)

        self.clock.after(seconds, check)

    def slice_written(self, service, ready):
        if any(service.ready.values()) and not any(ready.values()):
            self._harm(LAST, service.name)
        for pod in service.ready:
            if ready[pod] != service.ready[pod]:
                self._written(pod, ready[pod])

    def pod_written(self, pod, ready):
        self._written(pod, ready)
        for name in pod.services:
            others = (one for one in self.cluster.workloads.services[name].ready if one is not pod)
            if not any(one.node != pod.node and self._seemed_ready(one) for one in others):
                self._harm(LAST, name)

    def _seemed_ready(self, pod):
        return pod.ready or self.clock.now - self._failed.get(pod, -STALE_S) < STALE_S

    def _written(self, pod, ready):
        now, planes = self.clock.now, self.cluster.planes
        self._look_at_network()
        self.writes.append((now, pod))
        self._out[pod] = now

        def lately(times, key):
            return now - times.get(key, -EVIDENCE_S) < EVIDENCE_S

        deaf = [plane for plane in planes if lately(self._deaf, (plane, pod.node))]
        # One without etcd can't tell anybody what it sees.
        heard = {plane for plane in planes if not lately(self._outside, plane)}
        for broken, is_so in {
            READY: ready,
            FORBIDDEN: pod.kind != "plain" or not pod.services,
            MINORITY: 2 * len(deaf) <= len(planes),
            REACHED: bool(heard - {*deaf, pod.node}),
            TOGETHER: pod.node in self._together,
        }.items():
            if is_so:
                self._harm(broken, f"{pod.name} on {pod.node}")

    def _protect(self, names):
        silent = {name for name in names if not self.cluster.network.is_up(name)}
        self._together |= silent if len(silent) > 1 else set()

    def _look_at_network(self):
        cluster, network, now = self.cluster, self.cluster.network, self.clock.now
        for plane in cluster.planes:
            if not cluster.etcd.serves(plane):
                self._outside[plane] = now
            for name in cluster.machines:
                if name != plane and (network.lossy[plane] or not network.connects(plane, name)):
                    self._deaf[plane, name] = now

    def _can_return(self, pod):
        cluster = self.cluster
        works = cluster.nodes[pod.node].reaches_api() and cluster.workloads.is_controlled()
        return pod.healthy and works

    def _harm(self, broken, how):
        self.clock.log(f"HARM: {broken}: {how}")
        self.cluster.judge.harms.append(HarmError(broken, how))
