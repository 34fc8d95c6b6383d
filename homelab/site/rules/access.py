"""Access: users, ports and keys for SSH."""

from __future__ import annotations

import os
import re
import stat
from collections.abc import Iterator
from pathlib import Path

from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.serialization import load_ssh_public_key

from homelab.site.derived import READER
from homelab.site.fault import Fault, show_value
from homelab.site.model import Site
from homelab.site.ports import needed_by_machine
from homelab.site.rules import text
from homelab.site.rules.rule import machines, rule

# The names that Debian's useradd(8) accepts (CAVEATS), without characters that are special in a
# shell. Names of domain users contain "@" or a backslash.
USER = re.compile(r"(?!\d+$)\w[\w.@+\\-]{0,31}")
# A line of a .pub file (sshd(8), AUTHORIZED_KEYS FILE FORMAT), without options. Keys on hardware
# tokens are left out, because each login needs a touch.
PUBLIC_KEY = re.compile(
    r"(ssh-ed25519|ssh-rsa|ecdsa-sha2-nistp(256|384|521)) [A-Za-z0-9+/]+={0,2}( [ -~]*)?"
)


@rule
def ssh_user(site: Site) -> Iterator[Fault]:
    """The SSH user has a name that Debian's useradd accepts, without the name of a machine."""
    names = {machine.name for _, machine in machines(site, "name")}
    for path, machine in machines(site):
        _, at, host = machine.ssh_user.rpartition("@")
        if not USER.fullmatch(machine.ssh_user) or (at and (text.address(host) or host in names)):
            fix = "write only the name, e.g. root or admin: letters, digits, dots, - and _"
            yield Fault(f"{path}.ssh_user", machine.ssh_user, "is no user name", fix)


@rule
def ssh_user_reads(site: Site) -> Iterator[Fault]:
    """The deploy does not log in as drift's reader, because that account can only read."""
    for path, machine in machines(site):
        if machine.ssh_user == READER:
            fix = "log in as another user, who can use sudo"
            yield Fault(f"{path}.ssh_user", READER, "is the account that only reads for drift", fix)


@rule
def ssh_port(site: Site) -> Iterator[Fault]:
    """The SSH port is between 1 and 65535."""
    for path, machine in machines(site):
        if not 1 <= machine.ssh_port <= 65535:
            yield Fault(f"{path}.ssh_port", machine.ssh_port, "is no port", "use 1 to 65535")


@rule
def ssh_port_taken(site: Site) -> Iterator[Fault]:
    """The SSH port is none of the ports that the cluster needs on the same machine."""
    needed = needed_by_machine(site)
    for path, machine in machines(site, "name", "roles"):
        for port in needed(machine):
            low, high = port.span
            taken = port.protocol == "tcp" and low <= machine.ssh_port <= high
            if taken and port.service != "sshd":
                problem = f"is {port.service}'s port on this machine"
                yield Fault(f"{path}.ssh_port", machine.ssh_port, problem, "use 22 or another")


@rule
def ssh_key_public(site: Site) -> Iterator[Fault]:
    """The SSH key is the file of the private key, not of the public key."""
    for path, key in _keys(site):
        if key.endswith(".pub"):
            yield Fault(path, key, "is a public key", "name the private one, without .pub")


@rule
def ssh_key_missing(site: Site) -> Iterator[Fault]:
    """The file of the SSH key exists on the machine that runs pyinfra."""
    for path, key in _keys(site):
        found = stat_file(key)
        if found is None or not stat.S_ISREG(found.st_mode):
            problem = "is not a file" if found else "does not exist"
            fix = "make one with ssh-keygen -t ed25519, or fix the path"
            if show_value(key, path) == "…":  # a key, as its value is not shown
                problem, fix = "is no path of a file", 'write it like "~/.ssh/id_ed25519"'
            yield Fault(path, key, problem, fix)


@rule
def ssh_key_open(site: Site) -> Iterator[Fault]:
    """Only its owner can read a private key, because ssh(1) ignores the user's own key if others
    can read it (OpenSSH's authfile.c, sshkey_perm_ok)."""
    for path, key in _keys(site):
        found = stat_file(key)
        if found is None or found.st_uid != os.getuid() or key.endswith(".pub"):
            continue
        if stat.S_ISREG(found.st_mode) and found.st_mode & 0o077:
            problem = f"can be read by others (mode {found.st_mode & 0o777:04o})"
            yield Fault(path, key, problem, "chmod 600 it")


@rule
def reader(site: Site) -> Iterator[Fault]:
    """The reader is declared by a public key without options; the deploy adds the options."""
    if site.reader is not None and not _is_public_key(site.reader):
        fix = 'copy the one line of the .pub file: "ssh-ed25519 AAAA… drift", without options'
        yield Fault("reader", site.reader, "is no public key of OpenSSH's", fix)


def _is_public_key(line: str) -> bool:
    if not PUBLIC_KEY.fullmatch(line):
        return False
    try:
        load_ssh_public_key(line.encode())
    except ValueError, UnsupportedAlgorithm:
        return False
    return True


def _keys(site: Site) -> Iterator[tuple[str, str]]:
    for path, machine in machines(site):
        if machine.ssh_key is not None:
            yield f"{path}.ssh_key", machine.ssh_key
    for path, item in (("backup", site.backup), ("switch", site.switch)):
        if item is not None and item.ssh_key is not None:
            yield f"{path}.ssh_key", item.ssh_key
    if site.backup is not None and site.backup.volumes_ssh_key is not None:
        yield "backup.volumes_ssh_key", site.backup.volumes_ssh_key


def stat_file(file: str) -> os.stat_result | None:
    """The state of a file on the machine that runs pyinfra; None if there is no such file."""
    try:
        return Path(file).expanduser().stat()
    except OSError, ValueError, RuntimeError:  # no such file, a NUL in it, no such ~user
        return None
