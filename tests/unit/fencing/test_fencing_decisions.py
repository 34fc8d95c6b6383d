"""When the control planes fence a node, and when they only tell the owner; in the simulation."""

from dataclasses import replace

import pytest

from deploys.fencing.programs import state
from tests.simulation import faults
from tests.simulation.cluster import simulated
from tests.simulation.faults import FOREVER
from tests.simulation.switches import KINDS


def titles(cluster):
    return [title for _, title, _ in cluster.judge.messages]


def fenced(cluster):
    return [name for _, name in cluster.judge.taints]


@pytest.mark.parametrize("name", ["w1", "cp1"])
@pytest.mark.parametrize("seed", range(5))
def test_a_dead_machine_is_fenced_in_time_and_switched_on_later(name, seed):
    with simulated(seed, kind=KINDS[seed % 3]) as cluster:
        faults.hang(cluster, name, FOREVER)
        cluster.judge.expect_fenced(name)
        (cut,) = cluster.run(60).judge.cuts
        assert (cut.plug.on, cut.plug.changed - cut.at >= 10) == (True, True)
        assert (cluster.run(160).etcd.state().case, cluster.nodes[name].taints) == (None, [])
    assert (fenced(cluster), titles(cluster)) == ([name], [f"{name} is fenced"])


def two_dead(cluster):
    faults.power_cut(cluster, ["w1", "w2"], FOREVER)


def a_stuck_kubelet_elsewhere(cluster):
    faults.stuck_kubelet(cluster, "w2", FOREVER)


def one_service(cluster):
    cluster.stop_service("cp2")
    cluster.stop_service("cp3")


def unverified(cluster):
    cluster.store(cluster.etcd.state().without_proof("w1"))


@pytest.mark.parametrize(
    ("also", "why", "told"),
    [
        (two_dead, "was silent too", ["w1", "w2"]),
        (a_stuck_kubelet_elsewhere, "w2 is silent or fenced too", ["w1"]),
        (one_service, "no majority", ["w1"]),
        (unverified, "not verified", ["w1"]),
        (lambda cluster: setattr(cluster.nodes["w1"], "cordoned", True), "cordoned", ["w1"]),
        (lambda cluster: setattr(cluster.nodes["w1"], "shuts_down", True), "shutdown", ["w1"]),
        (lambda cluster: cluster.lock("cp1"), "planned work", ["w1"]),
    ],
)
def test_in_doubt_it_only_notifies_once(also, why, told):
    with simulated() as cluster:
        also(cluster)
        faults.power_cut(cluster, ["w1"], FOREVER)
        assert cluster.run(1000).judge.cuts == []
    assert sorted(titles(cluster)) == [f"{name} is silent" for name in told]
    assert why in cluster.judge.messages[0][2]


def test_a_node_that_one_control_plane_reaches_is_left_alone():
    with simulated() as cluster:
        faults.stuck_kubelet(cluster, "w1", FOREVER)
        faults.one_way_loss(cluster, "w1", ["cp1", "cp2"], FOREVER)
        assert (cluster.run(200).judge.cuts, titles(cluster)) == ([], ["w1 is silent"])
    assert "cp3 still reaches it" in cluster.judge.messages[0][2]


def test_a_machine_that_has_not_run_since_the_services_started_is_not_fenced():
    with simulated() as cluster:
        faults.power_cut(cluster, ["w1"], FOREVER)
        for plane in cluster.planes:
            faults.restart(cluster, plane)
        assert (cluster.run(300).judge.cuts, titles(cluster)) == ([], [])


def test_a_machine_that_keeps_failing_is_fenced_again_only_after_a_steady_run(monkeypatch):
    monkeypatch.setattr("deploys.fencing.programs.decide.STEADY_S", 300)
    monkeypatch.setattr("tests.simulation.judge.HOUR_S", 300)
    with simulated() as cluster:
        faults.hang(cluster, "w1", FOREVER)
        faults.hang(cluster.run(200), "w1", 120)
        assert titles(cluster.run(120)) == ["w1 is fenced", "w1 is silent"]
        faults.hang(cluster.run(330), "w1", FOREVER)
        assert fenced(cluster.run(60)) == ["w1", "w1"]


def test_no_taint_follows_if_the_control_plane_that_switches_dies():
    """That looks exactly like a plug that feeds this control plane."""

    def die():
        faults.power_cut(cluster, [cluster.etcd.state().case.holder], FOREVER)

    for kind in KINDS:
        with simulated(kind=kind, power_on=False) as cluster:
            cluster.triggers["cut"].append(die)
            faults.cable(cluster, "w1", FOREVER)
            assert (fenced(cluster.run(100)), cluster.plugs["w1"].on) == ([], True)
        assert "w1: check its power switch" in titles(cluster)


@pytest.mark.parametrize(("seconds", "expected"), [(100, ["w1"]), (400, [])])
def test_a_dead_plug_is_tried_for_five_minutes(seconds, expected):
    with simulated() as cluster:
        faults.dead_plug(cluster, "w1", seconds)
        faults.power_cut(cluster, ["w1"], FOREVER)
        assert (fenced(cluster.run(700)), cluster.etcd.state().case) == (expected, None)
    assert titles(cluster).count("w1: switching off has failed") == 1
    assert "w1" in cluster.etcd.state().verified


@pytest.mark.parametrize("kind", ["tasmota", "shelly"])
def test_a_plug_that_somebody_has_switched_off_stays_off(kind):
    with simulated(kind=kind) as cluster:
        faults.button(cluster, "w1", FOREVER)
        assert (fenced(cluster.run(200)), cluster.plugs["w1"].on) == (["w1"], False)
    assert "was off already, and stays off" in cluster.judge.messages[0][2]


def test_a_plug_that_was_off_stays_off_if_another_machine_vanishes():
    def at_the_second_record():
        cluster.triggers["record"].append(lambda: faults.cable(cluster, "w2", 12))

    with simulated() as cluster:
        cluster.triggers["record"].append(at_the_second_record)
        faults.button(cluster, "w1", FOREVER)
        assert (fenced(cluster.run(200)), cluster.plugs["w1"].on) == ([], False)
    assert "no answer from w2" in cluster.judge.messages[0][2]


def test_a_machine_that_its_owner_has_just_switched_on_again_keeps_its_power():
    def at_the_second_record():
        cluster.triggers["record"].append(lambda: cluster.plugs["w1"].turn(True))

    with simulated() as cluster:
        cluster.triggers["record"].append(at_the_second_record)
        faults.button(cluster, "w1", FOREVER)
        assert (cluster.run(200).judge.cuts, cluster.machines["w1"].state) == ([], "running")


def test_a_plug_that_reports_a_stale_off_is_switched_off_all_the_same():
    with simulated() as cluster:
        cluster.plugs["w1"].reported = bool
        cluster.plugs["w1"].said = dict.fromkeys(cluster.planes, False)
        faults.cable(cluster, "w1", FOREVER)
        assert (fenced(cluster.run(100)), cluster.machines["w1"].state) == (["w1"], "off")


@pytest.mark.parametrize("power_on", [True, False])
def test_pods_that_wait_for_a_webhook_do_not_undo_the_fencing(power_on):
    with simulated(kind="fence_ipmilan", power_on=power_on) as cluster:
        faults.webhook(cluster, "w1")
        faults.hang(cluster, "w1", FOREVER)
        assert (fenced(cluster.run(110)), cluster.plugs["w1"].on) == (["w1"], power_on)
    assert titles(cluster) == ["w1 is fenced", "w1: pods are left"]
    assert "20 pods are left" in cluster.judge.messages[1][2]
    assert "w1" in cluster.etcd.state().verified


@pytest.mark.parametrize("change", [{"digest": "another plug"}, {"node": "another node"}])
def test_a_proof_ends_with_its_switch_or_its_node(change):
    with simulated() as cluster:
        shared = cluster.etcd.state()
        shared.verified["w1"] |= change
        cluster.store(shared)
        faults.power_cut(cluster, ["w1"], FOREVER)
        assert cluster.run(120).judge.cuts == []
        assert "w1" not in cluster.etcd.state().verified


@pytest.mark.parametrize("power_on", [True, False])
@pytest.mark.parametrize("step", ["switching off", "off", "switching on"])
def test_a_case_that_release_0_4_0_has_left_is_finished(step, power_on):
    with simulated(kind="fence_ipmilan", power_on=power_on) as cluster:
        cluster.plugs["w1"].turn(False)
        case = state.Case("w1", repr(cluster.run(3).nodes["w1"].renewed), step, "cp1", 2)
        cluster.store(replace(cluster.etcd.state(), recent=("w1",), case=case))
        assert cluster.run(60).etcd.state().case is None
        assert cluster.plugs["w1"].on == (power_on or step == "switching off")
