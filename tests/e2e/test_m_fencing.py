"""An application with one pod survives its machine: docs/operate/fencing.md."""

import time

import pytest

from bench.results import FOLDER
from deploys.fencing import by_hand, documents
from deploys.fencing.programs.state import State
from tests.e2e.support import fencing
from tests.e2e.support.alarms import no_pod_leaves_its_service
from tests.e2e.support.drift import drift
from tests.e2e.support.fencing import homelab, until
from tests.e2e.support.health import wait_until_healthy
from tests.e2e.support.pyinfra import changes, deploy, without_gates
from tests.e2e.support.report import REGRESSION, Report
from tests.e2e.test_4_flapping import busy_cores, packet_loss

pytestmark = pytest.mark.long
GOAL_S = 40


def await_end_of_pause(rig, plugs):
    """Fencing pauses after planned work, such as a deploy or a drill."""
    site = rig.declared(plugs.inventory)
    time.sleep(documents.settings(site, site.machines[0]).quiet_s)


@pytest.fixture(scope="module")
def writer(rig, healthy):
    with fencing.writer(rig) as writer:
        yield writer


@pytest.fixture(scope="module")
def plugs(rig, writer):
    """Deployed, and each one verified by the drill."""
    with fencing.plugs(rig) as plugs:
        assert deploy(rig, "fencing", inventory=plugs.inventory).returncode == 0
        assert (
            "No automatic fencing"
            in homelab(rig, "status", "--wait", "30", inventory=plugs.inventory).stdout
        )
        for name, plug in plugs.of.items():
            wait_until_healthy(rig)
            writer.node()
            words = ("drill", "plug", "--switch", "--machine", name, "-y")
            assert homelab(rig, *words, inventory=plugs.inventory).returncode in (0, 2)
            assert plug.changes == [False, True]
        assert plugs.state().verified.keys() == plugs.of.keys()
        await_end_of_pause(rig, plugs)
        yield plugs


@pytest.fixture(scope="module")
def measure(rig, writer):
    """Waits until the pod writes on another node, and saves the times."""
    report = Report(rig, FOLDER, "fencing", "A StatefulSet's pod on a fenced node")

    def moved(title, dead, began):
        scheduled, written = writer.moved(dead, began, 240)
        figures = {"scheduled": scheduled, "first write": written}
        report.put(title, title, {"scheduled": GOAL_S}, figures)
        assert scheduled <= REGRESSION * GOAL_S

    return moved


def test_by_hand(rig, writer):
    dead, plane = writer.node(), rig.control_planes[0]
    refused = homelab(rig, "fence", dead, "-y")
    assert (refused.returncode, writer.tainted()) == (1, [])
    assert "nothing was changed" in refused.stderr
    rig.lab.kill(dead)
    try:
        assert f"If {dead} is off" in homelab(rig, "status", "--wait", "20").stdout
        began = time.time()
        assert homelab(rig, "fence", dead, "-y").returncode == 0
        writer.moved(dead, began)
        assert writer.tainted() == [dead]
        assert homelab(rig, "fence", dead, "-y").returncode == 0
    finally:
        rig.lab.start(dead)
    writer.await_return(dead)
    gone = f"test ! -e {by_hand.UNIT}"
    until("the service deletes itself", lambda: not rig.lab.run_on(plane, gone).returncode, 150)


def test_five_power_cuts(rig, writer, plugs, measure):
    for _ in range(5):
        plugs.arm()
        dead, began = writer.node(), time.time()
        rig.lab.kill(dead)
        measure("a worker loses power", dead, began)
        writer.await_return(dead)
    assert len(plugs.told("is fenced")) == 5


def test_a_cut_cable_while_the_machine_keeps_writing(rig, writer, plugs, measure):
    for name in rig.control_planes:  # the nightly check must not pause fencing
        rig.root(name, "systemctl start homelab-renewal")
    plugs.arm()
    cut, began = writer.node(), time.time()
    rig.lab.cut(cut)
    measure("a worker's network cable is cut", cut, began)
    assert writer.written_by(cut, began + 5)
    writer.await_return(cut)


def test_a_dead_plug(rig, writer, plugs):
    plugs.arm()
    cut = writer.node()
    plugs.of[cut].dead = True
    rig.lab.cut(cut)
    try:
        until("a notification", lambda: plugs.told(f"{cut}: switching off has failed"), 120)
        time.sleep(20)
        assert (writer.tainted(), writer.pod().spec.node_name) == ([], cut)
    finally:
        rig.lab.heal(cut)
        plugs.of[cut].dead = False
    wait_until_healthy(rig)
    writer.assert_whole()


def test_a_control_plane_that_leads_everything_loses_power(rig, writer, plugs, measure):
    """In a rack of three machines, each node is a control plane."""
    dead = rig.control_planes[-1]
    writer.prefer(dead)
    try:
        fencing.lead_everything(rig, dead)
        plugs.arm()
        began = time.time()
        rig.lab.kill(dead)
        title = "a control plane node with the VIP and all leaders loses power"
        measure(title, dead, began)
        writer.await_return(dead)
    finally:
        writer.to_a_worker()


def test_drift_and_a_second_deploy_find_nothing(rig, plugs):
    found = drift(rig, inventory=str(plugs.inventory)).findings
    assert [one["id"] for one in found if "fenc" in one["id"]] == []
    again = deploy(rig, "fencing-again", "--json", inventory=plugs.inventory)
    assert (again.returncode, without_gates(changes(again).made)) == (0, set())
    await_end_of_pause(rig, plugs)


def test_the_last_port_of_a_rebooted_switch_is_not_cut(rig, writer, plugs):
    plugs.arm()
    before, (first, last) = plugs.changes(), rig.workers
    try:
        for name in (first, last):
            rig.lab.cut(name)
        time.sleep(15)
        rig.lab.heal(first)
        until("a notification", lambda: plugs.told(f"{first} was silent too"), 90)
    finally:
        for name in (first, last):
            rig.lab.heal(name)
    wait_until_healthy(rig)
    assert (plugs.changes(), writer.tainted()) == (before, [])


def test_nothing_is_fenced_with_busy_cores_and_packet_loss(rig, writer, plugs, request):
    await_end_of_pause(rig, plugs)
    plugs.arm()
    before = plugs.changes()
    with no_pod_leaves_its_service(rig), busy_cores(), packet_loss(rig):
        time.sleep(request.config.getoption("--minutes") * 60)
    wait_until_healthy(rig)
    until("the idle client is connected again", writer.cluster.nodes, 30)
    assert plugs.changes() == before
    assert (plugs.state().recent, writer.tainted()) == ((), [])
    writer.assert_whole()


def test_a_swapped_cord_that_ends_the_quorum_is_undone(rig, writer, plugs):
    """A control plane's cable is out, and its plug feeds another control plane."""
    silent, victim = rig.control_planes[-1], rig.control_planes[1]
    plugs.arm()
    plug, count = plugs.of[silent], len(plugs.of[silent].changes)
    plugs.feeds[silent] = victim
    rig.lab.cut(silent)
    try:
        until("the wrong cut", lambda: plug.changes[count:], 60)
        until("the power is back", lambda: plug.changes[count:] == [False, True], 60)
        told = f"{silent}: check its power switch"
        until("a notification", lambda: plugs.told(told, rig.control_planes[:1]), 60)
        until("the switch needs a drill", lambda: silent not in plugs.state().verified, 300)
    finally:
        plugs.feeds[silent] = silent
        rig.lab.heal(silent)
    wait_until_healthy(rig)
    assert (plug.changes[count:], writer.tainted()) == ([False, True], [])


def test_no_taint_follows_if_the_control_plane_that_is_fencing_dies(rig, writer, plugs):
    """That looks exactly like a plug that feeds this control plane."""
    plugs.arm()
    cut, holders = writer.node(), []
    plug, count = plugs.of[cut], len(plugs.of[cut].changes)

    def kill_the_holder():
        plugs.before_off = None
        holders.append(plugs.state().case.holder)
        rig.lab.kill(holders[0])

    plugs.before_off = kill_the_holder
    rig.lab.cut(cut)
    try:
        until("off and on again", lambda: plug.changes[count:] == [False, True], 120)
        others = [name for name in rig.control_planes if name not in holders]
        until("a notification", lambda: plugs.told(f"{cut}: check its power switch", others), 60)
        until("the idle client is connected again", writer.cluster.nodes, 30)
        assert writer.tainted() == []
    finally:
        for name in holders:
            rig.lab.start(name)
    assert len(holders) == 1
    writer.await_return(cut)


def test_the_service_goes_with_the_last_switch(rig, plugs):
    assert deploy(rig, "no-fencing", "--data", "disable=notify,fencing").returncode == 0
    for name in rig.control_planes:
        left = f"ls -d {documents.PROGRAM}* {documents.PACKAGE} {documents.PASSWORDS}"
        assert rig.root(name, f"{left} 2>/dev/null || :") == ""
    assert plugs.state() == State()
