"""An SSH server for a machine of a test's sandbox: ``python ssh_machine.py ADDRESS ROOT``.

It really runs each command, in a chroot. Like sshd, it keeps the process until the connection ends
or standard input is closed.
"""

from __future__ import annotations

import socket
import subprocess
import sys
import threading
from pathlib import Path
from typing import IO

import paramiko
from paramiko.common import AUTH_SUCCESSFUL, MSG_CHANNEL_REQUEST, OPEN_SUCCEEDED

PASSWORD = "any"


class Commands(paramiko.ServerInterface):
    """Accepts every login, because the sandbox cannot be reached from outside."""

    def __init__(self, root: str) -> None:
        self.root = root
        self.accepted: list[threading.Thread] = []

    def handle_request(self, channel: paramiko.Channel, message: paramiko.Message) -> None:
        """Reply first, as sshd does. A short command could else close its channel before that."""
        channel._handle_request(message)
        while self.accepted:
            self.accepted.pop().start()

    def get_allowed_auths(self, username: str) -> str:
        return "password"

    def check_auth_password(self, username: str, password: str) -> int:
        return AUTH_SUCCESSFUL

    def check_channel_request(self, kind: str, chanid: int) -> int:
        return OPEN_SUCCEEDED

    def check_channel_exec_request(self, channel: paramiko.Channel, command: bytes) -> bool:
        if b"hang-up" in command:
            channel.transport.sock.shutdown(socket.SHUT_RDWR)
        self.accepted.append(
            threading.Thread(target=self.run, args=(channel, command), daemon=True)
        )
        return True

    def check_channel_subsystem_request(self, channel: paramiko.Channel, name: str) -> bool:
        if Path(self.root, "run/hang-up").exists():
            channel.transport.sock.shutdown(socket.SHUT_RDWR)
        if Path(self.root, "run/hang-up-later").exists():
            threading.Timer(0.5, channel.transport.sock.shutdown, [socket.SHUT_RDWR]).start()
        return True  # SFTP: nobody answers, as if the disk hangs

    def run(self, channel: paramiko.Channel, command: bytes) -> None:
        process = subprocess.Popen(
            ["chroot", self.root, "sh", "-c", command],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, bufsize=0,
        )  # fmt: skip
        assert process.stdin
        assert process.stdout
        assert process.stderr
        threading.Thread(target=feed, args=(channel, process.stdin), daemon=True).start()
        errors = threading.Thread(target=pump, args=(process.stderr, channel.sendall_stderr))
        errors.start()
        pump(process.stdout, channel.sendall)
        errors.join()
        channel.send_exit_status(process.wait())
        channel.close()


def feed(channel: paramiko.Channel, stdin: IO[bytes]) -> None:
    with stdin:
        while data := channel.recv(4096):
            stdin.write(data)


def pump(source: IO[bytes], send: object) -> None:
    assert callable(send)
    while data := source.read(4096):
        send(data)


def serve(address: str, root: str) -> None:
    key = paramiko.ECDSAKey.generate()
    listener = socket.create_server((address, 22))
    while True:
        transport = paramiko.Transport(listener.accept()[0])
        transport.add_server_key(key)
        commands = Commands(root)
        transport._channel_handler_table = transport._channel_handler_table | {
            MSG_CHANNEL_REQUEST: commands.handle_request
        }
        transport.start_server(server=commands, event=threading.Event())


if __name__ == "__main__":
    serve(*sys.argv[1:])
