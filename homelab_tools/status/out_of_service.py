"""Count the pods that the failover service has made unready. It runs on a control plane.

Only the declared nodes' names and numbers leave it, so nothing that a pod's author has written.
"""

import json
from collections.abc import Callable, Sequence
from typing import Any

from facts.kubernetes.api_get import FAILURES, connection, describe_error, get_pages

SLICES = "/apis/discovery.k8s.io/v1/endpointslices?limit=200"
PODS = "/api/v1/pods?limit=200&fieldSelector=spec.nodeName="


def count(items: Callable[[str], list[Any]], nodes: Sequence[str], reason: str) -> dict[str, int]:
    """Return their number by node. ``items`` reads a list from the API.

    The list of all pods is long, and no field selector knows conditions. Such a pod is an unready
    endpoint too, so only the pods of nodes with one are read.
    """
    endpoints = (endpoint for one in items(SLICES) for endpoint in one.get("endpoints") or ())
    unready = {
        e.get("nodeName") for e in endpoints if e.get("conditions", {}).get("ready") is False
    }
    counts = {
        node: sum(_is_out(pod, reason) for pod in items(PODS + node))
        for node in nodes
        if node in unready
    }
    return {node: pods for node, pods in counts.items() if pods}


def _is_out(pod: dict[str, Any], reason: str) -> bool:
    conditions = pod.get("status", {}).get("conditions", ())
    wanted = ("Ready", "False", reason)
    return any((one["type"], one["status"], one.get("reason")) == wanted for one in conditions)


def print_counts(kubeconfig: str, nodes: Sequence[str], reason: str) -> None:
    """Print the answer for :func:`facts.questions.answers`."""
    text, code, failure = "", 0, ""
    try:
        link = connection(kubeconfig)
        text = json.dumps(count(lambda path: get_pages(link, path)["items"], nodes, reason))
    except FAILURES as error:
        code, failure = 1, describe_error(error, None)
    print(f"@@ask out_of_service\n{text}\n@@answer {code} {failure}", flush=True)
