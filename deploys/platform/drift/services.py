"""Undeclared Services that can be reached from outside of the cluster."""

from __future__ import annotations

from collections.abc import Iterator

from deploys.platform.drift.ownership import ownership
from facts.view import View
from homelab.drift.finding import CLUSTER, Finding
from homelab.site import derived
from homelab.site.model import Site
from homelab.site.ports import MESH_NODE_PORT

MESH = "kube-system/clustermesh-apiserver"


def cluster_findings(view: View) -> Iterator[Finding]:
    """Undeclared node ports, and Services with an address that nodes need.

    Kubernetes gives node ports to each LoadBalancer, so a range for these declares them too.
    """
    services = view.cluster_fact(lambda facts: facts.services.services if facts.services else None)
    ingress, owners = view.site.ingress, _addresses(view.site)
    ports = {ingress.http_node_port, ingress.https_node_port} if ingress else set()
    owned = ownership(view)
    for service in services or ():
        name = f"{service.namespace}/{service.name}"
        declared = owned.in_git(service.namespace, f"Service/{service.name}", service.owner) or (
            service.type == "LoadBalancer"
            and (view.site.network.load_balancer_range or view.site.network.external_ranges)
            and service.namespace not in owned.shared
        )
        own = {MESH_NODE_PORT} if name == MESH and derived.has_peers(view.site) else set()
        others = [str(port) for port in service.node_ports if port not in ports | own]
        if others and not declared:
            yield Finding("service.node-port", CLUSTER, name, "no node port",
                          f"port {', '.join(others)} on every node", "undeclared")  # fmt: skip
        for address in service.external:
            if address in owners:
                yield Finding("service.shadows", CLUSTER, name, f"{owners[address]} at {address}",
                              f"nodes send {address} to this Service", "undeclared")  # fmt: skip


def _addresses(site: Site) -> dict[str, str]:
    """Addresses that nodes need, each with its owner."""
    servers = dict.fromkeys(site.network.dns, "a DNS server")
    servers |= dict.fromkeys(site.network.ntp, "a time server")
    machines = {machine.address: machine.name for machine in site.machines}
    return {**servers, site.network.gateway: "the gateway", **machines, site.api.vip: "the API"}
