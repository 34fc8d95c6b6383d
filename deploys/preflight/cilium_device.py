"""Cilium must know the interface that has a node's address."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator

from deploys.cilium.documents.cilium import values_tree
from deploys.preflight.view import Problem, View
from homelab.documents.ports import interface
from homelab.site import Site, derived
from homelab.site.rules.cilium import value_at

GUIDE = "docs/network/bonding.md#single-nics-offloads-and-vlans"


def cilium_device(view: View) -> Iterator[Problem]:
    """See isSelectedDevice in Cilium's pkg/datapath/linux/devices_controller.go."""
    site, nodes = view.site, derived.nodes(view.site)
    if not _needs_a_device(site) or view.machine not in nodes:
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
    is_bridge = port in (site.network.bridge, *view.survey.bridges)
    if listed := _listed(site):
        is_detected = value_at(site, "forceDeviceDetection") and not is_bridge
        if not (_selects(listed, port) or is_detected):
            yield view.problem(
                "Cilium's device",
                f"its address is on {port}, but Cilium uses only {json.dumps(listed)}",
                f'Put "{port}" first in "devices" in kubernetes.cilium_values.',
                fatal=False,  # the list may have one of the interface's alternative names
            )
    elif is_bridge:
        read = [node for node in nodes if node.name in view.all]
        names = {interface(site, node, view.all[node.name].traits_of(node)) for node in read}
        yield view.problem(
            "Cilium's device",
            f"its address is on the bridge {port}, which Cilium does not detect",
            f'Add to kubernetes.cilium_values: "devices": {json.dumps(sorted(names))}.',
            # A Cilium that runs with these settings already may have found another interface.
            fatal=view.is_new or (view.survey.kube_proxy and not site.kubernetes.kube_proxy),
        )


def _needs_a_device(site: Site) -> bool:
    """Without one, the agent exits: AreDevicesRequired in Cilium's pkg/option/config.go."""
    features = (value_at(site, f"{name}.enabled") for name in ("encryption", "hostFirewall"))
    return site.kubernetes.cni == "cilium" and (not site.kubernetes.kube_proxy or any(features))


def _listed(site: Site) -> list[str]:
    devices = value_at(site, "extraConfig.devices") or values_tree(site).get("devices") or ""
    parts = devices if isinstance(devices, list | tuple) else [devices]
    return [name for part in parts for name in re.findall(r"[^\s,]+", str(part))]


def _selects(listed: list[str], port: str) -> bool:
    """As DeviceFilter.Match in Cilium's pkg/datapath/tables/device.go."""
    for entry in listed:
        name = entry.removeprefix("!")
        if name == port or (name.endswith("+") and port.startswith(name.rstrip("+"))):
            return name == entry
    return False
