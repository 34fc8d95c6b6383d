"""A cluster begins on one machine with the next Kubernetes, grows to three, and gets a new router.

The tests follow docs/operate/nodes.md and docs/recover/restore.md, and build on each other.
"""

import subprocess
import time
from ipaddress import IPv4Network

import pytest

from deploys.kubeadm.documents.components import DNS_NUMBER
from homelab.site import derived
from homelab_tools.lab import plan
from homelab_tools.lab.plan import GATEWAY, SUBNET
from homelab_tools.probe.running import Running, command
from operations.drain import drain_script, uncordon_script
from tests.e2e.support import etcd, looking, maintenance, manual, sites
from tests.e2e.support.application import PACE, Watched
from tests.e2e.support.drift import SETTLED_S, until_clean
from tests.e2e.support.fencing import until
from tests.e2e.support.health import wait_until_healthy
from tests.e2e.support.pyinfra import DEPLOY_S, deploy
from tests.e2e.support.storage import Storage

pytestmark = pytest.mark.long

KUBECTL = "kubectl --kubeconfig=/etc/kubernetes/admin.conf --request-timeout=5s"
POD = "-n diary get pods -o jsonpath={..uid}{..restartCount}"
NAS = plan.machines()[plan.CONTROL_PLANES]
NEW = IPv4Network("10.79.0.0/24")
OLD_PREFIX, NEW_PREFIX = (str(net[0]).removesuffix("0") for net in (SUBNET, NEW))


def moved(text):
    return text.replace(OLD_PREFIX, NEW_PREFIX)


def deployed(rig, name, **options):
    done = deploy(rig, name, **options)
    assert done.returncode == 0, done.output[-3000:]


@pytest.fixture(scope="module")
def lab(rig):
    """The lab's worker is no node, but the NAS."""
    rig.changes["HOMELAB_WORKERS"] = "0"
    return Storage(rig)


def test_one_machine_is_a_cluster_with_the_next_kubernetes(rig, lab):
    newer = maintenance.declare_newer(rig)
    with rig.setting(HOMELAB_CONTROL_PLANES="1"):
        deployed(rig, "one")
        wait_until_healthy(rig)
        assert maintenance.kubelets(rig) == {"cp1": newer}
        lab.load_images("cp1")
        lab.apply("{apiVersion: v1, kind: Namespace, metadata: {name: storage}}")
        lab.apply_folder("storage")
        lab.add_diary("diary", "cp1")
        lab.in_diary("diary", "echo alone >/pages/first")


def test_it_grows_to_three_with_the_same_address_and_the_same_pod(rig, lab):
    pod, server = lab.kubectl(POD), rig.access
    deployed(rig, "three")
    wait_until_healthy(rig)
    assert len(etcd.members(rig, "cp1")) == 3
    assert (lab.kubectl(POD), rig.access.name) == (pod, server.name)
    seen = until_clean(rig, SETTLED_S)
    assert (seen.findings, seen.changes) == ((), ())


def test_a_drain_of_the_node_with_all_dns_pods_costs_no_lookup(rig, lab):
    pods = "-n kube-system get pods -l k8s-app=kube-dns"
    ready = """'jsonpath={.items[*].status.conditions[?(@.type=="Ready")].status}'"""
    lab.kubectl("cordon cp1 cp2")
    lab.kubectl("-n kube-system delete pods -l k8s-app=kube-dns")
    lab.wait_for(f"{pods} -o {ready}", "True True")
    lab.kubectl("uncordon cp1 cp2")
    assert lab.kubectl(f"{pods} -o jsonpath={{..nodeName}}") == "cp3 cp3"
    server, name = derived.service_address(rig.site, DNS_NUMBER), "kubernetes.default.svc"
    probe = command("dns", server, f"{name}.{rig.site.kubernetes.dns_domain}", *PACE)
    with Running({"DNS": rig.on_network_of("cp1", probe)}, rig.folder / "drain") as running:
        time.sleep(3)
        began = time.monotonic()
        rig.root("cp1", drain_script("cp3", ["cp1", "cp2"], 120), 180)
        time.sleep(5)
        seen = Watched(running).bad(began, time.monotonic() - 1.1)["DNS"]
    rig.root("cp1", uncordon_script("cp3"))
    assert (seen.bad, seen.attempts > 30) == (0, True)


def test_it_survives_the_loss_of_its_first_machine(rig, lab):
    write = f"{KUBECTL} get configmap without-cp1 || {KUBECTL} create configmap without-cp1"
    rig.lab.kill("cp1")
    try:
        until("a write through the VIP", lambda: not rig.lab.run_on("cp2", write).returncode, 30)
    finally:
        rig.lab.start("cp1")
    wait_until_healthy(rig)
    lab.wait_for_diary("diary", "cp1")
    assert lab.in_diary("diary", "cat /pages/first") == "alone"


def test_a_restore_moves_objects_and_volumes_to_the_subnet_of_a_new_router(rig, lab):
    def console(name, script):
        done = rig.lab.run_on(name, f"set -e\n{script}", through="exec")
        assert done.returncode == 0, done.stderr
        return done.stdout.strip()

    rig.changes["HOMELAB_BACKUP"] = f"sftp:vagrant@{NAS.address}:/home/vagrant/backup"
    both = f"network=_lab.network.replace(admin_cidrs=(*_lab.network.admin_cidrs, '{NEW}'))"
    opened = sites.changed(rig, "opened", both)
    deployed(rig, "opened", inventory=opened)
    looking.homelab(rig, "backup", inventory=opened)

    router = f"""set -e; device=$(ip -o address show to {GATEWAY} | cut -d' ' -f2)
        ip address add {NEW[1]}/24 dev $device; ip address del {GATEWAY}/24 dev $device"""
    subprocess.run(["sh", "-c", router], check=True)
    at_console, restore = manual.commands("recover/restore.md", "Change the VIP or the subnet")
    for one in (*rig.site.machines, NAS):
        own = at_console.replace("192.168.20.11", moved(one.address)).replace("bond0", "eth0")
        console(one.name, own.replace("192.168.20.", NEW_PREFIX))

    site = rig.site
    ranges = ("subnet", "gateway", "load_balancer_range", "dhcp_range")
    network = {name: moved(value) for name in ranges if (value := getattr(site.network, name))}
    network["dns"] = (network["gateway"],)
    inventory = sites.changed(rig, "moved", ", ".join((
        sites.machines(rig, **{one.name: {"address": moved(one.address)} for one in site.machines}),
        f"network=_lab.network.replace(**{network!r})",
        f"api=_lab.api.replace(vip={moved(rig.vip)!r})",
        f"backup=_lab.backup.replace(repository={moved(site.backup.repository)!r})",
    )))  # fmt: skip
    words = restore.replace("--cluster homelab", f"--cluster {site.name}").split()[3:]
    print(looking.homelab(rig, *words, "-y", inventory=inventory, timeout=DEPLOY_S))

    looking.homelab(rig, "status", "--wait", "120", inventory=inventory)
    console("cp2", f"{KUBECTL} get configmap without-cp1")
    read = f"{KUBECTL} -n diary exec deployment/diary -- cat /pages/first 2>&1 || :"
    until("the pod has its volume", lambda: console("cp2", read) == "alone", 180)
    assert OLD_PREFIX not in console("cp2", f"{KUBECTL} get nodes,endpointslices -A -o wide")
    assert until_clean(rig, SETTLED_S, inventory=str(inventory)).findings == ()
