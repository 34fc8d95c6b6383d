"""Fast failover in the simulation. Leaving `served` checks all its properties."""

from functools import partial

import pytest

from deploys.fencing.programs.api import ApiError
from tests.simulation import faults
from tests.simulation.clock import current
from tests.simulation.failover import seeds
from tests.simulation.failover.seeds import PLANE_S, WORKER_S, served
from tests.simulation.faults import FOREVER
from tests.unit.drill.drill_sites import site

TIMINGS = range(4)


def serves(cluster, node):
    return node in cluster.workloads.serving("web")


def timeline(cluster):
    return "\n".join(cluster.clock.timeline)


@pytest.mark.parametrize("first", range(0, 120, 40))
def test_random_faults_break_no_property(first):
    runs = [seeds.run(seed) for seed in range(first, first + 40)]
    assert any(run.alarms.writes for run in runs)


def test_a_control_plane_that_froze_during_a_write_does_not_finish_it():
    said = timeline(seeds.run(5614))
    assert "pods/app1-2/status: no answer" in said


def test_a_seed_replays_its_timeline():
    assert seeds.run(3).clock.timeline == seeds.run(3).clock.timeline


@pytest.mark.parametrize("planes", [1, 2, 3, 5])
def test_a_dead_worker_loses_its_endpoints(planes):
    for seed in TIMINGS:
        with served(seed, site(planes, 2)) as cluster:
            faults.hang(cluster, "w1", FOREVER)
            assert not serves(cluster.run(WORKER_S), "w1")
            assert not serves(cluster.run(100), "w1")
        assert {pod.node for _, pod in cluster.alarms.writes} == {"w1"}


def test_the_leader_of_etcd_and_of_the_controllers_loses_its_endpoints():
    for seed in range(20):
        with served(seed, site(3, 0)) as cluster:
            cluster.etcd.leader = cluster.workloads.leader = "cp1"
            faults.hang(cluster, "cp1", FOREVER)
            assert not serves(cluster.run(PLANE_S), "cp1")
            assert not serves(cluster.run(25), "cp1")  # the next controller agrees


@pytest.mark.parametrize("plane", ["cp1", "cp2", "cp3"])
def test_a_node_that_one_control_plane_reaches_is_left_alone(plane):
    with served() as cluster:
        faults.one_way_loss(cluster, "w1", [one for one in cluster.planes if one != plane], 40)
        assert cluster.run(45).alarms.writes == []


def test_a_control_plane_without_a_vote_may_reach_the_node():
    with served() as cluster:
        cluster.stop_service("cp3")
        faults.one_way_loss(cluster, "w1", ["cp1", "cp2"], 40)
        assert cluster.run(45).alarms.writes == []


def test_the_votes_of_an_earlier_silence_do_not_count():
    with served() as cluster:
        faults.cable(cluster, "w1", 3)
        cluster.run(2.5).stop_service("cp3")
        writes = len(cluster.run(20).alarms.writes)
        faults.one_way_loss(cluster, "w1", ["cp1", "cp2"], 20)
        assert len(cluster.run(25).alarms.writes) == writes > 0


def test_a_minority_does_nothing_although_it_has_etcd():
    """Ping and kubelet's port may be filtered while etcd's is not."""
    with served(0, site(3, 2)) as cluster:
        cluster.etcd._hears = lambda *_: True
        faults.one_way_loss(cluster, "cp1", ["cp2", "cp3"], FOREVER)
        writes = len(cluster.run(70).alarms.writes)
        faults.one_way_loss(cluster, "w1", ["cp1"], 20)
        assert len(cluster.run(25).alarms.writes) == writes


def test_two_nodes_that_fall_silent_together_are_left_alone():
    for seed in TIMINGS:
        with served(seed) as cluster:
            faults.switch_outage(cluster, {"w1": 5, "w2": 40})
            assert cluster.run(45).alarms.writes == []


def test_the_last_port_of_a_rebooted_switch_is_left_alone():
    for seed in TIMINGS:
        with served(seed) as cluster:
            faults.switch_outage(cluster, dict.fromkeys(cluster.machines, 20) | {"w2": 45})
            assert cluster.run(60).alarms.writes == []


@pytest.mark.parametrize("first", ["w2", "cp3"])
def test_a_node_that_has_been_dead_for_long_does_not_protect_the_next(first):
    with served() as cluster:
        faults.hang(cluster, first, FOREVER)
        faults.hang(cluster.run(90), "w1", FOREVER)
        assert not serves(cluster.run(WORKER_S), "w1")


def test_a_paused_api_sets_nothing_off():
    with served() as cluster:
        faults.no_etcd(cluster, cluster.planes, 30)
        faults.cable(cluster.run(5), "w1", 10)
        assert cluster.run(45).alarms.writes == []


@pytest.mark.parametrize("step", ["PATCH other", "PATCH pod"])
def test_a_false_alarm_ends_although_the_services_have_died(step):
    for seed in TIMINGS:
        with served(seed) as cluster:
            for plane in cluster.planes:
                cluster.triggers[step].append(partial(cluster.stop_service, plane))
            faults.cable(cluster, "w1", 2)
            assert not serves(cluster.run(WORKER_S), "w1")
            assert serves(cluster.run(12), "w1")


@pytest.mark.parametrize("seconds", [2, 30])
def test_a_service_that_has_stood_still_writes_nothing_more(seconds):
    with served(0, site(1, 2)) as cluster:
        stand_still = partial(faults.hang, cluster, "cp1", seconds)
        cluster.triggers["GET pod"].append(partial(cluster.clock.after, 0, stand_still))
        faults.cable(cluster, "w1", 2)
        assert cluster.run(45).alarms.writes == []
    assert "cp1 hangs" in timeline(cluster)


def test_votes_from_before_a_pause_are_counted_again():
    """Meanwhile, the node has returned for all but the control plane that stood still."""
    with served(0, site(3, 2)) as cluster:
        actors = []

        def stand_still(plane):
            actors.append(plane)
            faults.one_way_loss(cluster, "w1", [plane], 40)
            for other in {*cluster.planes} - {plane}:
                cluster.stop_service(other)
            cluster.clock.after(0, partial(faults.hang, cluster, plane, 20))

        cluster.triggers["GET pod"].append(lambda: stand_still(current().machine.name))
        faults.cable(cluster, "w1", 5)
        assert (cluster.run(45).alarms.writes, len(actors)) == ([], 1)


def test_a_pod_stays_if_its_replacement_has_failed_meanwhile():
    with served(0, site(1, 2)) as cluster:
        cluster.workloads.add("wiki", ["w1", "w2"])
        own, other = (cluster.workloads.pods[f"wiki-{number}"] for number in (0, 1))

        def fail():
            other.healthy = other.ready = cluster.workloads.services["wiki"].ready[other] = False
            cluster.workloads.services["wiki"].version += 1

        cluster.triggers["PATCH other"].append(fail)  # that of "web", which comes first
        faults.cable(cluster, "w1", 5)
        assert (serves(cluster.run(4), "w1"), own.ready) == (False, True)


def test_a_node_with_another_address_than_the_probed_one_is_left_alone():
    with served() as cluster:
        cluster.machines["w1"].address = "10.77.0.99"
        faults.cable(cluster, "w1", 10)
        assert cluster.run(15).alarms.writes == []


def test_a_node_that_has_returned_can_fail_again():
    with served() as cluster:
        for _ in range(2):
            faults.cable(cluster, "w1", 3)
            assert not serves(cluster.run(WORKER_S), "w1")
            assert serves(cluster.run(15), "w1")


@pytest.mark.parametrize(("status", "attempts"), [(403, 1), (0, 3), (429, 3), (500, 3)])
@pytest.mark.parametrize("refused", ["/pods/web-", "/endpointslices/web"])
def test_a_refused_write_keeps_no_other_pod_in_service_and_ends(status, attempts, refused):
    with served(0, site(1, 2)) as cluster:
        cluster.workloads.add("wiki", ["w1", "w2"])
        handle, refusals = cluster.workloads.handle, []

        def refuse(method, path, body):
            if refused in path:
                refusals.append(path)
                raise ApiError("denied by a policy", status)
            return handle(method, path, body)

        cluster.workloads.handle = refuse
        faults.hang(cluster, "w1", FOREVER)
        assert (cluster.run(20).workloads.serving("wiki"), len(refusals)) == (["w2"], attempts)
    assert "some pods of w1 may stay in service: PATCH /api" in timeline(cluster)
    assert "denied by a policy" not in timeline(cluster)


@pytest.mark.parametrize("status", [0, 429, 504])
@pytest.mark.parametrize("refused", ["/pods/web-", "/endpointslices/web"])
def test_a_write_that_fails_once_is_repeated(status, refused):
    with served(0, site(1, 2)) as cluster:
        handle, errors = cluster.workloads.handle, [ApiError("busy", status)]

        def refuse(method, path, body):
            if refused in path and errors:
                raise errors.pop()
            return handle(method, path, body)

        cluster.workloads.handle = refuse
        faults.cable(cluster, "w1", 30)
        assert (serves(cluster.run(5), "w1"), errors) == (False, [])
        assert not serves(cluster.run(15), "w1")


def test_a_last_endpoint_leaves_when_it_has_a_replacement():
    with served() as cluster:
        cluster.workloads.add("wiki", ["w1", "w2"])
        starting = cluster.workloads.pods["wiki-1"]
        starting.healthy = False
        faults.hang(cluster.run(11), "w1", FOREVER)
        assert cluster.run(5).workloads.serving("wiki") == ["w1"]
        starting.healthy = True
        assert cluster.run(15).workloads.serving("wiki") == ["w2"]


def test_a_kubelet_that_reports_through_a_separate_balancer_has_the_last_word():
    with served(0, site(3, 2, 2)) as cluster:
        faults.one_way_loss(cluster, "w1", cluster.planes, 50)
        assert not serves(cluster.run(WORKER_S), "w1")
        writes = len(cluster.run(12).alarms.writes)
        assert (serves(cluster.run(30), "w1"), len(cluster.alarms.writes)) == (True, writes)


def test_the_writes_end_when_a_second_node_falls_silent():
    with served(0, site(1, 2)) as cluster:

        def stand_still():
            faults.hang(cluster, "cp1", 2)
            faults.cable(cluster, "w2", 10)

        cluster.triggers["GET pod"].append(partial(cluster.clock.after, 0, stand_still))
        faults.cable(cluster, "w1", 10)
        assert cluster.run(20).alarms.writes == []


def test_half_an_hour_of_packet_loss_causes_no_alarm():
    with served(0, site(1, 2)) as cluster:  # one control plane, which nobody contradicts
        cluster.network.loss = 1 - 0.95**2  # 5 % in each direction
        faults.lost_replies(cluster, "cp1", 1800)
        assert cluster.run(1800).alarms.writes == []


def test_an_idle_service_writes_nothing_to_etcd():
    with served() as cluster:
        faults.cable(cluster, "w1", 3)
        revision = cluster.run(10).etcd.revision
        assert cluster.run(60).etcd.revision == revision > 1
