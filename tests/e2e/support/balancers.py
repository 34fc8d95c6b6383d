"""The VIP and the balancers."""

from __future__ import annotations

import csv
import io

from homelab.site import derived
from homelab_tools.probe.holders import who_have
from tests.e2e.support.rig import Rig
from tests.e2e.support.waiting import Condition, wait_for

STATS = 'echo "show stat" | socat - UNIX-CONNECT:/run/haproxy/admin.sock'


def holders(rig: Rig) -> list[str]:
    """The machines that answer ARP requests for the VIP; the MAC address for an unknown device."""
    names = {machine.address: machine.name for machine in derived.balancers(rig.site)}
    answers = who_have([rig.vip, *names])
    claims = answers.pop(rig.vip)
    owners = {mac: names[address] for address, macs in answers.items() for mac in macs}
    return sorted(owners.get(mac, mac) for mac in claims)


def holder(rig: Rig) -> str:
    """The only machine that holds the VIP; LookupError if there is none or more than one."""
    found = holders(rig)
    if len(found) != 1:
        raise LookupError(f"the VIP {rig.vip} is held by {found or 'nobody'}")
    return found[0]


def move_to(rig: Rig, name: str) -> None:
    """Makes the machine the VIP holder. It stays so, because no balancer preempts."""
    others = [machine.name for machine in derived.balancers(rig.site) if machine.name != name]
    for other in others:
        rig.root(other, "systemctl stop keepalived")
    holds = Condition(f"{name} holds the VIP", lambda: "" if holders(rig) == [name] else "no")
    try:
        wait_for([holds], 30)
    finally:
        for other in others:
            rig.root(other, "systemctl start keepalived")


def statistics(rig: Rig, machine: str) -> dict[str, dict[str, str]]:
    """The columns of HAProxy's statistics for every server, by ``backend/server`` (HAProxy's
    manual, 9.1)."""
    text = rig.root(machine, STATS).removeprefix("# ")
    rows = csv.DictReader(io.StringIO(text))
    return {
        f"{row['pxname']}/{row['svname']}": row
        for row in rows
        if row["svname"] not in ("FRONTEND", "BACKEND")
    }


def backends(rig: Rig, machine: str) -> dict[str, str]:
    """The state of every server in a machine's HAProxy."""
    return {server: row["status"] for server, row in statistics(rig, machine).items()}


def taken_out(rig: Rig, prefix: str) -> int:
    """How often all balancers have marked the servers that begin so as down, since their start."""
    return sum(
        int(row["chkdown"] or 0)
        for machine in derived.balancers(rig.site)
        for server, row in statistics(rig, machine.name).items()
        if server.startswith(prefix)
    )


def down(rig: Rig) -> str:
    """Which balancer sees which server as down; empty if all expected servers are up.

    The lab's workload serves no HTTPS. The gateway answers only on the machines of its pods.
    """
    bad = []
    for machine in derived.balancers(rig.site):
        servers = backends(rig, machine.name)
        https = [status for name, status in servers.items() if name.startswith("ingress-https/")]
        if https.count("UP") < rig.gateways:
            bad.append(f"{machine.name}: ingress-https {https}")
        optional = "ingress-" if rig.gateways else "ingress-https/"
        for server, status in servers.items():
            if status != "UP" and not server.startswith((optional, "visitors-")):
                bad.append(f"{machine.name}: {server} {status}")
    return ", ".join(bad)
