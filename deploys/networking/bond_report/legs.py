"""Findings about one leg: its link, its speed, LACP and its counters."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from deploys.networking.bond_report.finding import Finding
from deploys.networking.bond_report.lacp import lacp_findings
from homelab.site.model import Nic

if TYPE_CHECKING:
    from facts.networking.bond import Bond, Leg
    from facts.networking.links import Counters

# Limits as shares of all packets. A good cable damages almost none: 802.3 allows less than one of
# 10^8 full-size frames. Some frames are dropped for harmless reasons, e.g. an unknown protocol, so
# that limit is higher. But it must be below 1 %: the counters include the time before a fault.
DAMAGED = 1 / 10_000
DROPPED = 1 / 200
ENOUGH = 1_000  # packets; fewer are not representative
# Each leg drops some frames while the machine boots (about ten in the lab). On a quiet leg,
# these are enough to exceed the share DROPPED.
DROPPED_AT_BOOT = 30


def leg_findings(bond: Bond, leg: Leg, nic: Nic | None) -> Iterator[Finding]:
    """Findings in the order of likely causes: link, speed, LACP, counters."""
    where = f"{bond.name} {leg.name}"
    port = switch_port(nic)
    if not leg.up:
        yield _link(where, bond, leg, port)
    else:
        speed = list(_speed(where, bond, leg, nic, port))
        yield from speed
        if not speed:  # a wrong speed explains why LACP does not use the leg
            yield from lacp_findings(bond, leg, port)
    yield from _counters(where, leg, port)


def switch_port(nic: Nic | None) -> str:
    """The words for the switch's port of a leg, with the port's name if the site has it."""
    return f"the switch's port {nic.port}" if nic and nic.port else "its port of the switch"


def _link(where: str, bond: Bond, leg: Leg, port: str) -> Finding:
    if leg.mii_status == "going back":
        why = "its link is up again, but updelay has not passed"
        return Finding(where, "is not in use yet", why, "repeat the command", note=True)
    if leg.link and not leg.link.up:
        why = "it was set down on the machine"
        return Finding(where, "is switched off", why, f"ip link set {leg.name} up")
    if leg.link and leg.link.carrier and bond.arp_interval_ms:
        return Finding(
            where,
            "has a link, and no ARP target answers through it",
            "so the bond does not use it",
            f"check the VLAN of {port}, the uplink of that switch, and the ARP targets",
        )
    if leg.link and leg.link.carrier:
        return Finding(
            where,
            "has a link, and the bond does not use it",
            "the kernel does not use a leg whose speed and duplex it can't read",
            f"read its messages on the machine: journalctl -k -g {leg.name}",
        )
    return Finding(
        where,
        "has no link",
        "the bond has one cable less",
        f"check that the cable is in {port}, and that the port is enabled; then try another cable",
    )


def _speed(where: str, bond: Bond, leg: Leg, nic: Nic | None, port: str) -> Iterator[Finding]:
    if leg.duplex == "half":
        yield Finding(
            where,
            "runs at half duplex",
            "frames collide and are lost under load",
            f"set {port} to auto-negotiation; a fixed speed on one end only causes this",
        )
    speed, peers = leg.speed_mbps, [peer.speed_mbps or 0 for peer in bond.legs if peer.up]
    if speed is None:
        return
    cable = (
        f"try another cable (with two broken wires the speed is 100); then set {port} to "
        "auto-negotiation"
    )
    if nic and nic.speed_mbps and speed < nic.speed_mbps:
        why = f"the site says {nic.speed_mbps}"
        yield Finding(where, f"has {speed} Mbit/s", why, cable)
    elif speed < max(peers):
        why = f"its peers have {max(peers)}" + (
            ", and LACP aggregates ports of one speed only" if bond.mode == "802.3ad" else ""
        )
        yield Finding(where, f"has {speed} Mbit/s", why, cable)


def _counters(where: str, leg: Leg, port: str) -> Iterator[Finding]:
    if leg.link and leg.link.received:
        yield from _losses(where, leg.name, port, "received", leg.link.received)
    if leg.link and leg.link.sent:
        yield from _losses(where, leg.name, port, "sent", leg.link.sent)


def _losses(where: str, name: str, port: str, way: str, counters: Counters) -> Iterator[Finding]:
    errors, dropped = counters.errors, counters.dropped
    total = counters.packets + errors
    if total < ENOUGH:
        return
    if errors > total * DAMAGED:
        yield Finding(
            where,
            f"has {errors} errors in {total} packets {way} ({errors / total:.2%})",
            "connections over this leg are slow, though its link is up",
            f"try another cable, then another port than {port}; `ethtool -S {name}` shows the "
            "kind of errors",
        )
    if dropped > max(total * DROPPED, DROPPED_AT_BOOT):
        yield Finding(
            where,
            f"dropped {dropped} of {total} packets {way} ({dropped / total:.2%})",
            "its buffers were full, or the machine does not know their protocol",
            f"if the number grows under load, see the buffers: ethtool -g {name}",
            note=True,
        )
