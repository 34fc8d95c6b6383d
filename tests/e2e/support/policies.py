"""A pod on each node, and a NetworkPolicy that lets these pods talk only to each other."""

import json

from homelab_tools.lab import workload
from tests.e2e.support.cluster import Cluster
from tests.e2e.support.drifts.drift import KUBECTL
from tests.e2e.support.rig import Rig
from tests.e2e.support.waiting import Condition, wait_for

NAMESPACE = "homelab-guarded"


def create(rig: Rig) -> None:
    named = {"name": workload.NAME, "namespace": NAMESPACE}
    labels = {"app": workload.NAME}
    peers = [{"podSelector": {"matchLabels": labels}}]
    rules = {"podSelector": {}, "ingress": [{"from": peers}], "egress": [{"to": peers}]}
    service = {"selector": labels, "ports": [{"port": workload.PORT}]}
    items = [
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}},
        {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": named,
         "spec": rules},
        {"apiVersion": "v1", "kind": "Service", "metadata": named, "spec": service},
        workload.pods(rig.site) | {"metadata": named},
    ]  # fmt: skip
    text = json.dumps({"apiVersion": "v1", "kind": "List", "items": items})
    rig.root(rig.control_planes[0], f"{KUBECTL} apply -f - <<'END'\n{text}\nEND")


def expect(rig: Rig, unprotected=()) -> None:
    """The guarded pods reach each other, also by their Service. Others reach only those on the
    ``unprotected`` nodes."""
    wait_for([Condition("the policy holds", lambda: _problem(rig, set(unprotected)))], 120)


def _problem(rig: Rig, unprotected: set[str]) -> str:
    with Cluster(rig) as cluster:
        guarded = cluster.pods(NAMESPACE)
        if {pod.spec.node_name for pod in guarded if pod.status.pod_ip} != set(rig.nodes):
            return "a node has no guarded pod"
        addresses = [pod.status.pod_ip for pod in guarded]
        service = cluster.core.read_namespaced_service(workload.NAME, NAMESPACE).spec.cluster_ip
        for pod in guarded:
            if (got := set(_answers(cluster, pod, addresses))) != set(rig.nodes):
                return f"the guarded pod on {pod.spec.node_name} reaches only {got}"
            if len(got := _answers(cluster, pod, [service] * 20, ";")) != 20:
                return f"by the Service, the guarded pod on {pod.spec.node_name} got only {got}"
        for pod in cluster.pods(workload.NAMESPACE, f"app={workload.NAME}"):
            if (got := set(_answers(cluster, pod, addresses))) != unprotected:
                return f"another pod on {pod.spec.node_name} reaches {got}"
    return ""


def _answers(cluster: Cluster, pod, addresses, then="&") -> list[str]:
    """Each pod answers with the name of its node."""
    ask = f"timeout 3 wget -qO- http://$to:{workload.PORT}/"
    script = f"exec 2>/dev/null; for to in {' '.join(addresses)}; do {ask} {then} done; wait"
    return cluster.run_in(pod.metadata.name, pod.metadata.namespace, "sh", "-c", script).split()
