"""Chapter 8: updates of Debian with a reboot, while clients write and read; then all machines are
switched off and on."""

from __future__ import annotations

import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta

import pytest

from homelab_tools.wake import Nodes, wait
from tests.e2e.support import balancers
from tests.e2e.support.cluster import Cluster
from tests.e2e.support.drift import SETTLED_S, until_clean
from tests.e2e.support.faults import Fault
from tests.e2e.support.health import wait_until_healthy
from tests.e2e.support.maintenance import PATCH, offer_update, own_sources
from tests.e2e.support.measuring import measure
from tests.e2e.support.power import boots, starting_again, wait_until_off
from tests.e2e.support.pyinfra import Running, changes
from tests.e2e.support.report import Report
from tests.e2e.support.rig import Rig

pytestmark = [pytest.mark.long, pytest.mark.usefixtures("healthy")]

OFF = "deploys/off.py"


@pytest.fixture(scope="module")
def offered(rig: Rig) -> Iterator[list[str]]:
    """An update for two machines, whose names it returns. No machine has another source."""
    due = [rig.control_planes[1], rig.workers[0]]
    with own_sources(rig):
        for name in due:
            offer_update(rig, name)
        balancers.move_to(rig, due[0])  # visitors must not notice that their way in reboots
        wait_until_healthy(rig)
        yield due
    assert until_clean(rig, SETTLED_S).ids == set()  # only now: drift reports the test's source


@pytest.fixture
def power(rig: Rig) -> Iterator[None]:
    with starting_again(rig):
        yield


@pytest.mark.usefixtures("offered")
def test_outside_of_the_window_no_machine_is_updated(rig: Rig) -> None:
    before, now = boots(rig), datetime.now().astimezone()
    begin, end = (now + timedelta(hours=hours) for hours in (2, 3))
    window = f"window={begin:%H:%M}-{end:%H:%M}"
    done = Running(rig, "patch-later", PATCH, "-y", "--data", window).wait()
    assert done.returncode == 0, done.output[-3000:]
    assert done.output.count(": not in this run, because it is ") == 2
    assert boots(rig) == before


@pytest.mark.usefixtures("power")
def test_only_machines_with_updates_reboot(rig: Rig, offered: list[str], report: Report) -> None:
    before = boots(rig)

    def patch(rig: Rig, victim: str) -> float:
        began = time.monotonic()
        done = Running(rig, "patch", PATCH, "-y").wait()
        assert done.returncode == 0, done.output[-3000:]
        return began

    title = "updates of Debian with a reboot, on a control plane and a worker"
    aims = {"vip": 1.0, "reads": 1.0, "writes": 1.0, "ingress": 1.0}
    fault = Fault("patch", title, "neither", patch, None, aims, hold=0)
    measured = measure(rig, fault, rig.unique("patch"))
    report.add(fault, measured)
    print(f"\n{title}: {measured.seconds}, failed {measured.failed}")
    assert measured.vip_moves
    assert not [error for error in measured.visitors_errors if "Refused" in error]
    after = boots(rig)
    assert {name for name in rig.nodes if after[name] != before[name]} == {*offered}
    with Cluster(rig) as cluster:
        assert not [name for name, node in cluster.nodes().items() if node.spec.unschedulable]
    assert not [verdict for verdict in measured.verdicts if verdict.faults]


@pytest.mark.usefixtures("offered")
def test_a_second_run_changes_nothing(rig: Rig) -> None:
    again = Running(rig, "patch-again", PATCH, "-y", "--json").wait()
    assert again.returncode == 0, again.output[-3000:]
    assert not changes(again).made


def test_all_machines_are_switched_off_and_come_back(rig: Rig) -> None:
    done = Running(rig, "off", OFF, "-y", "--data", f"cluster={rig.site.name}").wait()
    on = wait_until_off(rig)
    with ThreadPoolExecutor(len(rig.nodes)) as at_once:
        list(at_once.map(rig.lab.start, rig.nodes))
    assert done.returncode == 0, done.output[-3000:]
    assert on == []
    api = rig.api()
    assert wait(Nodes(rig.site, lambda path: api.request("GET", path)), print, limit=900)
    wait_until_healthy(rig)
