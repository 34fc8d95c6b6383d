"""Cables with a link that are still wrong: slow, with packet loss, or in another machine; and
LLDP."""

from __future__ import annotations

import socket
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager

import pytest

from homelab.switch import cabling
from homelab.switch.machine_legs import ask_machines
from tests.e2e.support.rig import INVENTORY, Rig
from tests.e2e.support.waiting import Condition, wait_for
from tests.vms import lossy
from tests.vms.bond import Pinging, bond
from tests.vms.legs import leg_names
from tests.vms.twin import MACHINE, SETTLED_S, report_of, settle, vms

pytestmark = pytest.mark.long
FLOWS, DATAGRAMS = 300, 60_000
ON_THE_LEG = 10_000  # packets; 1 % of them is well above DROPPED_AT_BOOT of the report
FLOOD_S = 300
THIEF = "thief"
LLDP_S = 120
ETHERTYPE_FOR_EXPERIMENTS = 0x88B5  # IEEE 802.1


@pytest.fixture(autouse=True)
def wait_for_all_legs(rig: Rig) -> None:
    vms(rig).heal(MACHINE)
    settle(rig)


def test_a_leg_of_another_speed_leaves_the_aggregator(rig: Rig) -> None:
    leg = leg_names(rig, MACHINE)[2]
    negotiate(rig, leg, 100)
    try:
        wait_for(
            [
                Condition(
                    "the report names the leg",
                    lambda: _missing_in_report(rig, f"{leg} has 100 Mbit/s"),
                )
            ],
            SETTLED_S,
        )
        there = bond(rig, MACHINE)
        assert there is not None
        assert not there.one_aggregator
    finally:
        negotiate(rig, leg, 1000)
    wait_for([Condition("all is well again", lambda: _network_report_errors(rig))], SETTLED_S)


def test_a_leg_with_one_percent_packet_loss_is_found_by_its_counters(rig: Rig) -> None:
    """The link is up and LACP reports no error, so only the counters show the loss."""
    leg, *others = leg_names(rig, MACHINE)
    lossy.begin(rig, MACHINE, leg)
    try:
        flood_leg(rig, leg)
    finally:
        lossy.end(rig, MACHINE, leg)
    rc, said = report_of(rig)
    assert rc == 0, said  # the leg works, so this is only a note
    assert f"{leg} dropped" in said, said
    assert not [other for other in others if f"{other} dropped" in said], said


def test_after_a_mac_conflict_the_machine_is_reachable_again(rig: Rig) -> None:
    """The switch sends to the port where it last saw an address. While both machines send,
    packets get lost."""
    mine = rig.root(MACHINE, "cat /sys/class/net/bond0/address").strip()
    with Pinging(rig, rig.address(MACHINE)) as pinging:
        with another_with(rig, mine) as speak:
            # Open vSwitch does not learn from each frame, so this goes on until a ping is lost.
            ping = ["ping", "-c1", "-W1", rig.address(MACHINE)]
            for _ in range(600):
                speak()
                if subprocess.run(rig.lab.nsenter(ping), capture_output=True).returncode:
                    break
                time.sleep(0.1)
        time.sleep(10)
        lost = pinging.stop()
    print(f"another machine had its MAC address: {lost}")
    assert lost.lost > 0, "the switch never believed it"
    with Pinging(rig, rig.address(MACHINE)) as pinging:
        time.sleep(5)
        assert pinging.stop().lost == 0


def test_lldp_shows_the_switch_port_of_each_leg(rig: Rig, monkeypatch) -> None:
    """A real lldpd on the machine, and Open vSwitch's LLDP on the ports."""
    switch, machine = vms(rig).switch, vms(rig).machine(MACHINE)
    for name, value in rig.environment.items():  # the inventory reads them
        monkeypatch.setenv(name, value)
    switch.announce(machine)
    rig.root(MACHINE, "systemctl start lldpd")
    wanted = dict(zip(machine.leg_macs, machine.taps, strict=True))
    try:
        wait_for([Condition("each hears its port", lambda: _heard(wanted))], LLDP_S)
    finally:
        rig.root(MACHINE, "systemctl stop lldpd")


def negotiate(rig: Rig, leg: str, mbps: int) -> None:
    """Acts like a cable with two broken wires: the link comes back with another speed."""
    speed = f"ethtool -s {leg} speed {mbps} duplex full"
    rig.root(MACHINE, f"ip link set {leg} down; {speed}; ip link set {leg} up")


def flood_leg(rig: Rig, leg: str) -> None:
    """Floods until this leg has received enough. The switch may spread the flows unevenly."""
    counter = f"cat /sys/class/net/{leg}/statistics/rx_packets"
    before = int(rig.root(MACHINE, counter))

    def too_few() -> str:
        flood(rig)
        received = int(rig.root(MACHINE, counter)) - before
        print(f"{leg} has received {received} packets")
        return "" if received >= ON_THE_LEG else f"only {received} packets"

    wait_for([Condition(f"{leg} receives the flood", too_few)], FLOOD_S)


def flood(rig: Rig) -> None:
    """Sends datagrams of many flows to the machine, so that each leg gets some of them."""
    to = rig.address(MACHINE), 9
    flows = [socket.socket(socket.AF_INET, socket.SOCK_DGRAM) for _ in range(FLOWS)]
    for number in range(DATAGRAMS):
        flows[number % FLOWS].sendto(b"x" * 500, to)
        if number % 20 == 0:
            time.sleep(0.005)  # keeps the buffers of the emulated machine empty
    for flow in flows:
        flow.close()


@contextmanager
def another_with(rig: Rig, mac: str) -> Iterator[Callable[[], object]]:
    """A machine on the switch with this MAC address; the yielded function makes it send."""
    switch = vms(rig).switch
    switch.plug(THIEF, mac=mac)
    try:
        with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as port:
            port.bind((THIEF, 0))
            source = bytes.fromhex(mac.replace(":", ""))
            kind = ETHERTYPE_FOR_EXPERIMENTS.to_bytes(2, "big")
            yield lambda: port.send(b"\xff" * 6 + source + kind + bytes(46))
    finally:
        switch.unplug(THIEF)


def _network_report_errors(rig: Rig) -> str:
    rc, said = report_of(rig)
    return "" if rc == 0 else said


def _missing_in_report(rig: Rig, words: str) -> str:
    rc, said = report_of(rig)
    return "" if rc == 2 and words in said else said


def _heard(wanted: dict[str, str]) -> str:
    answer = ask_machines(INVENTORY, "facts.networking.lldp.Lldp")
    heard = {item.mac: item.port for item in cabling.parse_neighbours(answer)}
    return "" if heard == wanted else f"{heard}, not {wanted}"
