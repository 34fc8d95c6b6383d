"""``python -m homelab_tools.router INVENTORY``: print the settings for the consumer router.

Such a router (e.g. ipTIME) has no API, so they are set by hand. ``--probe`` scans the router's
outer address and reports the open ports; run it from outside. Exit codes: 0 as declared; 2 not.
"""

from __future__ import annotations

import json
import socket
import sys
from argparse import Namespace
from collections.abc import Sequence
from ipaddress import ip_address, ip_network

from deploys.bgp.documents import frr_conf
from homelab.hints import hint
from homelab.site import Site, SiteError, derived, load_site
from homelab.site.early import print_faults
from homelab.site.ports import Port, ports
from homelab_tools import exits, options
from homelab_tools.probe.scan import open_ports


def open_to_world(site: Site) -> dict[int, str]:
    """The TCP ports that must be open at the router's outer address, with their services."""
    if site.ingress is None:
        return {}
    first, *others = _of_dmz_hosts(site)
    found = {n: service for n, service in first.items() if all(n in other for other in others)}
    return dict(sorted((found | {derived.balanced_port(site): "the API, on the VIP"}).items()))


def _of_dmz_hosts(site: Site) -> list[dict[int, str]]:
    """The open ports of each. One that only some of them open comes and goes with the VIP."""
    return [
        {n: p.service for p in _tcp(site, machine.name) if "world" in p.sources for n in p.span}
        for machine in derived.dmz_hosts(site)
    ]


def closed_to_world(site: Site) -> dict[int, str]:
    """The machines' TCP ports that must be closed at the router's outer address, with their
    services. Of the node ports: the first, the last, and those that the site uses."""
    found: dict[int, str] = {}
    for machine in site.machines:
        for port in _tcp(site, machine.name):
            found |= dict.fromkeys(port.span, port.service)
    if site.ingress:
        used = (site.ingress.http_node_port, site.ingress.https_node_port)
        found |= dict.fromkeys(used, "node ports")
    allowed = set(open_to_world(site)).union(*_of_dmz_hosts(site))
    return {n: found[n] for n in sorted(found.keys() - allowed)}


def _tcp(site: Site, name: str) -> list[Port]:
    return [port for port in ports(site, derived.machine(site, name)) if port.protocol == "tcp"]


def page(site: Site) -> str:
    """The instructions for the router, in Markdown."""
    vip, number = site.api.vip, derived.balanced_port(site)
    lines = [f"# The router of {site.name}", "", "## To set", ""]
    if site.ingress is None:
        lines += ["- No DMZ host and no forwarded port: the inventory declares no `ingress`."]
    elif derived.dmz_moves(site):
        lines += [
            f'- DMZ host ("exposed host"): `{vip}` (the VIP). It answers '
            f"{_listed(open_to_world(site), set())}; the firewall of its holder drops all else.",
            "- Enter it as an address, and reserve no MAC address for it: that changes when the "
            "VIP moves. If the router only lets you choose a device, declare "
            f'`Ingress(dmz="{derived.balancers(site)[0].name}")`.',
        ]
    else:
        (dmz,) = derived.dmz_hosts(site)
        lines += [
            f'- DMZ host ("exposed host"): `{dmz.address}` ({dmz.name}). It answers '
            f"{_listed(open_to_world(site), {number})}; its firewall drops all else.",
            f"- One forwarded port: outer TCP `{number}` to `{vip}`, port `{number}` (the VIP).",
        ]
    own = None if site.network.bgp else site.network.load_balancer_range
    services = filter(None, (own, *site.network.external_ranges))
    machines = [f"`{m.address}` ({m.name})" for m in site.machines]
    lines += [
        f"- DHCP: a range without the VIP `{vip}` and without the machines: {', '.join(machines)}"
        + (f", and without the switch `{site.switch.address}`." if site.switch else "."),
        *(f"- DHCP must also leave out `{one}`, for Services." for one in services),
        "",
        *_bgp_section(site),
        "## Must not exist",
        "",
        "- Any other forwarded port, to any machine. In particular none of these:",
        "",
        *(f"  - `{number}/tcp` {service}" for number, service in closed_to_world(site).items()),
        "  - and each port between the first and the last node port",
        "",
        "- UPnP or NAT-PMP: with these a program in your network could open a port.",
        "- The router's web page, SSH or ping answers on its outer side.",
        "",
        "## To check",
        "",
        "From outside of your network (a phone's hotspot, a rented machine), as root:",
        "",
        f"    {hint('router', '--probe', 'ADDRESS')}",
    ]
    return "\n".join(lines)


def _bgp_section(site: Site) -> list[str]:
    if site.network.bgp is None:
        return []
    again = "For FRR. Apply it again when you add or remove a node, or change the range."
    port = "Allow TCP port 179 from the nodes in the router's firewall."
    return ["## BGP", "", again, port, "", "```", *frr_conf(site).splitlines(), "```", ""]


def settings(site: Site) -> dict[str, object]:
    """The page for a script."""
    by_name = site.ingress is not None and not derived.dmz_moves(site)
    forward = {"port": derived.balanced_port(site), "to": site.api.vip}
    return {
        "dmz": derived.dmz_address(site) if site.ingress else None,
        "forwards": [forward] if by_name else [],
        "open": list(open_to_world(site)),
        "closed": list(closed_to_world(site)),
        **({"frr": frr_conf(site)} if site.network.bgp else {}),
    }


def _listed(found: dict[int, str], without: set[int]) -> str:
    return ", ".join(
        f"{number} ({what})" for number, what in found.items() if number not in without
    )


def judge_ports(site: Site, answered: Sequence[int]) -> list[str]:
    """Compare the ports that ``answered`` with the site; return one line for each difference."""
    found = []
    for number, what in open_to_world(site).items():
        if number not in answered:
            found.append(f"{number}/tcp ({what}) does not answer: is it forwarded, does it run?")
    for number, what in closed_to_world(site).items():
        if number in answered:
            found.append(f"{number}/tcp ({what}) answers, but must not: remove its forwarding")
    return found


def probe_router(site: Site, name: str, as_json: bool = False) -> int:
    """Scan the outer address ``name``, print the open ports, and return the exit code."""
    address = socket.gethostbyname(name)
    subnet = ip_network(site.network.subnet)
    inside = [a for a in (address, _source(address)) if ip_address(a) in subnet]
    if inside:
        print(
            f"{inside[0]} is inside the node subnet {subnet}: run this command from outside, with "
            "the router's outer address",
            file=sys.stderr,
        )
        return exits.refused()
    # Only the site's ports: a scan of all 65,535 fills a consumer router's connection table.
    scanned = {**open_to_world(site), **closed_to_world(site)}
    answered = open_ports(address, sorted(scanned))
    problems = judge_ports(site, answered)
    if as_json:
        print(json.dumps(settings(site) | {"answered": list(answered), "problems": problems}))
        return 2 if problems else 0
    for number in answered:
        print(f"{number}/tcp answers ({scanned[number]})")
    for line in problems:
        print(line, file=sys.stderr)
    if not problems:
        print(f"{name} ({address}): all {len(scanned)} scanned ports are as declared")
    return 2 if problems else 0


def _source(address: str) -> str:
    """The local address of the route to ``address``. Nothing is sent."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        probe.connect((address, 9))
        return str(probe.getsockname()[0])


def main(arguments: Sequence[str]) -> int:
    return start(parser().parse_args(arguments))


def start(given: Namespace) -> int:
    """Print the instructions, or run the probe; return the exit code."""
    try:
        site = load_site(given.inventory)
    except SiteError as error:
        print_faults(error)
        return exits.refused()
    if given.probe is None:
        print(json.dumps(settings(site)) if given.json else page(site))
        return 0
    try:
        return probe_router(site, given.probe, given.json)
    except OSError as error:  # e.g. an unknown name, no route, no right to open raw sockets
        print(f"can't scan {given.probe} (are you root?): {error}", file=sys.stderr)
        return exits.refused()


parser = options.router

if __name__ == "__main__":
    raise SystemExit(main(sys.argv[1:]))
