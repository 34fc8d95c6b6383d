"""The cluster's Node objects, read from the Kubernetes API."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from pyinfra.api.facts import FactBase

from facts.kubernetes import api
from facts.kubernetes.kubectl import ADMIN
from facts.questions import answers
from facts.record import Reading, Record, mark_unread, parse_output

ROLE = "node-role.kubernetes.io/"
PATHS = {"nodes": "/api/v1/nodes"}
DEPLOY = "homelab-deploy"  # the name by which the API server knows fields that a deploy has set
MAPPED_IN = "homelab/rbd-boot-id"  # see deploys/fencing/programs/taint.py


@dataclass(frozen=True)
class Taint(Record):
    key: str
    value: str
    effect: str

    def __str__(self) -> str:
        """As in a site file and in ``kubectl taint``: ``key=value:effect``."""
        return (
            f"{self.key}={self.value}:{self.effect}" if self.value else f"{self.key}:{self.effect}"
        )


@dataclass(frozen=True)
class Node(Record):
    """One node. ``ready`` is None if its kubelet no longer reports (condition "Unknown")."""

    name: str
    ready: bool | None
    ready_reason: str  # text from the kubelet or the node controller
    roles: tuple[str, ...]
    labels: Mapping[str, str]
    taints: tuple[Taint, ...]
    addresses: Mapping[str, tuple[str, ...]]  # "InternalIP" -> ("192.168.0.11",)
    unschedulable: bool
    pod_cidr: str | None
    kubelet_version: str
    runtime_version: str  # "containerd://1.6.20"
    cordoned_by_deploy: bool = False  # see operations/drain.py
    awaits_restart: bool = False  # it was fenced with a Ceph block volume, and has not booted since


@dataclass(frozen=True)
class NodeList(Reading):
    """``nodes`` is None if the API did not answer; () is a cluster without nodes."""

    nodes: tuple[Node, ...] | None = None

    def node(self, name: str) -> Node | None:
        """The node called ``name``; None if there is none, or if nothing could be read."""
        return next((node for node in self.nodes or () if node.name == name), None)


def parse(output: list[str]) -> NodeList:
    """Parse the output of :class:`Nodes`; ValueError or similar if it is invalid."""
    replies = answers(output)
    if not replies:
        return Nodes.default()
    answer = replies["nodes"]
    if answer.failure:
        return NodeList(unread={"nodes": answer.failure})
    return NodeList(nodes=tuple(map(_node, answer.json()["items"])))


def _node(item: Mapping[str, Any]) -> Node:
    metadata, spec, status = item["metadata"], item["spec"], item["status"]
    labels = metadata.get("labels") or {}
    info = status["nodeInfo"]
    mapped_in = (metadata.get("annotations") or {}).get(MAPPED_IN)
    conditions = {entry["type"]: entry for entry in status.get("conditions") or ()}
    ready = conditions.get("Ready", {"status": "Unknown", "reason": "no Ready condition yet"})
    addresses: dict[str, tuple[str, ...]] = {}
    for entry in status.get("addresses") or ():
        addresses[entry["type"]] = (*addresses.get(entry["type"], ()), entry["address"])
    return Node(
        name=metadata["name"],
        ready={"True": True, "False": False}.get(ready["status"]),
        ready_reason=": ".join(filter(None, (ready.get("reason"), ready.get("message")))),
        roles=tuple(sorted(key.removeprefix(ROLE) for key in labels if key.startswith(ROLE))),
        labels=labels,
        taints=tuple(
            Taint(taint["key"], taint.get("value", ""), taint["effect"])
            for taint in spec.get("taints") or ()
        ),
        addresses=addresses,
        unschedulable=bool(spec.get("unschedulable", False)),
        pod_cidr=spec.get("podCIDR"),
        kubelet_version=info["kubeletVersion"],
        runtime_version=info["containerRuntimeVersion"],
        cordoned_by_deploy=any(
            entry.get("manager") == DEPLOY
            and "f:unschedulable" in entry.get("fieldsV1", {}).get("f:spec", {})
            for entry in metadata.get("managedFields") or ()
        ),
        awaits_restart=bool(mapped_in) and mapped_in == info["bootID"],
    )


class Nodes(FactBase[NodeList]):
    """All nodes, read with the machine's admin kubeconfig.

    .. code:: python

        [node.name for node in host.get_fact(Nodes).nodes or () if not node.ready]
    """

    def command(self, kubeconfig: str = ADMIN) -> str:
        return api.gets(PATHS, kubeconfig)

    @staticmethod
    def default() -> NodeList:
        return NodeList(unread=mark_unread("nodes"))

    def process(self, output: list[str]) -> NodeList:
        return parse_output("nodes", parse, output)
