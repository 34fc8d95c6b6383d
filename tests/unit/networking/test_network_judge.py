"""The findings for a bond: differences from the site, and errors that LACP reports."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from deploys.networking.bond_report.judge import judge
from homelab.site import Nic, model
from tests.unit.facts.fact_captures import FOLDER
from tests.unit.networking.network_sites import (
    MACS,
    first,
    found,
    leg,
    machine,
    read,
    site,
    site_of,
    with_bond,
    with_leg,
    wrong,
)

# test_network_captured.py has the captures of the lab's VM.
NAMES = sorted(path.stem.removeprefix("bonds-") for path in FOLDER.glob("bonds-[!v]*.txt"))


def findings_of(name: str) -> list[str]:
    """The findings for a capture, compared with its site."""
    return [f"{f.where} {f.wrong}" for f in found(read(name), site_of(name))]


def test_a_bond_as_declared_has_no_findings() -> None:
    assert findings_of("three-legs") == []


# The expected findings of each capture. Each cause is reported only once.
DAYS = {
    "silent-partner": ["bond0 receives no LACPDUs on any leg"],
    "two-aggregators": [
        "bond0 enp5s0 goes to the switch 0c:d8:ff:10:20:99, enp3s0 to 0c:d8:ff:10:20:30"
    ],
    "slow-leg": [
        "bond0 enp5s0 has 100 Mbit/s",
        "bond0 enp5s0 has lost its link 4 time(s) since it joined the bond",
    ],
    "leg-down": [
        "bond0 enp4s0 has no link",
        "bond0 enp4s0 has lost its link 1 time(s) since it joined the bond",
    ],
    "no-legs": [
        *(f"bond0 lacks the port with MAC {mac.lower()}" for mac in MACS),
        "bond0 has no legs",
    ],
    "not-root": ["bond0 does not show LACP's state"],
    "active-backup": [
        "bond0 enp3s0 has no link",
        "bond0 enp3s0 has lost its link 2 time(s) since it joined the bond",
    ],
    "arp": [
        "bond0 enp3s0 has a link, and no ARP target answers through it",
        "bond0 enp3s0 was left out 1 time(s) since it joined the bond",
    ],
    "lossy-leg": ["bond0 enp4s0 has 988 errors in 99753 packets received (0.99%)"],
    "no-module": [
        "bond0 is not there",
        *(f"bond0 lacks the port with MAC {mac.lower()}" for mac in MACS),
    ],
}


@pytest.mark.parametrize("name", DAYS)
def test_the_findings_of_a_faulty_bond(name: str) -> None:
    assert findings_of(name) == DAYS[name]


def test_every_capture_has_a_test() -> None:
    assert sorted([*DAYS, "three-legs"]) == NAMES


def test_a_finding_says_why_and_what_to_do() -> None:
    for name in DAYS:
        for finding in found(read(name), site_of(name)):
            assert finding.why
            assert finding.fix
            assert str(finding) == f"{finding.where} {finding.wrong}: {finding.why}; {finding.fix}"


def test_the_switch_port_is_named_if_the_site_declares_it() -> None:
    (finding,) = [f for f in found(read("leg-down"), site()) if not f.note]
    assert "the switch's port GE0/0/2" in finding.fix
    unnamed = site(nics=tuple(Nic(mac=mac) for mac in MACS))
    assert "its port of the switch" in found(read("leg-down"), unnamed)[0].fix


OPTIONS: list[tuple[dict[str, Any], str, str]] = [
    ({"lacp_rate": "slow"}, "bond0 has lacp_rate fast, the site says slow", "creates"),
    ({"ad_select": "count"}, "bond0 has ad_select stable, the site says count", "creates"),
    ({"min_links": 2}, "bond0 has min_links 1, the site says 2", "sets it"),
    ({"up_delay_ms": 0}, "bond0 has updelay 200, the site says 0", "sets it"),
    (
        {"xmit_hash_policy": "layer2"},
        "bond0 has xmit_hash_policy layer3+4, the site says layer2",
        "sets it",
    ),
    ({"mode": "balance-xor"}, "bond0 is in mode 802.3ad, the site says balance-xor", "creates"),
    ({"mtu": 9000}, "bond0 has MTU 1500, the site says 9000", "sets it"),
]


@pytest.mark.parametrize(("changes", "expected", "fixed"), OPTIONS, ids=lambda v: str(v)[:40])
def test_an_option_in_force_that_differs(
    changes: dict[str, Any], expected: str, fixed: str
) -> None:
    (finding,) = found(read("three-legs"), site(model.Bond(**changes)))
    assert f"{finding.where} {finding.wrong}" == expected
    assert "deploys/network.py" in finding.fix
    assert fixed in finding.fix


def test_arp_targets_are_a_set() -> None:
    of = site_of("arp")
    (bond,) = of.network.bonds
    fewer = of.network.replace(bonds=(bond.replace(arp_targets=("192.168.0.1",)),))
    reported = wrong(read("arp"), of.replace(network=fewer))
    assert reported[0] == (
        "bond0 has arp_ip_target 192.168.0.1 192.168.0.12, the site says 192.168.0.1"
    )
    assert wrong(read("arp"), of) == reported[1:]


def test_another_preferred_leg() -> None:
    nics = (Nic(mac=MACS[0]), Nic(mac=MACS[1], primary=True))
    of = site(site_of("arp").network.bonds[0], nics)
    assert "bond0 prefers enp3s0, the site says enp4s0" in wrong(read("arp"), of)


def test_options_that_were_not_read_are_not_judged() -> None:
    bare = replace(with_bond(read("three-legs"), options=None, link=None), links=None)
    assert found(bare, site(model.Bond(min_links=2, mtu=9000))) == []


def test_a_bond_with_another_address_than_its_first_legs() -> None:
    other_order = tuple(Nic(mac=mac) for mac in (MACS[1], MACS[0], MACS[2]))
    assert wrong(read("three-legs"), site(nics=other_order)) == [
        "bond0 has MAC 52:54:00:a1:00:01, its first declared leg's is 52:54:00:a1:00:02"
    ]


def test_a_leg_outside_its_bond_and_a_missing_port() -> None:
    reading = read("three-legs")
    assert reading.links
    links = tuple(
        replace(link, master="br0" if link.name == "enp5s0" else None)
        for link in reading.links
        if link.name != "enp4s0"
    )
    reading = replace(with_bond(reading, legs=first(reading).legs[:1]), links=links)
    assert wrong(reading, site()) == [
        "bond0 lacks the port with MAC 52:54:00:a1:00:02",
        "bond0 enp5s0 is in br0, not a leg of bond0",
    ]
    alone = replace(links[1], master=None)
    reported = wrong(replace(reading, links=(links[0], alone)), site())
    assert reported[1] == "bond0 enp5s0 is alone, not a leg of bond0"


def test_a_leg_that_is_not_declared() -> None:
    two = site(nics=tuple(Nic(mac=mac) for mac in MACS[:2]))
    (finding,) = found(read("three-legs"), two)
    assert "enp5s0 is a leg with MAC 52:54:00:a1:00:03" in str(finding)


def test_a_bond_that_is_not_declared() -> None:
    reading = read("three-legs")
    other = replace(first(reading), name="bond9")
    reported = found(replace(reading, bonds=(first(reading), other)), site())
    assert [(f.where, f.note) for f in reported] == [("bond9", False)]
    empty = replace(other, legs=())
    reported = found(replace(reading, bonds=(first(reading), empty)), site())
    assert [(f.where, f.note) for f in reported] == [("bond9", True)]


def test_a_port_without_a_bond_must_exist() -> None:
    nics = (*(Nic(mac=mac) for mac in MACS), Nic(mac="52:54:00:a1:00:09", bond=None))
    assert wrong(read("three-legs"), site(nics=nics)) == [
        "the machine lacks the port with MAC 52:54:00:a1:00:09"
    ]


def test_speed_and_duplex() -> None:
    half = with_leg(read("three-legs"), 1, duplex="half")
    assert wrong(half, site()) == ["bond0 enp4s0 runs at half duplex"]
    declared = site(nics=tuple(Nic(mac=mac, speed_mbps=10_000) for mac in MACS))
    reported = found(read("three-legs"), declared)
    assert [f.wrong for f in reported] == ["has 1000 Mbit/s"] * 3
    assert {f.why for f in reported} == {"the site says 10000"}


def test_a_leg_without_a_link_and_one_that_is_coming_up() -> None:
    reading = read("leg-down")
    link = leg(reading, 1).link
    assert link
    off = with_leg(reading, 1, link=replace(link, up=False), failures=0)
    assert wrong(off, site()) == ["bond0 enp4s0 is switched off"]
    unused = with_leg(reading, 1, link=replace(link, carrier=True), failures=0)
    assert wrong(unused, site()) == ["bond0 enp4s0 has a link, and the bond does not use it"]
    back = with_leg(reading, 1, mii_status="going back", failures=0)
    assert [(f.wrong, f.note) for f in found(back, site())] == [("is not in use yet", True)]


def test_dropped_packets_cause_a_note() -> None:
    reading = read("three-legs")
    link = leg(reading, 0).link
    assert link
    assert link.sent
    busy = replace(link, sent=replace(link.sent, dropped=2000))
    (finding,) = found(with_leg(reading, 0, link=busy), site())
    assert finding.note
    assert finding.wrong == "dropped 2000 of 87654 packets sent (2.28%)"
    for dropped, notes in ((300, 0), (600, 1)):  # a leg that loses 1 % of its packets is found
        some = replace(link, sent=replace(link.sent, dropped=dropped))
        assert len(found(with_leg(reading, 0, link=some), site())) == notes
    fresh = replace(link, sent=replace(link.sent, packets=99, dropped=50, errors=1))
    assert found(with_leg(reading, 0, link=fresh), site()) == []


@pytest.mark.parametrize(("packets", "dropped", "notes"), [(1719, 9, 0), (4000, 40, 1)])
def test_the_drops_of_a_boot_cause_no_note_on_a_quiet_leg(packets, dropped, notes):
    reading = read("three-legs")
    link = leg(reading, 0).link
    quiet = replace(link, received=replace(link.received, packets=packets, dropped=dropped))
    assert len(found(with_leg(reading, 0, link=quiet), site())) == notes


def test_a_foreign_or_unread_network_has_no_findings() -> None:
    of = site()
    foreign = machine(of).replace(network="foreign")
    assert judge(of, foreign, read("silent-partner")) == []
    assert judge(of, machine(of), replace(read("silent-partner"), bonds=None)) == []


def test_errors_come_before_notes() -> None:
    notes = [finding.note for finding in found(read("slow-leg"), site())]
    assert notes == sorted(notes)
