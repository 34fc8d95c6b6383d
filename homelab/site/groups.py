"""pyinfra's groups of hosts, made from a site, with the data that its SSH connector reads.

pyinfra treats every module-level list of an inventory file as a group, so a site file defines only
``_site`` and the groups: ``worker = hosts(_site, __file__, "worker")``.
"""

from __future__ import annotations

import math
import socket
import subprocess
import sys
from contextlib import suppress
from functools import cache
from pathlib import Path
from subprocess import DEVNULL
from tempfile import TemporaryFile
from typing import Any, get_args

from homelab.site import derived, ssh_config
from homelab.site.early import print_faults
from homelab.site.fault import SiteError
from homelab.site.inventory import names_with_role
from homelab.site.load import bound_names, loading, tidy
from homelab.site.lock import require_lock, with_lock
from homelab.site.model import Machine, Role, Site
from homelab.site.own_modules import extend_packages
from homelab.site.peers import with_peers
from homelab.site.rules.rule import suggest_name
from homelab.site.spellings import choice
from homelab.site.validate import check

Host = tuple[str, dict[str, Any]]
ANSWER_S = 2.0  # a machine on the same network answers within milliseconds, or not at all
TRIES = 3  # after a change of its bond, a machine may be silent for some seconds

# ssh_host_key -> pyinfra/connectors/sshuserclient/client.py, get_missing_host_key_policy
HOST_KEY_POLICY = {"known": "yes", "accept-new": "accept-new", "ignore": "no"}
IGNORE_KEY = ("StrictHostKeyChecking=no", "UserKnownHostsFile=/dev/null")


def hosts(site: Site, file: str, role: Role) -> list[Host]:
    """pyinfra's group of the machines with ``role``; ``balancer`` is for those that run HAProxy.

    The first call validates the whole site. If there are faults, it prints them to stderr, and
    SystemExit(2) ends pyinfra before it connects to a machine.
    """
    role = choice(role, Role)
    if role not in get_args(Role):
        raise TypeError(f"hosts() needs a role: {suggest_name(str(role), get_args(Role))}")
    if not Path(file).is_file():
        raise TypeError("hosts() needs __file__, without quotes")
    if loading.get():  # load_site() validates this file, and reports all faults
        return [(name, {"site_file": file}) for name in names_with_role(tidy(site, file), role)]
    return _bind_once(site, file)[role]


@cache
def _bind_once(site: Site, file: str) -> dict[Role, list[Host]]:
    return bind(site, file)


def bind(site: Site, file: str) -> dict[Role, list[Host]]:
    """All groups of the site; prints the faults and raises SystemExit(2) if there are any."""
    try:
        site = with_lock(tidy(site, file), Path(file))
        if faults := check(site, file):
            raise SiteError(faults)
        with_peers(site, Path(file), bound_names)
        require_lock(site, file)
    except SiteError as error:
        print_faults(error)
        raise SystemExit(2) from None
    extend_packages(Path(file).resolve().parent)  # also for a file that pyinfra runs alone
    found = {machine.name: _host(site, machine, file) for machine in site.machines}
    return {
        "control_plane": [found[m.name] for m in derived.control_planes(site)],
        "worker": [found[m.name] for m in derived.with_role(site, "worker")],
        "balancer": [found[m.name] for m in derived.balancers(site)],
    }


def ssh_address(machine: Machine, answer_s: float = ANSWER_S) -> str:
    """The address for SSH: ``first_address`` until the machine has its declared address.

    Another machine may answer at the declared address, and would get this cluster's secrets. So if
    a host key is known for ``first_address``, the declared address must have the same one.
    """
    first = machine.first_address
    if first is None:
        return machine.address
    config = _config(machine, machine.address)
    has_proxy = bool(config and config.has_proxy())
    if has_proxy:
        if not _reaches_login(machine, answer_s * TRIES, *IGNORE_KEY):
            return first
    elif not _answers_before(machine, first, answer_s):
        return first
    known = _known_keys(machine, first)
    if machine.ssh_host_key == "ignore" or not known:
        return machine.address
    # Then the login checks the key. A scan is five connections without a login, and Debian 13
    # shuts a controller out after fifteen: PerSourcePenalties in sshd_config(5).
    if known & _known_keys(machine, machine.address):
        return machine.address
    if has_proxy:  # ssh-keyscan can't use one
        files = " ".join(f'"{file}"' for file in _known_files(machine, first))
        checks = "StrictHostKeyChecking=yes", f"UserKnownHostsFile={files}"
        alias = f"HostKeyAlias={_known_as(first, machine.ssh_port)}"
        if _reaches_login(machine, answer_s * TRIES, alias, *checks):
            return machine.address
    else:
        limit = f"-T{math.ceil(answer_s * TRIES)}"
        if known & _host_keys("ssh-keyscan", limit, "-p", str(machine.ssh_port), machine.address):
            return machine.address
    print(
        f"{machine.name}: {machine.address} does not have the SSH host key that is known for "
        f"{first}, so this run connects to {first}. If you have reinstalled the machine, run: "
        f"ssh-keygen -R '{_known_as(first, machine.ssh_port)}'",
        file=sys.stderr,
    )
    return first


def answers_behind_proxy(machine: Machine) -> bool:
    """Whether ~/.ssh/config has a jump host or a proxy for it, through which its sshd answers."""
    config = _config(machine, machine.address)
    return bool(config and config.has_proxy()) and _reaches_login(
        machine, ANSWER_S * TRIES, *IGNORE_KEY
    )


def _config(machine: Machine, address: str) -> ssh_config.Config | None:
    """None if ssh is missing or refuses its configuration, which the login then reports."""
    if ssh_config.is_available():
        with suppress(ssh_config.ConfigError):
            return ssh_config.Config(None, address, machine.ssh_user, machine.ssh_port)
    return None


def _reaches_login(machine: Machine, seconds: float, *options: str) -> bool:
    """Whether ssh gets as far as the login at the declared address. It offers no key there."""
    options += ("BatchMode=yes", "PreferredAuthentications=none", "ControlPath=none")
    options += ("RemoteCommand=none", "LogLevel=INFO")
    login = ["-l", machine.ssh_user, "-p", str(machine.ssh_port), machine.address, "true"]
    words = ["ssh", *ssh_config.options(), *(f"-o{option}" for option in options), *login]
    # No pipe: a proxy outlives a killed ssh, and gevent would wait until it closes its end.
    with TemporaryFile() as errors:
        try:
            done = subprocess.run(
                words, stdin=DEVNULL, stdout=DEVNULL, stderr=errors, timeout=seconds
            )
        except subprocess.TimeoutExpired:
            return False
        errors.seek(0)
        last = errors.read().strip().rpartition(b"\n")[2]
    # A jump host that refuses says the same, but then more lines follow.
    return not done.returncode or b"Permission denied" in last


def _answers_before(machine: Machine, first: str, seconds: float) -> bool:
    """Whether the declared address answers before ``first`` does."""
    for _ in range(TRIES):
        if _answers(machine.address, machine.ssh_port, seconds):
            return True
        if _answers(first, machine.ssh_port, seconds):
            break
    return False


def _answers(address: str, port: int, seconds: float) -> bool:
    try:
        socket.create_connection((address, port), seconds).close()
    except OSError:
        return False
    return True


def _known_as(address: str, port: int) -> str:
    return address if port == 22 else f"[{address}]:{port}"


def _known_files(machine: Machine, address: str) -> tuple[str, ...]:
    config = _config(machine, address)
    return config.known_hosts() if config else (str(Path("~/.ssh/known_hosts").expanduser()),)


def _known_keys(machine: Machine, address: str) -> set[str]:
    find = "ssh-keygen", "-F", _known_as(address, machine.ssh_port), "-f"
    return {key for file in _known_files(machine, address) for key in _host_keys(*find, file)}


def _host_keys(*command: str) -> set[str]:
    """The keys (in base64) that an OpenSSH program prints as lines of a known_hosts file."""
    output = subprocess.run(command, capture_output=True, text=True).stdout
    lines = [line.split() for line in output.splitlines() if not line.startswith("#")]
    return {words[2] for words in lines if len(words) > 2}


def _host(site: Site, machine: Machine, file: str) -> Host:
    """Name and data; all values can be written as JSON (``debug-inventory --json``)."""
    data: dict[str, Any] = {
        "ssh_hostname": ssh_address(machine),
        "ssh_port": machine.ssh_port,
        "ssh_user": machine.ssh_user,
        "ssh_strict_host_key_checking": HOST_KEY_POLICY[machine.ssh_host_key],
        "_sudo": machine.ssh_user != "root",
        "_timeout": derived.command_limit(site),
        "site_file": str(Path(file).resolve()),
    }
    if machine.ssh_key is not None:
        data["ssh_key"] = str(Path(machine.ssh_key).expanduser())
    if machine.ssh_host_key == "ignore":  # without this a changed key would still be refused
        data["ssh_known_hosts_file"] = "/dev/null"
    return machine.name, data
