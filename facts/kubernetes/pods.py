"""The cluster's pods: their images, and their rights on the machine."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any
from urllib.parse import quote

from pyinfra.api.facts import FactBase

from facts.kubernetes import api
from facts.kubernetes.kubectl import ADMIN
from facts.questions import answers
from facts.record import Reading, Record, mark_unread, parse_output
from facts.runtime.images import full_id
from homelab.paths import FRIENDS

WORKLOADS = {"DaemonSet": "apps", "Deployment": "apps", "StatefulSet": "apps", "Job": "batch"}
PATHS = {
    "pods": "/api/v1/pods?limit=250",
    **{kind: f"/apis/{group}/v1/{kind.lower()}s?limit=250" for kind, group in WORKLOADS.items()},
    "friends": f"/api/v1/namespaces?labelSelector={quote(FRIENDS)}",
}
SHARED = ("hostNetwork", "hostPID", "hostIPC")
# Capabilities that the baseline of Kubernetes' Pod Security Standards allows a container to add:
# https://kubernetes.io/docs/concepts/security/pod-security-standards/#baseline
HARMLESS = {
    "AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_BIND_SERVICE",
    "SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT",
}  # fmt: skip


@dataclass(frozen=True)
class Container(Record):
    """``image_id`` is the image's id ("sha256:…"), or "name@sha256:…" if it was pulled (CRI,
    ContainerStatus.image_ref). It is "" for a container that waits or has ended."""

    name: str
    image: str  # from the pod's specification
    image_id: str


@dataclass(frozen=True)
class Pod(Record):
    """``owner`` is the object that created the pod: "DaemonSet/kube-proxy", "Deployment/coredns",
    "Node/cp1" for a static pod, "Pod/name" for a pod that nothing would replace. ``powers`` are
    settings that give it more rights on the machine than a normal container has: "privileged",
    "hostNetwork", "hostPath /var/run", "hostPort 6443", "capability SYS_ADMIN"."""

    namespace: str
    name: str
    node: str
    owner: str
    containers: tuple[Container, ...]
    powers: tuple[str, ...]


@dataclass(frozen=True)
class PodList(Reading):
    """``owners``: those of the workloads that have one, "Job/shop/mail-1" -> "CronJob/mail".
    ``friends``: the namespaces whose pods a drain deletes."""

    pods: tuple[Pod, ...] | None = None
    owners: Mapping[str, str] | None = None
    friends: tuple[str, ...] | None = None


def parse(output: list[str]) -> PodList:
    """Parse the output of :class:`Pods`; ValueError or similar if it is invalid."""
    replies = answers(output)
    if not replies:
        return Pods.default()
    if failure := replies["pods"].failure:
        return PodList(unread={"pods": failure})
    items = replies["pods"].json()["items"]
    pods = tuple(_pod(item) for item in items if not _has_finished(item))
    lists = {kind: reply for kind, reply in replies.items() if kind in WORKLOADS}
    own = PATHS.keys() & replies.keys()  # the fact of the whole cluster has others too
    if unread := {name: why for name in sorted(own) if (why := replies[name].failure)}:
        return PodList(pods, unread=unread)
    owners = {
        f"{kind}/{item['metadata']['namespace']}/{item['metadata']['name']}": owner
        for kind, reply in lists.items()
        for item in reply.json()["items"]
        if (owner := api.owner(item))
    }
    friends = replies["friends"].json()["items"] if "friends" in replies else ()
    return PodList(pods, owners, tuple(item["metadata"]["name"] for item in friends))


def _has_finished(item: Mapping[str, Any]) -> bool:
    """Whether the pod will never run again: it ended, was evicted, or its node was shut down."""
    return (item.get("status") or {}).get("phase") in ("Succeeded", "Failed")


def _pod(item: Mapping[str, Any]) -> Pod:
    metadata, spec = item["metadata"], item["spec"]
    statuses = (item.get("status") or {}).get("containerStatuses") or ()
    ids = {status["name"]: full_id(status["imageID"]) for status in statuses}
    return Pod(
        namespace=metadata["namespace"],
        name=metadata["name"],
        node=spec.get("nodeName") or "",
        owner=_owner(metadata),
        containers=tuple(
            Container(entry["name"], entry["image"], ids.get(entry["name"], ""))
            for entry in spec["containers"]
        ),
        powers=tuple(dict.fromkeys(_powers(spec))),
    )


def _owner(metadata: Mapping[str, Any]) -> str:
    """The pod's owner. If it is a ReplicaSet, its Deployment, whose name is the same without the
    hash at the end."""
    for owner in metadata.get("ownerReferences") or ():
        kind, name = owner["kind"], owner["name"]
        if kind == "ReplicaSet" and (found := re.fullmatch(r"(.+)-[a-z0-9]{5,10}", name)):
            return f"Deployment/{found[1]}"
        return f"{kind}/{name}"
    return f"Pod/{metadata['name']}"


def _powers(spec: Mapping[str, Any]) -> Iterator[str]:
    yield from (name for name in SHARED if spec.get(name))
    kinds = ("containers", "initContainers", "ephemeralContainers")
    for entry in (entry for kind in kinds for entry in spec.get(kind) or ()):
        security = entry.get("securityContext") or {}
        if security.get("privileged"):
            yield "privileged"
        for name in (security.get("capabilities") or {}).get("add") or ():
            if name.removeprefix("CAP_") not in HARMLESS:
                yield f"capability {name}"
        for port in entry.get("ports") or ():
            # with hostNetwork, the API server sets a hostPort for each port
            if port.get("hostPort") and not spec.get("hostNetwork"):
                yield f"hostPort {port['hostPort']}"
    for volume in spec.get("volumes") or ():
        if volume.get("hostPath"):
            yield f"hostPath {volume['hostPath']['path']}"


class Pods(FactBase[PodList]):
    """The pods of all namespaces, without finished ones, read with the machine's admin kubeconfig.

    .. code:: python

        {pod.owner for pod in host.get_fact(Pods).pods if "privileged" in pod.powers}
    """

    def command(self, kubeconfig: str = ADMIN) -> str:
        return api.gets(PATHS, kubeconfig)

    @staticmethod
    def default() -> PodList:
        return PodList(unread=mark_unread("pods"))

    def process(self, output: list[str]) -> PodList:
        return parse_output("pods", parse, output)
