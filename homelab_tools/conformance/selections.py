"""Which of the conformance tests run."""

from __future__ import annotations

import re
from dataclasses import dataclass


@dataclass(frozen=True)
class Selection:
    """``labels`` is a filter of Ginkgo: https://onsi.github.io/ginkgo/#spec-labels

    ``names`` narrows it to whole names, without the tags at their end; ``focus`` to the names that
    a regular expression finds.
    """

    labels: str = "Conformance"
    names: tuple[str, ...] = ()
    focus: str = ""

    def options(self) -> list[str]:
        patterns = [self.focus] if self.focus else [rf"{re.escape(n)} \[" for n in self.names]
        return [f"--label-filter={self.labels}", *(f"--focus={one}" for one in patterns)]


# Each of them changes only a namespace of its own, and names no address or registry outside of the
# cluster but that of the tests' images. Read a test's source before you add it.
HARMLESS = (
    "[sig-api-machinery] ResourceQuota should create a ResourceQuota and capture the life of a pod.",
    "[sig-api-machinery] Watchers should observe add, update, and delete watch notifications on configmaps",
    "[sig-apps] Deployment RollingUpdateDeployment should delete old pods and create new ones",
    "[sig-apps] DisruptionController should block an eviction until the PDB is updated to allow it",
    "[sig-apps] Job should run a job to completion when tasks sometimes fail and are locally restarted",
    "[sig-auth] ServiceAccounts should mount an API token into pods",
    "[sig-network] API Server should have Endpoints and EndpointSlices pointing to API Server",
    "[sig-network] DNS should provide DNS for services",
    "[sig-network] DNS should provide DNS for the cluster",
    "[sig-network] Networking Granular Checks: Pods should function for intra-pod communication: http",
    "[sig-network] Networking Granular Checks: Pods should function for intra-pod communication: udp",
    "[sig-network] Networking Granular Checks: Pods should function for node-pod communication: http",
    "[sig-network] Proxy version v1 A set of valid responses are returned for both pod and service Proxy",
    "[sig-network] Services should be able to create a functioning NodePort service",
    "[sig-network] Services should serve a basic endpoint from pods",
    "[sig-node] Pods should support remote command execution over websockets",
    "[sig-node] Pods should support retrieving logs from the container over websockets",
    "[sig-node] Probing container should be restarted with a /healthz http liveness probe",
    "[sig-storage] ConfigMap should be consumable from pods in volume",
    "[sig-storage] Secrets should be consumable from pods in volume",
)
SELECTIONS = {
    "all": Selection(),
    "parallel": Selection("Conformance && !Serial"),
    "serial": Selection("Conformance && Serial"),
    "network": Selection("Conformance && sig-network"),
    "harmless": Selection(names=HARMLESS),
}
