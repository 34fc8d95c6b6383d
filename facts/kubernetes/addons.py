"""DaemonSets and Deployments in kube-system, their ConfigMaps, and the objects for addresses of
Services, from the Kubernetes API."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from pyinfra.api.facts import FactBase

from facts.kubernetes import api
from facts.kubernetes.kubectl import ADMIN
from facts.questions import answers
from facts.record import Reading, Record, mark_unread, parse_output
from homelab.documents import load_balancer
from homelab.paths import CILIUM_CONFIG

_WORKLOADS = {
    name: f"/apis/apps/v1/namespaces/kube-system/{name}" for name in ("daemonsets", "deployments")
}
MESH_CA = "configmap/cilium-root-ca.crt"
_SETTINGS = {
    name: f"/api/v1/namespaces/kube-system/{name.replace('/', 's/')}"
    for name in ("configmap/coredns", "configmap/kube-proxy", "service/kube-dns", MESH_CA)
}
PATHS = {
    **_WORKLOADS,
    **_SETTINGS,
    "cilium": f"/api/v1/namespaces/kube-system/configmaps/{CILIUM_CONFIG}",
    **load_balancer.PATHS,
}


@dataclass(frozen=True)
class Workload(Record):
    """``settled``: its controller has processed the last change, and all its pods are updated."""

    name: str  # "daemonset/cilium"
    images: Mapping[str, str]  # by container
    variables: Mapping[
        str, str
    ]  # the API's address for its containers (facts/kubernetes/api_get.py)
    wanted: int
    ready: int
    settled: bool


@dataclass(frozen=True)
class Addons(Reading):
    """``workloads`` by name; ``cilium`` is the data of its ConfigMap, {} if there is none.
    ``load_balancer``: see :func:`homelab.documents.load_balancer.compare`. ``settings``: see
    :func:`settings_of`; by object ("configmap/coredns"), {} if it does not exist."""

    workloads: Mapping[str, Workload] | None = None
    cilium: Mapping[str, str] | None = None
    load_balancer: Mapping[str, Mapping[str, Any]] | None = None
    settings: Mapping[str, Mapping[str, str]] | None = None


def parse(output: list[str]) -> Addons:
    """Parse the output of :class:`AddonState`; ValueError or similar if it is invalid."""
    replies = answers(output)
    if not replies:
        return AddonState.default()
    # A reader's account that an older release installed does not ask for the settings.
    asked = [name for name in PATHS if name in replies or name not in _SETTINGS]
    unread = {
        name: answer.failure
        for name in asked
        if (answer := replies[name]).failure and answer.code != api.NOT_FOUND
    }
    workloads = None
    if not unread.keys() & _WORKLOADS.keys():
        found = [
            _workload(kind, item)
            for kind in _WORKLOADS
            for item in replies[kind].json()["items"]
        ]  # fmt: skip
        workloads = {workload.name: workload for workload in found}
    config = None
    if "cilium" not in unread:
        exists = replies["cilium"].code != api.NOT_FOUND
        config = dict(replies["cilium"].json().get("data") or {}) if exists else {}
    specs = None
    if not unread.keys() & load_balancer.PATHS.keys():
        exist = [name for name in load_balancer.PATHS if replies[name].code != api.NOT_FOUND]
        specs = {name: replies[name].json().get("spec") or {} for name in exist}
    settings = {
        name: {} if replies[name].code == api.NOT_FOUND else settings_of(replies[name].json())
        for name in _SETTINGS
        if name in asked and name not in unread
    }
    return Addons(workloads, config, specs, settings or None, unread=unread)


def settings_of(item: Mapping[str, Any]) -> dict[str, str]:
    """The texts of a ConfigMap, or where a Service sends its clients."""
    if "spec" not in item:
        return {key: str(text) for key, text in (item.get("data") or {}).items()}
    selector, ports = item["spec"].get("selector") or {}, item["spec"].get("ports") or ()
    targets = (f"{port['port']}/{port['protocol']} to {port['targetPort']}" for port in ports)
    return {
        "selector": "\n".join(sorted(f"{key}={value}" for key, value in selector.items())),
        "ports": "\n".join(sorted(targets)),
    }


def _workload(kind: str, item: Mapping[str, Any]) -> Workload:
    metadata, spec, status = item["metadata"], item["spec"], item.get("status") or {}
    containers = spec["template"]["spec"]["containers"]
    if kind == "daemonsets":
        wanted, ready = status.get("desiredNumberScheduled", 0), status.get("numberReady", 0)
        updated = status.get("updatedNumberScheduled", 0)
    else:
        wanted, ready = spec.get("replicas", 1), status.get("readyReplicas", 0)
        updated = status.get("updatedReplicas", 0)
    return Workload(
        name=f"{kind.removesuffix('s')}/{metadata['name']}",
        images={entry["name"]: entry["image"] for entry in containers},
        variables={
            variable["name"]: variable["value"]
            for entry in containers
            for variable in entry.get("env") or ()
            if "value" in variable
        },
        wanted=int(wanted),
        ready=int(ready),
        settled=status.get("observedGeneration") == metadata["generation"] and updated == wanted,
    )


class AddonState(FactBase[Addons]):
    """DaemonSets and Deployments of kube-system, read with the machine's admin kubeconfig.

    .. code:: python

        host.get_fact(AddonState).workloads["deployment/coredns"].ready
    """

    def command(self, kubeconfig: str = ADMIN) -> str:
        return api.gets(PATHS, kubeconfig)

    @staticmethod
    def default() -> Addons:
        return Addons(unread=mark_unread("addons"))

    def process(self, output: list[str]) -> Addons:
        return parse_output("addons", parse, output)
