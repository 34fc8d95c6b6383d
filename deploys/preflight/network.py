"""Conditions about what the machine's present network has, and the declared one would undo."""

from __future__ import annotations

import shlex
from collections.abc import Iterator
from ipaddress import ip_address, ip_network

from deploys.networking.documents.ports import uplinks
from deploys.preflight.view import Problem, View
from homelab.site.derived import mac

LEAVE_DNS = {
    "tailscale": "tailscale set --accept-dns=false",
    "openresolv": "sed -i '$a resolvconf=NO' /etc/resolvconf.conf",  # resolvconf.conf(5)
}


def name_servers(view: View) -> Iterator[Problem]:
    """Else pods get other name servers than the declared ones, and each deploy starts a trial."""
    if view.machine.network == "foreign":
        return
    for name in sorted(LEAVE_DNS.keys() & view.survey.writes_dns):
        yield view.problem(
            "name servers",
            f"{name} would replace the deploy's /etc/resolv.conf",
            view.fix("Declare them as network.dns.", LEAVE_DNS[name]),
            # openresolv writes only if a program such as wg-quick calls it
            fatal=view.is_new and name == "tailscale",
        )


def other_networks(view: View) -> Iterator[Problem]:
    """A VLAN of netplan's on a declared port would pass the trial, and be gone after a boot."""
    survey, machine = view.survey, view.machine
    if machine.network == "foreign" or survey.has_our_network:
        return
    ports = {survey.macs.get(mac(nic.mac)) for nic in uplinks(machine)}
    for address, name in survey.addresses.items():
        if address == machine.first_address or not _is_of_another_network(view, address):
            continue
        if used := sorted(part for part in {name, *_parts(survey.below, name)} if part in ports):
            yield view.problem(
                "another network",
                f"{name} has {address} by the declared port {used[0]}, and would lose it",
                view.fix(
                    "Give it a port that is not declared (docs/bonding.md#other-ports), or give "
                    "it up.",
                    f"ip -4 address flush dev {shlex.quote(name)} to {address}/32",
                ),
            )


def _is_of_another_network(view: View, address: str) -> bool:
    try:
        one = ip_address(address)
    except ValueError:  # a machine may print anything
        return False
    return not one.is_link_local and one not in ip_network(view.site.network.subnet)


def _parts(below: dict[str, list[str]], name: str) -> set[str]:
    """All interfaces below this one. The two ends of a veth pair name each other."""
    found: set[str] = set()
    left = list(below.get(name, ()))
    while left:
        if (part := left.pop()) not in found:
            found.add(part)
            left += below.get(part, ())
    return found
