"""BGP, IPv6 and mDNS of docs/network/router.md, against Debian's FRR, radvd and Avahi.

The lab's machines have network="foreign", so their kernel takes the router advertisements.
tests/unit/networking/test_networkd_ipv6.py has networkd's part.
"""

import json
import re
import socket
import subprocess
import sys
import time
from contextlib import ExitStack
from functools import partial

import pytest

from deploys.bgp.documents import PATHS
from homelab.artefacts.images import HEALTH, locked_image
from homelab_tools import router
from homelab_tools.lab import plan
from tests.e2e.support import home, scanning, sites, workload
from tests.e2e.support.drift import SETTLED_S, until_clean
from tests.e2e.support.health import wait_until_healthy
from tests.e2e.support.pyinfra import changes, deploy, without_gates
from tests.e2e.support.waiting import Condition, wait_for

pytestmark = [pytest.mark.long, pytest.mark.usefixtures("healthy")]

ADDRESS, PUBLIC, PATIENCE_S = "10.79.0.50", 25565, 300
CHANGE = (
    'network=_lab.network.replace(load_balancer_range="10.79.0.1-10.79.0.99", bgp=Bgp(), '
    f'mdns=True, ports=(OpenPort(port="{PUBLIC}/tcp", sources=("world",)),))'
)
# The page has the pod's node and the client's address.
SERVE = """mkdir -p /tmp/www/cgi-bin; cd /tmp/www
printf '#!/bin/sh\\necho Content-Type: text/plain; echo; echo %s $REMOTE_ADDR\\n' >cgi-bin/who
chmod +x cgi-bin/who; exec httpd -f -p 0.0.0.0:8080"""
SERVICE = {
    "apiVersion": "v1",
    "kind": "Service",
    "metadata": {"name": "who", "annotations": {"lbipam.cilium.io/ips": ADDRESS}},
    "spec": {
        "type": "LoadBalancer",
        "externalTrafficPolicy": "Local",
        "selector": {"app": "who"},
        "ports": [{"port": 80, "targetPort": 8080}],
    },
}
LISTEN = f"""
import signal, socket
both = dict(family=socket.AF_INET6, dualstack_ipv6=True)
servers = [socket.create_server(("", port), **both) for port in ({PUBLIC}, {PUBLIC + 1})]
print(flush=True)
signal.pause()
"""


def kubectl(rig, words, items=()):
    text = json.dumps({"apiVersion": "v1", "kind": "List", "items": items})
    script = f"kubectl --kubeconfig=/etc/kubernetes/admin.conf {words} <<'END'\n{text}\nEND"
    return rig.root(rig.control_planes[0], script, PATIENCE_S + 30)


def until(name, read, expected):
    def unmet():
        found = read()
        return "" if found == expected else f"{found!r}, expected {expected!r}"

    wait_for([Condition(name, unmet)], PATIENCE_S)


def page(address, place=(), path="/cgi-bin/who"):
    argv = [*place, "curl", "--silent", "--noproxy", "*", "-m", "5", f"http://{address}{path}"]
    return subprocess.run(argv, capture_output=True, text=True).stdout.split()


@pytest.fixture(scope="module")
def top(rig):
    if rig.lab.machines_own:
        pytest.skip("the servers would run in the host's own network")
    with home.unpacked() as folder:
        yield folder


@pytest.fixture(scope="module")
def inventory(rig, top):
    file = sites.changed(rig, "home-network", CHANGE)
    done = deploy(rig, "home-network", inventory=file)
    assert done.returncode == 0, done.output[-5000:]
    return file


@pytest.fixture(scope="module")
def client(rig, top, inventory):
    """Runs FRR with what `homelab router` prints. Yields the words that run a command behind it."""
    conf = router.page(rig.declared(inventory)).split("```\n")[1]
    with home.frr(rig, top, conf), scanning.outside(rig) as place:
        yield place


@pytest.fixture
def hosts(rig, client):
    """The addresses of the workers, which each have a pod of the Service, by name."""
    container = {"name": "who", "image": locked_image(rig.site, HEALTH).reference}
    container["resources"] = {"requests": {"cpu": "100m"}}
    pods = [
        {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": f"who-{name}", "labels": {"app": "who"}},
            "spec": {
                "nodeName": name,
                "terminationGracePeriodSeconds": 1,
                "tolerations": [{"operator": "Exists"}],  # nothing would replace an evicted one
                "containers": [container | {"command": ["/bin/sh", "-c", SERVE % name]}],
            },
        }
        for name in rig.workers
        if name not in rig.control_planes
    ]
    found = {name: rig.address(name) for name in (pod["spec"]["nodeName"] for pod in pods)}
    assert len(found) >= 2
    kubectl(rig, "create -f -", [*pods, SERVICE])
    try:
        until("only the pods' nodes announce", lambda: home.next_hops(ADDRESS), {*found.values()})
        yield found
    finally:
        kubectl(rig, "delete --ignore-not-found -f -", [*pods, SERVICE])
    until("the route ends with the Service", lambda: home.next_hops(ADDRESS), set())


def test_the_pod_sees_the_clients_address(client, hosts):
    until("a client behind the router", lambda: page(ADDRESS, client)[1:], [scanning.OUTSIDE])
    until("a client in the node subnet", lambda: page(ADDRESS)[1:], [str(plan.GATEWAY)])


def test_a_dead_nodes_route_is_removed(rig, client, hosts, targets):
    until("the Service answers", lambda: page(ADDRESS, client)[1:], [scanning.OUTSIDE])
    victim = page(ADDRESS, client)[0]
    others = {address for name, address in hosts.items() if name != victim}
    died = rig.lab.kill(victim)
    try:
        while hosts[victim] in home.next_hops(ADDRESS) and time.monotonic() < died + 60:
            time.sleep(0.1)
        targets.compare("FRR has removed a dead node's route", time.monotonic() - died, 10)
        assert home.next_hops(ADDRESS) == others
        node, source = page(ADDRESS, client)
        assert (hosts[node] in others, source) == (True, scanning.OUTSIDE)
    finally:
        rig.lab.start(victim)
        wait_until_healthy(rig)
    until("the route is back", lambda: home.next_hops(ADDRESS), {*hosts.values()})


def test_a_second_deploy_changes_nothing_and_drift_is_clean(rig, inventory, client):
    done = deploy(rig, "home-network-again", "--json", inventory=inventory)
    assert done.returncode == 0, done.output[-5000:]
    assert without_gates(changes(done).made) == set()
    assert until_clean(rig, SETTLED_S, inventory=str(inventory)).ids == set()


def ipv6_addresses(rig, name):
    said = rig.root(name, "ip -6 -o address show dev eth0 -tentative")
    return re.findall(r"inet6 ([^/]+)/", said)


@pytest.fixture
def ipv6(rig, top, inventory):
    """The global address of each node. Docker has switched IPv6 off."""
    settings = ("net.ipv6.conf.eth0.accept_ra=2", "net.ipv6.conf.eth0.disable_ipv6=0")

    def found():
        pairs = ((name, one) for name in rig.nodes for one in ipv6_addresses(rig, name))
        return {name: one for name, one in pairs if one.startswith(home.PREFIX)}

    with home.radvd(rig, top):
        for name in rig.nodes:
            home.output(*rig.on_network_of(name, ["sysctl", "-w", *settings]))
        until("each node has a global address", lambda: sorted(found()), sorted(rig.nodes))
        yield found()


def open_ports(address, numbers):
    with ExitStack() as stack:
        tries = {}
        for number in numbers:
            family, _, _, _, target = socket.getaddrinfo(address, number)[0]
            tries[number] = stack.enter_context(socket.socket(family))
            tries[number].setblocking(False)
            tries[number].connect_ex(target)
        time.sleep(4)  # for neighbour discovery and a second SYN
        states = {n: s.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1) for n, s in tries.items()}
        return {number for number, state in states.items() if state == bytes([1])}  # established


def test_ipv6_finds_no_more_open_ports_than_ipv4(rig, cluster, ipv6):
    """Scans each port at which something listens, and each node port."""
    services = cluster.core.list_service_for_all_namespaces().items
    node_ports = {port.node_port for one in services for port in one.spec.ports or ()} - {None}
    for name, address in ipv6.items():
        argv = rig.on_network_of(name, [sys.executable, "-c", LISTEN])
        with subprocess.Popen(argv, stdout=subprocess.PIPE) as server:
            try:
                assert server.stdout.readline()
                lines = rig.root(name, "ss -Hltn").splitlines()
                numbers = node_ports | {int(line.split()[3].rpartition(":")[2]) for line in lines}
                assert {22, PUBLIC, PUBLIC + 1} <= numbers
                assert {22, PUBLIC} <= open_ports(rig.address(name), numbers)
                (local,) = (one for one in ipv6_addresses(rig, name) if one.startswith("fe80:"))
                for target in (address, f"{local}%{home.bridge()}"):
                    assert open_ports(target, numbers) == {PUBLIC}, (name, target)
            finally:
                server.kill()
    pods = cluster.core.list_pod_for_all_namespaces().items
    inner = [one.ip for pod in pods for one in pod.status.pod_ips or ()]
    inner += [address for one in services for address in one.spec.cluster_ips or ()]
    assert inner
    assert [address for address in inner if ":" in address] == []


@pytest.mark.parametrize("version", [4, 6])
def test_a_nodes_network_finds_a_device_by_mdns_and_is_found(rig, top, ipv6, version):
    """The lab's images have no Avahi, so it enters the network that pods with hostNetwork have."""
    node = rig.workers[-1]
    mine, theirs = (
        (rig.address(node), str(plan.GATEWAY)) if version == 4 else (ipv6[node], f"{home.PREFIX}:1")
    )
    with home.avahi(rig, top, "pod", "eth0", version, partial(rig.on_network_of, node)) as pod:
        time.sleep(15)  # the device must miss its announcements, so that it has to ask
        with home.avahi(rig, top, "lamp", home.bridge(), version) as device:
            until("the pod finds the device", lambda: pod("lamp").split()[-1], theirs)
            until("the device finds the pod", lambda: device("pod").split()[-1], mine)


def test_without_the_lines_the_deploy_undoes_them(rig, cluster, client):
    before = workload.service_addresses(cluster)[1]
    until("the workload is announced", lambda: bool(home.next_hops(before)), True)
    done = deploy(rig, "home-network-removed")
    assert done.returncode == 0, done.output[-5000:]
    assert kubectl(rig, f"get --ignore-not-found {' '.join(PATHS)}").strip() == ""
    until("no route is left", lambda: home.output("ip", "route", "show", "proto", "bgp"), "")

    def answers():
        address = workload.service_addresses(cluster)[1]
        return address != before and page(address, path="/")[0] in rig.nodes

    until("the workload answers in the node subnet", answers, True)
    assert "dport 5353" not in rig.root(rig.workers[-1], "nft list table inet homelab")
    assert until_clean(rig, SETTLED_S).ids == set()
