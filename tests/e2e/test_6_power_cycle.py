"""Chapter 6: a power failure of the whole rack."""

from __future__ import annotations

import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from homelab_tools.lab.clients import ON_NODES, WRITERS
from homelab_tools.probe.running import Running
from tests.e2e.support.health import wait_until_healthy
from tests.e2e.support.measuring import judge_writers, probes
from tests.e2e.support.report import Report
from tests.e2e.support.rig import Rig
from tests.e2e.support.waiting import Condition, wait_for

pytestmark = [pytest.mark.usefixtures("healthy", "then_clean"), pytest.mark.on_vms]


def test_the_cluster_comes_back_after_a_power_failure(rig: Rig, report: Report) -> None:
    run = rig.unique("power-cycle")
    watched = {n: argv for n, argv in probes(rig, run).items() if n not in ON_NODES}
    with Running(watched, rig.folder / "probes" / run) as running:
        time.sleep(1)
        with ThreadPoolExecutor(len(rig.nodes)) as at_once:
            list(at_once.map(rig.lab.kill, rig.nodes))
            on = max(at_once.map(rig.lab.start, rig.nodes))
        healthy_again = wait_until_healthy(rig)

        def silent():
            return ", ".join(
                n for n in watched if not any(a.ok and a.end > on for a in running.attempts(n))
            )

        wait_for([Condition("every probe has an answer", silent)], 120)
    # read after the probes have ended, because later writes are stored too
    seen = running.all_attempts()

    broken = [verdict for verdict in judge_writers(rig, run, seen) if verdict.faults]
    assert not broken, broken
    first = {name: next(a.end for a in seen[name] if a.ok and a.end > on) - on for name in watched}
    first["writes"] = max(first.pop(name) for name in WRITERS)
    report.put(
        "power-cycle",
        "all machines lose power at once and get it back",
        {},
        {**first, "healthy again": healthy_again},
    )
