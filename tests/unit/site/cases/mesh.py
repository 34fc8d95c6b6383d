"""Errors in a site's own part of a mesh. test_site_peers.py compares two sites."""

from __future__ import annotations

from homelab.site import Mesh
from tests.unit.site.cases.case import BALANCERS, MACHINES, ON_MACHINES, Case

MESH = {"mesh": Mesh(id=1, peers=("west.py",))}
MIXED = (*MACHINES, BALANCERS[0].replace(roles=("balancer", "worker")), BALANCERS[1])
APART = {**ON_MACHINES, "machines": MIXED, "kubernetes.kube_proxy": False}

CASES: list[Case] = [
    *(("mesh-identity", "mesh.id", {"mesh": Mesh(id=number)}) for number in (0, 256)),
    *(("mesh-identity", "name", {"name": name, **MESH}) for name in ("default", "a" * 33)),
    ("mesh-peers", "mesh.peers[1]", {"mesh": Mesh(id=1, peers=("west.py", "west.py"))}),
    (
        "mesh-during-migration",
        "network.old_pod_cidr",
        {"network.old_pod_cidr": "10.243.0.0/16", **MESH},
    ),
    ("mesh-node-port", "ingress.http_node_port", {"ingress.http_node_port": 32379, **MESH}),
    ("mesh-node-port", "ingress.dmz", {**APART, **MESH}),
]
