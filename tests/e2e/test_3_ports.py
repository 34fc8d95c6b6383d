"""Chapter 3, the ports: all ports are scanned from several places and compared with the port
table."""

from __future__ import annotations

import pytest

from homelab.site import derived
from homelab.site.ports import node_ports_on_wire
from homelab_tools.router import open_to_world
from tests.e2e.support import balancers, scanning, workload
from tests.e2e.support.cluster import Cluster
from tests.e2e.support.rig import Rig
from tests.e2e.support.scanning import Difference, compare, scan, scan_command

pytestmark = pytest.mark.usefixtures("healthy")
# They listen on the machine's own address. 4240: getAddresses in Cilium's pkg/health/server.
NOT_ON_THE_VIP = ("etcd", 4240)


def test_open_ports_from_the_internet_match_the_table(rig: Rig) -> None:
    with scanning.outside(rig) as there:
        found = scan([*there, *scan_command(everywhere(rig))])
    # With separate balancers, Cilium answers ahead of the firewall: docs/operate/security.md
    exposed = rig.nodes if node_ports_on_wire(rig.site) else []
    expected = {name: Difference((rig.site.ingress.http_node_port,), ()) for name in exposed}
    assert differences(rig, found, scanning.OUTSIDE) == expected


@pytest.mark.long
def test_each_holder_of_the_vip_opens_only_the_declared_ports_to_the_internet(rig: Rig) -> None:
    with scanning.outside(rig) as there:
        for machine in derived.balancers(rig.site):
            balancers.move_to(rig, machine.name)
            found = scan([*there, *scan_command([rig.vip])])
            assert sorted(found[rig.vip]) == list(open_to_world(rig.site)), machine.name


@pytest.mark.long
def test_open_ports_from_an_unknown_host_in_the_node_subnet_match_the_table(rig: Rig) -> None:
    found = scan(rig.lab.nsenter(scan_command(everywhere(rig))))
    assert not differences(rig, found, rig.site.network.gateway)


@pytest.mark.long
def test_open_ports_from_a_node_match_the_table(rig: Rig) -> None:
    node = rig.nodes[-1]
    targets = [machine.address for machine in scanning.one_of_each(rig.site, node)]
    found = scan(rig.on_network_of(node, scan_command(targets)))
    assert not differences(rig, found, rig.address(node))


@pytest.mark.long
def test_open_ports_of_the_vip_from_a_node_match_the_table(rig: Rig) -> None:
    """From another node, because the scan above has filled the connection tracking table of the
    first one."""
    holder = balancers.holder(rig)
    node = next(name for name in reversed(rig.nodes[:-1]) if name != holder)
    found = scan(rig.on_network_of(node, scan_command([rig.vip])))
    assert not differences(rig, found, rig.address(node))


def test_open_ports_from_a_pod_match_the_table(rig: Rig, cluster: Cluster) -> None:
    node = rig.nodes[-1]
    there = scanning.in_pod(rig, node, "httpd")
    targets = [machine.address for machine in scanning.one_of_each(rig.site, node)]
    found = scan([*there, *scan_command(targets)])
    pod = workload.pod_of(cluster, node).status.pod_ip
    # For traffic from a pod to another machine, Cilium uses the address of the pod's own machine.
    source = rig.address(node) if rig.site.kubernetes.cni == "cilium" else pod
    assert not differences(rig, found, source)


def everywhere(rig: Rig) -> list[str]:
    """Each machine's own address, and the VIP."""
    return [*(machine.address for machine in rig.site.machines), rig.vip]


def differences(rig: Rig, found: dict[str, list[int]], source: str) -> dict[str, Difference]:
    """The differences between scan and table, by machine (or VIP).

    Services that listen on all addresses of the VIP holder also answer on the VIP.
    """
    held = {machine.address: machine for machine in rig.site.machines}
    if rig.vip in found:
        held[rig.vip] = derived.machine(rig.site, balancers.holder(rig))
    by_name = {
        "VIP" if address == rig.vip else held[address].name: compare(
            rig.site,
            held[address],
            source,
            open_ports,
            NOT_ON_THE_VIP if address == rig.vip else (),
        )
        for address, open_ports in found.items()
    }
    return {name: difference for name, difference in by_name.items() if difference}
