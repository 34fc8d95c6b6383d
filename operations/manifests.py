"""Detect whether kubelet has restarted the static pods after a change of their manifests."""

from __future__ import annotations

from homelab import shell
from homelab.documents.kept import FOLDER, NAMES
from homelab.static_pods import FIND_STATIC_PODS

BEFORE = "/run/homelab-manifests"  # in memory: after a boot all processes are new in any case


def remember_manifests() -> str:
    """Shell that stores the present manifests and process ids, before new manifests are written."""
    remember = shell.script(
        "operations/remember_manifests.sh", names=NAMES, folder=FOLDER, before=BEFORE
    )
    return f"{FIND_STATIC_PODS}(\n{remember}\n)"  # a subshell spares the caller's variables


def as_declared(name: str) -> str:
    """Shell that succeeds if the pod runs with its present manifest."""
    return FIND_STATIC_PODS + shell.script(
        "operations/static_pod_current.sh",
        container=name,
        manifest=f"{FOLDER}/{name}.yaml",
        before=f"{BEFORE}/{name}",
    )
