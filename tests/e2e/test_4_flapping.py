"""Chapter 4, false alarms: on busy machines with packet loss, nothing may move without need."""

from __future__ import annotations

import os
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from homelab_tools.probe import figures
from homelab_tools.probe.running import Running
from tests.e2e.support import balancers, sites
from tests.e2e.support.faults import FAULTS
from tests.e2e.support.health import wait_until_healthy
from tests.e2e.support.measuring import measure, probes
from tests.e2e.support.pyinfra import deploy
from tests.e2e.support.report import Report
from tests.e2e.support.rig import Rig

LOSS = 5.0  # percent of the packets from one machine to another


@pytest.mark.long
def test_nothing_moves_with_busy_cores_and_packet_loss(
    rig: Rig, report: Report, request: pytest.FixtureRequest
) -> None:
    minutes = request.config.getoption("--minutes")
    flapped = flap(rig, minutes, "flapping")
    report.put("flapping", title(minutes), {"VIP moves": 0, "backends taken out": 0}, flapped)
    assert flapped["VIP moves"] == 0
    assert flapped["backends taken out"] == 0


@pytest.mark.long
def test_false_alarms_with_three_missed_adverts(
    rig: Rig, report: Report, request: pytest.FixtureRequest
) -> None:
    """The number of RFC 5798, to compare with the default above. The result is only reported."""
    fall = 3
    minutes = request.config.getoption("--minutes") / 3
    other = sites.changed(rig, f"fall-{fall}", f"timings=_lab.timings.replace(advert_fall={fall})")
    assert deploy(rig, f"fall-{fall}", inventory=other).returncode == 0
    try:
        wait_until_healthy(rig)
        power = next(fault for fault in FAULTS if fault.name == "vip-holder-off")
        off = measure(rig, power, rig.unique(f"fall-{fall}-off")).seconds
        flapped = flap(rig, minutes, f"fall-{fall}")
    finally:
        assert deploy(rig, "fall-back").returncode == 0
    wait_until_healthy(rig)
    report.put(
        f"advert-fall-{fall}",
        f"{fall} missed adverts: outages when the VIP holder loses power; moves in "
        f"{title(minutes)}",
        {},
        {name: off[name] for name in ("vip", "reads", "writes")} | moves(flapped),
    )


def title(minutes: float) -> str:
    return f"{minutes:g} min with every core busy and {LOSS:g} % packet loss"


def moves(flapped: dict[str, float]) -> dict[str, float]:
    return {name: flapped[name] for name in ("VIP moves", "backends taken out")}


def flap(rig: Rig, minutes: float, name: str) -> dict[str, float]:
    """The needless moves, and the outages that they caused."""
    wait_until_healthy(rig)
    before = balancers.taken_out(rig, "api/")
    run = rig.unique(name)
    with Running(probes(rig, run), rig.folder / "probes" / run) as running:
        began = time.monotonic()
        with busy_cores(), packet_loss(rig):
            time.sleep(minutes * 60)
            running.check()
        ended = time.monotonic()
        seen = running.all_attempts()
    wait_until_healthy(rig)
    out = balancers.taken_out(rig, "api/") - before
    return {
        **{n: figures.longest_outage(seen[n], began, ended).seconds for n in ("vip", "reads")},
        "VIP moves": len(figures.holders(seen["holders"], began, ended)) - 1,
        "backends taken out": out,
    }


@contextmanager
def busy_cores() -> Iterator[None]:
    """Runs one busy loop for each core of the host, with normal priority."""
    loops = [
        subprocess.Popen(["setpriv", "--pdeathsig=KILL", sys.executable, "-c", "while True: pass"])
        for _ in range(os.cpu_count() or 1)
    ]
    try:
        yield
    finally:
        for loop in loops:
            loop.kill()
            loop.wait()


@contextmanager
def packet_loss(rig: Rig) -> Iterator[None]:
    """Drops packets between the machines.

    Each packet passes two cables, so each cable drops about half of them: (1 - p)^2 = 1 - LOSS.
    """
    each = 100 * (1 - (1 - LOSS / 100) ** 0.5)
    try:
        for name in rig.nodes:
            rig.lab.loss(name, each)
        yield
    finally:
        for name in rig.nodes:
            rig.lab.loss(name, 0)
