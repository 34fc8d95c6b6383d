"""What the real ssh says about a server that ends the connection."""

import socket
import struct
import threading

from homelab_tools import ssh
from tests.unit.operations.sandbox import tool

REASON = b"Too many authentication failures"  # sshd, if the agent has more keys than MaxAuthTries


def disconnect(listener):
    """RFC 4253, sections 6 and 11.1."""
    message = struct.pack(">BII", 1, 2, len(REASON)) + REASON + bytes(4)
    padding = 8 + -(5 + len(message)) % 8
    packet = struct.pack(">IB", 1 + len(message) + padding, padding) + message + bytes(padding)
    with listener.accept()[0] as connection:
        connection.sendall(b"SSH-2.0-test\r\n" + packet)
        while connection.recv(4096):
            pass


def test_the_servers_reason_is_shown():
    tool("ssh")
    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=disconnect, args=[listener], daemon=True).start()
        login = ssh.Login("127.0.0.1", port=listener.getsockname()[1], host_key="ignore")
        said, _, advice = ssh.run(login, "true", 60).failure.partition(". ")
        assert said.endswith(REASON.decode())
        assert "ssh-add" in advice or "IdentitiesOnly" in advice
