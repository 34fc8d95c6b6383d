"""What the owner can do about a node that is off, and which applications must wait for it."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from deploys.fencing.programs.taint import KEY
from facts.kubernetes.nodes import Node, NodeList
from homelab.hints import hint
from homelab.site import Site, derived, power_switches
from homelab_tools.ssh import UNREACHED
from homelab_tools.status.read import Seen
from homelab_tools.wording import few


def is_fenced(node: Node) -> bool:
    return any(taint.key == KEY for taint in node.taints)


def advice(site: Site, seen: Mapping[str, Seen], nodes: NodeList | None) -> Iterator[str]:
    """Nothing without the API, because then no pod can move."""
    yield from _unverified(site, seen)
    tied = next((one.tied for one in seen.values() if one.tied is not None), None)
    for name in (machine.name for machine in derived.nodes(site)):
        node = nodes.node(name) if nodes else None
        if node is None or not (UNREACHED.search(seen[name].silent) or is_fenced(node)):
            continue
        if is_fenced(node) and node.awaits_restart and node.ready and not seen[name].silent:
            yield (
                f"{name} was fenced with a Ceph block volume, which may still be mounted there. "
                "Switch it off and on, and it gets pods again."
            )
        elif is_fenced(node):
            yield f"{name} is fenced, and gets pods again when it is back."
        else:
            yield f"If {name} is off, move its pods to other nodes: {hint('fence', name)}"
        if tied is None:
            yield f"The API has not said which local-path volumes are on {name}."
        elif waiting := sorted({*tied.get(name, ())}):
            yield f"Applications with a local-path volume wait for {name}: {few(waiting, 8)}"


def _unverified(site: Site, seen: Mapping[str, Seen]) -> Iterator[str]:
    read = next((one.verified for one in seen.values() if one.verified is not None), None)
    declared = [machine for machine in site.machines if machine.power and read is not None]
    if names := [m.name for m in declared if (read or {}).get(m.name) != power_switches.digest(m)]:
        drill = hint("drill", "plug", "--switch", "--machine", names[0])
        yield f"No automatic fencing for {few(names)} until each switch is verified: {drill}"
