"""Print which workloads each node's local volumes tie to it, after the answers of ``api_get``,
``out_of_service`` and ``storage_get``. It runs on a control plane. Of pods, only names leave it."""

import json
from collections.abc import Iterator
from typing import Any

from facts.kubernetes.api_get import connection, get_pages
from facts.kubernetes.api_get import main as print_answers
from facts.kubernetes.storage_get import print_storage
from homelab_tools.status.out_of_service import print_counts

PODS = "/api/v1/pods?limit=200&fieldSelector=status.phase!%3DSucceeded,status.phase!%3DFailed"
Object = dict[str, Any]


def places(volumes: list[Object], storage_class: str) -> Iterator[tuple[str, str]]:
    """Each PVC of that class, and its node."""
    for volume in volumes:
        spec = volume["spec"]
        if spec.get("storageClassName") == storage_class and volume["status"]["phase"] == "Bound":
            terms = spec.get("nodeAffinity", {}).get("required", {}).get("nodeSelectorTerms", ())
            rules = (rule for term in terms for rule in term.get("matchExpressions", ()))
            nodes = (name for rule in rules for name in rule.get("values", ()))
            yield "{namespace}/{name}".format(**spec["claimRef"]), next(nodes, "")


def workload(about: Object) -> str:
    """The pod's controller, or else the pod. A Deployment adds a hash to its ReplicaSets' names."""
    owners = (one["name"] for one in about.get("ownerReferences", ()) if one.get("controller"))
    template = about.get("labels", {}).get("pod-template-hash", "")
    return f"{about['namespace']}/{next(owners, about['name']).removesuffix(f'-{template}')}"


def main(
    kubeconfig: str, storage_class: str, nodes: str, reason: str, seconds: str, *requests: str
) -> None:
    """A PVC that no pod uses is named itself."""
    print_answers(kubeconfig, seconds, *requests)  # first, because the list of pods may be long
    print_counts(kubeconfig, nodes.split(), reason)
    claims = dict(places(print_storage(kubeconfig)["volumes"], storage_class))
    users: dict[str, list[str]] = {}
    for pod in get_pages(connection(kubeconfig), PODS)["items"] if claims else ():
        about = pod["metadata"]
        for volume in pod["spec"].get("volumes", ()):
            if claim := volume.get("persistentVolumeClaim", {}).get("claimName"):
                users.setdefault(f"{about['namespace']}/{claim}", []).append(workload(about))
    tied: dict[str, list[str]] = {}
    for claim, node in claims.items():
        tied.setdefault(node, []).extend(users.get(claim, [f"{claim} (PVC)"]))
    print(f"@@ask tied\n{json.dumps(tied)}\n@@answer 0")
