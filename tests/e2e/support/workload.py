"""The Service of homelab_tools/lab/workload.py in the cluster, and whether all nodes reach its
pods."""

from __future__ import annotations

import subprocess
from collections.abc import Callable
from typing import Any

from kubernetes.client import CoordinationV1Api
from kubernetes.client.exceptions import ApiException

from homelab_tools.lab.workload import NAME, NAMESPACE, PORT, pods, service
from tests.e2e.support.cluster import Cluster, ready
from tests.e2e.support.rig import Rig

SELECTOR = f"app={NAME}"
LEASE = f"cilium-l2announce-{NAMESPACE}.{NAME}"  # the name that Cilium gives it


def ensure(rig: Rig, cluster: Cluster) -> None:
    """Creates the namespace, the pods and the Service, if they do not exist."""
    core, apps = cluster.core, cluster.apps
    if not _exists(lambda: core.read_namespace(NAMESPACE)):
        core.create_namespace({"metadata": {"name": NAMESPACE}})
    if not _exists(lambda: apps.read_namespaced_daemon_set(NAME, NAMESPACE)):
        apps.create_namespaced_daemon_set(NAMESPACE, pods(rig.site))
    if not _exists(lambda: core.read_namespaced_service(NAME, NAMESPACE)):
        core.create_namespaced_service(NAMESPACE, service(rig.site))
    elif _gets_address(rig, cluster):
        found = core.read_namespaced_service(NAME, NAMESPACE)
        if found.spec.type == "NodePort":  # from before the change to Cilium
            core.patch_namespaced_service(NAME, NAMESPACE, {"spec": {"type": "LoadBalancer"}})


def _gets_address(rig: Rig, cluster: Cluster) -> bool:
    named = {"field_selector": "metadata.name=kube-proxy"}  # then no Service has one
    proxies = cluster.apps.list_namespaced_daemon_set("kube-system", **named).items
    return bool(rig.site.network.load_balancer_range) and not proxies


def problem(rig: Rig, cluster: Cluster) -> str:
    """Why the workload is not healthy. It needs a ready pod on every node, and an endpoint for
    each."""
    running = {pod.spec.node_name for pod in cluster.pods(NAMESPACE, SELECTOR) if ready(pod)}
    missing = sorted(set(rig.nodes) - running)
    if missing:
        return f"no ready pod on {', '.join(missing)}"
    endpoints = cluster.core.read_namespaced_endpoints(NAME, NAMESPACE)
    addresses = [a.ip for subset in endpoints.subsets or [] for a in subset.addresses or []]
    if len(addresses) != len(rig.nodes):
        return f"{len(addresses)} endpoints for {len(rig.nodes)} nodes"
    if _gets_address(rig, cluster) and not service_addresses(cluster)[1]:
        return "the Service has no address in the node subnet"
    return ""


def unreached(rig: Rig, cluster: Cluster) -> str:
    """Which nodes do not reach which pods from their own network. A broken route makes no pod
    unready, because kubelet only tests the pods of its own node."""
    addresses = {p.spec.node_name: p.status.pod_ip for p in cluster.pods(NAMESPACE, SELECTOR)}
    urls = [f"http://{address}:{PORT}/" for address in addresses.values()]
    wrong = []
    for node in rig.nodes:
        ask = rig.on_network_of(node, ["curl", "--silent", "--max-time", "2", *urls])
        answers = subprocess.run(ask, capture_output=True, text=True, check=False).stdout.split()
        wrong += [
            f"{node} does not reach {name}" for name in sorted(addresses.keys() - set(answers))
        ]
    return ", ".join(wrong)


def pod_of(cluster: Cluster, node: str) -> Any:
    """The workload's pod on a node."""
    return next(p for p in cluster.pods(NAMESPACE, SELECTOR) if p.spec.node_name == node)


def service_addresses(cluster: Cluster) -> tuple[str, str]:
    """The Service's address in the cluster, and that in the node subnet: "" if it has none."""
    found = cluster.core.read_namespaced_service(NAME, NAMESPACE)
    outer = found.status.load_balancer.ingress or []
    return str(found.spec.cluster_ip), str(outer[0].ip) if outer else ""


def announcer(cluster: Cluster) -> str:
    """The machine that answers ARP requests for the Service's address in the node subnet."""
    lease = CoordinationV1Api(cluster.core.api_client).read_namespaced_lease(LEASE, "kube-system")
    assert lease.spec is not None
    return str(lease.spec.holder_identity)


def remove(cluster: Cluster) -> None:
    """Deletes everything again."""
    cluster.core.delete_namespace(NAMESPACE)


def _exists(read: Callable[[], Any]) -> bool:
    try:
        read()
    except ApiException as error:
        if error.status == 404:
            return False
        raise
    return True
