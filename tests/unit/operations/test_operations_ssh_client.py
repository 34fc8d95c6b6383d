"""Greetings and ~/.ssh/config. tests/debian logs in to a real sshd with both."""

from __future__ import annotations

import io
import socket
import subprocess
import threading

import paramiko
from hypothesis import given, seed
from hypothesis import strategies as st

from operations.pyinfra_inside.ssh_client import MARK, Client, after_mark, marked
from operations.pyinfra_inside.ssh_keys import Keys
from operations.ssh_config import Settings
from tests.unit.deploys.ssh_machine import PASSWORD, Commands
from tests.unit.operations.sandbox import tool


@seed(1)
@given(st.binary().filter(lambda greeting: MARK.encode() not in greeting), st.text())
def test_any_greeting_is_dropped_and_any_output_is_kept(greeting, output):
    output += f"{MARK}\n"
    assert "".join(after_mark(io.BytesIO(greeting + f"{MARK}\n{output}".encode()))) == output


def test_both_streams_and_the_exit_code():
    login = f"printf hi; echo ho >&2; {marked('echo out; echo err >&2; exit 3')}"
    done = subprocess.run(["sh", "-c", login], capture_output=True)
    streams = [list(after_mark(io.BytesIO(text))) for text in (done.stdout, done.stderr)]
    assert (streams, done.returncode) == ([["out\n"], ["err\n"]], 3)


def test_a_forced_command_prints_no_mark():
    """As that of drift's reader."""
    assert list(after_mark(io.BytesIO(b"one\ntwo"))) == ["one\n", "two"]


def test_an_exemption_from_a_jump_host(tmp_path):
    tool("ssh")
    for name, phrase in (("key-homelab", ""), ("locked", "phrase")):
        make = ["ssh-keygen", "-qt", "ed25519", "-a", "1", "-N", phrase, "-f", tmp_path / name]
        subprocess.run(make, check=True)
    (tmp_path / "config").write_text(
        "Host 127.*\n ProxyJump none\nHost *\n ProxyJump 127.0.0.1:1\n User me\n"
        f" IdentityFile {tmp_path}/locked\n IdentityFile {tmp_path}/locked.pub\n"
        f" IdentityFile {tmp_path}/gone\n IdentityFile {tmp_path}/key-%r\n"
    )
    settings = Settings(tmp_path / "config", "127.0.0.2", "homelab", None)
    assert (settings["user"], settings["port"], settings.start_proxy()) == ("homelab", "22", None)
    offered = [key.get_base64() for key in Keys(None, settings, agent=False).get_keys()]
    assert offered == [(tmp_path / "key-homelab.pub").read_text().split()[1]]


def test_small_packets_are_sent_at_once(tmp_path):
    def serve():
        transport = paramiko.Transport(server.accept()[0])
        transport.add_server_key(paramiko.ECDSAKey.generate())
        transport.start_server(server=Commands(str(tmp_path)), event=threading.Event())

    (empty := tmp_path / "empty").touch()
    with socket.create_server(("127.0.0.1", 0)) as server, Client() as client:
        threading.Thread(target=serve, daemon=True).start()
        client.connect(
            "127.0.0.1", port=server.getsockname()[1], username="me", password=PASSWORD,
            allow_agent=False, look_for_keys=False, _pyinfra_ssh_config_file=str(empty),
            _pyinfra_ssh_known_hosts_file=str(empty), _pyinfra_ssh_strict_host_key_checking="no",
        )  # fmt: skip
        assert client.get_transport().sock.getsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY)
