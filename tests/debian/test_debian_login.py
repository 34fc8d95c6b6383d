"""Logins as people have them, by the real pyinfra, sshd, sudo and su."""

from __future__ import annotations

import shlex

import pytest

from tests.debian.controller import INVENTORY

GERMAN = "LANG=de_DE LANGUAGE=de LC_ALL=de_DE"
KEY = "IdentityFile {key}\n"
JUMP = """Host *door* ::1
  HostName 127.0.0.1
  Port 2222
  User homelab
  StrictHostKeyChecking no
  UserKnownHostsFile /dev/null
Host 10.9.0.*
"""
IS_ON = """import sys; from homelab.site import load_site; from homelab_tools.wake import is_on
import os; os.environ["TMPDIR"] = os.environ["HOME"]  # the sandbox's /tmp is read-only
print(*map(is_on, load_site(sys.argv[1]).machines))"""
CONFIGS = {
    "no proxy": KEY + "Host 10.9.0.*\n ProxyJump none\nHost *\n ProxyJump door.invalid\n",
    "include": "Include {home}/absent {home}/part\nHost other\n Include {home}/part\n",
    "match": 'Match user homelab exec "test %p = 22"\n' + KEY,
    "of a Mac": "UseKeychain yes\nServerAliveInterval 1m\nIdentityFile ~/gone\n" + KEY,
    "for a person": KEY + "RequestTTY yes\nRemoteCommand tmux\nUser me\nPort 9\n",
    "two jump hosts": KEY + JUMP + " ProxyJump door1,homelab@_door2:2222\n",
    "jump host by IPv6": KEY + JUMP + " ProxyJump homelab@[::1]:2222\n",
    "proxy command": KEY + JUMP + " ProxyCommand ssh -F ~/.ssh/config -W %h:%p door 2>/dev/null\n",
}


def assert_deploys(controller):
    said = controller.deploy()
    assert said.code == 0, said.err
    assert controller.machine.does("cat /root/said") == "directory\ndirectory"


def test_a_german_machine_whose_shell_greets(controller, machine):
    """The greeting is no UTF-8, and lacks its last newline."""
    controller.allow_sudo()
    greeting = rf"export {GERMAN}; echo busy; echo oh >&2; printf 'Gr\374\337e'"
    machine.does("cat >~homelab/.bashrc", greeting)
    assert machine.does(f"{GERMAN} sudo stat -c %F /") == "Verzeichnis\n"
    assert_deploys(controller)
    said = controller.python("-m", "homelab_tools.drift", controller.inventory)
    assert "never activated" in said.out, said.out + said.err


def test_a_login_that_runs_no_commands(controller, machine):
    machine.does("echo 'echo Closed today; exit' >~homelab/.bashrc")
    assert "does not run commands (Closed today)" in controller.deploy().err


@pytest.mark.parametrize("name", CONFIGS)
def test_ssh_config(controller, machine, name):
    controller.allow_sudo()
    controller.inventory.write_text(INVENTORY.format(key=""))
    for file, text in ((".ssh/config", CONFIGS[name]), ("part", KEY)):
        (controller.home / file).write_text(text.format(key=controller.key, home=controller.home))
    if JUMP in CONFIGS[name]:  # the controller is root, and the jump host's session is not
        rule = "tcp dport 22 meta skuid 0 reject with icmp type host-unreachable"
        machine.does(
            f"nft 'table ip t {{ chain c {{ type filter hook output priority 0; {rule}; }}; }}'"
        )
    assert_deploys(controller)
    said = controller.python("-c", IS_ON, controller.inventory)
    assert said.out.split() == ["True"], said.err


def test_an_old_dsa_key_is_skipped(controller, machine):
    controller.allow_sudo()
    controller.inventory.write_text(INVENTORY.format(key=""))
    old = machine.does("ssh-keygen -qt dsa -N '' -f /root/old; cat /root/old")
    (controller.home / "old").write_text(old)
    config = "IdentityFile ~/old\n" + KEY.format(key=controller.key)
    (controller.home / ".ssh/config").write_text(config)
    assert_deploys(controller)


def test_a_wrong_line_of_ssh_config_is_named(controller):
    (controller.home / ".ssh/config").write_text("Host *\n ConnectTimeout soon\n")
    said = controller.deploy()
    assert ".ssh/config line 2" in said.err
    assert "Traceback" not in said.err


WITHOUT_SUDO = """dpkg --purge cloud-init sudo; cd /srv; mv sudo_*.deb sudo.deb
{ dpkg-deb -f sudo.deb; echo Filename: sudo.deb; stat -c 'Size: %s' sudo.deb
  printf 'SHA256: %.64s\n' "$(sha256sum sudo.deb)"; } >Packages
printf 'deb %s\n' 'cdrom:[DVD]/ bookworm main' '[trusted=yes] file:/srv ./' >/etc/apt/sources.list
rm -f /etc/apt/sources.list.d/*"""


def prepare(controller, *words, user="of-user", root="of-root"):
    return controller.python(
        "tests/debian/typist.py", user, root, "-m", "homelab_tools.prepare", *words
    )


@pytest.mark.parametrize(
    ("setup", "cause"),
    [
        (WITHOUT_SUDO, "is not installed"),
        ("usermod -aG sudo homelab; passwd -l root", "without a password"),
        ("true", "without a password"),
    ],
    ids=["root has a password", "root has none", "the user is no sudoer"],
)
def test_the_printed_command_sets_sudo_up(controller, machine, setup, cause):
    machine.does(f"set -e; {setup}")
    line = next(line for line in controller.deploy().err.splitlines() if cause in line)
    words = shlex.split(line.split("./nox -s prepare -- ")[1])
    said = prepare(controller, *words)
    assert said.code == 0, said.out
    assert "of-root" not in said.out
    assert "of-user" not in said.out
    assert_deploys(controller)
    assert prepare(controller, *words).out.strip() == "n1: ready"


def test_a_wrong_password_and_a_missing_key(controller, machine):
    said = prepare(controller, controller.inventory, root="wrong")
    assert (said.code, "n1: sudo still fails" in said.out) == (1, True)
    machine.does("rm ~homelab/.ssh/authorized_keys")
    said = prepare(controller, controller.inventory)
    assert (said.code, "ssh-copy-id" in said.out) == (1, True)
