"""Whether a DNS name of the backup's server leads to a machine that is about to be erased."""

from __future__ import annotations

import socket
from collections.abc import Collection
from ipaddress import ip_address

import click

from homelab.site import Machine, Site, derived


def refusal(site: Site, machine: Machine, reached_at: str) -> str:
    """``reached_at``: the address of its live system, which a name from DHCP may follow.

    The workstation resolves the names, because the machine's own system does not run.
    """
    own = {machine.address, machine.first_address, reached_at}
    for server in sorted({*map(derived.repository_server, derived.repositories(site))} - {""}):
        addresses = _resolve(server)
        if not addresses:
            click.echo(
                f"{machine.name}: Warning: this workstation can't resolve {server}, the server of "
                "the backups. Make sure that it is not this machine."
            )
        elif same := sorted(own.intersection(addresses), key=str):
            return (
                f"the backups are on this machine: their server {server} is {same[0]}. Move them "
                "to another machine, or correct that name in your DNS server"
            )
    return ""


def _resolve(server: str) -> Collection[str]:
    try:
        return {str(ip_address(server))}
    except ValueError:
        pass
    try:
        return {str(one[4][0]) for one in socket.getaddrinfo(server, None, socket.AF_INET)}
    except OSError, UnicodeError:
        return ()
