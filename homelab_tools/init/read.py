"""Read a machine over SSH as Debian's installer leaves it: without root, sudo or Python."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator, Mapping
from ipaddress import IPv4Address, IPv4Interface, IPv4Network
from typing import Any, get_args

from facts.preflight.survey import CLAIM
from facts.questions import Answer, answers, questions
from homelab import shell
from homelab.site.model import Architecture
from homelab.site.rules import text
from homelab_tools import ssh
from homelab_tools.init import InitError
from homelab_tools.init.found import Box, Port, PortKind

Item = Mapping[str, Any]  # of ip's JSON
SECONDS = 120
PATH = 'PATH="$PATH:/usr/sbin:/sbin"\n'
NEEDED = {
    "name": "uname -n",
    "user": "id -un",
    "connection": 'echo "$SSH_CONNECTION"',
    "links": "ip -j -d address show",
    "routes": "ip -j -4 route show table all",  # VPNs have tables of their own
    "neighbours": "ip -j -4 neighbour show",
    "ports": shell.script("homelab_tools/init/ports.sh"),
}
OPTIONAL = {
    # Those in /run have the servers behind a local stub: systemd-resolved, NetworkManager, dnsmasq.
    "dns": "grep -h ^nameserver /etc/resolv.conf /run/systemd/resolve/resolv.conf "
    "/run/NetworkManager/no-stub-resolv.conf /run/dnsmasq/resolv.conf",
    # What a VPN keeps of the file that it has replaced.
    "dns_before": "grep -h ^nameserver /etc/resolv.pre-tailscale-backup.conf "
    "/etc/resolv.conf.original.netbird /etc/resolv.conf.mullvadbackup",
    "architecture": "dpkg --print-architecture",
    "vm": "systemd-detect-virt --vm",
    "disk": 'lsblk -ndo ROTA "$(findmnt -nvo SOURCE -T /var/lib)"',
    "cluster": f"[ -e {CLAIM} ] || [ -e /etc/kubernetes/kubelet.conf ]",
    "sudo": '[ "$(id -u)" = 0 ] || sudo -kn sh -c true',
}
MALFORMED = (ValueError, LookupError, TypeError, AttributeError, RecursionError)


def ask(login: ssh.Login) -> ssh.Reply:
    return ssh.run(login, PATH + questions(NEEDED | OPTIONAL, 30), SECONDS, as_root=False)


def parse(output: str) -> Box:
    """The answer to :func:`ask`."""
    try:
        said = answers(output.split("\n"))
        for name in NEEDED:
            if failure := said[name].failure:
                raise InitError(f"its {name} can't be read ({failure}). Does it run Debian?")
        return _box(said)
    except MALFORMED as error:
        raise InitError(f"its answer can't be read ({error!r}). Does it run Debian?") from None


def in_use(login: ssh.Login, addresses: Iterable[IPv4Address]) -> frozenset[IPv4Address] | None:
    """The machine's neighbours, after it has looked for ``addresses``; None without an answer.

    A datagram to the discard port makes the kernel ask by ARP, which also a device with a firewall
    answers. Its second try follows after a second.
    """
    words = " ".join(map(str, addresses))
    send = f"bash --norc -c 'for a in {words}; do echo >/dev/udp/$a/9; done; sleep 1.2'"
    reply = ssh.run(login, f"{PATH}{send} && {NEEDED['neighbours']}", SECONDS, as_root=False)
    try:
        return _neighbours(json.loads(reply.output))
    except MALFORMED:
        return None


def _box(said: Mapping[str, Answer]) -> Box:
    client, _, server, port = said["connection"].output.split()
    links = {link["ifname"]: link for link in said["links"].json() if link}
    hardware = {w[0]: w[1:] for w in map(str.split, said["ports"].output.split("\n")) if w}
    routes = sorted(said["routes"].json(), key=lambda route: route.get("metric", 0))
    routes = [route for route in routes if route.get("type") not in ("local", "broadcast")]
    main = [route for route in routes if "table" not in route]
    defaults = [route for route in main if route["dst"] == "default" and "gateway" in route]
    gateways = [IPv4Address(route["gateway"]) for route in defaults]

    def rank(link: Item, entry: Item) -> tuple[bool, ...]:
        """The login may have come by Wi-Fi, a VPN or IPv6."""
        kinds = {hardware.get(one["ifname"], [""])[0] for one in _stack(link, links)}
        routed = any(gateway in _interface(entry).network for gateway in gateways)
        is_tunnel = link.get("link_type") != "ether" or _kind(link) == "tun"
        return bool(kinds & {"wired", "USB"}), not is_tunnel, entry["local"] == server, routed

    own = [(link, entry) for link in links.values() for entry in _addresses(link)]
    usable = [pair for pair in own if pair[1]["prefixlen"] < 32]  # not a VIP
    if not usable:
        raise InitError("it has no IPv4 address in a subnet. Give it one")
    top, entry = max(usable, key=lambda pair: rank(*pair))
    address, stack = _interface(entry), list(_stack(top, links))
    details = {_kind(link): link.get("linkinfo", {}).get("info_data", {}) for link in stack}
    addresses = {_interface(one).ip for _, one in own}
    servers, before = _servers(said["dns"]), _servers(said["dns_before"])

    def is_local(one: IPv4Address) -> bool:
        if one in addresses or one in address.network:
            return one in addresses
        is_of_vpn = bool(before) and one not in before and not one.is_global
        return is_of_vpn or _leaves_elsewhere(one, routes, top["ifname"])

    if not servers or any(map(is_local, servers)):
        servers += before
    is_vm = said["vm"].output not in ("", "none") or "virtio_net" in said["ports"].output.split()
    return Box(
        host_name=said["name"].output,
        address=address,
        leased=bool(entry.get("dynamic")),
        gateway=next((gateway for gateway in gateways if gateway in address.network), None),
        dns=tuple(one for one in servers if not is_local(one)),
        ports=tuple(
            _port(link, hardware[name], link in stack, _has_other_use(link, links, address.network))
            for name, link in links.items()
            if name in hardware and link["link_type"] == "ether"
        ),
        bond_mode=str(details["bond"]["mode"]) if "bond" in details else None,
        vlan=int(details["vlan"]["id"]) if "vlan" in details else None,
        bridge=next((str(link["ifname"]) for link in stack if _kind(link) == "bridge"), None),
        mtu=int(top["mtu"]),
        networks=tuple(IPv4Network(r["dst"], False) for r in routes if r["dst"] != "default"),
        neighbours=_neighbours(said["neighbours"].json()) | addresses,
        controller=text.address(client),
        # A virtual disk says that it spins, whatever is behind it.
        spinning_disk=said["disk"].output.strip() == "1" and not is_vm,
        in_cluster=not said["cluster"].failure,
        ssh_user=said["user"].output,
        ssh_port=int(port),
        has_sudo=not said["sudo"].failure,
        local_dns=tuple(filter(is_local, servers)),
        is_vm=is_vm,
        other_login=server if text.address(server) not in (None, address.ip) else None,
        architecture=_architecture(said["architecture"]),
    )


def _architecture(answer: Answer) -> Architecture:
    """Without dpkg it is no Debian, which the preflight says."""
    found = answer.output.strip() or "amd64"
    architectures: tuple[Architecture, ...] = get_args(Architecture)
    for known in architectures:
        if found == known:
            return known
    raise InitError(f"its architecture is {found!r:.20}. Install Debian for amd64 or arm64")


def _servers(answer: Answer) -> list[IPv4Address]:
    found = map(text.address, re.findall(r"nameserver\s+([^\s#;]+)", answer.output))
    return list(filter(None, found))


def _leaves_elsewhere(server: IPv4Address, routes: Iterable[Item], uplink: str) -> bool:
    """Whether it is behind another interface: a VPN, or a bridge for containers. A public server
    needs no VPN that merely takes all traffic."""
    matching = [
        (network.prefixlen, "table" in route, route["dev"])
        for route in routes
        if server in (network := IPv4Network(route["dst"].replace("default", "0.0.0.0/0"), False))
        and "dev" in route
        and (network.prefixlen >= 8 or not server.is_global)
    ]
    return bool(matching) and max(matching, key=lambda one: one[:2])[2] != uplink


def _port(link: Item, hardware: list[str], uplink: bool, other_use: bool) -> Port:
    kind, speed, *driver = hardware
    # Legs have their bond's address. ip prints permaddr only where it differs.
    as_leg = link.get("linkinfo", {}).get("info_slave_data", {}).get("perm_hwaddr")
    return Port(
        name=link["ifname"],
        mac=str(link.get("permaddr") or as_leg or link["address"]),
        kind={known: known for known in get_args(PortKind)}[kind],
        uplink=uplink,
        other_use=other_use and not uplink,
        link="LOWER_UP" in link["flags"] if "UP" in link["flags"] else None,
        speed_mbps=int(speed) if int(speed) > 0 else None,
        driver=" ".join(driver),
    )


def _has_other_use(link: Item, links: Mapping[str, Item], subnet: IPv4Network) -> bool:
    elsewhere = any(_interface(entry).ip not in subnet for entry in _addresses(link))
    is_parent = any(other.get("link") == link["ifname"] for other in links.values())
    return elsewhere or is_parent or "master" in link


def _stack(link: Item, links: Mapping[str, Item]) -> Iterator[Item]:
    """The interface, and all that are below it."""
    yield link
    for other in links.values():
        is_parent = _kind(link) == "vlan" and link.get("link") == other["ifname"]
        if is_parent or other.get("master") == link["ifname"]:
            yield from _stack(other, links)


def _kind(link: Item) -> str:
    return str(link.get("linkinfo", {}).get("info_kind", ""))


def _addresses(link: Item) -> list[Item]:
    entries = link.get("addr_info", ())
    return [e for e in entries if (e.get("family"), e.get("scope")) == ("inet", "global")]


def _interface(entry: Item) -> IPv4Interface:
    return IPv4Interface((entry["local"], entry["prefixlen"]))


def _neighbours(items: Iterable[Item]) -> frozenset[IPv4Address]:
    return frozenset(IPv4Address(item["dst"]) for item in items if "lladdr" in item)
