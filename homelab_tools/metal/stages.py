"""How far each box has come, from what the controller's servers have seen of it."""

from __future__ import annotations

import json
import re
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, replace
from enum import IntEnum
from pathlib import Path

from homelab_tools.metal import PORT

MAC = r"(?:[0-9a-f]{2}:){5}[0-9a-f]{2}"
SILENT_S = 15  # a live system says hello every two seconds
MOST = 500  # boxes


class Stage(IntEnum):
    ASKED = 1
    LOADER = 2
    IPXE = 3
    KERNEL = 4
    ROOT = 5
    LIVE = 6


OR_CARD = "Or iPXE can't drive this card: try another port, or a USB stick"
# Its words, the seconds after which the next stage is late, and the likely cause then.
STAGES = {
    Stage.ASKED: ("asks for a network boot", 30, "its port is in an LACP group, the router has no "
                  "address for it, or this computer's firewall drops UDP 69 and 4011"),
    Stage.LOADER: ("has loaded iPXE", 45, f"Secure Boot refuses iPXE: switch it off. {OR_CARD}"),
    Stage.IPXE: ("runs iPXE", 45, f"this computer's firewall drops TCP {PORT}. {OR_CARD}"),
    Stage.KERNEL: ("starts Linux", 180, "Linux gets no address: its port is in an LACP group, or "
                   "waits for spanning tree"),
    Stage.ROOT: ("starts the live system", 240, "it has less than 2 GB of memory, or this "
                 f"computer's firewall drops UDP {PORT}"),
    Stage.LIVE: ("runs the live system", SILENT_S, "it is off, or its cable is out"),
}  # fmt: skip
NO_BOX = (
    "No box has asked yet. Is network boot switched on, and does no disk boot first? Does this "
    f"computer's firewall let UDP 67, 69, 4011 and {PORT}, and TCP {PORT} in?"
)


@dataclass(frozen=True)
class Sighting:
    macs: tuple[str, ...]  # the one that was seen first comes first
    stage: Stage
    at: float
    address: str = ""  # these two are of its live system
    boot: str = ""

    def cause(self, now: float) -> str:
        """Why it probably does not go on; empty while it is not late."""
        _, patience, cause = STAGES[self.stage]
        return cause if now - self.at > patience else ""


class Board:
    """The servers' threads write it, and the command reads it."""

    def __init__(self, clock: Callable[[], float] = time.monotonic) -> None:
        self.clock, self._lock = clock, threading.Lock()
        self._boxes: list[Sighting] = []
        self._is_ipxe = False

    def boxes(self) -> list[Sighting]:
        with self._lock:
            return [*self._boxes]

    def live(self) -> list[Sighting]:
        now = self.clock()
        return [box for box in self.boxes() if box.stage is Stage.LIVE and not box.cause(now)]

    def note(self, mac: str, stage: Stage, address: str = "", boot: str = "") -> None:
        """The ports of a box are separate boxes until its live system has said hello on them."""
        with self._lock:
            same = [box for box in self._boxes if mac in box.macs or (boot and box.boot == boot)]
            if not same and len(self._boxes) >= MOST:
                return
            macs = tuple(dict.fromkeys([*(one for box in same for one in box.macs), mac]))
            new = Sighting(macs, stage, self.clock(), address, boot)
            for old in same:
                if old.stage is stage and stage is not Stage.LIVE:
                    new = replace(new, at=old.at)  # it repeats itself
                elif boot and old.boot == boot and mac != macs[0]:
                    new = replace(new, address=old.address)
            place = self._boxes.index(same[0]) if same else len(self._boxes)
            self._boxes = [box for box in self._boxes if box not in same]
            self._boxes.insert(place, new)

    def note_hello(self, datagram: bytes, address: str) -> None:
        try:
            said = json.loads(datagram)
            mac, boot = re.fullmatch(MAC, said["mac"]), str(said["homelab-live"])
        except ValueError, LookupError, TypeError, RecursionError:
            return
        if mac and boot and address != "0.0.0.0":  # a port that has no address yet
            self.note(mac[0], Stage.LIVE, address, boot)

    def note_log(self, line: str, neighbours: Path = Path("/proc/net/arp")) -> None:
        """A line of dnsmasq's log. TFTP knows only the address."""
        if "vendor class:" in line or "user class: iPXE" in line:
            self._is_ipxe = "user class" in line
        elif offer := re.search(rf"PXE\(\S+\) (?:[\d.]+ )?({MAC}) (?!.*ignored)", line):
            self.note(offer[1], Stage.IPXE if self._is_ipxe else Stage.ASKED)
        elif (sent := re.search(r"-tftp.* sent \S+ to ([\d.]+)$", line)) and (
            known := re.search(rf"^{re.escape(sent[1])} .* ({MAC}) ", neighbours.read_text(), re.M)
        ):
            self.note(known[1], Stage.LOADER)
