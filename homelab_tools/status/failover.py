"""Which nodes' pods the failover service has taken out of their Services."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from homelab.site import Site, derived
from homelab_tools.ssh import UNREACHED
from homelab_tools.status.read import Seen


def counts(seen: Mapping[str, Seen]) -> Mapping[str, int] | None:
    """Return the number of such pods by node, or None if the API has not answered."""
    return next((s.out_of_service for s in seen.values() if s.out_of_service is not None), None)


def advice(site: Site, seen: Mapping[str, Seen]) -> Iterator[str]:
    """Name each such node. A missing answer is worth a line only while a node is silent."""
    found = counts(seen)
    for name, pods in (found or {}).items():
        subject = "1 pod is" if pods == 1 else f"{pods} pods are"
        yield f"{name} fell silent, so {subject} out of service until its kubelet reports again."
    is_silent = any(UNREACHED.search(seen[node.name].silent) for node in derived.nodes(site))
    has_api = any(one.nodes and one.nodes.nodes is not None for one in seen.values())
    if found is None and is_silent and has_api and site.kubernetes.fast_failover:
        yield "The API has not said whether a silent node's pods are out of service."
