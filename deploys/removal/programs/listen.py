"""Ask the subnet whether this machine was removed, and answer the other machines' questions.

A question is "?" and the SHA-256 of the machine's secret. The only answer is "!" and that secret.
Both are broadcasts: the control planes may have new addresses, and a successor may have this
machine's address, which a unicast packet's ARP request would take from it.
"""

from __future__ import annotations

import contextlib
import hashlib
import os
import socket
import subprocess
import sys
import time
from pathlib import Path

# For this long a boot waits for an answer. A running control plane needs a millisecond.
BOOT_S = 1.0
# Spanning tree may block a new link for 50 s. When that ends, the answer must come before
# keepalived takes the VIP, and before kubelet's next try to register its node.
OFTEN_S, OFTEN_FOR_S, SELDOM_S = 0.25, 60.0, 5.0
ARP, EVERYONE, ANNOUNCEMENTS = 0x0806, b"\xff" * 6, 3
REQUEST = bytes.fromhex("0001 0800 06 04 0001")  # for IPv4 over Ethernet: RFC 826
NET = Path("/sys/class/net")


def hash_of(secret: bytes) -> str:
    return hashlib.sha256(secret).hexdigest()


class Listener:
    """Reads the files of ledger.py at each use, so a deploy or a reset needs no restart."""

    def __init__(self, folder: Path, broadcast: str, port: int) -> None:
        self.folder, self.everyone = folder, (broadcast, port)
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
        self.socket.bind(("", port))

    def is_removed(self, seconds: float, asks: bool = True) -> bool:
        """Listen for ``seconds``, after one question if it ``asks``."""
        own = [file.suffix[1:] for file in self.folder.glob("own.*")]
        for one in own if asks else ():
            self._send(b"?" + one.encode())
        end = time.monotonic() + seconds
        while (left := end - time.monotonic()) > 0:
            self.socket.settimeout(left)
            with contextlib.suppress(OSError):  # the time-out, or a file that a deploy has deleted
                packet = self.socket.recv(100)
                if packet[:1] == b"!" and hash_of(packet[1:]) in own:
                    return True
                for file in self.folder.glob("disclosed.*"):
                    if packet == b"?" + file.name.split(".")[1].encode():
                        self._send(b"!" + file.read_bytes().strip())
        return False

    def _send(self, packet: bytes) -> None:
        with contextlib.suppress(OSError):  # the link may be down
            self.socket.sendto(packet, self.everyone)


def successor(interface: str, address: str) -> bytes | None:
    """Return the MAC address of another machine that answers an ARP probe for this one's address.

    A probe changes no cache: RFC 5227. Each NIC of this machine may answer it too.
    """
    wanted, end = socket.inet_aton(address), time.monotonic() + 1
    with (
        contextlib.suppress(OSError),
        socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM) as link,
    ):
        if not is_local(address):
            return None
        macs = {mac_of(name) for _, name in socket.if_nameindex()}
        link.bind((interface, ARP))
        own = link.getsockname()[4]
        link.sendto(REQUEST + own + bytes(4 + 6) + wanted, (interface, ARP, 0, 0, EVERYONE))
        while (left := end - time.monotonic()) > 0:
            link.settimeout(left)
            reply = link.recv(100)
            if reply[6:8] == b"\0\2" and reply[8:14] not in macs and reply[14:18] == wanted:
                return reply[8:14]
    return None


def give_back(interface: str, address: str, mac: bytes) -> None:
    """End this machine's ARP, and announce that the address belongs to ``mac``.

    Each ARP request of this machine since its boot has replaced the successor's entry in the
    neighbours' tables: arp_process in Linux's net/ipv4/arp.c. The frame's source stays this
    machine's, so that the switch learns nothing wrong.
    """
    subprocess.run(["ip", "link", "set", "dev", interface, "arp", "off"], check=False)
    wanted = socket.inet_aton(address)
    with contextlib.suppress(OSError), socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM) as link:
        for _ in range(ANNOUNCEMENTS):
            link.sendto(
                REQUEST + mac + wanted + bytes(6) + wanted, (interface, ARP, 0, 0, EVERYONE)
            )
            time.sleep(OFTEN_S)


def is_local(address: str) -> bool:
    """Return whether this machine has the address. connect() only chooses a source for it."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as link:
        link.connect((address, 9))
        return bool(link.getsockname()[0] == address)


def mac_of(interface: str) -> bytes:
    with socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM) as link:
        link.bind((interface, 0))
        return bytes(link.getsockname()[4])


def let_units_start() -> None:
    """Tell systemd that the units after this one may start: sd_notify(3)."""
    if path := os.environ.pop("NOTIFY_SOCKET", ""):
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
            systemd.sendto(b"READY=1", "\0" + path[1:] if path[0] == "@" else path)


def link_changes(files: list[Path]) -> list[str]:
    """Return how often each link has come or gone. A bond may not exist yet."""
    found = []
    for file in files:
        with contextlib.suppress(OSError):
            found.append(file.read_text())
    return found


def wait_for_removal(listener: Listener, interface: str) -> None:
    """Ask often after the start, and after each change of a link: a cable may come much later."""
    ports = [NET / interface, *(one.parent for one in NET.glob("*/device"))]
    files = [port / "carrier_changes" for port in ports]
    start = changed = asked = time.monotonic()
    links = link_changes(files)
    while True:
        now, before, links = time.monotonic(), links, link_changes(files)
        changed = changed if links == before else now
        asks = now - changed < OFTEN_FOR_S or now - asked >= SELDOM_S
        asked = now if asks else asked
        if listener.is_removed(OFTEN_S, asks):
            return
        if time.monotonic() - start >= BOOT_S:
            let_units_start()


def main(mark: str, broadcast: str, port: str, interface: str, address: str, *units: str) -> None:
    if not Path(mark).exists():
        wait_for_removal(Listener(Path(mark).parent, broadcast, int(port)), interface)
    try:
        Path(mark).touch()
    except OSError as error:  # a full disk: the units must stop all the same
        print(error, flush=True)
    let_units_start()
    print("this machine was removed from its cluster, so its services stay off", flush=True)
    for unit in units:  # one by one, because systemctl fails for a unit that this machine lacks
        subprocess.run(["systemctl", "stop", "--no-block", unit], capture_output=True, check=False)
    while not (mac := successor(interface, address)):
        time.sleep(OFTEN_S)
    print(f"another machine has the address {address}, so this one switches off", flush=True)
    give_back(interface, address, mac)
    subprocess.run(["systemctl", "poweroff"], check=False)


if __name__ == "__main__":
    main(*sys.argv[1:])
