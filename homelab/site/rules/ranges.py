"""Ranges of addresses: the router's for DHCP, and those for Services."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from ipaddress import IPv4Address

from homelab.site.fault import Fault
from homelab.site.model import Site
from homelab.site.rules import text
from homelab.site.rules.addresses import places
from homelab.site.rules.rule import items, node_subnet, rule

FIELDS = ("dhcp_range", "load_balancer_range")
INSIDE = ("pod_cidr", "old_pod_cidr", "service_cidr")
ROUTER = "write the range that the router's own page shows"


@rule
def range_syntax(site: Site) -> Iterator[Fault]:
    """A range is its first address, a dash and its last address."""
    for field in FIELDS:
        given = getattr(site.network, field)
        if given is not None and text.address_range(given) is None:
            example = text.meant_range(given) or "192.168.0.200-192.168.0.239"
            is_routed = site.network.bgp and field == "load_balancer_range"
            if is_routed and (block := text.network(given)) and block.num_addresses > 2:
                example = f"{block[1]}-{block[-2]}"
            fix = f'write two addresses and a dash, like "{example}"'
            yield Fault(f"network.{field}", given, "is no range of IPv4 addresses", fix)
    for path, entry in items("network.external_ranges", site.network.external_ranges):
        if text.address_range(entry) is None:
            example = text.meant_range(entry) or "192.168.0.200-192.168.0.239"
            if block := text.network(entry) or text.network(f"{entry}/32"):  # as MetalLB has them
                example = f"{block[0]}-{block[-1]}"
            fix = f'write two addresses and a dash, like "{example}"'
            yield Fault(path, entry, "is no range of IPv4 addresses", fix)


@rule
def range_outside_subnet(site: Site) -> Iterator[Fault]:
    """A range is in the node subnet, because machines answer ARP for the addresses of Services.
    With BGP they do not: bgp.py."""
    subnet = node_subnet(site)
    for field in FIELDS[:1] if site.network.bgp else FIELDS:
        given = getattr(site.network, field)
        found = text.address_range(given or "")
        if subnet and found and not (found[0] > subnet[0] and found[1] < subnet[-1]):
            problem = f"is not inside of the node subnet {subnet}"
            fix = f"choose {subnet[1]} to {subnet[-2]}"
            if field == "load_balancer_range" and not (found[0] in subnet or found[1] in subnet):
                fix += ", or add bgp=Bgp() if your router has BGP"
            yield Fault(f"network.{field}", given, problem, fix)


@rule
def range_taken(site: Site) -> Iterator[Fault]:
    """A range for Services has no address of a machine, the VIP, the router or a server, and none
    that the router gives to others by DHCP. An external one also has none that the cluster assigns:
    the firewall would open the ClusterIPs in it."""
    network = site.network
    dhcp = "network.dhcp_range, so the router gives these addresses to others"
    taken = {dhcp: text.address_range(network.dhcp_range or "")}
    yield from _taken(site, "network.load_balancer_range", network.load_balancer_range, taken)
    taken["network.load_balancer_range"] = text.address_range(network.load_balancer_range or "")
    for field in INSIDE:
        if block := text.network(getattr(network, field) or ""):
            taken[f"network.{field}"] = block[0], block[-1]
    for path, given in items("network.external_ranges", network.external_ranges):
        yield from _taken(site, path, given, taken)


def _taken(
    site: Site,
    path: str,
    given: str | None,
    taken: Mapping[str, tuple[IPv4Address, IPv4Address] | None],
) -> Iterator[Fault]:
    """The first of the site's addresses, or else of the ranges ``taken``, that this range meets."""
    if not (found := text.address_range(given or "")):
        return
    first, last = found
    problems = [
        f"contains {place.path}, {place.address}"
        for place in places(site)
        if place.address and first <= place.address <= last
    ]
    problems += [
        f"overlaps {name}"
        for name, ends in taken.items()
        if ends and first <= ends[1] and ends[0] <= last
    ]
    if problems:
        yield Fault(path, given, problems[0], "choose free addresses")


@rule
def range_of_dhcp(site: Site) -> Iterator[Fault]:
    """The VIP is not in the router's range for DHCP. A machine may be: the router can reserve an
    address for one MAC address, but the VIP moves between several."""
    if is_in_dhcp_range(site, site.api.vip):
        problem = "is in network.dhcp_range, so the router may give it to others"
        yield Fault("api.vip", site.api.vip, problem, "choose an address outside of it")


def is_in_dhcp_range(site: Site, given: str) -> bool:
    found, address = text.address_range(site.network.dhcp_range or ""), text.address(given)
    return bool(found and address and found[0] <= address <= found[1])


@rule
def range_needs(site: Site) -> Iterator[Fault]:
    """Cilium announces the addresses of Services, but only in place of kube-proxy. The router's
    range must be known, because two devices with one address disturb each other."""
    given = site.network.load_balancer_range
    if given is None:
        return
    if site.kubernetes.kube_proxy:  # another rule reports kube_proxy=False without Cilium
        problem = "needs Cilium in place of kube-proxy"
        fix = (
            'write kubernetes.cni="cilium" and kube_proxy=False, or leave the range out; '
            f'for MetalLB or kube-vip, write external_ranges=("{given}",) in its place'
        ) + (", without bgp" if site.network.bgp else "")
        yield Fault("network.load_balancer_range", given, problem, fix)
    if site.network.dhcp_range is None and site.network.bgp is None:
        problem = "is needed, because load_balancer_range may overlap the router's range for DHCP"
        yield Fault("network.dhcp_range", None, problem, ROUTER)
