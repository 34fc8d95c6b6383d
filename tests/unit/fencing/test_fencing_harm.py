"""Fencing does no harm, in the simulation. Leaving `simulated` checks all its properties."""

from functools import partial

import pytest

from deploys.fencing.programs import state, watch
from deploys.fencing.programs.switch import Switch
from tests.simulation import faults, judge, seeds
from tests.simulation.cluster import simulated
from tests.simulation.faults import FOREVER
from tests.simulation.network import PLUGS
from tests.simulation.switches import KINDS, Plug
from tests.unit.drill.drill_sites import site

TIMINGS = range(4)
each_kind = pytest.mark.parametrize("kind", KINDS)


def messages(cluster):
    return "\n".join(f"{title}: {text}" for _, title, text in cluster.judge.messages)


@pytest.mark.parametrize("first", range(0, 120, 30))
def test_random_faults_break_no_property(first):
    runs = [seeds.run(seed).judge for seed in range(first, first + 30)]
    assert any(run.taints for run in runs)


def test_a_seed_replays_its_timeline():
    assert seeds.run(3).clock.timeline == seeds.run(3).clock.timeline


@pytest.mark.parametrize(
    "returns",
    [
        {"w1": 60, "w2": 68},
        {"w1": 11, "w2": 50},
        dict.fromkeys(("cp1", "cp2", "w1", "w2", PLUGS), 90) | {"cp3": 120},
    ],
)
def test_the_last_port_of_a_rebooted_switch_is_not_cut(returns):
    for seed in TIMINGS:
        with simulated(seed) as cluster:
            faults.switch_outage(cluster, returns)
            assert cluster.run(150).judge.cuts == []


def test_the_slower_of_two_booting_workers_is_not_cut():
    for seed in TIMINGS:
        with simulated(seed) as cluster:
            faults.power_cut(cluster, ["w1", "w2"], 3)
            assert cluster.run(130).judge.cuts == []


def test_a_node_that_falls_silent_without_a_quorum_is_not_cut():
    with simulated() as cluster:
        faults.no_etcd(cluster, ["cp1", "cp2"], 30)
        faults.cable(cluster.run(5), "w1", FOREVER)
        assert cluster.run(150).judge.cuts == []
    assert "w1 is silent: It is not fenced: it fell silent while the API" in messages(cluster)


def test_the_owner_is_told_of_a_node_that_stays_away_after_a_common_outage():
    with simulated() as cluster:
        faults.switch_outage(cluster, {"w1": 30, "w2": FOREVER})
        assert cluster.run(90).judge.cuts == []
    assert messages(cluster).startswith("w2 is silent: It is not fenced: w1 was silent too.")


@each_kind
@pytest.mark.parametrize("victim", ["cp2", "cp3"])
def test_a_wrong_cut_that_ends_the_quorum_is_undone(kind, victim):
    """With some seeds, the control plane that switches cuts its own power."""
    for seed in TIMINGS:
        with simulated(seed, kind=kind, power_on=False) as cluster:
            faults.swap_cords(cluster, "cp1", victim)
            faults.hang(cluster, "cp1", FOREVER)
            assert [cut.victim for cut in cluster.run(250).judge.cuts] == [victim]
            assert (cluster.machines[victim].state, cluster.judge.taints) == ("running", [])
        assert "drill plug --switch --machine cp1" in messages(cluster)
        assert "cp1" not in cluster.etcd.state().verified


@pytest.mark.parametrize("seed", [2547, 2863, 3052, 3110, 3155, 10099, 11751])
def test_a_seed_that_has_found_a_fault_passes(seed):
    assert seeds.run(seed).judge.harms == []


def test_a_wrong_cut_is_undone_although_the_last_control_plane_reboots():
    for seed in TIMINGS:
        with simulated(seed, kind="fence_ipmilan") as cluster:
            faults.swap_cords(cluster, "cp1", "cp2")
            faults.hang(cluster, "cp1", FOREVER)
            cluster.triggers["cut"].append(partial(faults.crash, cluster, "cp3"))
            assert (len(cluster.run(250).judge.cuts), cluster.plugs["cp1"].on) == (1, True)


@pytest.mark.parametrize("event", ["record", "cut"])
def test_a_wrong_cut_is_undone_although_all_services_restart(event):
    def restart():
        for plane in cluster.planes:
            faults.restart(cluster, plane)

    for seed in TIMINGS:
        with simulated(seed, kind="fence_ipmilan") as cluster:
            faults.swap_cords(cluster, "cp1", "cp2")
            faults.hang(cluster, "cp1", FOREVER)
            cluster.triggers[event].append(lambda: cluster.clock.after(0.1, restart))
            assert cluster.run(120).plugs["cp1"].on


@pytest.mark.parametrize("answers", range(1, 8))
def test_tasmota_comes_on_again_whenever_it_stops_answering(answers):
    def tasmota(*request):
        asked.extend([] if plug.on else [request])
        plug.dead = len(asked) >= answers
        return Plug.tasmota(plug, *request)

    with simulated() as cluster:
        plug, asked = cluster.plugs["w1"], []
        plug.tasmota = tasmota
        faults.swap_cords(cluster, "w1", "w2")
        faults.cable(cluster, "w1", FOREVER)
        assert (len(cluster.run(100).judge.cuts), plug.on) == (1, True)


def swapped_workers(other="w2", **settings):
    with simulated(**settings) as cluster:
        faults.swap_cords(cluster, "w1", other)
        faults.cable(cluster, "w1", FOREVER)
        return cluster.run(200)


@each_kind
@pytest.mark.parametrize("other", ["w2", "cp1", "cp2", "cp3", "lb1"])
def test_a_node_with_another_machines_plug_gets_no_taint(kind, other):
    cluster = swapped_workers(other, kind=kind, declared=site(workers=2, balancers=2))
    assert ([cut.victim for cut in cluster.judge.cuts], cluster.judge.taints) == ([other], [])


@each_kind
@pytest.mark.parametrize("power_on", [True, False])
def test_a_crashed_machine_stays_off_only_without_power_on(kind, power_on):
    with simulated(kind=kind, power_on=power_on) as cluster:
        faults.crash(cluster, "w1", 30)
        cluster.judge.expect_fenced("w1")
        assert cluster.run(200).machines["w1"].state == ("running" if power_on else "off")
    assert ("stays off" in messages(cluster)) != power_on


@each_kind
def test_a_plug_that_reports_a_stale_on_is_switched_on_again(kind):
    with simulated(kind=kind) as cluster:
        faults.stale_plug(cluster, "w1", FOREVER)
        faults.cable(cluster, "w1", FOREVER)
        assert len(cluster.run(400).judge.cuts) == 1
        assert (cluster.plugs["w1"].on, cluster.judge.taints) == (True, [])


def another_plug():
    with simulated() as cluster:
        faults.foreign_plug(cluster, "w1", FOREVER)
        faults.cable(cluster, "w1", FOREVER)
        return cluster.run(100)


def test_another_plug_at_the_same_address_is_not_switched():
    cluster = another_plug()
    assert (cluster.judge.cuts, "is another device" in messages(cluster)) == ([], True)


def test_a_plug_that_gets_the_address_at_the_last_moment_causes_no_taint():
    def at_the_second_record():
        cluster.triggers["record"].append(lambda: faults.foreign_plug(cluster, "w1", FOREVER))

    with simulated(power_on=False) as cluster:
        cluster.triggers["record"].append(at_the_second_record)
        faults.cable(cluster, "w1", FOREVER)
        assert [cut.victim for cut in cluster.run(100).judge.cuts] == ["the NAS"]


def killed_deploy():
    with simulated() as cluster:
        faults.deploy(cluster, "w1", 10, FOREVER)
        return cluster.run(300)


def test_a_node_that_a_killed_deploy_has_left_silent_is_not_cut():
    assert killed_deploy().judge.cuts == []


@pytest.mark.parametrize("sign", ["answer", "renewal"])
def test_a_node_that_is_heard_of_after_the_cut_gets_no_taint(sign):
    def answer():
        cluster.nodes["w1"].is_stuck = True
        cluster.network.unplugged.clear()

    def renewal():
        cluster.nodes["w1"].renewed = cluster.clock.now

    with simulated() as cluster:
        faults.feed_nothing(cluster, "w1")
        faults.cable(cluster, "w1", FOREVER)
        cluster.triggers["cut"].append({"answer": answer, "renewal": renewal}[sign])
        assert (len(cluster.run(100).judge.cuts), cluster.judge.taints) == (1, [])


def test_a_node_that_returns_while_its_switch_is_read_is_not_cut():
    with simulated() as cluster:
        cluster.plugs["w1"].reported = lambda: cluster.network.unplugged.clear() or True
        faults.stuck_kubelet(cluster, "w1", FOREVER)
        faults.cable(cluster, "w1", FOREVER)
        assert cluster.run(100).judge.cuts == []
        assert not cluster.network.unplugged


def test_a_control_plane_that_has_stood_still_does_not_cut():
    def pause():
        case = cluster.etcd.state().case
        if case.step == state.AGREED:
            cluster.triggers["record"].append(pause)
        else:
            faults.hang(cluster, case.holder, 20)
            cluster.network.unplugged.clear()

    with simulated() as cluster:
        cluster.triggers["record"].append(pause)
        faults.cable(cluster, "w1", FOREVER)
        assert cluster.run(100).judge.cuts == []
        assert not cluster.network.unplugged


def test_no_control_plane_cuts_unless_another_one_knows():
    for seed in TIMINGS:
        with simulated(seed, kind="fence_ipmilan") as cluster:

            def stop_the_others(cluster=cluster):
                for plane in {*cluster.planes} - {cluster.etcd.state().case.holder}:
                    cluster.stop_service(plane)

            cluster.triggers["record"].append(stop_the_others)
            faults.cable(cluster, "w1", FOREVER)
            assert cluster.run(60).judge.cuts == []


def test_another_plug_at_the_same_address_is_not_switched_on():
    def replace_the_plug():
        faults.foreign_plug(cluster, "w1", FOREVER)
        others.extend({*cluster.at_address.values()} - {*cluster.plugs.values()})
        others[0].on = False

    others = []
    with simulated() as cluster:
        cluster.triggers["taint"].append(replace_the_plug)
        faults.cable(cluster, "w1", FOREVER)
        assert (cluster.run(100).plugs["w1"].on, others[0].on) == (True, False)


@pytest.mark.parametrize(
    ("owner", "safeguard", "scenario", "broken"),
    [
        (Switch, "require_device", another_plug, judge.HASTY),
        (watch, "_is_locked", killed_deploy, judge.PLANNED),
    ],
)
def test_the_judge_notices_a_missing_safeguard(monkeypatch, owner, safeguard, scenario, broken):
    monkeypatch.setattr(owner, safeguard, lambda *_: None)
    with pytest.raises(judge.HarmError, match=broken):
        scenario()
