"""Cilium on the LACP bond of a worker with Debian 13: docs/network/bonding.md.

The worker is a VM, and announces the LoadBalancer address. The control plane is a container.
"""

import re
import time
from contextlib import contextmanager
from functools import partial

import pytest

from bench.results import FOLDER
from homelab.artefacts.images import HEALTH, locked_image
from homelab_tools.lab import clients, debian, plan, twin
from homelab_tools.lab.paths import REPO
from homelab_tools.lab.shell import run
from homelab_tools.lab.workload import NAMESPACE, PORT
from homelab_tools.probe.running import Running as Probes
from homelab_tools.probe.running import command
from tests.e2e.support import guests, looking, maintenance, workload
from tests.e2e.support.application import Watched, hand_over
from tests.e2e.support.bonded import Bonded, WithGuest
from tests.e2e.support.cluster import Cluster
from tests.e2e.support.drift import drift
from tests.e2e.support.drifts.by_hand import MORE, TWENTY, job_of
from tests.e2e.support.fencing import until
from tests.e2e.support.pyinfra import CLUSTER, EMULATED_S, Running, changes, without_gates
from tests.e2e.support.report import Report
from tests.e2e.support.rig import INVENTORY, OUTSIDE, in_network
from tests.e2e.support.storage import Storage
from tests.e2e.support.waiting import Condition, wait_for
from tests.vms.bond import bond

pytestmark = pytest.mark.long

PLANE, WORKER, PATIENCE_S = "cp1", "w1", 1200
VLAN, SWITCH_OFF_S, PAGE_BYTES = 77, 30, 200_000
PODS = 20  # an emulated kernel verifies Cilium's programs for each
PATHS = ("Service", "LoadBalancer")
# DHCP on the NIC that stands for the console, and the note that these tests have pulled cables.
TRUE = re.compile(r"network\.(listener/w1/68-udp-systemd|note/w1/bond0-\w+-has-lost-its-link)")
HUGE_PAGES = "/sys/kernel/mm/transparent_hugepage/enabled"
NOTICES = "/sys/class/net/bond0/bonding/num_grat_arp"
PACE = ("--every", "0.2", "--timeout", "1")
SITE = """
from homelab.documents import ports
from homelab.documents.traits import Traits
from homelab.site import hosts, load_site
from homelab_tools.lab.slow import SLOW

_lab, _found = load_site({lab!r}), load_site({found!r})
_worker = _found.machines[0].replace(roles=("worker",))
_site = _lab.replace(
    machines=(*_lab.machines, _worker),
    network=_lab.network.replace(ntp=({ntp!r},), bonds=_found.network.bonds, vlan={vlan}),
    timings=SLOW.replace(gate_s=3600),
)
_values = dict(
    _lab.kubernetes.cilium_values,
    # The list that a site gets if it declares the NICs of all nodes, which a container has not.
    devices=sorted(["eth0", ports.interface(_site, _worker, Traits(interface={nic!r}))]),
    startupProbe=dict(failureThreshold=1800),  # an emulated agent compiles for minutes
    livenessProbe=dict(failureThreshold=120),
    **{values!r},
)
_site = _site.replace(kubernetes=_lab.kubernetes.replace(hubble=False, cilium_values=_values))
control_plane = hosts(_site, __file__, "control_plane")
worker = hosts(_site, __file__, "worker")
"""


@pytest.fixture(scope="module")
def rack(rig):
    with in_network(OUTSIDE):
        debian.install_needed(("openvswitch-switch", "ethtool"))
    backup = {"HOMELAB_BACKUP": f"sftp:vagrant@{plan.SUBNET[21]}:/home/vagrant/backup"}  # the VM
    with guests.running(rig, 1, partial(Bonded, rig.lab.paths), "trixie") as (guest,):
        for name, options in ("single", ("--bond", "none")), ("bonded", ()):
            words = (guest.address, "--dhcp-range", twin.DHCP_RANGE, "--no-starter", *options)
            looking.init(rig, rig.folder / name, *words)
        inventory = rig.folder / "rack.py"
        yield WithGuest(rig.lab, rig.folder, backup, guest=guest, inventory=inventory)


@pytest.fixture(scope="module")
def report(rack):
    return Report(rack, FOLDER, "cilium-bond", "From the first bad request to the last")


def declare(rack, found="bonded", vlan=None, **values):
    """Declares the machine and the bond that `homelab init` has written into that folder."""
    nic = rack.root(WORKER, "ls /sys/bus/pci/devices/0000:00:11.0/virtio*/net").strip()
    files = {"lab": str(REPO / INVENTORY), "found": str(rack.folder / found / "inventory.py")}
    more = {"ntp": str(plan.GATEWAY), "vlan": vlan, "nic": nic, "values": values}
    rack.inventory.write_text(SITE.format(**files, **more))


def start_deploy(rack, name):
    return Running(rack, name, CLUSTER, "-y", "--json", inventory=rack.inventory)


def finish(running):
    done = running.wait(EMULATED_S)
    assert done.returncode == 0, done.stderr[-3000:]
    return without_gates(changes(done).made)


def holder_of_address(rack):
    return rack.root(WORKER, f"ip -br address show to {rack.guest.address}").split()[0]


def wait_for_bond(rack, legs=3):
    def unmet():
        found = bond(rack, WORKER)
        return "" if len(found.carrying) == legs else str([leg.name for leg in found.carrying])

    wait_for([Condition(f"LACP uses {legs} NICs", unmet)], 120)


def check_traffic(rack):
    """Pods get a page of many packets from each other, and the LAN reaches both through the VM."""
    lab = Storage(rack)

    def unreached():
        with Cluster(rack) as cluster:
            if problem := workload.problem(rack, cluster):
                return problem
            pods = [workload.pod_of(cluster, node) for node in (PLANE, WORKER)]
        for server, client in pods, reversed(pods):
            write = f"head -c {PAGE_BYTES} /dev/zero >/tmp/www/page"
            read = f"timeout 30 wget -qO- http://{server.status.pod_ip}:{PORT}/page | wc -c"
            lab.kubectl(f"-n {NAMESPACE} exec {server.metadata.name} -- sh -c '{write}'")
            got = lab.kubectl(f"-n {NAMESPACE} exec {client.metadata.name} -- sh -c '{read}'")
            if int(got) != PAGE_BYTES:
                return f"the pod on {client.spec.node_name} got {got} bytes"
        return ""

    wait_for([Condition("the pods reach each other", unreached)], PATIENCE_S)
    lan = addresses(rack)[1]

    def not_announced():
        hand_over(lab, [workload.LEASE], WORKER, PATIENCE_S)
        run(["ip", "neighbour", "flush", "to", lan])
        curl = ["curl", "--silent", "--max-time", "5", *[f"http://{lan}/"] * 20]
        answers = set(run(["sh", "-c", '"$@" || :', "sh", *curl]).split())
        neighbour = run(["ip", "neighbour", "show", "to", lan])
        is_right = answers == {PLANE, WORKER} and rack.guest.mac in neighbour
        return "" if is_right else f"{answers} through {neighbour}"

    wait_for([Condition("the LAN reaches both pods through the VM", not_announced)], PATIENCE_S)


def addresses(rack):
    with Cluster(rack) as cluster:
        return workload.service_addresses(cluster)


@contextmanager
def measured(rack, report, name, title):
    """Counts the bad requests of a client in the LAN, and of one on the control plane."""
    # While a deploy keeps an emulated processor busy, an ordinary process answers too late.
    rack.root(WORKER, "chrt --fifo --pid 1 $(pgrep --oldest httpd)")
    service, lan = (command("service", f"http://{one}/", *PACE) for one in addresses(rack))
    probes = {
        "Service": clients.on_network_of(rack.lab, PLANE, service),
        "LoadBalancer": rack.lab.nsenter(lan),
    }
    probes = {path: clients.with_own_share(rack.lab, argv) for path, argv in probes.items()}
    with Probes(probes, rack.folder / "probes" / rack.unique(name)) as running:
        watched = Watched(running)
        is_calm = partial(watched.is_calm, pause=3, seconds=11)
        until("no request is bad before the fault", is_calm, 300)
        began, figures = time.monotonic(), {}
        yield figures
        time.sleep(8)
        until("no request is bad after the fault", is_calm, 300)
        for path, one in watched.bad(began, time.monotonic() - 1.1).items():
            figures |= {path: round(one.seconds, 1), f"{path} bad": one.bad}
            figures[f"{path} requests"] = one.attempts
        print(f"\n{name}: {figures}; bad requests began at {watched.errors(began)}")
    report.put(name, title, {}, figures)


def assert_quiet(rack):
    """A rule's finding may take a moment to end, but no report may list a change."""
    listed = []

    def found():
        seen = drift(rack, inventory=str(rack.inventory))
        listed.extend(f"{one['id']}: {one['expected']}, {one['actual']}" for one in seen.changes)
        return ", ".join(one for one in seen.ids if not TRUE.match(one))

    wait_for([Condition("drift finds nothing else", found)], 120)
    assert not listed, "\n".join(listed)


@pytest.mark.foundation
def test_a_worker_joins_with_one_nic(rack):
    declare(rack, "single")
    finish(start_deploy(rack, "single"))
    assert rack.root(WORKER, "cut -d. -f1 /etc/debian_version; ls /proc/net/bonding || :") == "13\n"
    with Cluster(rack) as cluster:
        workload.ensure(rack, cluster)
    check_traffic(rack)


@pytest.mark.foundation
def test_its_nic_becomes_a_bond_while_pods_run(rack, report):
    declare(rack)
    with measured(rack, report, "bond", "a single NIC becomes a bond"):
        finish(start_deploy(rack, "bonded"))
    with measured(rack, report, "group", "the switch's ports become an LACP group"):
        rack.guest.switch.bundle(rack.guest.machine, "lacp")
        wait_for_bond(rack)
    assert holder_of_address(rack) == "bond0"
    check_traffic(rack)


def test_a_second_deploy_changes_nothing_and_drift_is_clean(rack):
    assert finish(start_deploy(rack, "again")) == set()
    assert_quiet(rack)


@pytest.mark.parametrize("leg", [1, 2, 3])
def test_a_cable_is_pulled_and_plugged_in_again(rack, report, leg):
    check_traffic(rack)
    with measured(rack, report, "cable", "a cable is pulled") as pulled:
        rack.guest.cable(leg, plugged=False)
        wait_for_bond(rack, legs=2)
    with measured(rack, report, "cable-back", "that cable returns") as plugged:
        rack.guest.cable(leg, plugged=True)
        wait_for_bond(rack)
    assert all(one[f"{path} bad"] <= 15 for one in (pulled, plugged) for path in PATHS)


def test_the_switch_restarts(rack, report):
    check_traffic(rack)
    with measured(
        rack, report, "switch", f"the worker's switch is off for {SWITCH_OFF_S} s"
    ) as seen:
        rack.guest.restart_switch(SWITCH_OFF_S)
        wait_for_bond(rack)
    assert 0 < seen["Service"] < 2 * SWITCH_OFF_S
    check_traffic(rack)
    assert_quiet(rack)


def test_it_boots_with_a_cable_out(rack, report):
    """It is the cable of the NIC whose MAC address the bond has."""
    boot = "cat /proc/sys/kernel/random/boot_id"
    before = rack.root(WORKER, boot)
    with measured(rack, report, "boot", "a hard reboot, one cable out"):
        rack.guest.cable(1, plugged=False)
        rack.root(WORKER, "sync; systemd-run --on-active=1 systemctl reboot --force --force")
        until("it has booted", lambda: rack.root(WORKER, boot, 60) != before, PATIENCE_S)
        wait_for_bond(rack, legs=2)
        check_traffic(rack)
    assert "bond" in " ".join(drift(rack, inventory=str(rack.inventory)).ids)
    rack.guest.cable(1, plugged=True)
    wait_for_bond(rack)
    assert_quiet(rack)


def test_drift_finds_changes_without_a_rule(rack):
    """Also those of the kernel, which a container shares with its host."""
    of_kernel = (
        ("swappiness", "sysctl -qw vm.swappiness=13", "sysctl -qw vm.swappiness=60"),
        ("transparent_hugepage", f"echo never >{HUGE_PAGES}", f"echo always >{HUGE_PAGES}"),
        ("receive-offload", "ethtool -K ens18 gro off", "ethtool -K ens18 gro on"),
        ("pktgen", "modprobe pktgen", "rmmod pktgen"),
        ("num_grat_arp", f"echo 5 >{NOTICES}", f"echo 1 >{NOTICES}"),
    )
    possible = [one for one in TWENTY if "segmentation" not in one[0]]  # the NICs lack it
    made = [[t.replace("eth0", "bond0") for t in one] for one in (*possible, *MORE, *of_kernel)]
    rack.root(WORKER, "\n".join(change for _, change, _ in made))
    try:
        seen = drift(rack, inventory=str(rack.inventory))
    finally:
        undone = "\n".join(undo for *_, undo in reversed(made))
        rack.root(WORKER, f"{undone}\nip link set bond0 txqueuelen 1000")
    found = " ".join(one["id"] for one in seen.findings + seen.changes)
    print("", *sorted(found.split()), sep="\n")
    assert [part for part, *_ in made if part not in found] == []
    assert_quiet(rack)


def test_updates_a_renewal_a_backup_and_pods_are_no_change(rack):
    lab = Storage(rack)
    with maintenance.own_sources(rack):
        maintenance.offer_update(rack, WORKER, reboot=False)
        installed = "dpkg-query -W tea"
        before = rack.root(WORKER, installed)
        looking.homelab(rack, "patch", "-y", timeout=EMULATED_S, inventory=rack.inventory)
        assert rack.root(WORKER, installed) != before
    serving = "/var/lib/kubelet/pki/kubelet-server-current.pem"
    rack.root(WORKER, f"rm {serving}; systemctl restart kubelet")
    until("kubelet has a new certificate", lambda: rack.root(WORKER, f"ls {serving}"), PATIENCE_S)
    rack.root(PLANE, "systemctl start homelab-backup")
    rack.root(WORKER, "systemctl start homelab-volumes", PATIENCE_S)
    lab.apply(job_of(PODS, locked_image(rack.site, HEALTH).reference, at_once=2, node=WORKER))
    while lab.kubectl("get job passing -o jsonpath={.status.conditions}") == "":
        assert drift(rack, inventory=str(rack.inventory)).changes == ()
    assert lab.kubectl("get job passing -o jsonpath={.status.succeeded}") == str(PODS)
    lab.kubectl("delete job passing")
    assert_quiet(rack)


def test_the_nodes_address_moves_into_a_vlan(rack, report):
    bypass = {"bpf": {"vlanBypass": [0]}}
    declare(rack, **bypass)
    finish(start_deploy(rack, "bypass"))
    check_traffic(rack)
    declare(rack, vlan=VLAN, **bypass)
    with measured(rack, report, "vlan", "the node's address moves into a VLAN"):
        running = start_deploy(rack, "vlan")
        while running.process.poll() is None and f".{VLAN}" not in rack.root(WORKER, "ip link"):
            time.sleep(3)
        rack.guest.switch.move_lan_into(VLAN)
        finish(running)
    assert holder_of_address(rack) == f"bond0.{VLAN}@bond0"
    check_traffic(rack)
    assert_quiet(rack)
