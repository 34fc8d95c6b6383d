"""Which pods of a silent node leave their Services, and the patches for that: pure functions.

https://kubernetes.io/docs/concepts/services-networking/endpoint-slices/#conditions
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

REASON = "NodeSilent"  # of the pod's condition Ready
SERVICE, MANAGER = "kubernetes.io/service-name", "endpointslice.kubernetes.io/managed-by"
CONTROLLER = "endpointslice-controller.k8s.io"
Object = Mapping[str, Any]


@dataclass(frozen=True)
class Removal:
    """A pod that is to become unready, and the EndpointSlices that list it."""

    pod: Object
    slices: Sequence[Object]

    @property
    def uid(self) -> str:
        return str(self.pod["metadata"]["uid"])


def plan(
    pods: Sequence[Object],
    services: Sequence[Object],
    slices: Sequence[Object],
    silent: Collection[str],
) -> list[Removal]:
    """Choose among the ``pods`` of one node. Endpoints on ``silent`` nodes replace none of them.

    Readiness belongs to the pod, so one that any of its Services needs stays in all of them.
    """
    of_service = defaultdict(list)
    for one in slices:
        labels = one["metadata"].get("labels", {})
        if labels.get(MANAGER) == CONTROLLER:
            of_service[one["metadata"]["namespace"], labels.get(SERVICE)].append(one)
    found = []
    for pod in filter(_may_leave, pods):
        selecting = [
            (service, of_service[service["metadata"]["namespace"], service["metadata"]["name"]])
            for service in services
            if _selects(service, pod)
        ]
        if selecting and all(_can_spare(*pair, pod, silent) for pair in selecting):
            listing = [one for _, own in selecting for one in own if _lists(one, pod)]
            found.append(Removal(pod, listing))
    return found


def slice_patch(endpoint_slice: Object, uids: Collection[str]) -> Object | None:
    """Return what the controller would write if these pods were unready; None if it has."""
    endpoints = [
        {**one, "conditions": {**one.get("conditions", {}), "ready": False, "serving": False}}
        if _uid(one) in uids and _is_ready(one)
        else one
        for one in endpoint_slice["endpoints"]
    ]
    if endpoints == endpoint_slice["endpoints"]:
        return None
    return {"metadata": _version(endpoint_slice), "endpoints": endpoints}


def pod_patch(pod: Object, now: str) -> Object:
    """Return what the node lifecycle controller writes later, with a reason of our own.

    A kubelet that runs overwrites it within ten seconds: syncPeriod and needsReconcile in
    https://github.com/kubernetes/kubernetes/blob/v1.36.0/pkg/kubelet/status/status_manager.go
    """
    change = {
        "status": "False",
        "reason": REASON,
        "message": "homelab-failover: no control plane node reaches this pod's node",
        "lastTransitionTime": now,
    }
    conditions = [
        {**one, **change} if one["type"] == "Ready" else one for one in pod["status"]["conditions"]
    ]
    return {"metadata": _version(pod), "status": {"conditions": conditions}}


def is_out(pod: Object) -> bool:
    """Return whether a control plane has taken this pod out of service."""
    return _readiness(pod).get("reason") == REASON


def _readiness(pod: Object) -> Object:
    conditions = pod.get("status", {}).get("conditions", ())
    return next((one for one in conditions if one["type"] == "Ready"), {})


def _may_leave(pod: Object) -> bool:
    """Return False for databases and for the node's own agents, because operators watch those.

    CloudNativePG replaces an unready primary, Cilium taints the node of an unready agent, and
    Longhorn stops using the disks of an unready manager, which is a DaemonSet with a hostPath.
    """
    about, spec = pod["metadata"], pod["spec"]
    sources = {key for volume in spec.get("volumes", ()) for key in volume}
    is_daemon = any(one["kind"] == "DaemonSet" for one in about.get("ownerReferences", ()))
    return (
        _readiness(pod).get("status") == "True"
        and sources.isdisjoint({"persistentVolumeClaim", "ephemeral"})
        and not (is_daemon and "hostPath" in sources)
        and spec.get("priorityClassName") != "system-node-critical"
        and "deletionTimestamp" not in about
    )


def _selects(service: Object, pod: Object) -> bool:
    """With publishNotReadyAddresses, readiness means nothing to a Service."""
    spec, about = service["spec"], pod["metadata"]
    return (
        service["metadata"]["namespace"] == about["namespace"]
        and bool(spec.get("selector"))
        and spec["selector"].items() <= about.get("labels", {}).items()
        and spec.get("type") != "ExternalName"
        and not spec.get("publishNotReadyAddresses")
    )


def _can_spare(
    service: Object, slices: Sequence[Object], pod: Object, silent: Collection[str]
) -> bool:
    """Return whether other nodes serve each of the pod's ports, in each address family.

    With internalTrafficPolicy Local, they don't serve this node's clients. Nor do they serve the
    DNS name that a headless Service gives to each pod of a StatefulSet.
    """
    own = {port for one in slices if _lists(one, pod) for port in _ports(one)}
    others = {
        port
        for one in slices
        for endpoint in one.get("endpoints") or ()
        if _is_ready(endpoint) and endpoint.get("nodeName") not in (None, *silent)
        for port in _ports(one)
    }
    spec, subdomain = service["spec"], pod["spec"].get("subdomain")
    is_named = spec.get("clusterIP") == "None" and subdomain == service["metadata"]["name"]
    is_local = spec.get("internalTrafficPolicy") == "Local"
    return bool(others) and own <= others and not (is_local or is_named)


def _ports(endpoint_slice: Object) -> Iterator[tuple[str, str]]:
    """Pods that lack a named port are in another slice. A headless Service may have no port."""
    for port in endpoint_slice.get("ports") or [{}]:
        yield endpoint_slice["addressType"], port.get("name", "")


def _lists(endpoint_slice: Object, pod: Object) -> bool:
    return pod["metadata"]["uid"] in map(_uid, endpoint_slice.get("endpoints") or ())


def _uid(endpoint: Object) -> str:
    return str(endpoint.get("targetRef", {}).get("uid", ""))


def _is_ready(endpoint: Object) -> bool:
    return endpoint.get("conditions", {}).get("ready") is not False


def _version(item: Object) -> Object:
    """A merge patch replaces a list whole, so it must fail if the object has changed."""
    return {"resourceVersion": item["metadata"]["resourceVersion"]}
