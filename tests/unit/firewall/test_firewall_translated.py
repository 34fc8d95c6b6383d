"""Connections that a node translates to a pod, through the real rules.

The NAT rules have the form of kube-proxy's (pkg/proxy/iptables/proxier.go) and of portmap's. The
client's routes stand for MetalLB's announcements, by ARP or by BGP.
"""

import json
import sys

import pytest

from deploys.firewall.documents import ruleset
from homelab.site import OpenPort
from tests.unit.documents.document_sites import NETWORK, lab, rack, shell, tool
from tests.unit.firewall.test_firewall_home import SOCKETS

RANGES = ("192.168.0.200-192.168.0.209", "192.168.20.1 - 192.168.20.1")
OPENED = (
    OpenPort(port="8123/tcp", sources=("subnet",)),
    OpenPort(port="5000-5010/tcp", sources=("world",)),
    OpenPort(port="9000/udp", sources=("world",)),
    OpenPort(port="9000/tcp", sources=("world",), machines=("cp2",)),
)
# cp1 has the VIP and kube-vip's address .205. Each node has a pod.
NAMESPACES = """set -e; mount -t tmpfs none /run
for name in lan far cp1 cp2 pod1 pod2; do
  ip netns add $name; ip -n $name link set lo up
  ip netns exec $name sysctl -qw net.ipv4.ip_forward=1
done
ip -n lan link add switch up type bridge; ip -n lan address add 192.168.0.1/24 dev switch
behind() {  # namespace, its router, their network
  ip -n $2 link add $1 up type veth peer eth0 netns $1; ip -n $1 link set eth0 up
  ip -n $2 address add $3.1/24 dev $1; ip -n $1 address add $3.2/24 dev eth0
  ip -n $1 route add default via $3.1
}
behind far lan 192.0.2
for n in 1 2; do
  ip -n lan link add cp$n up master switch type veth peer eth0 netns cp$n
  ip -n cp$n link set eth0 up; ip -n cp$n address add 192.168.0.1$n/24 dev eth0
  ip -n cp$n route add default via 192.168.0.1
  ip -n cp$n route add 10.244.1$((3 - n)).0/24 via 192.168.0.1$((3 - n))
  behind pod$n cp$n 10.244.1$n
  ip netns exec cp$n nft -f "$FOLDER/cp$n"
done
for last in 100 205; do ip -n cp1 address add 192.168.0.$last/32 dev eth0; done
for to in 192.168.0.200 192.168.0.201 192.168.0.210 192.168.20.1 10.0.0.0/8; do
  ip -n lan route add $to via 192.168.0.11
done
ip netns exec cp1 nft -f - <<'END'
table ip kube {
  chain cluster { meta mark set mark or 0x4000; meta l4proto tcp dnat to 10.244.12.2:80; }
  chain here { meta l4proto tcp dnat to 10.244.11.2:80; }
  chain pre {
    type nat hook prerouting priority dstnat;
    ip daddr 10.96.0.10 goto cluster
    ip daddr { 192.168.0.200, 192.168.0.205, 192.168.0.210, 192.168.20.1 } tcp dport 81 goto cluster
    ip daddr { 192.168.0.201, 192.168.0.205, 192.168.20.1 } tcp dport 82 goto here
    fib daddr type local tcp dport 30080 goto cluster
    fib daddr type local tcp dport { 5005, 8123, 9000 } goto here
  }
  chain post { type nat hook postrouting priority srcnat; meta mark and 0x4000 != 0 masquerade; }
}
END
"$PYTHON" -IS -c "$PROGRAM" "$TARGETS"
"""
CONNECT = f"""{SOCKETS}
servers, tries = [], []
for place in ("pod1", "pod2", "far"):
    enter(place)
    servers.append(socket.create_server(("", 80)))
enter("cp1")
for address in ("10.244.11.2", "10.244.12.2", "192.0.2.2"):  # waits until all links work
    socket.create_connection((address, 80), 20).close()
for place in ("lan", "far"):
    enter(place)
    for name, to in json.loads(sys.argv[1]).items():
        tries.append((place, name, socket.socket()))
        tries[-1][2].setblocking(False)
        tries[-1][2].connect_ex(tuple(to))
time.sleep(0.5)
print(json.dumps([
    (place, name) for place, name, one in tries
    if one.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1) == bytes([1])  # established
]))
"""
SERVICES = {
    "L2, Cluster": ("192.168.0.200", 81),
    "L2, Local": ("192.168.0.201", 82),
    "BGP, Cluster": ("192.168.20.1", 81),
    "BGP, Local": ("192.168.20.1", 82),
    "kube-vip, Cluster": ("192.168.0.205", 81),
}
TARGETS = SERVICES | {
    "kube-vip, Local": ("192.168.0.205", 82),
    "undeclared address": ("192.168.0.210", 81),
    "pod": ("10.244.11.2", 80),
    "pod of another node": ("10.244.12.2", 80),
    "ClusterIP": ("10.96.0.10", 80),
    "ClusterIP at an open port": ("10.96.0.10", 5005),
    "node port": ("192.168.0.11", 30080),
    "node port at kube-vip": ("192.168.0.205", 30080),
    "hostPort for the subnet": ("192.168.0.11", 8123),
    "hostPort for the subnet at the VIP": ("192.168.0.100", 8123),
    "hostPort for the world": ("192.168.0.11", 5005),
    "undeclared hostPort": ("192.168.0.11", 9000),
    "undeclared hostPort at kube-vip": ("192.168.0.205", 9000),
}


def reached(folder, rules=ruleset, **network):
    """What a client in the node subnet reaches, and what one behind the router does."""
    for name in ("nft", "ip"):
        tool(name)
    site = lab(network=NETWORK.replace(**network))
    for machine in site.machines:
        (folder / machine.name).write_text(rules(site, machine))
    given = {"PYTHON": sys.executable, "PROGRAM": CONNECT, "TARGETS": json.dumps(TARGETS)}
    found = json.loads(shell(NAMESPACES, namespace=True, FOLDER=str(folder), **given))
    return tuple({name for at, name in found if at == place} for place in ("lan", "far"))


def test_without_a_firewall_all_targets_answer(tmp_path):
    assert reached(tmp_path, lambda *_: "") == ({*TARGETS}, {*TARGETS})


def test_nothing_is_reached_unless_declared(tmp_path):
    assert reached(tmp_path) == (set(), set())


def test_external_ranges_open_only_their_services(tmp_path):
    assert reached(tmp_path, external_ranges=RANGES) == ({*SERVICES}, {*SERVICES})


def test_an_open_port_reaches_a_host_port_only_from_its_sources(tmp_path):
    declared = {name for name in TARGETS if name.startswith("hostPort for")}
    assert reached(tmp_path, ports=OPENED) == (declared, {"hostPort for the world"})


def test_a_local_service_of_kube_vip_needs_an_open_port(tmp_path):
    ports = (OpenPort(port="82/tcp", sources=("subnet",)),)
    overlapping = (*RANGES, "192.168.0.205-192.168.0.207")
    found = reached(tmp_path, external_ranges=overlapping, ports=ports)
    assert found == ({*SERVICES, "kube-vip, Local"}, {*SERVICES})


@pytest.mark.parametrize("name", ["b1", "b2"])
def test_a_machine_without_pods_gets_no_rule_for_external_ranges(name):
    site = rack(network=NETWORK.replace(external_ranges=RANGES))
    (machine,) = (one for one in site.machines if one.name == name)
    assert ruleset(site, machine) == ruleset(rack(), machine)
