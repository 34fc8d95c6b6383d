"""Find devices that wrongly answer ARP requests for the VIP or for a machine's address."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from facts.networking.arp_replies import Replies
from facts.networking.bonds import BondList
from homelab.site import derived
from homelab.site.model import Machine, Site

FIX = (
    "switch off or unplug the device with that MAC address, or give it another IP address; if it "
    "is a machine that you removed from the cluster, wipe it: docs/operate/nodes.md"
)


@dataclass(frozen=True)
class Conflict:
    address: str
    mac: str
    owner: str  # the machine that should have the address; "" for the VIP
    sender: str  # the machine with that MAC address; "" if the inventory has none

    def __str__(self) -> str:
        what = f"the address of {self.owner}" if self.owner else "the VIP"
        who = f"of {self.sender}" if self.sender else "not in the inventory"
        return f"{self.mac} ({who}) answers for {self.address}, {what}"


def probe_arguments(site: Site, machine: Machine) -> dict[str, Any]:
    """Return the arguments of the fact ArpReplies.

    Only balancers ask for the other machines, because each request is a broadcast.
    """
    others = site.machines if machine in derived.balancers(site) else ()
    addresses = [one.address for one in others if one != machine]
    return {"address": machine.address, "vip": site.api.vip, "others": addresses}


class Heard:
    """The replies that all machines have heard, and their interfaces; both by machine."""

    def __init__(
        self, site: Site, probes: Mapping[str, Replies | None], links: Mapping[str, BondList | None]
    ) -> None:
        self.site = site
        self.replies = {one for read in probes.values() if read for one in read.replies or ()}
        # Any interface may answer: a member of a balance-alb bond, or a second port in the network.
        self.macs = {
            name: {mac for link in read.links for mac in (link.mac, link.permanent_mac)}
            for name, read in links.items()
            if read and read.links
        }

    def answering(self, address: str) -> set[str]:
        return {one.mac for one in self.replies if one.address == address}

    def conflicts(self) -> Iterator[Conflict]:
        """Yield each MAC address that certainly has no right to answer.

        Any machine of the inventory may answer for the VIP, which can move while they are read.
        Their own addresses show whether two of them hold it.
        """
        unread = [one for one in self.site.machines if one.name not in self.macs]
        if not any(one in unread for one in derived.balancers(self.site)):
            theirs = {mac for one in unread for mac in self.answering(one.address)}
            for mac in sorted(self.answering(self.site.api.vip) - theirs):
                if not self._machine_with(mac):
                    yield Conflict(self.site.api.vip, mac, "", "")
        for one in self.site.machines:
            if one not in unread:
                for mac in sorted(self.answering(one.address) - self.macs[one.name]):
                    yield Conflict(one.address, mac, one.name, self._machine_with(mac))

    def doubts(self) -> Iterator[tuple[str, str]]:
        """Yield each unread machine whose address has several MAC addresses, with a message.

        SSH may have reached the wrong device, but they may also be ports of that machine.
        """
        alb = {bond.name for bond in self.site.network.bonds if bond.mode == "balance-alb"}
        for machine in (one for one in self.site.machines if one.name not in self.macs):
            macs = self.answering(machine.address)
            declared = {derived.mac(nic.mac) for nic in machine.nics}
            has_several = any(nic.bond in alb for nic in machine.nics)
            if len(macs) > 1 and macs - declared and not has_several:
                text = f"{' and '.join(sorted(macs))} answer for {machine.address}"
                yield machine.name, f"{text}; if one is not {machine.name}, switch that device off"

    def _machine_with(self, mac: str) -> str:
        declared = {derived.mac(nic.mac): m.name for m in self.site.machines for nic in m.nics}
        read = (name for name, macs in self.macs.items() if mac in macs)
        return next(read, declared.get(mac, ""))
