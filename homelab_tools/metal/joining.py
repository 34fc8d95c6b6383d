"""Propose machines for a site that exists."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from ipaddress import IPv4Address

from homelab.site import Site, check
from homelab_tools.init import answers
from homelab_tools.init.dialogue import Proposer
from homelab_tools.init.propose import Proposal, Wishes
from homelab_tools.metal.discover import Found, with_disks


def joining(site: Site, proposer: Proposer, found: Sequence[Found], wishes: Wishes) -> Proposal:
    """Its site has only the new machines, as workers. Its notes have what `check` would say."""
    network, vip = site.network, IPv4Address(site.api.vip)
    proposer.in_use = frozenset(IPv4Address(machine.address) for machine in site.machines)
    if site.switch:
        proposer.in_use |= {IPv4Address(site.switch.address)}
    for services in filter(None, (network.load_balancer_range, *network.external_ranges)):
        proposer.in_use |= {*answers.wish("load_balancer_range", services).each()}
    proposer.in_use |= {vip}
    # No note about etcd's disk: the proposer takes the first boxes for control planes.
    proposer.boxes = [replace(box, spinning_disk=False) for box in proposer.boxes]
    dhcp = answers.wish("dhcp_range", network.dhcp_range) if network.dhcp_range else None
    known = {"gateway": IPv4Address(network.gateway), "dhcp_range": wishes.dhcp_range or dhcp}
    proposal = with_disks(proposer(replace(wishes, **known)), found)  # type: ignore[arg-type]
    bond = network.bonds[0].name if network.bonds else None
    machines = tuple(
        machine.replace(
            roles=("worker",),
            nics=tuple(nic.replace(bond=nic.bond and bond) for nic in machine.nics),
        )
        for machine in proposal.site.machines
    )
    notes = [note for note in proposal.notes if note not in proposal.of_site]
    faults = check(site.replace(machines=(*site.machines, *machines)), "")
    notes += [f"To correct{fault}" for fault in faults]
    return replace(proposal, site=proposal.site.replace(machines=machines), notes=tuple(notes))
