"""A real Debian root with sshd, sudo and other packages, in a sandbox. Needs root."""

from __future__ import annotations

import subprocess

import pytest

from homelab_tools.lab import debian, root
from tests.debian.controller import Controller
from tests.unit.conftest import sandbox
from tests.unit.operations.sandbox import Machine

__all__ = ["sandbox"]
PACKAGES = ("chrony", "cloud-init", "dbus", "iproute2", "locales", "nftables", "openssh-server",
            "procps", "sudo", "systemd", "ufw")  # fmt: skip
ADDRESS = "10.9.0.11"


@pytest.fixture(scope="session")
def image(tmp_path_factory):
    """The root, with German messages for coreutils, and with sudo's package in /srv."""
    folder, apt = tmp_path_factory.mktemp("debian"), debian.Apt()
    tar = root.bare(apt, "login-base", PACKAGES)
    subprocess.run(["tar", "-C", folder, "--numeric-owner", "-xf", tar], check=True)
    folder.chmod(0o755)
    apt.unpack(["coreutils", "openresolv", "sudo"], folder / "srv", folder / "opt")
    setup = """cp -r /opt/usr/share/locale /usr/share; localedef -i de_DE -f ISO-8859-1 de_DE
        useradd -ms /bin/bash homelab; printf 'homelab:of-user\nroot:of-root\n' | chpasswd
        systemd-id128 new >/etc/machine-id; echo "127.0.0.1 localhost $(hostname)" >/etc/hosts
        mkdir -p /run/sshd; sed -i /pam_loginuid/d /etc/pam.d/sshd  # /proc is read-only"""
    subprocess.run(["chroot", folder, "sh", "-ec", setup], check=True)
    yield folder
    subprocess.run(["rm", "-r", folder], check=True)


@pytest.fixture
def machine(sandbox, image, tmp_path):
    """Its files are visible only inside the sandbox: use ``does``, not ``write``."""
    said = sandbox.run("sh", "-ec", f"""cd {tmp_path}; mkdir top; mount -t tmpfs none top; cd top
        mkdir upper work root
        mount -t overlay none -o lowerdir={image},upperdir=upper,workdir=work root
        mount --rbind /dev root/dev; mount -t proc -o ro none root/proc
        ip address add {ADDRESS}/32 dev lo""")  # fmt: skip
    assert said.code == 0, said.err
    return Machine(sandbox, "n1", ADDRESS, tmp_path / "top/root")


@pytest.fixture
def controller(machine, tmp_path):
    return Controller(machine, tmp_path / "home")
