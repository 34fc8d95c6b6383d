"""Print the hardware of a box as JSON. An argument is an address: is it another device's?"""

from __future__ import annotations

import json
import re
import socket
import sys
import time
from contextlib import suppress
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

from . import attempt, disks, run, text
from .disks import Disk

NET = Path("/sys/class/net")
EDAC = Path("/sys/devices/system/edac/mc")
# Where the kexec of a deployed machine has put its network's files.
CARRIED = Path("/run/systemd/network")
LINK_S = 15  # a copper port negotiates for some seconds after networkd has switched it on


@dataclass(frozen=True)
class Link:
    mac: str  # the permanent one
    name: str
    speed_mbps: int  # 0: no cable
    neighbour: str = ""  # the switch and its port, by LLDP


@dataclass(frozen=True)
class Hardware:
    links: tuple[Link, ...]
    disks: tuple[Disk, ...]
    memory: int = 0
    ecc: bool = False  # a driver of the kernel counts the memory's errors
    uefi: bool = False
    dns: tuple[str, ...] = ()  # from DHCP
    running: tuple[str, ...] = ()  # those APIs of the disks that answer
    address_taken: bool = False

    @classmethod
    def of(cls, item: dict[str, Any]) -> Hardware:
        links, found = (Link(**one) for one in item["links"]), map(Disk.of, item["disks"])
        lists = {"links": links, "disks": found, "dns": item["dns"], "running": item["running"]}
        return cls(**{**item, **{name: tuple(values) for name, values in lists.items()}})


def main(arguments: list[str]) -> None:
    run("udevadm", "settle")
    links = settled_links()
    found = [disks.with_contents(disk) for disk in disks.list_all()]
    memory = re.findall(r"MemTotal: *(\d+)", text(Path("/proc/meminfo")))
    dns = re.findall(r"^DNS=(.*)", text(Path("/run/systemd/netif/state")), re.MULTILINE)
    hardware = Hardware(
        links=links,
        disks=tuple(found),
        memory=int(memory[0]) * 1024,
        ecc=any(EDAC.glob("mc[0-9]*")),
        uefi=Path("/sys/firmware/efi").is_dir(),
        dns=tuple(" ".join(dns).split()),
        running=tuple(sorted({api for disk in found for api in disk.apis if answers(api)})),
        address_taken=any(map(_is_taken, arguments)),
    )
    print(json.dumps(asdict(hardware)))


def settled_links() -> tuple[Link, ...]:
    """Right after the boot, a port without a link may still have a cable."""
    since = run("systemctl", "show", "-P", "ActiveEnterTimestampMonotonic", "systemd-networkd")
    end = (int(since) / 1e6 or time.monotonic()) + LINK_S  # 0: it has yet to start
    while True:
        links = read_links()
        if all(link.speed_mbps for link in links) or time.monotonic() >= end:
            return links
        time.sleep(1)


def read_links() -> tuple[Link, ...]:
    lldp = json.loads(attempt("networkctl", "lldp", "--json=short").stdout or "{}")
    neighbours = {
        port["InterfaceName"]: f"{one.get('SystemName', '')} {one.get('PortID', '')}".strip()
        for port in lldp.get("Neighbors") or ()
        for one in port["Neighbors"]
    }
    links = []
    for link in json.loads(run("ip", "-json", "link")):
        name, speed = link["ifname"], text(NET / link["ifname"] / "speed")
        if (NET / name / "device").exists() and link["link_type"] == "ether":
            mbps = max(1, int(speed or 0)) if "LOWER_UP" in link["flags"] else 0
            mac = link.get("permaddr", link["address"])
            links.append(Link(mac, name, mbps, neighbours.get(name, "")))
    return tuple(links)


def answers(api: str) -> bool:
    address, _, port = api.rpartition(":")
    with suppress(OSError, OverflowError):
        socket.create_connection((address, int(port)), 3).close()
        return True
    return False


def _is_taken(address: str) -> bool:
    """A datagram makes the kernel ask by ARP, which also a device with a firewall answers."""
    with socket.socket(type=socket.SOCK_DGRAM) as sender, suppress(OSError):
        sender.sendto(b"", (address, 9))
    time.sleep(1.2)
    known = json.loads(run("ip", "-json", "neighbour", "show", address))
    own = {text(file) for file in NET.glob("*/address")}
    return any("lladdr" in one and one["lladdr"] not in own for one in known)


if __name__ == "__main__":
    main(sys.argv[1:])
