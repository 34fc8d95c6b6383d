"""The service's real program on two machines of a sandbox, and the units that obey it."""

import shlex
import sys
from types import SimpleNamespace

import pytest

from deploys.failover.documents import SERVICE as FAILOVER
from deploys.fencing.documents import SERVICE as FENCING
from deploys.removal.documents import PROGRAM, STOPPED, WIPE, removal
from deploys.removal.ledger import hash_of
from deploys.removal.programs import listen
from deploys.subjects import SUBJECTS
from facts.preflight.survey import CLAIM
from homelab.documents.job import UNITS, UNLESS_REMOVED
from homelab.documents.traits import Traits
from homelab.paths import REMOVAL, REMOVED
from homelab.site import Backup
from homelab.site.ports import REMOVAL_PORT, ports
from operations.layer import apply_script, pack_documents
from tests.unit.documents.document_sites import lab
from tests.unit.operations.sandbox import wait_until

OWN, OTHER = "a" * 64, "b" * 64
SITE = lab()
LAYER = removal(SITE, SITE.machines[2], Traits())
PLANE = "nsenter --net=/run/netns/plane"
CABLE = f"""set -e; mount -t tmpfs none /run; ip netns add plane
ip link add eth0 type veth peer eth0 netns plane
ip address add 10.77.0.13/24 dev eth0; ip link set eth0 up
{PLANE} sh -ec 'ip address add 10.77.0.11/24 dev eth0; ip link set eth0 up'"""


def store(machine, kind, secret, name=""):
    machine.write(f"{REMOVAL}/{kind}.{hash_of(secret)}{name}", f"{secret}\n")


def install(machine):
    machine.program("systemctl", '#!/bin/sh\necho "$*" >>/calls\n')
    machine.does(apply_script(LAYER), stdin=pack_documents(LAYER.documents))
    machine.write("/calls", "")
    return machine


def start(machine, address, network=""):
    """Start the program as its unit does, and wait until it lets the other units start."""
    words = [PROGRAM, REMOVED, "10.77.0.255", str(REMOVAL_PORT), "eth0", address, *STOPPED]
    systemd = (
        "import socket, subprocess, sys\n"
        "notify = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM); notify.bind('/run/notify')\n"
        "log = open('/log', 'w')\n"
        "subprocess.Popen(sys.argv[1:], stdin=subprocess.DEVNULL, stdout=log, stderr=log)\n"
        "assert notify.recv(99) == b'READY=1'"
    )
    command = shlex.join(["env", "NOTIFY_SOCKET=/run/notify", "python3", "-c", systemd, *words])
    said = machine.sandbox.run(*network.split(), "chroot", str(machine.root), "sh", "-c", command)
    assert said.code == 0, said.err


@pytest.fixture
def pair(sandbox):
    said = sandbox.run("sh", "-c", CABLE)
    assert said.code == 0, said.err
    plane, returned = install(sandbox.machine("cp1")), install(sandbox.machine("cp3"))
    store(returned, "own", OWN)
    store(plane, "member", OWN, ".cp3")
    return plane, returned


def test_a_removed_machine_is_marked_before_its_units_may_start(pair):
    plane, returned = pair
    store(plane, "disclosed", OTHER, ".w1")
    store(plane, "disclosed", OWN, ".cp3")
    start(plane, "10.77.0.11", PLANE)
    start(returned, "10.77.0.13")
    assert returned.path(REMOVED).exists()
    assert not plane.path(REMOVED).exists()


def test_a_machine_that_boots_alone_serves_until_it_hears_of_its_removal(pair):
    plane, returned = pair
    start(returned, "10.77.0.13")
    assert not returned.path(REMOVED).exists()
    store(plane, "disclosed", OWN, ".cp3")
    start(plane, "10.77.0.11", PLANE)
    stops = [f"stop --no-block {unit}" for unit in STOPPED]
    wait_until(lambda: returned.read("/calls").splitlines() == stops, "all units stop")


def test_a_member_ignores_all_that_is_not_its_secret(pair):
    plane, member = pair
    store(plane, "disclosed", OTHER, ".cp3")  # its predecessor
    start(plane, "10.77.0.11", PLANE)
    start(member, "10.77.0.13")
    asked = f"?{hash_of(OWN)}".encode()
    packets = [b"", b"!", asked, b"!" + asked[1:], f"!{OTHER}".encode(), b"\xff" * 999]
    send = (
        "import socket\nlink = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)\n"
        "link.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)\n"
        f"for one in {packets!r}: link.sendto(one, ('10.77.0.255', {REMOVAL_PORT}))"
    )
    assert plane.sandbox.run(*PLANE.split(), sys.executable, "-c", send).code == 0
    queue = f"ss -Hlun 'sport = :{REMOVAL_PORT}'"
    wait_until(lambda: member.does(queue).split()[1:2] == ["0"], "it has read them, and listens")
    assert (member.path(REMOVED).exists(), member.read("/calls")) == (False, "")


def test_a_removed_machine_switches_off_only_if_another_has_its_address(pair):
    plane, returned = pair
    returned.write(REMOVED)
    probe = f"import runpy; print(runpy.run_path('{PROGRAM}')['successor']('eth0', '10.77.0.13'))"
    assert returned.does(shlex.join(["python3", "-c", probe])) == "None\n"
    plane.sandbox.run(*f"{PLANE} ip address add 10.77.0.13/24 dev eth0".split())
    start(returned, "10.77.0.13")
    wait_until(lambda: "poweroff" in returned.read("/calls"), "it switches off")


def test_a_removed_machine_gives_the_neighbours_its_successors_mac_address_back(pair):
    _, returned = pair
    returned.write(REMOVED)
    neighbour = "nsenter --net=/run/netns/neighbour"
    lan = f"""ip link set eth0 address 02:00:00:00:00:01; ip netns add neighbour
    {PLANE} sh -ec 'ip link set eth0 address 02:00:00:00:00:02
    ip address add 10.77.0.13/24 dev eth0
    ip link add link eth0 name eth9 netns neighbour type macvlan mode bridge'
    {neighbour} sh -ec 'ip address add 10.77.0.1/24 dev eth9; ip link set eth9 up
    ip neighbour add 10.77.0.13 lladdr 02:00:00:00:00:01 dev eth9 nud stale'"""
    said = returned.sandbox.run("sh", "-ec", lan)
    assert said.code == 0, said.err
    start(returned, "10.77.0.13")
    wait_until(lambda: "poweroff" in returned.read("/calls"), "it switches off")
    table = returned.sandbox.run(*f"{neighbour} ip neighbour show 10.77.0.13".split()).out
    assert "02:00:00:00:00:02" in table
    assert "NOARP" in returned.does("ip link show eth0")


def test_a_machine_asks_at_once_when_a_cable_comes_late(tmp_path, monkeypatch):
    (counter := tmp_path / "eth0/carrier_changes").parent.mkdir()
    counter.write_text("1")
    now, asked = 0.0, []

    def is_removed(seconds, asks):
        nonlocal now
        asked.extend([now] * asks)
        now += seconds
        counter.write_text("2" if now >= 302 else "1")
        return now >= 400

    monkeypatch.setattr(listen, "NET", tmp_path)
    monkeypatch.setattr(listen, "time", SimpleNamespace(monotonic=lambda: now))
    listen.wait_for_removal(SimpleNamespace(is_removed=is_removed), "eth0")
    assert sum(100 <= at < 300 for at in asked) == 200 / listen.SELDOM_S
    assert sum(302 <= at < 362 for at in asked) == 60 / listen.OFTEN_S


@pytest.mark.parametrize(
    "change",
    [
        # Linux answers for each of its addresses on each of its NICs.
        f"""ip link add eth1 type veth peer eth1 netns plane; ip link set eth1 up
        {PLANE} sh -ec 'ip link add lan type bridge; ip link set lan up
        for port in eth0 eth1; do ip link set $port master lan up; done
        until [ "$(bridge link | grep -c forwarding)" = 2 ]; do sleep 0.1; done'""",
        f"""ip address delete 10.77.0.13/24 dev eth0; ip address add 10.77.0.99/24 dev eth0
        {PLANE} ip address add 10.77.0.13/24 dev eth0""",
    ],
    ids=["a second NIC", "another address by DHCP"],
)
def test_a_removed_machine_without_a_conflict_stays_on(pair, change):
    _, returned = pair
    assert returned.sandbox.run("sh", "-ec", change).code == 0
    probe = f"import runpy; print(runpy.run_path('{PROGRAM}')['successor']('eth0', '10.77.0.13'))"
    assert returned.does(shlex.join(["python3", "-c", probe])) == "None\n"


def test_the_wipe_refuses_a_member_and_wipes_a_removed_machine(machine):
    install(machine)
    machine.write(CLAIM)
    store(machine, "own", OWN)
    said = machine.sh(WIPE)
    assert (said.code, "nothing was wiped" in said.err) == (1, True)
    assert machine.path(CLAIM).exists()
    machine.write(REMOVED)
    assert "is wiped" in machine.does(WIPE)
    assert not machine.files("/var/lib", UNITS)
    assert machine.sh(f"test -e {WIPE} || test -e {PROGRAM}").code == 1


def test_all_services_and_jobs_obey_the_mark():
    backup = Backup(repository="sftp:backup@nas:/cluster", volumes=True)
    site = SITE.replace(updates="Sat 02:00-05:00", notify="/notify", backup=backup)
    jobs = SUBJECTS.machine_jobs(site, site.machines[0])
    assert {"homelab-backup", "homelab-volumes", "homelab-updates"} < {job.name for job in jobs}
    assert all(UNLESS_REMOVED in job.service.partition("[Service]")[0] for job in jobs)
    obey = {one.path.split("/")[-2] for one in LAYER.documents if UNLESS_REMOVED in one.text}
    units = ("kubelet.service", "keepalived.service", "haproxy.service", FENCING, FAILOVER)
    assert obey == {f"{unit}.d" for unit in units}


def test_the_firewall_admits_machines_that_are_no_nodes_any_more():
    for machine in SITE.machines:
        (port,) = (one for one in ports(SITE, machine) if one.number == REMOVAL_PORT)
        assert (port.protocol, port.sources) == ("udp", {"subnet"})
