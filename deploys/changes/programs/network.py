"""Read the network's state, without what pods, the CNI and routers add and remove."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from itertools import pairwise

from .commands import lines
from .items import Item, Items

# The devices of pods and VMs, and the tunnels of Cilium and Calico.
PASSING = re.compile(
    r"lxc|cilium_|cali|tmp[0-9a-f]{5}$|veth[0-9a-f]{7,}$|cni0$|vxlan(-v6)?\.calico$|tunl0$"
    r"|(wireguard\.cali|wg-v6\.cali|kube-ipvs0|nodelocaldns)$|(vnet|macvtap)\d+$"
)
# Cilium marks its routes and rules as the kernel's; 80 is Calico's number.
_LEARNED = re.compile(r" proto (kernel|ra|dhcp|redirect|bird|bgp|80)\b| expires |^\s")
_STATES = re.compile(r" (linkdown|dead|offload|trap|\[detached\])(?= |$)")
_COUNTERS = re.compile(r" (refcnt|seed|direct_packets_stat) \d+")
FLAGS = ("PROMISC", "ALLMULTI", "NOARP")
THERE = Item("there")


def state() -> Items:
    found = dict(_links())
    found |= dict.fromkeys((*_addresses(), *_routes(), *_rules(), *_neighbours()), THERE)
    found |= _qdiscs()
    return {("network", name): item for name, item in found.items()}


def _is_own(line: str) -> bool:
    return not any(PASSING.match(device) for device in re.findall(r"\bdev (\S+)", line))


def _links() -> Iterator[tuple[str, Item]]:
    for line in lines("ip", "-o", "link"):
        _, device, flags, *words = _plain(line).split()
        device = device.rstrip(":").partition("@")[0]
        if PASSING.match(device):
            continue
        has, after = flags.strip("<>").split(","), dict(pairwise(words))
        yield f"link {device}", Item("up" if "UP" in has else "down")
        yield from ((f"link {device} {flag.lower()}", THERE) for flag in FLAGS if flag in has)
        for name in ("mtu", "master", "qlen"):
            if name in after:
                yield f"link {device} {name}", Item(after[name])
        if "permaddr" in after and "master" not in after:  # a bond gives its ports its own
            yield f"link {device} address", Item(after.get("link/ether", "changed"))


def _addresses() -> Iterator[str]:
    for line in lines("ip", "-o", "address"):
        _, device, family, address, *words = line.split()
        # The VIP moves, and so do the addresses of kube-vip.
        moves = family == "inet" and address.endswith("/32") and device != "lo"
        is_learned = "dynamic" in words or address.startswith("fe80:")
        if not (PASSING.match(device) or moves or is_learned):
            yield f"address {address} on {device}"


def _routes() -> Iterator[str]:
    for line in lines("ip", "-o", "route", "show", "table", "all"):
        has_rule = line.startswith("default ") and " table " not in line and " pref " not in line
        if _is_own(line) and not (has_rule or _LEARNED.search(line)):
            yield f"route {_STATES.sub('', _plain(line))}"


def _rules() -> Iterator[str]:
    for family in ("-4", "-6"):
        for line in lines("ip", family, "-d", "rule", may_fail=family == "-6"):
            if not _LEARNED.search(line):
                yield f"rule {family} {_STATES.sub('', _plain(line)).removesuffix(' proto unspec')}"


def _neighbours() -> Iterator[str]:
    for which in (("nud", "permanent"), ("proxy",)):
        for line in lines("ip", "neighbour", "show", *which):
            if _is_own(line) and "extern_learn" not in line:
                yield f"neighbour {_plain(line)}"


def _qdiscs() -> dict[str, Item]:
    """The kernel's own have the handle 0. Cilium adds clsact for its programs."""
    found = {}
    for line in lines("tc", "qdisc", "show"):
        match = re.match(r"qdisc (\S+) (\w+): dev (\S+) (root|parent \w*:(\w*))(.*)", line)
        if match and match[2] != "0" and match[1] != "clsact" and _is_own(line):
            place = f"parent :{match[5]}" if match[4] != "root" else "root"
            settings = _plain(_COUNTERS.sub("", match[1] + match[6]))
            found[f"qdisc {match[3]} {place}"] = Item(settings)
    return found


def nics() -> Items:
    """Return the settings that ethtool can change."""
    found: Items = {}
    for device in os.listdir("/sys/class/net"):
        if os.path.exists(f"/sys/class/net/{device}/device") or re.fullmatch(r"eth\d+", device):
            found |= {("nic", f"{device} {name}"): Item(value) for name, value in _nic(device)}
    return found


def _nic(device: str) -> Iterator[tuple[str, str]]:
    def settings(*option: str) -> Iterator[tuple[str, str]]:
        said = "\n".join(lines("ethtool", *option, device, may_fail=True))
        current = said.rpartition("Current hardware settings:")[2]
        yield from re.findall(r"(?m)^\s*([A-Za-z][\w -]*):[ \t]+(\S+)", current)

    yield from settings("--show-features")
    yield from ((f"ring {name}", value) for name, value in settings("--show-ring"))
    yield from ((f"pause {n}", value) for n, value in settings("--show-pause") if " " not in n)
    yield from (one for one in settings() if one[0] in ("Auto-negotiation", "Wake-on"))


def _plain(line: str) -> str:
    return " ".join(line.replace("\\", " ").split())
