"""Debian's sshd and Git in a chroot, with one empty repository that needs a key. Needs root."""

from __future__ import annotations

import shlex
import socket
import subprocess
import time
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory

from homelab_tools.lab import debian, root

SETUP = """useradd -m -p '*' -s /usr/bin/git-shell git; mkdir -p /run/sshd; ssh-keygen -A
git init -q --bare /srv/rack.git; chown -R git /srv/rack.git; install -m 644 /dev/null /etc/keys"""
SETTINGS = "-f /dev/null -o AuthorizedKeysFile=/etc/keys -o AuthenticationMethods=publickey"


def image():
    return root.bare(debian.Apt(), "git-base", ("git", "openssh-server"))


@dataclass(frozen=True)
class GitServer:
    folder: Path
    url: str

    def admit(self, public_key):
        with (self.folder / "etc/keys").open("a") as file:
            file.write(f"{public_key.strip()}\n")

    def owner(self, folder):
        """The variables with which Git logs in as a person who may push."""
        key = folder / "owner"
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
        self.admit(key.with_suffix(".pub").read_text())
        options = ["-oStrictHostKeyChecking=no", "-oUserKnownHostsFile=/dev/null"]
        return {"GIT_SSH_COMMAND": shlex.join(["ssh", "-F", "none", "-i", str(key), *options])}


@contextmanager
def serving(tar, address):
    with socket.create_server((address, 0)) as free:
        port = free.getsockname()[1]
    with TemporaryDirectory(dir="/var/tmp") as top:
        subprocess.run(["tar", "-C", top, "--numeric-owner", "-xf", tar], check=True)
        Path(top).chmod(0o755)
        subprocess.run(["chroot", top, "sh", "-ec", SETUP], check=True)
        sshd = f"/usr/sbin/sshd -D -E /log {SETTINGS} -o ListenAddress={address}:{port}"
        # Newer versions refuse a client for a while after failed logins.
        if b"PerSourcePenalties".lower() in Path(top, "usr/sbin/sshd").read_bytes():
            sshd += " -o PerSourcePenalties=no"
        argv = ["setpriv", "--pdeathsig=KILL", "chroot", top, *sshd.split()]
        with subprocess.Popen(argv) as daemon:
            try:
                log = Path(top, "log")
                while not log.exists() or "Server listening" not in log.read_text():
                    assert daemon.poll() is None, log.read_text()
                    time.sleep(0.1)
                yield GitServer(Path(top), f"ssh://git@{address}:{port}/srv/rack.git")
            finally:
                daemon.terminate()
