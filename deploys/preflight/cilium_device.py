"""Cilium must know the interface that has a node's address."""

from __future__ import annotations

import json
from collections.abc import Iterator

from deploys.cilium.documents.cilium import values_tree
from deploys.preflight.view import Problem, View
from homelab.documents.ports import interface
from homelab.site import derived

GUIDE = "docs/network/bonding.md#single-nics-offloads-and-vlans"


def cilium_device(view: View) -> Iterator[Problem]:
    """See isSelectedDevice in Cilium's pkg/datapath/linux/devices_controller.go."""
    site, nodes = view.site, derived.nodes(view.site)
    if site.kubernetes.cni != "cilium" or site.kubernetes.kube_proxy or view.machine not in nodes:
        return
    port = interface(site, view.machine, view.survey.traits_of(view.machine))
    present = view.survey.addresses.get(view.machine.address, port)
    # On a plain NIC, Cilium has no list of devices, and follows the address except onto a bridge.
    stays_behind = present in view.survey.below or port == site.network.bridge
    if present != port and stays_behind and not view.is_new:
        yield view.problem(
            "Cilium's device",
            f"its address moves from {present} to {port}",
            f"Pods may lose the LAN until a full deploy has updated Cilium: {GUIDE}.",
            fatal=False,
        )
    values = values_tree(site)
    is_named = values.get("devices") or "devices" in (values.get("extraConfig") or {})
    if port in (site.network.bridge, *view.survey.bridges) and not is_named:
        read = [node for node in nodes if node.name in view.all]
        names = {interface(site, node, view.all[node.name].traits_of(node)) for node in read}
        yield view.problem(
            "Cilium's device",
            f"its address is on the bridge {port}, which Cilium does not detect",
            f'Add to kubernetes.cilium_values: "devices": {json.dumps(sorted(names))}.',
            fatal=view.is_new,  # a member's Cilium may have found another interface
        )
