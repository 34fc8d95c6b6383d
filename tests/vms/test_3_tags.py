"""The node subnet in a VLAN and on a bridge (for KubeVirt), configured over the plain bond."""

from __future__ import annotations

import time
from collections.abc import Iterator

import pytest

from homelab_tools.lab.vms.switch import BRIDGE
from tests.e2e.support.pyinfra import Run, Running, changes
from tests.e2e.support.rig import INVENTORY, Rig
from tests.vms.bond import Pinging
from tests.vms.twin import MACHINE, NETWORK, apply, settle, site_with_network, vms

pytestmark = pytest.mark.long
VLAN, PODS = 77, 88
LAN = "lan77"
TAGGED = f"vlan={VLAN}, bridge='br0', vlans=(Vlan(id={PODS}, bridge='br{PODS}'),)"


@pytest.fixture(scope="module", autouse=True)
def a_gateway_in_the_vlan(rig: Rig) -> Iterator[None]:
    settle(rig)
    switch = vms(rig).switch
    switch.plug(LAN, vlan=VLAN)
    yield
    switch.gateway(BRIDGE)
    switch.unplug(LAN)


def test_into_a_vlan_and_onto_a_bridge(rig: Rig) -> None:
    run = follow(rig, "tagged", site_with_network(rig, "tagged", TAGGED), f"bond0.{VLAN}", LAN)
    assert run.returncode == 0, run.output[-3000:]
    assert kinds(rig) == {
        f"bond0.{VLAN}": ("vlan", "br0"),
        f"bond0.{PODS}": ("vlan", f"br{PODS}"),
        "br0": ("bridge", ""),
        f"br{PODS}": ("bridge", ""),
    }
    assert f"{rig.address(MACHINE)}/" in rig.root(MACHINE, "ip -4 -br addr show br0")
    with Pinging(rig, rig.address(MACHINE)) as pinging:
        again = apply(rig, "tagged-again", site_with_network(rig, "tagged", TAGGED), "--json")
        lost = pinging.stop()
    assert again.returncode == 0, again.output[-3000:]
    assert not changes(again).made
    assert lost.lost == 0, lost


def test_and_back_to_the_plain_bond(rig: Rig) -> None:
    run = follow(rig, "untagged", INVENTORY, "", BRIDGE)
    assert run.returncode == 0, run.output[-3000:]
    assert kinds(rig) == {}


def test_onto_a_bridge_without_a_vlan_and_back(rig):
    """The bridge's port is the bond, which stays and must get the address back."""
    for site, holder in (site_with_network(rig, "br", "bridge='br0'"), "br0"), (INVENTORY, "bond0"):
        run = apply(rig, f"on-{holder}", site)
        assert run.returncode == 0, run.output[-3000:]
        settle(rig)
        holders = rig.root(MACHINE, f"ip -4 -br addr show to {rig.address(MACHINE)}")
        assert [line.split()[0] for line in holders.splitlines()] == [holder]
    assert kinds(rig) == {}


def follow(rig: Rig, name: str, site: object, vlan: str, gateway: str) -> Run:
    """Runs the deploy. The router's port at the switch changes as soon as the machine uses the
    VLAN."""
    running = Running(rig, name, NETWORK, "-y", inventory=str(site))
    while running.process.poll() is None:
        tagged = rig.root(MACHINE, f"ls /sys/class/net | grep -x 'bond0.{VLAN}' || :").strip()
        if tagged == vlan:
            vms(rig).switch.gateway(gateway)
            break
        time.sleep(1)
    return running.wait()


def kinds(rig: Rig) -> dict[str, tuple[str, str]]:
    """VLANs and bridges by name: their kind, and the bridge that contains them."""
    script = (
        "for kind in vlan bridge; do for name in $(ip -o link show type $kind | "
        "awk -F'[:@ ]+' '{print $2}'); do "
        'echo "$name $kind $(basename "$(readlink /sys/class/net/$name/master)")"; done; done'
    )
    rows = [line.split(" ") for line in rig.root(MACHINE, script).splitlines()]
    return {name: (kind, master) for name, kind, master in rows}
