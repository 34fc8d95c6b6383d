"""etcd membership with a real etcd: learners, and the remains of an earlier run."""

from __future__ import annotations

import json

import pytest

from deploys.kubeadm.operations import give_away_script, remove_member_script
from facts.preflight.survey import CLAIM
from operations.etcd import (
    INITIAL,
    InitialCluster,
    all_sound,
    etcdctl,
    promote_script,
    remove_learners_script,
)
from operations.guard import give_leadership_away, leave_script, move_leader
from operations.step import step_script
from tests.unit.operations.etcd_cluster import DATA, EtcdCluster
from tests.unit.operations.sandbox import Machine, Output, Sandbox, wait_until


@pytest.fixture
def pair(sandbox: Sandbox) -> EtcdCluster:
    """cp1 is a cluster with one member; cp2 has no etcd yet."""
    cluster = EtcdCluster(sandbox, 2)
    cluster.found(cluster.machines[0])
    return cluster


@pytest.fixture
def three_voters(sandbox: Sandbox) -> EtcdCluster:
    """A cluster of three voters."""
    cluster = EtcdCluster(sandbox, 3)
    cluster.found(*cluster.machines)
    return cluster


def join(cluster: EtcdCluster, machine: Machine) -> None:
    cluster.announce(machine)
    cluster.start(machine)
    assert promote(cluster, machine).code == 0


def promote(cluster: EtcdCluster, machine: Machine, seconds: int = 60) -> Output:
    others = [m.address for m in cluster.machines[: cluster.machines.index(machine)]]
    return machine.sh(step_script(promote_script(machine.address, others, seconds)))


def initial_cluster(machine: Machine) -> str:
    return InitialCluster().process(machine.does(InitialCluster().command()).splitlines())


BOTH = "cp1=https://10.99.0.11:2380,cp2=https://10.99.0.12:2380"


def test_a_machine_is_announced_once_even_if_the_run_is_killed(pair: EtcdCluster) -> None:
    _, second = pair.machines
    assert initial_cluster(second) == ""
    pair.announce(second)
    announced = pair.members()[second.address]
    assert (announced.status, announced.learner) == ("unstarted", True)
    assert initial_cluster(second) == BOTH
    pair.announce(second)  # the run is killed between the announcement and etcd's start
    second.path(INITIAL).unlink()  # the run is killed before it recorded the announcement
    pair.announce(second)
    assert pair.members()[second.address] == announced
    assert initial_cluster(second) == BOTH


def test_a_learner_in_sync_is_promoted_once(pair: EtcdCluster) -> None:
    _, second = pair.machines
    join(pair, second)
    voter = pair.members()[second.address]
    assert (voter.status, voter.name, voter.learner) == ("started", "cp2", False)
    assert promote(pair, second).code == 0  # the run is killed before it recorded the promotion
    pair.announce(second)
    assert pair.members()[second.address] == voter
    assert initial_cluster(second) == BOTH


def test_a_learner_that_does_not_start_is_reported_and_harmless(pair: EtcdCluster) -> None:
    first, second = pair.machines
    pair.announce(second)
    said = promote(pair, second, seconds=0)
    assert said.code == 1
    assert "etcd on 10.99.0.12 is not in sync after 0 s: " in said.err
    assert "not in sync" in said.err.split("after 0 s: ")[1] or "learner" in said.err
    assert pair.answers(first)


def test_a_learner_with_a_new_disk_is_announced_again(pair: EtcdCluster) -> None:
    _, second = pair.machines
    pair.announce(second)
    pair.start(second)
    before = pair.members()[second.address]
    pair.stop(second)
    second.does(f"rm -rf {DATA}/member")
    pair.announce(second)
    after = pair.members()[second.address]
    assert (after.status, after.learner) == ("unstarted", True)
    assert after.id != before.id
    pair.start(second)
    assert promote(pair, second).code == 0


def test_old_data_and_the_old_manifest_of_a_removed_member_are_deleted(pair: EtcdCluster) -> None:
    """The machine was removed from the cluster while it was dead."""
    _, second = pair.machines
    manifests = "/etc/kubernetes/manifests"
    for name in ("etcd", "kube-scheduler", "own"):
        second.write(f"{manifests}/{name}.yaml")
    for file in (f"{DATA}/member/snap/db", f"{DATA}/lost+found/x", INITIAL):
        second.write(file, "old\n")
    pair.announce(second)
    assert second.files(DATA, manifests) == {f"{manifests}/own.yaml", f"{DATA}/lost+found/x"}
    assert initial_cluster(second) == BOTH


def test_a_learner_that_never_started_does_not_use_old_data(pair: EtcdCluster) -> None:
    _, second = pair.machines
    pair.announce(second)
    before = pair.members()[second.address]
    second.write(f"{DATA}/member/snap/db", "old\n")
    pair.announce(second)
    after = pair.members()[second.address]
    assert after.id != before.id
    pair.start(second)
    assert promote(pair, second).code == 0


def test_a_voter_with_a_new_disk_joins_again_without_breaking_the_quorum(
    three_voters: EtcdCluster,
) -> None:
    third = three_voters.machines[2]
    before = three_voters.members()[third.address]
    # waits for an election if the dead member was the leader
    assert leave(three_voters, third.address).code == 0
    three_voters.stop(third)
    third.does(f"rm -rf {DATA}/member")
    three_voters.announce(third)
    after = three_voters.members()
    assert (after[third.address].status, after[third.address].learner) == ("unstarted", True)
    assert after[third.address].id != before.id
    assert [member.learner for member in after.values()].count(False) == 2
    three_voters.start(third)
    assert promote(three_voters, third).code == 0
    assert not any(member.learner for member in three_voters.members().values())


def test_a_machine_may_be_announced_right_after_another_was_promoted(sandbox: Sandbox) -> None:
    """etcd refuses this for 5 s ("unhealthy cluster"), and changes nothing."""
    cluster = EtcdCluster(sandbox, 3)
    first, second, third = cluster.machines
    cluster.found(first)
    join(cluster, second)
    cluster.announce(third)
    assert cluster.members()[third.address].learner


def leader(cluster: EtcdCluster) -> str:
    """The leader's address."""
    for machine in cluster.machines:
        status = machine.does(f"{etcdctl([machine.address])} endpoint status -w json")
        (state,) = (endpoint["Status"] for endpoint in json.loads(status))
        if state["leader"] == state["header"]["member_id"]:
            return machine.address
    raise AssertionError("no leader")


def leave(cluster: EtcdCluster, address: str, *known: Machine) -> Output:
    """Runs the quorum guard on the machine that will be interrupted; ``known`` are the other
    members."""
    (machine,) = [m for m in cluster.machines if m.address == address]
    others = [m.address for m in known or cluster.machines if m != machine]
    return machine.sh(leave_script(address, others))


def test_leadership_and_vip_move_away_before_a_machine_is_interrupted(
    three_voters: EtcdCluster,
) -> None:
    first = leader(three_voters)
    (machine,) = [m for m in three_voters.machines if m.address == first]
    for name in ("systemctl", "systemd-run"):
        machine.program(name, f'#!/bin/sh\necho {name} "$@" >> /calls\n')
    assert leave(three_voters, first).code == 0
    assert "systemctl stop keepalived" in machine.read("/calls").splitlines()
    second = leader(three_voters)
    assert second != first
    assert (
        leave(three_voters, first).code == 0
    )  # this machine is no longer the leader, so nothing changes
    assert leader(three_voters) == second


def test_the_leadership_can_stay_until_a_later_step_moves_it(three_voters):
    first = leader(three_voters)
    (machine,) = [m for m in three_voters.machines if m.address == first]
    others = [m.address for m in three_voters.machines if m != machine]
    (command,) = give_leadership_away._inner(first, others, keep_leadership=True)
    machine.does(command.get_raw_value())
    assert leader(three_voters) == first
    machine.does(move_leader(first))
    assert leader(three_voters) != first


# The part of etcdctl 3.6 that these scripts use. In its output without names, IS LEADER is another
# column.
NEWER = """#!/bin/sh
case "$*" in
    *" -w "*) exec /usr/bin/etcdctl "$@" ;;
    *"endpoint status"*)
        /usr/bin/etcdctl "$@" | sed 's/, /, 3.6.0, /3; s/, /, 20 kB, 90%, 0 B, /5' ;;
    *) exec /usr/bin/etcdctl "$@" ;;
esac
"""


def test_leadership_moves_with_any_order_of_status_columns(three_voters: EtcdCluster) -> None:
    first = leader(three_voters)
    (machine,) = [m for m in three_voters.machines if m.address == first]
    machine.program("etcdctl", NEWER)
    assert leave(three_voters, first).code == 0
    assert leader(three_voters) != first


def test_leadership_moves_before_a_machine_is_removed(three_voters: EtcdCluster) -> None:
    first = leader(three_voters)
    (machine,) = [m for m in three_voters.machines if m.address == first]
    machine.does(give_away_script("lab", first))
    second = leader(three_voters)
    assert second != first
    assert '"joining"' in machine.read(CLAIM)
    machine.does(give_away_script("lab", first))
    assert leader(three_voters) == second
    three_voters.stop(machine)
    # the command also succeeds if the machine's etcd is dead
    machine.does(give_away_script("lab", first))


def test_no_member_is_interrupted_while_another_is_dead_or_a_learner(
    three_voters: EtcdCluster,
) -> None:
    first, second, third = three_voters.machines
    # waits for an election if the dead member was the leader
    assert leave(three_voters, third.address).code == 0
    three_voters.stop(third)
    # a wiped machine is still on etcd's list, but the run does not know it as a member
    for known in ((), (first, second)):
        said = leave(three_voters, first.address, *known)
        assert said.code == 1
        assert "nothing was interrupted: " in said.err
        assert "https://10.99.0.13:2379 is unhealthy" in said.err
    wait_until(lambda: leave(three_voters, third.address).code == 0, "the sick one may be fixed")
    third.does(f"rm -rf {DATA}/member")
    three_voters.announce(third)
    said = leave(three_voters, first.address)
    assert said.code == 1
    assert "does not vote: https://10.99.0.13:2380 (unstarted, learner)" in said.err
    three_voters.start(third)
    said = leave(three_voters, first.address)
    assert said.code == 1
    assert "nothing was interrupted" in said.err


# The second member stands still until it has missed one question.
BUSY = """#!/bin/sh
/usr/bin/etcdctl "$@" && exit
case "$*" in *"endpoint health") echo missed >>/missed; kill -CONT {pid} ;; esac
exit 1
"""


def test_the_guard_waits_for_a_busy_member_and_refuses_a_dead_one(three_voters):
    first, second, _ = three_voters.machines
    assert leave(three_voters, second.address).code == 0
    others = [m.address for m in three_voters.machines[1:]]
    pid = second.read("/run/etcd.pid").strip()
    first.program("etcdctl", BUSY.format(pid=pid))
    second.does(f"kill -STOP {pid}")
    (of_a_turn,) = give_leadership_away._inner(first.address, others)
    assert first.sh(of_a_turn.get_raw_value()).code == 0
    assert first.read("/missed")

    three_voters.stop(second)
    said = first.sh(leave_script(first.address, others, 1))
    assert said.code == 1
    assert "https://10.99.0.12:2379 is unhealthy" in said.err


@pytest.mark.parametrize("has_started", [False, True])
def test_a_learner_makes_way_for_a_turn_and_joins_afterwards(pair, has_started):
    first, second = pair.machines
    pair.announce(second)
    if has_started:
        pair.start(second)
        wait_until(lambda: second.sh(f"test -d {DATA}/member").code == 0, "it has data")
    first.does(remove_learners_script(["10.99.0.1", "10.99.0.99"], [first.address]))
    assert leave(pair, first.address, first).code == 1

    first.does(remove_learners_script(["10.99.0.99", second.address], [first.address]))
    assert leave(pair, first.address, first).code == 0

    if has_started:
        pair.stop(second)
    join(pair, second)
    first.does(remove_learners_script([second.address], [first.address]))
    assert set(pair.members()) == {first.address, second.address}


def test_a_join_waits_until_all_other_members_are_healthy(three_voters: EtcdCluster) -> None:
    """The remains of this machine are handled when it is announced. Here the other members must
    be healthy."""
    first, second, third = three_voters.machines
    others = [first.address, second.address]

    def asked() -> Output:
        return third.sh(all_sound(others, [third.address]))

    assert asked() == Output(0, "all are healthy\n", "")
    three_voters.stop(third)
    third.does(f"rm -rf {DATA}/member")
    # the stopped member may have been the leader
    wait_until(lambda: asked().code == 0, "it may join again")
    three_voters.announce(third)
    wait_until(lambda: asked().code == 0, "its own learner is no obstacle")
    three_voters.stop(second)
    said = asked()
    assert said.code == 1
    assert said.out.strip()


def test_a_member_counts_as_removed_only_if_etcd_says_so(three_voters: EtcdCluster) -> None:
    first, second, third = three_voters.machines
    # waits for an election if the dead member was the leader
    assert leave(three_voters, third.address).code == 0
    three_voters.stop(third)
    for address in ("10.99.0.99", third.address):  # the site may have a new address already
        assert first.sh(remove_member_script(third.name, address)).code == 0
        assert set(three_voters.members()) == {first.address, second.address}
    three_voters.stop(first)
    said = first.sh(remove_member_script(second.name, second.address).replace("=60s", "=1s"))
    assert said.code != 0
    assert said.err
