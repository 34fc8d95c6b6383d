"""Detect whether kubelet has restarted the static pods after a change of their manifests."""

from __future__ import annotations

from homelab import shell
from homelab.documents.kept import FOLDER, NAMES
from homelab.static_pods import FIND_STATIC_PODS

BEFORE = "/run/homelab-manifests"  # in memory: after a boot all processes are new in any case
# A checksum without comments and empty lines, for which kubelet restarts no pod.
_SUM = """manifest_sum() {
sed -E 's/(^|[[:space:]])#.*//; s/[[:space:]]+$//; /^$/d' "$1" | sha256sum | cut -c1-64
}
"""


def remember_manifests() -> str:
    """Shell that stores the present manifests and process ids, before new manifests are written."""
    remember = shell.script(
        "operations/remember_manifests.sh", names=NAMES, folder=FOLDER, before=BEFORE
    )
    return f"{FIND_STATIC_PODS}(\n{_SUM}{remember}\n)"  # a subshell keeps the caller's variables


def as_declared(name: str) -> str:
    """Shell that succeeds if the pod runs with its present manifest."""
    check = shell.script(
        "operations/static_pod_current.sh",
        container=name,
        manifest=f"{FOLDER}/{name}.yaml",
        before=f"{BEFORE}/{name}",
    )
    return FIND_STATIC_PODS + _SUM + check
