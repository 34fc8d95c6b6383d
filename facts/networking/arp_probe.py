"""Ask the network which MAC addresses answer for some addresses, and change no neighbour table.

A machine runs it as root with python3-minimal: ``python3 -I -c THIS OWN VIP OTHER…``. It prints a
line "ADDRESS MAC" for each sender of a reply.

The requests are ARP probes (RFC 5227), whose sender has no IP address, so nobody learns from them.
The kernel would learn from a reply to its own MAC address (arp_process in net/ipv4/arp.c). So they
ask for replies to NOBODY, which the switch floods and each kernel drops. The frames' source is the
machine's own MAC address, because a switch with port security may disable the port for another.
"""

import select
import socket
import struct
import subprocess
import sys
import time
from collections.abc import Iterator

ETHERTYPE = 0x0806
NOBODY = bytes.fromhex("02a11ba5e001")  # locally administered
# RFC 826: Ethernet, IPv4, the lengths of their addresses, the operation
REQUEST, REPLY = (struct.pack("!HHBBH", 1, 0x0800, 6, 4, operation) for operation in (1, 2))
SOL_PACKET, ADD_MEMBERSHIP, MR_UNICAST = 263, 1, 3  # linux/if_packet.h
ROUNDS, ROUND_S = 2, 0.1  # a frame may be lost


def ip(*words: str) -> list[list[str]]:
    """The words of each line that ``ip`` prints."""
    output = subprocess.check_output(["ip", "-4", "-oneline", *words], text=True)
    return [line.split() for line in output.splitlines()]


def in_use(addresses: tuple[str, ...]) -> list[str]:
    """Those that this machine is talking to.

    The machine of any other address may be booting. If its DHCP client is probing that address too,
    it would take our probe for a conflict, and decline the address (RFC 5227, 2.1.1).
    """
    lines = ip("neigh", "show", "nud", "reachable", "nud", "delay") if addresses else []
    return sorted({line[0] for line in lines}.intersection(addresses))


def replies(link: socket.socket, seconds: float) -> Iterator[tuple[str, str]]:
    """The sender's IP and MAC address of each reply to NOBODY."""
    end = time.monotonic() + seconds
    # On a busy machine, replies may still be queued when the time is over.
    while select.select([link], [], [], max(end - time.monotonic(), 0))[0]:
        frame = link.recv(64)
        if len(frame) >= 42 and frame[:6] == NOBODY and frame[14:22] == REPLY:
            yield socket.inet_ntoa(frame[28:32]), frame[22:28].hex(":")
        if time.monotonic() > end + seconds:  # a storm
            return


def main(own: str, vip: str, *others: str) -> None:
    names = [line[1] for line in ip("address", "show", "to", own) if line[1] != "lo"]
    if not names:
        sys.exit(f"no interface has {own}")
    asked = [own, vip, *in_use(others)]
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW, 0) as link:
        link.bind((names[0], ETHERTYPE))
        member = struct.pack("iHH8s", socket.if_nametoindex(names[0]), MR_UNICAST, 6, NOBODY)
        link.setsockopt(SOL_PACKET, ADD_MEMBERSHIP, member)  # it ends with the socket
        head = b"\xff" * 6 + link.getsockname()[4] + struct.pack("!H", ETHERTYPE)
        heard: set[tuple[str, str]] = set()
        for _ in range(ROUNDS):
            for address in asked:
                link.send(head + REQUEST + NOBODY + bytes(10) + socket.inet_aton(address))
            heard.update(replies(link, ROUND_S))
    for address, mac in sorted(heard):
        if address in asked:
            print(address, mac)


if __name__ == "__main__":
    main(*sys.argv[1:])
