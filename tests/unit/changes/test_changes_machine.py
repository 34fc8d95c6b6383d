"""The installed program, with real ip, tc, dpkg and the deploy's lock, in a sandbox."""

import shlex
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from deploys.changes.documents import config_record
from facts.host import changes
from homelab.paths import CONFIG_RECORD
from homelab.paths import CONFIG_RECORD_PROGRAM as PROGRAM
from homelab.site import load_site
from homelab_tools.lab.paths import REPO
from operations import lock
from operations.pyinfra_inside.ssh_client import Connector
from tests.unit.operations.sandbox import tool

PACKAGE = """mkdir -p /tmp/p/DEBIAN; cd /tmp/p
printf 'Package: tea\\nVersion: {0}\\nArchitecture: all\\nMaintainer: a\\nDescription: a\\n' \\
    >DEBIAN/control
printf '#!/bin/sh\\necho {0} >>/etc/tea\\n' >DEBIAN/postinst; chmod -R 755 .
dpkg-deb -b . ../tea.deb; dpkg -i ../tea.deb"""
BEGIN = f"{PROGRAM} begin {shlex.quote(lock.describe_holder())} </dev/null"


@pytest.fixture
def machine(sandbox):
    tool("tc")
    machine = sandbox.machine("x1")
    machine.program("systemctl", "#!/bin/sh\necho running\n")  # and hides /usr/local
    machine.write("/etc/machine-id")
    machine.write("/var/lib/dpkg/status", "")
    machine.write("/run/systemd/container")  # the other sysctls are those of this computer
    machine.does("mkdir /var/lib/dpkg/info /var/lib/dpkg/updates")
    machine.does("ip link add eth0 up type veth peer name lxc123; ip link set lxc123 up")
    for one in config_record(load_site(REPO / "inventories/homelab.py")).documents:
        write = f"install -D -m {one.mode:o} /dev/stdin {one.path}"
        machine.does(f"cat | {write}", stdin=one.text)
    return machine


def read(machine):
    return changes.parse(machine.does(changes.Changes().command()).splitlines())


def names(machine):
    """/proc and /dev are those of this computer, and so are the mounts below /usr."""
    return [one.name for one in read(machine).changes if one.kind != "mount"]


def test_no_record_is_unknown_once_the_program_is_there(machine):
    assert "its configuration record is missing" in read(machine).unread["changes"]
    machine.does(f"rm {PROGRAM}")
    assert read(machine) == changes.ChangeList()


def test_the_networks_changes_are_found_but_not_those_of_pods_and_the_vip(machine):
    machine.does(f"ip address add 10.0.0.5/24 dev eth0; {PROGRAM} start")
    machine.does("""set -e
        ip address add 10.0.0.9/32 dev eth0 scope link
        ip link add lxc456 up type veth peer name tmp0a1b2; ip route add 10.244.0.7 dev lxc456
        ip route add 10.244.1.0/24 via 10.0.0.6 proto kernel
        ip rule add fwmark 0x200 lookup 2004 priority 9 protocol kernel""")
    assert names(machine) == []
    machine.does("""set -e
        ip rule add to 10.77.0.99 blackhole priority 50
        ip route add blackhole 192.0.2.0/24; ip address add 192.0.2.1/32 dev lo
        ip link set eth0 promisc on txqueuelen 5
        ip neighbour add 10.0.0.1 lladdr 02:00:00:00:00:01 dev eth0
        echo 5 >/proc/sys/net/ipv4/tcp_keepalive_time""")
    assert names(machine) == [
        "address 192.0.2.1/32 on lo",
        "link eth0 promisc",
        "link eth0 qlen",
        "neighbour 10.0.0.1 dev eth0 lladdr 02:00:00:00:00:01 PERMANENT",
        "route blackhole 192.0.2.0/24",
        "rule -4 50: from all to 10.77.0.99 blackhole",
        "net.ipv4.tcp_keepalive_time",
    ]


def test_dpkgs_hooks_take_over_an_upgrade_and_never_stop_dpkg(machine):
    machine.does(f"{PACKAGE.format(1)}; {PROGRAM} start; touch /etc/mine; {PACKAGE.format(2)}")
    assert (machine.read("/etc/tea"), names(machine)) == ("1\n2\n", ["/etc/mine"])
    machine.does(f"echo 'exit 1' >{PROGRAM}; {PACKAGE.format(3)}")
    assert machine.read("/etc/tea") == "1\n2\n3\n"


def test_the_end_of_the_locks_session_is_the_end_of_the_deploys_writes(machine):
    """The session ends in the same way if the workstation is killed."""
    machine.does(f"{PROGRAM} start; touch /etc/before")
    held = "while flock -n /etc/machine-id true; do sleep 0.1; done"
    deploy = f"{held}; {BEGIN}; touch /etc/its; {PROGRAM} report | cat >/tmp/meanwhile"
    machine.does(f"({deploy}) | {lock.lock_command(sudo=False)}; touch /etc/after")
    assert "/etc/its" not in machine.read("/tmp/meanwhile")
    assert names(machine) == ["/etc/after", "/etc/before"]
    assert machine.does(f"stat -c %a {CONFIG_RECORD} {CONFIG_RECORD}/record") == "700\n600\n"


def test_only_the_last_connection_of_a_run_releases_the_lock(monkeypatch):
    """A reboot and a network change close the old one while the run goes on."""
    hold, old = Mock(), Mock(spec=Connector)
    host = SimpleNamespace(name="x1", connector=old)
    monkeypatch.setattr(lock, "_held", {"x1": hold})
    monkeypatch.setattr(lock.connection, "is_lost", lambda _: False)
    lock.release_before_leaving(host)
    host.connector = Mock(spec=Connector)
    old.before_disconnect()
    assert (lock.session(host), hold.release.called) == (hold, False)
    lock.release_before_leaving(host)
    host.connector.before_disconnect()
    assert hold.release.called
