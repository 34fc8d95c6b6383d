"""Addresses: each is valid, makes sense in its place, and belongs to one thing."""

from __future__ import annotations

from collections.abc import Iterator
from ipaddress import IPv4Address, IPv4Network
from typing import Literal, NamedTuple

from homelab.site.derived import sftp_server
from homelab.site.fault import Fault
from homelab.site.model import Site
from homelab.site.rules import text
from homelab.site.rules.rule import (
    items,
    machines,
    node_subnet,
    once_for_site,
    repeated_keys,
    rule,
)

EXAMPLE = 'write four numbers from 0 to 255, like "192.168.0.11"'


class Place(NamedTuple):
    """A field with an address, or with a name in place of it.

    ``subnet``: it belongs to something in the node subnet. ``home``: to something that may be in
    another network at home. ``server``: all machines use it. ``target``: a bond's ARP target.
    ``outer``: the router's address on the internet. ``source``: machines download from it.
    ``power``: a power switch, which may be in another network at home, and serve several machines.
    """

    kind: Literal["subnet", "home", "server", "target", "outer", "source", "power"]
    path: str
    given: str
    fix: str  # if there is no better one
    may_be_name: bool = False

    @property
    def address(self) -> IPv4Address | None:
        return text.address(self.given)


@rule
def address_syntax(site: Site) -> Iterator[Fault]:
    """An address is one IPv4 address. Time servers and the router may have a DNS name instead."""
    for place in places(site):
        if place.address is not None or place.kind in ("source", "power"):  # these have own rules
            continue
        is_name = text.is_domain(place.given.lower()) and not text.looks_like_address(place.given)
        if not (place.may_be_name and is_name):
            problem = "is no IPv4 address"
            if text.is_ipv6(place.given):
                problem = "is IPv6: this toolkit is IPv4 only"
            meant = text.meant_address(place.given)
            fix = place.fix if place.kind == "home" else EXAMPLE
            fix = f'write "{meant}"' if meant else fix
            if place.kind in ("subnet", "target") and node_subnet(site):
                fix = _find_fix(site, place)
            own, subnet = text.network(place.given), node_subnet(site)
            if own and subnet and own.prefixlen != subnet.prefixlen and own.overlaps(subnet):
                problem = f"has the prefix /{own.prefixlen}, but network.subnet is {subnet}"
            elif place.may_be_name and not text.looks_like_address(place.given):
                problem = "is no DNS name and no IPv4 address"
                fix = text.suggest_domain(place.given) or 'write it like "home.example.org"'
            yield Fault(place.path, place.given, problem, fix)


@rule
def address_special(site: Site) -> Iterator[Fault]:
    """An address is one that a machine can have (RFC 1122, RFC 6890)."""
    declared, subnet = text.network(getattr(site.network, "subnet", "")), node_subnet(site)
    for place in places(site):
        address, what = place.address, ""
        if address is None:
            continue
        if declared and address in declared:  # if the subnet is special, cidr-special reports it
            if subnet and address in (subnet.network_address, subnet.broadcast_address):
                what = f"the network or broadcast address of {subnet}"
        elif address.is_loopback and place.path != "switch.address":  # may be an SSH tunnel there
            what = "each machine's own address"
        elif address.is_link_local or address.is_multicast or address.is_reserved:
            what = "a link-local, multicast or reserved address"
        elif address.is_unspecified:
            what = "no address"
        if what:
            yield Fault(place.path, place.given, f"is {what}", _find_fix(site, place))


@rule
def address_outside_subnet(site: Site) -> Iterator[Fault]:
    """Machines, VIP, gateway and ARP targets are in the node subnet, because ARP, VRRP and the
    routes to pods need this."""
    subnet = node_subnet(site)
    for place in places(site):
        is_near = place.kind in ("subnet", "target")
        if subnet and is_near and place.address and place.address not in subnet:
            problem = f"is outside the node subnet {subnet}"
            fix = _find_fix(site, place)
            if _is_in_second_subnet(site, place, subnet):
                problem += ", and a cluster can't span subnets"
                free = _find_meant(site, place)
                there = f'write its address there, like "{free}"' if free else fix
                fix = f"connect the machine to that subnet, and {there}"
            yield Fault(place.path, place.given, problem, fix)


def _is_in_second_subnet(site: Site, place: Place, subnet: IPv4Network) -> bool:
    """Return whether a machine may really be there, apart from others, and it is no typo."""
    own = [one for one in places(site) if one.kind == "subnet" and one.path.startswith("machines")]
    return (
        place in own
        and bool(place.address and place.address.is_private)
        and any(one.address and one.address in subnet for one in own)
        and _find_meant(site, place) not in {*text.swapped_neighbours(place.given)}
    )


@rule
def address_in_cluster(site: Site) -> Iterator[Fault]:
    """A server is not in the cluster's own networks, because machines need it before the cluster
    works."""
    subnet = node_subnet(site)
    for place in places(site):
        if place.address is None or (subnet and place.address in subnet):
            continue  # a range that overlaps the subnet is reported by cidr-overlap
        for field in ("service_cidr", "pod_cidr"):
            network = text.network(getattr(site.network, field))
            if network and place.address in network:
                problem = f"is in network.{field}: the cluster's own "
                problem += "DNS" if place.path.startswith("network.dns") else "servers"
                problem += " can't serve the machines on which it runs"
                yield Fault(place.path, place.given, problem, place.fix)


@rule
def address_public(site: Site) -> Iterator[Fault]:
    """Only servers and the router have public addresses, and a server none that differs from the
    node subnet only by two exchanged digits or numbers. The router's address is a public one."""
    subnet = node_subnet(site)
    for place in places(site):
        if place.address is None or subnet is None or place.kind in ("subnet", "target"):
            continue
        is_public = place.address.is_global and place.address not in subnet
        is_at_home = place.kind in ("home", "power")
        is_wrong = is_at_home or (place.kind == "server" and _find_meant(site, place))
        if place.kind == "outer" and not is_public:
            problem = "is no public address, so the internet can't reach it"
            yield Fault(place.path, place.given, problem, place.fix)
        elif is_public and is_wrong:
            problem = "is a public address, probably by mistake"
            yield Fault(place.path, place.given, problem, _find_fix(site, place))


@rule
def address_taken(site: Site) -> Iterator[Fault]:
    """Each machine, the VIP, the gateway and the switch have addresses of their own. A name server
    or time server is no machine of the site, because that machine would ask itself."""
    owners: dict[IPv4Address, str] = {}
    names = {machine.name: f"{path}.name" for path, machine in machines(site, "name")}
    for place in places(site):
        if place.kind == "server":
            owner = owners.get(place.address) if place.address else names.get(place.given.lower())
            if owner and owner.startswith(("machines", "api")) and "first" not in owner:
                problem = f"is {owner} too, and machines can't ask themselves"
                fix = f"{place.fix}, or correct the VIP" if owner == "api.vip" else place.fix
                yield Fault(place.path, place.given, problem, fix)
        elif place.kind == "source" and place.address and owners.get(place.address) == "api.vip":
            problem = "is api.vip too, which no machine has before the cluster works"
            yield Fault(place.path, place.given, problem, place.fix)
        elif place.address and place.kind in ("subnet", "home"):
            owner = owners.setdefault(place.address, place.path)
            # the router may give the machine its declared address by DHCP
            if owner not in (place.path, place.path.replace("first_address", "address")):
                fix = _find_fix(site, place)
                fix += ", or correct the gateway" if owner == "network.gateway" else ""
                yield Fault(place.path, place.given, f"is {owner} too", fix)


@rule
def entry_repeated(site: Site) -> Iterator[Fault]:
    """A server or a network is named once in a list, because a repeated one adds nothing."""
    network = site.network
    lists = [(f"network.{f}", getattr(network, f, ())) for f in ("dns", "ntp", "admin_cidrs")]
    bonds = items("network.bonds", network.bonds)
    lists += [(f"{path}.arp_targets", bond.arp_targets) for path, bond in bonds]
    for path, values in lists:
        named = ((at, value.lower(), value) for at, value in items(path, values))
        for at, first, value in repeated_keys(named):
            yield Fault(at, value, f"is {first} too", "name each once")


@once_for_site
def places(site: Site) -> tuple[Place, ...]:
    """All fields with an address. Of two things with the same address, the first one keeps it."""
    return tuple(_find_places(site))


def _find_places(site: Site) -> Iterator[Place]:
    network, switch, ingress = site.network, site.switch, site.ingress
    if hasattr(network, "gateway"):
        yield Place("subnet", "network.gateway", network.gateway, "write the router's address")
    for path, machine in machines(site, "address"):
        yield Place("subnet", f"{path}.address", machine.address, "")
    if hasattr(site.api, "vip"):
        yield Place("subnet", "api.vip", site.api.vip, "")
    if switch is not None and hasattr(switch, "address"):
        yield Place("home", "switch.address", switch.address, "write the switch's own address")
    for path, machine in machines(site):
        if machine.first_address is not None:
            fix = "write the address that the machine has now, e.g. from DHCP"
            yield Place("home", f"{path}.first_address", machine.first_address, fix)
        if machine.power and hasattr(machine.power, "address"):
            fix = "write the power switch's own address"
            yield Place("power", f"{path}.power.address", machine.power.address, fix)
    outside = "name a server outside of the cluster, e.g. the router"
    for field in ("dns", "ntp"):
        for path, server in items(f"network.{field}", getattr(network, field, ())):
            yield Place("server", path, server, outside, may_be_name=field == "ntp")
    for path, bond in items("network.bonds", network.bonds):
        for at, target in items(f"{path}.arp_targets", bond.arp_targets):
            yield Place("target", at, target, "name the gateway, or another machine")
    if ingress is not None and ingress.router is not None:
        fix = "write the router's public name or address, or leave it out"
        yield Place("outer", "ingress.router", ingress.router, fix, may_be_name=True)
    sources = {"kubernetes.image_repository": site.kubernetes.image_repository}
    if site.artefacts.source == "mirror":
        sources["artefacts.base"] = site.artefacts.base
    for field in ("repository", "volumes_repository"):
        if server := sftp_server(getattr(site.backup, field, None) or ""):
            sources[f"backup.{field}"] = server["host"]
    for path, url in sources.items():
        if url is not None:
            yield Place("source", path, text.host(url), outside, may_be_name=True)


def _find_fix(site: Site, place: Place) -> str:
    """The address that was probably meant; else where a free one is, or the place's own fix."""
    if meant := _find_meant(site, place):
        return f'did you mean "{meant}"?'
    subnet = node_subnet(site)
    if place.fix or subnet is None:
        return place.fix or "fix network.subnet"
    taken = _taken(site)
    numbers = range(int(subnet.network_address) + 1, int(subnet.broadcast_address))
    first = next((number for number in numbers if number not in taken), None)
    last = next((number for number in reversed(numbers) if number not in taken), None)
    if first is None or last is None:
        return "fix network.subnet, which has no free address"
    return f"choose a free address from {IPv4Address(first)} to {IPv4Address(last)}"


def _find_meant(site: Site, place: Place) -> str | None:
    """The address in the node subnet from which the given one differs only by signs, by two
    exchanged digits or numbers, or (if it must be in the subnet) by the subnet's part."""
    subnet = node_subnet(site)
    if subnet is None or (place.address and place.address in subnet):
        return None
    taken = {int(subnet.network_address), int(subnet.broadcast_address)}
    if not place.fix:  # a machine or the VIP, which need a free address
        taken |= _taken(site)
    likely = [text.meant_address(place.given) or "", *text.swapped_neighbours(place.given)]
    if place.address and place.kind in ("subnet", "target"):
        host = int(place.address) & int(subnet.hostmask)
        likely.append(str(IPv4Address(int(subnet.network_address) + host)))
    addresses = (address for meant in likely if (address := text.address(meant)))
    return next((str(a) for a in addresses if a in subnet and int(a) not in taken), None)


@once_for_site
def _taken(site: Site) -> set[int]:
    kinds = ("subnet", "home", "server", "power")
    return {int(p.address) for p in places(site) if p.address and p.kind in kinds}
