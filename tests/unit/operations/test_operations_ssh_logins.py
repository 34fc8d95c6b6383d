"""Logins with fish, with an agent that has many keys, and with a known_hosts that has a CA."""

from __future__ import annotations

import io
import os
import re
import shlex
import socket
import subprocess
import threading
from collections.abc import Iterator
from pathlib import Path
from unittest.mock import Mock

import paramiko
import pytest
from hypothesis import example, given, seed, settings
from hypothesis import strategies as st
from paramiko.common import AUTH_FAILED, AUTH_SUCCESSFUL
from pyinfra.api.exceptions import DeployError
from pyinfra.connectors import ssh
from pyinfra.connectors.sshuserclient import client as pyinfra_client

from operations import lock
from operations.pyinfra_inside import ssh_client
from operations.pyinfra_inside.ssh_client import MARK, Client, marked
from tests.unit.operations.sandbox import tool, wait_until
from tests.unit.operations.ssh_server import ssh_server


@seed(1)
@settings(max_examples=40, deadline=None)
@given(st.text("\\'\"a $\n"))
@example(r"""sed 's/\\/\\\\/g'\' "\"" """)
def test_quoted_text_means_the_same_to_fish(text: str) -> None:
    """In single quotes fish reads a backslash as an escape before a backslash or a quote."""
    command = marked(f"printf %s {shlex.quote(text)}")
    for word in re.findall(r"""'[^']*'|"'"|\\.""", command):
        assert not (word.startswith("'") and re.search(r"\\[\\']", word))
    done = subprocess.run(["sh", "-c", command], capture_output=True, text=True)
    assert done.stdout == f"{MARK}\n{text}"


def test_csh_is_not_taken_for_a_sudo_that_wants_a_password() -> None:
    """So begins the answer of tcsh 6.24, which allows no line break in quotes."""
    host = Mock(data={"_sudo": True, "ssh_user": "me"})
    channel = host.connector.client.get_transport().open_session()
    channel.makefile.return_value = io.BytesIO()
    channel.makefile_stderr.return_value = io.BytesIO(b"Unmatched '''.\n")
    channel.recv_exit_status.return_value = 1
    with pytest.raises(DeployError, match="chsh -s /bin/bash"):
        lock.acquire_lock(host)


@pytest.fixture
def connect(tmp_path, monkeypatch):
    """With a known_hosts of these lines, to a server whose key is ``{right}``."""
    changed = [(ssh, "SSHConnector"), (ssh, "SSHClient")]
    changed += [(pyinfra_client, "HostKeys"), (pyinfra_client, "append_hostkey")]
    for module, name in changed:
        monkeypatch.setattr(module, name, getattr(module, name))  # to undo install()
    ssh_client.install()
    keys = {name: paramiko.ECDSAKey.generate() for name in ("right", "wrong")}
    words = {name: f"{key.get_name()} {key.get_base64()}" for name, key in keys.items()}
    file = tmp_path / "my hosts/known"
    (tmp_path / "config").write_text(f'UserKnownHostsFile "{file}"\n')

    def connect(lines, checking):
        with ssh_server(keys["right"]) as port, Client() as client:
            host = f"[127.0.0.1]:{port}"
            if lines:
                file.parent.mkdir()
                hashed = paramiko.HostKeys.hash_host(host)
                file.write_text(lines.format(host=host, hashed=hashed, **words), encoding="latin-1")
            client.connect(
                "127.0.0.1", port=port, username="me", password="any", allow_agent=False,
                look_for_keys=False, _pyinfra_ssh_config_file=str(tmp_path / "config"),
                _pyinfra_ssh_strict_host_key_checking=checking,
            )  # fmt: skip
        return file.read_text().replace(f"{host} {words['right']}\n", "NEW")

    return connect


@pytest.mark.parametrize(
    "lines",
    [
        "@cert-authority *.home.arpa {wrong}\n{host} {wrong}",
        "nas ssh-ed25519 AAAAC3Nza\n|1|x|y {right}\n{host} {wrong}",
        "# Büro\n{host} {wrong}",
        "{host}  {wrong}",
        "[127.0.0.?]:*\t {wrong}",
        "{hashed} {wrong}",
    ],
)
def test_a_changed_host_key_is_refused(connect, lines):
    with pytest.raises(paramiko.BadHostKeyException, match="does not match"):
        connect(lines, "accept-new")


@pytest.mark.parametrize("lines", ["{host} {wrong}\n{host} {right}", "nas,* {right}"])
def test_any_listed_host_key_is_accepted(connect, lines):
    assert "NEW" not in connect(lines, "yes")


@pytest.mark.parametrize("lines", ["", "*,![127.* {wrong}"])
def test_a_new_host_key_gets_a_line_of_its_own(connect, lines):
    assert connect(lines, "accept-new").splitlines()[-1] == "NEW"


@pytest.fixture
def agent(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """A folder with the socket of an agent, and only the public halves of its eight keys."""
    folder = tmp_path_factory.mktemp("agent")
    command = [tool("ssh-agent"), "-Da", str(folder / "socket")]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
        try:
            wait_until((folder / "socket").exists, "the agent listens")
            for key in (folder / f"key{number}" for number in range(8)):
                subprocess.run(["ssh-keygen", "-qt", "ed25519", "-N", "", "-f", key], check=True)
                environment = {**os.environ, "SSH_AUTH_SOCK": str(folder / "socket")}
                subprocess.run(["ssh-add", "-q", key], check=True, env=environment)
                key.unlink()
            yield folder
        finally:
            process.terminate()


class OneKey(paramiko.ServerInterface):
    """Like sshd, it gives up after six wrong keys."""

    def __init__(self, key: Path) -> None:
        self.key, self.tries = key.read_text().split()[1], 0

    def get_allowed_auths(self, username: str) -> str:
        return "publickey"

    def check_auth_publickey(self, username: str, key: paramiko.PKey) -> int:
        self.tries += 1
        return AUTH_SUCCESSFUL if key.get_base64() == self.key and self.tries <= 6 else AUTH_FAILED


def log_in(folder: Path, config: str, key: str) -> str | None:
    """Returns the agent that another login would have found meanwhile."""
    meanwhile = []

    def serve() -> None:
        transport = paramiko.Transport(server.accept()[0])
        meanwhile.append(os.environ.get("SSH_AUTH_SOCK"))
        transport.add_server_key(paramiko.ECDSAKey.generate())
        # With an event it does not wait, and so does not raise if the client has left already.
        transport.start_server(server=OneKey(folder / key), event=threading.Event())

    (folder / "config").write_text(config)
    with socket.create_server(("127.0.0.1", 0)) as server, Client() as client:
        threading.Thread(target=serve, daemon=True).start()
        client.connect(
            "127.0.0.1", port=server.getsockname()[1], username="me", look_for_keys=False,
            _pyinfra_ssh_config_file=str(folder / "config"),
            _pyinfra_ssh_known_hosts_file=os.devnull, _pyinfra_ssh_strict_host_key_checking="no",
        )  # fmt: skip
    return meanwhile[0]


@pytest.mark.parametrize("file", ["key7", "key7.pub"])
def test_the_named_key_of_an_agent_is_tried_first(
    agent: Path, monkeypatch: pytest.MonkeyPatch, file: str
) -> None:
    monkeypatch.setenv("SSH_AUTH_SOCK", str(agent / "socket"))
    log_in(agent, f"IdentityFile {agent / file}\nIdentitiesOnly yes\n", "key7.pub")


def test_a_named_file_comes_before_the_agents_other_keys(agent, monkeypatch):
    monkeypatch.setenv("SSH_AUTH_SOCK", str(agent / "socket"))
    subprocess.run(["ssh-keygen", "-qt", "ed25519", "-N", "", "-f", agent / "own"], check=True)
    log_in(agent, f"IdentityFile {agent / 'own'}\n", "own.pub")


def test_a_login_keeps_its_agent_to_itself(agent: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("SSH_AUTH_SOCK", raising=False)
    assert log_in(agent, f"IdentityAgent {agent}/socket\n", "key0.pub") is None


def test_an_agent_that_has_ended_has_no_keys(agent: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("SSH_AUTH_SOCK", str(agent / "gone"))
    with pytest.raises(paramiko.SSHException, match="No authentication methods"):
        log_in(agent, f"IdentityFile {agent}/key0.pub\n", "key0.pub")
