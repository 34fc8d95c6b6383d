"""Take a node that is off out of service, and put it back when it has returned.

https://kubernetes.io/docs/concepts/cluster-administration/node-shutdown/#non-graceful-node-shutdown
"""

from __future__ import annotations

import math
import time
from collections import defaultdict
from collections.abc import Callable, Mapping
from typing import Any

from . import Failure, say
from .api import CONFLICT, NOT_FOUND, Api, ApiError

KEY = "node.kubernetes.io/out-of-service"
# Kubernetes looks only at the key. Another value is the owner's; only fence() replaces it.
TAINT = {"key": KEY, "value": "homelab", "effect": "NoExecute"}
NODES = "/api/v1/nodes"
LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
MIRROR = "kubernetes.io/config.mirror"
# An annotation of a fenced node: the boot in which its kernel has mapped a Ceph block volume.
MAPPED_IN = "homelab/rbd-boot-id"
RBD = "rbd.csi.ceph.com^"  # in status.volumesInUse: kubernetes.io/csi/DRIVER^HANDLE
Object = Mapping[str, Any]


class PodsLeftError(Failure):
    """The node has the taint, so Kubernetes goes on deleting its pods."""


def renewals(api: Api) -> dict[str, str]:
    """When each kubelet has renewed its Lease. That is its own clock, so only a change counts."""
    return {name: one["spec"].get("renewTime", "") for name, one in api.items(LEASES).items()}


def taints(node: Object) -> list[Object]:
    return list(node["spec"].get("taints") or ())


def is_fenced(node: Object) -> bool:
    """Whether it has the taint of this toolkit."""
    return any(TAINT.items() <= one.items() for one in taints(node))


def awaits_restart(node: Object) -> bool:
    """Whether the node still runs the kernel that had mapped a Ceph block volume at the fencing.

    That kernel keeps the old mount and its Ceph client, so the node must not get the volume back:
    https://rook.io/docs/rook/latest-release/Storage-Configuration/Block-Storage-RBD/block-storage/#handling-node-loss
    """
    boot = node["metadata"].get("annotations", {}).get(MAPPED_IN)
    return bool(boot) and boot == node["status"]["nodeInfo"]["bootID"]


def _boot_with_rbd(node: Object) -> str | None:
    """Return the boot ID if the node uses RBD. kubelet reports a volume before it mounts it."""
    status = node["status"]
    has_rbd = any(RBD in name for name in status.get("volumesInUse") or ())
    return str(status["nodeInfo"]["bootID"]) if has_rbd else None


def readiness(node: Object) -> str:
    found = (
        one["status"] for one in node["status"].get("conditions", ()) if one["type"] == "Ready"
    )
    return str(next(found, "Unknown"))


def has_address(node: Object, address: str) -> bool:
    return {"type": "InternalIP", "address": address} in node["status"].get("addresses", ())


def tolerates(pod: Object) -> bool:
    """As Toleration.ToleratesTaint in k8s.io/api/core/v1. A mirror pod only shows a static one."""
    return MIRROR in pod["metadata"].get("annotations", {}) or any(
        one.get("effect", "") in ("", TAINT["effect"])
        and one.get("key", "") in ("", KEY)
        and (one.get("operator") == "Exists" or one.get("value") == TAINT["value"])
        for one in pod["spec"].get("tolerations", ())
    )


def old_pods(api: Api, name: str) -> list[Object]:
    """Those that must leave the node, without those that only wait for a finalizer."""
    pods = api.request("GET", f"/api/v1/pods?fieldSelector=spec.nodeName={name}")["items"]
    left = (pod for pod in pods if pod["metadata"].get("deletionGracePeriodSeconds") != 0)
    return [pod for pod in left if not tolerates(pod)]


def fence(api: Api, name: str) -> list[str]:
    """Set the taint and delete the pods at once; returns their names. The machine must be off.

    Kubernetes would delete them only when the node is NotReady, after timings.node_grace_s.
    """
    set_taint(api, name, True)
    return delete_pods(api, name)


def delete_pods(api: Api, name: str, seconds: float = math.inf) -> list[str]:
    """Force-delete the pods of a node that has the taint, and return their names."""
    pods, end = old_pods(api, name), time.monotonic() + seconds
    if not is_fenced(api.request("GET", f"{NODES}/{name}")):  # this process may have stood still
        raise PodsLeftError(f"{name} is back already, and keeps its pods")
    deleted, refused = [], []
    for about in (pod["metadata"] for pod in pods):
        # By its UID: a StatefulSet gives the same name to the new pod on another node.
        options = {"gracePeriodSeconds": 0, "preconditions": {"uid": about["uid"]}}
        path = f"/api/v1/namespaces/{about['namespace']}/pods/{about['name']}"
        if time.monotonic() > end:
            refused.append(f"it takes more than {seconds} s")
            continue
        try:
            api.request("DELETE", path, options)
            deleted.append(f"{about['namespace']}/{about['name']}")
        except ApiError as error:
            refused += [] if error.status in (NOT_FOUND, CONFLICT) else [str(error)]
    if refused:
        raise PodsLeftError(f"{name} has the taint, but {len(refused)} pods are left: {refused[0]}")
    return deleted


class Returns:
    """Removes the taint from each node whose kubelet works again."""

    def __init__(self, api: Api) -> None:
        self._api = api
        self._seen: defaultdict[str, set[str]] = defaultdict(set)

    def look(self, nodes: Mapping[str, Object], renewed: Mapping[str, str]) -> None:
        """A node stays Ready for a while after its end, so two renewals must be seen, too."""
        for name, node in nodes.items():
            if not is_fenced(node):
                self._seen.pop(name, None)
                continue
            seen = self._seen[name]
            if len(seen) < 3:
                seen.add(renewed.get(name, ""))
            is_back = len(seen) == 3 and readiness(node) == "True" and not awaits_restart(node)
            if is_back and not self._could_start(name):
                del self._seen[name]
                set_taint(self._api, name, False)
                say(f"{name} is back, and gets pods again")

    def _could_start(self, name: str) -> bool:
        """kubelet rejects a pod that could not be deleted. It is then Failed, and may stay."""
        phases = {pod.get("status", {}).get("phase") for pod in old_pods(self._api, name)}
        return bool(phases - {"Failed", "Succeeded"})


def set_taint(api: Api, name: str, wanted: bool, check: Callable[[], object] = bool) -> None:
    """Add or remove the taint, unless ``check`` raises an exception.

    The list of taints can only be written whole, and Kubernetes changes it at the same time. If
    kubelet posts its status after ``check``, the write conflicts, and ``check`` runs again.
    """
    for left in reversed(range(5)):
        node = api.request("GET", f"{NODES}/{name}")
        if is_fenced(node) == wanted:
            return
        check()
        others = [t for t in taints(node) if (t["key"], t["effect"]) != (KEY, TAINT["effect"])]
        metadata = {
            "resourceVersion": node["metadata"]["resourceVersion"],
            "annotations": {MAPPED_IN: _boot_with_rbd(node) if wanted else None},  # None deletes
        }
        patch = {"metadata": metadata, "spec": {"taints": [*others, *[TAINT] * wanted]}}
        try:
            api.request("PATCH", f"{NODES}/{name}", patch)
        except ApiError as error:
            if error.status != CONFLICT or not left:
                raise
        else:
            return
