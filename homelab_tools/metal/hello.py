"""Runs in the live system: broadcast on each port that this box is there, however it has booted."""

import json
import socket
import sys
import time
from contextlib import suppress
from pathlib import Path

PAUSE_S = 2
NET = Path("/sys/class/net")


def ports() -> list[str]:
    """A bond speaks for its legs. A frame from a backup leg would teach the switch to send the
    bond's traffic there, where the kernel drops it: bond_should_deliver_exact_match."""
    return [name for _, name in socket.if_nameindex() if not (NET / name / "master").exists()]


def main(port: int) -> None:
    boot = Path("/proc/sys/kernel/random/boot_id").read_text().strip()
    while True:
        for name in ports():
            with socket.socket(type=socket.SOCK_DGRAM) as sender, suppress(OSError):
                sender.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
                sender.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, name.encode())
                mac = (NET / name / "address").read_text().strip()
                message = json.dumps({"homelab-live": boot, "mac": mac})
                sender.sendto(message.encode(), ("255.255.255.255", port))
        time.sleep(PAUSE_S)


if __name__ == "__main__":
    main(int(sys.argv[1]))
