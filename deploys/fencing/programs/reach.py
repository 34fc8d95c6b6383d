"""Which machines' kernels answer. ``python3 -I -c THIS SECONDS ADDRESS…`` prints their addresses.

It runs on workers too, so it imports only modules of python3-minimal.
"""

import errno
import select
import socket
import sys
import time

KUBELET = 10250  # not SSH's port: sshd blocks clients that never log in (PerSourcePenalties)
ECHO = bytes.fromhex("0800afb948460000")  # RFC 792: type, code, checksum, identifier, sequence
PACE_S = 0.25
SILENCE = (errno.EINPROGRESS, errno.EHOSTUNREACH, errno.ETIMEDOUT)


def answering(addresses: list[str], seconds: float, pace_s: float = PACE_S) -> set[str]:
    """Those that answer a ping, or accept or refuse a connection, within ``seconds``.

    OSError if this machine can't ask, for example without a route: that is no silence.
    """
    found: set[str] = set()
    calls = {address: socket.socket() for address in addresses}
    try:
        with socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_ICMP) as pings:
            pings.setblocking(False)
            for call in calls.values():
                call.setblocking(False)
            for attempt in range(max(round(seconds / pace_s), 3)):
                for address in calls.keys() - found:
                    pings.sendto(ECHO, (address, 0))
                    if not attempt:  # kubelet logs each connection without a TLS handshake
                        continue
                    # A repeated connect() returns the result of the first, or begins again.
                    code = calls[address].connect_ex((address, KUBELET))
                    if code in (0, errno.EISCONN, errno.ECONNREFUSED):
                        found.add(address)
                    elif code not in (*SILENCE, errno.EALREADY, errno.ECONNABORTED):
                        raise OSError(code, f"can't ask {address}: {errno.errorcode[code]}")
                if found == calls.keys():
                    break
                time.sleep(pace_s)
                found |= _replies(pings) & calls.keys()
    finally:
        for call in calls.values():
            call.close()
    return found


def _replies(pings: socket.socket) -> set[str]:
    found = set()
    for _ in range(1000):  # the socket gets all ICMP packets of this machine
        if not select.select([pings], [], [], 0)[0]:
            break
        packet, (sender, _port) = pings.recvfrom(128)
        if packet[4 * (packet[0] & 15) :].startswith(b"\0"):  # after the IP header: an echo reply
            found.add(sender)
    return found


if __name__ == "__main__":
    print("answering:", *sorted(answering(sys.argv[2:], float(sys.argv[1]))))
