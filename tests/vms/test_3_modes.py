"""Every bonding mode of the kernel: changing to it over the old bond, and the packet loss with a
cut or silent leg."""

from __future__ import annotations

import time
from dataclasses import dataclass

import pytest

from homelab_tools.lab.plan import GATEWAY
from tests.e2e.support.report import Report
from tests.e2e.support.rig import Rig
from tests.e2e.support.waiting import Condition, wait_for
from tests.vms.bond import Lost, Pinging, bond_problem
from tests.vms.legs import leg_names
from tests.vms.twin import MACHINE, change_mode, mode_of, settle, site_with_bond, vms

# the duration of the fault if the mode does not detect a silent leg, and keeps losing packets
HOLD_S = 10


@dataclass(frozen=True)
class Mode:
    """A bonding mode with the site's ``options``.

    ``notices_s``: the longest time until a silent leg is not used any more; None: it is never
    detected, because only the link is monitored.
    """

    name: str
    mode: str
    options: str = ""
    notices_s: float | None = None


BY_ARP = f"miimon_ms=0, arp_interval_ms=500, arp_targets=('{GATEWAY}',)"
MODES = [
    Mode("802.3ad", "802.3ad", notices_s=10),
    Mode("802.3ad-slow", "802.3ad", "lacp_rate='slow'", notices_s=120),
    Mode("active-backup", "active-backup"),
    Mode("active-backup-by-arp", "active-backup", BY_ARP, notices_s=10),
    *(
        Mode(mode, mode)
        for mode in ("balance-rr", "balance-xor", "broadcast", "balance-tlb", "balance-alb")
    ),
]


@pytest.mark.long
@pytest.mark.parametrize("mode", MODES, ids=lambda mode: mode.name)
def test_a_mode(rig: Rig, report: Report, repeats: int, mode: Mode) -> None:
    change_to(rig, mode)
    for _ in range(repeats):
        lost = a_leg_is_cut(rig)
        report.put(
            f"{mode.name}-cut",
            f"{mode.name}: a leg is cut and connected again",
            {},
            loss_figures(lost),
        )
        silent, noticed = a_leg_is_silent(rig, mode)
        assert silent.lost or mode.mode == "broadcast", "the ping did not use the silent leg"
        figures = loss_figures(silent) | (
            {} if noticed is None else {"noticed after": round(noticed, 1)}
        )
        title = f"{mode.name}: a leg is silent while its link stays up"
        if mode.notices_s is None:
            title += f", for {HOLD_S} s: not detected"
        report.put(f"{mode.name}-silent", title, {}, figures)


@pytest.mark.long
def test_back_to_the_declared_mode(rig: Rig) -> None:
    change_to(rig, MODES[0])


def change_to(rig: Rig, mode: Mode) -> None:
    options = ", ".join(filter(None, [f"mode={mode.mode!r}", mode.options]))
    site = site_with_bond(rig, mode.name, options)
    run = change_mode(rig, mode.name, site)
    assert run.returncode == 0, run.output[-3000:]
    assert mode_of(rig) == mode.mode
    settle(rig)


def a_leg_is_cut(rig: Rig) -> Lost:
    with Pinging(rig, rig.address(MACHINE)) as pinging:
        leg = leg_in_use(rig)
        vms(rig).cut_leg(MACHINE, leg)
        time.sleep(3)
        vms(rig).heal_leg(MACHINE, leg)
        settle(rig)
        return pinging.stop()


def a_leg_is_silent(rig: Rig, mode: Mode) -> tuple[Lost, float | None]:
    """The lost packets, and the seconds until the machine stopped using the leg (None: never)."""
    with Pinging(rig, rig.address(MACHINE)) as pinging:
        noticed, leg = None, leg_in_use(rig)
        began = vms(rig).silence_leg(MACHINE, leg)
        if mode.notices_s is None:
            time.sleep(HOLD_S)
        else:
            wait_for([Condition("it is left out", lambda: _left_out(rig))], mode.notices_s)
            noticed = time.monotonic() - began
        vms(rig).heal_leg(MACHINE, leg)
        settle(rig)
        return pinging.stop(), noticed


def leg_in_use(rig):
    """The leg that sends the answers to the running ping, because a fault of another leg may lose
    nothing. A hash can choose another leg for each ping."""
    legs = leg_names(rig, MACHINE)
    count = "cat " + " ".join(f"/sys/class/net/{leg}/statistics/tx_packets" for leg in legs)
    before, after = rig.root(MACHINE, f"{count}; echo; sleep 3; {count}").split("\n\n")
    sent = [int(new) - int(old) for old, new in zip(before.split(), after.split(), strict=True)]
    return 1 + sent.index(max(sent))


def loss_figures(lost: Lost) -> dict[str, float]:
    return {"silence": lost.longest_s, "packets lost": float(lost.lost)}


def _left_out(rig: Rig) -> str:
    """With LACP the leg leaves the aggregator; with ARP monitoring its link counts as down."""
    return "" if bond_problem(rig, MACHINE) else "the bond is whole"
