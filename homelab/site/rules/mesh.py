"""The cluster mesh, as far as one site can tell. ``homelab/site/peers.py`` compares the sites."""

from __future__ import annotations

from collections.abc import Iterator

from homelab.site import derived
from homelab.site.fault import Fault
from homelab.site.model import Site
from homelab.site.ports import MESH_NODE_PORT, node_ports_on_wire
from homelab.site.rules.cilium import CLUSTER_NAME
from homelab.site.rules.rule import items, repeated_keys, rule

IDS = range(1, 256)  # https://docs.cilium.io/en/stable/network/clustermesh/setup/


@rule
def mesh_identity(site: Site) -> Iterator[Fault]:
    """A cluster in a mesh has an id and a name that Cilium accepts."""
    if site.mesh is None:
        return
    if site.name == "default" or not CLUSTER_NAME.fullmatch(site.name):
        fix = 'use up to 32 lowercase letters, digits and inner dashes, but not "default"'
        yield Fault("name", site.name, "is no name for a cluster in a mesh", fix)
    if site.mesh.id not in IDS:
        fix = f"choose one from {IDS[0]} to {IDS[-1]} that no other cluster has"
        yield Fault("mesh.id", site.mesh.id, "is no id for Cilium", fix)


@rule
def mesh_peers(site: Site) -> Iterator[Fault]:
    """Each peer is named once."""
    named = items("mesh.peers", site.mesh.peers if site.mesh else ())
    for path, first, file in repeated_keys((path, file, file) for path, file in named):
        yield Fault(path, file, f"is the same as {first}", "remove it")


@rule
def mesh_during_migration(site: Site) -> Iterator[Fault]:
    """Only Cilium connects the pods of a cluster in a mesh."""
    if site.mesh and site.network.old_pod_cidr:
        problem = "does not go with a mesh"
        fix = "add mesh after the migration"
        yield Fault("network.old_pod_cidr", site.network.old_pod_cidr, problem, fix)


@rule
def mesh_node_port(site: Site) -> Iterator[Fault]:
    """The balancers can reach the mesh's node port, and the internet can't."""
    if not derived.has_peers(site) or site.ingress is None:
        return
    for field in ("http_node_port", "https_node_port"):
        if getattr(site.ingress, field) == MESH_NODE_PORT:
            problem = "is the node port of the mesh"
            yield Fault(f"ingress.{field}", MESH_NODE_PORT, problem, "choose another one")
    if node_ports_on_wire(site) and any(map(derived.is_node, derived.dmz_hosts(site))):
        problem = "would open all node ports to the internet: the mesh's balancers need them"
        yield Fault("ingress.dmz", site.ingress.dmz, problem, "name a balancer that is no worker")
