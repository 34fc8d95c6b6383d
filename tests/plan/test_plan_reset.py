"""The reset deploy: the order of its steps, and the cases in which it would break the quorum and
is refused."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest

from homelab.site.model import NOTHING
from operations.wipe import reset_script
from tests.plan import answers, plans
from tests.plan.cli import Ran, pyinfra


def reset(
    folder: Path,
    *data: str,
    dead: tuple[str, ...] = (),
    also: Mapping[str, str] = NOTHING,
    away: tuple[str, ...] = (),
    etcd: str = "",
    fails: str = "",
) -> Ran:
    """The plan of deploys/reset.py for a finished lab, some of whose etcd members are dead.

    ``also``: additional lines in the survey of a machine. ``away``: machines that SSH cannot reach.
    ``etcd``: etcd's output instead of the normal one. ``fails``: a part of a command that fails;
    with this, the reset runs and is not only planned.
    """
    site, found = plans.site("lab"), answers.declared(plans.site("lab"), dead=(*dead, *away))
    for machine, answer in found.items():
        answer[0] = (answers.SURVEY, f"{answer[0][1]}\n{also.get(machine, '@ca AA:BB')}")
        answer.insert(0, ("alarm list", etcd or answers.etcd(site, dead)))
        if fails:
            answer.insert(0, (fails, {"success": False}))
    there = {machine: answer for machine, answer in found.items() if machine not in away}
    flags = [word for item in data for word in ("--data", item)]
    how = ("-y",) if fails else plans.DRY
    return pyinfra(folder, plans.FILES["lab"], there, *how, *flags, deploy="reset")


def test_without_a_target_the_options_are_listed(tmp_path: Path) -> None:
    ran = reset(tmp_path)
    assert ran.code == 1
    assert "name what to remove: --data machine=NAME (one of cp1, cp2, cp3, w1, w2)" in ran.err
    assert "or the whole cluster: --data cluster=lab" in ran.err


def test_the_name_of_another_cluster_deletes_nothing(tmp_path: Path) -> None:
    ran = reset(tmp_path, "cluster=rack")
    assert ran.code == 1
    assert "this inventory is for the cluster 'lab', not 'rack'" in ran.err


def test_a_control_plane_leaves_in_order(tmp_path: Path) -> None:
    """The pods, the VIP and etcd's leadership, the etcd member, the node, and then the files on
    the machine."""
    ran = reset(tmp_path, "machine=cp3")
    assert ran.code == 0, ran.err
    assert ran.changes == [
        ("Leave: pods of cp3 move away", ["cp1"]),
        ("Leave: VIP and etcd's leadership", ["cp3"]),
        ("Leave: etcd member cp3", ["cp1"]),
        ("Leave: node cp3", ["cp1"]),
        ("Leave: wipe the machine", ["cp3"]),
    ]
    assert {len(entry["names"]) for entry in ran.plan} == {1}


def test_a_worker_leaves_without_etcd_steps(tmp_path: Path) -> None:
    ran = reset(tmp_path, "machine=w2", dead=("cp1", "cp2"))
    assert [step for step, _ in ran.changes] == [
        "Leave: pods of w2 move away",
        "Leave: node w2",
        "Leave: wipe the machine",
    ]


def silent(*parts: str) -> str:
    """etcdctl's output if these questions get no answer."""
    return "\n".join(f"@@ask {part}\n\n@@answer 1 context deadline exceeded" for part in parts)


ALL_SILENT = silent("members", "statuses", "healths", "alarms")
LAB = plans.unchecked_lab()
HEALTH_SILENT = f"{answers.etcd(LAB)}\n{silent('healths')}"
MOVED = answers.etcd(LAB, ("cp2",)).replace("10.77.0.13:2380", "10.77.0.99:2380")
SAID = "etcd does not answer cp1: exit code 1: context deadline exceeded"
WITHOUT_TWO = "without cp3 1 of 2 members would be healthy, 2 are needed"


@pytest.mark.parametrize(
    ("word", "trouble", "message"),
    [
        ("", {"dead": ("cp2",)}, WITHOUT_TWO),
        (
            "cp1",
            {"away": ("cp2",)},
            f"{WITHOUT_TWO} (not counted, because SSH can't reach it: cp2)",
        ),
        ("yes", {"away": ("cp1", "cp2")}, "cp3 is the last control plane that can be reached"),
        ("", {"etcd": ALL_SILENT}, SAID),
        ("", {"etcd": HEALTH_SILENT}, SAID),
        ("", {"etcd": MOVED}, WITHOUT_TWO),
    ],
    ids=[
        "a member is dead",
        "SSH does not reach a machine",
        "the last one",
        "etcd is silent",
        "etcd does not tell its health",
        "etcd has another address of the machine",
    ],
)
def test_a_reset_that_may_break_the_quorum_is_refused(
    tmp_path: Path, word: str, trouble: dict[str, Any], message: str
) -> None:
    """The quorum may only be broken for the machine that leaves; the name of another machine is
    refused."""
    named = [f"break_quorum={word}"] if word else []
    ran = reset(tmp_path, "machine=cp3", *named, **trouble)
    assert ran.code == 1
    assert message in ran.err
    assert "--data break_quorum=cp3" in ran.err
    assert ran.out == ""  # pyinfra printed no plan


def test_a_machine_that_is_named_twice_may_break_the_quorum(tmp_path: Path) -> None:
    """Without a quorum etcd refuses to remove the member, so the reset does not try."""
    ran = reset(tmp_path, "machine=cp3", "break_quorum=cp3", dead=("cp2",))
    assert WITHOUT_TWO in ran.err
    assert ran.changes == [("Leave: wipe the machine", ["cp3"])]


def test_a_dead_machine_is_removed_by_the_others(tmp_path: Path) -> None:
    ran = reset(tmp_path, "machine=cp3", dead=("cp3",), away=("cp3",))
    assert ran.changes == [
        ("Leave: etcd member cp3", ["cp1"]),
        ("Leave: node cp3", ["cp1"]),
        ("Leave: cp3 stops itself if it returns", ["cp1", "cp2"]),
    ]


@pytest.mark.parametrize(
    ("machine", "away", "message"),
    [
        ("cp3", ("cp2", "cp3"), "cp3: etcd has no quorum: 1 of 3 members are healthy"),
        ("w1", ("cp1", "cp2", "cp3"), "w1: no control plane can be reached to remove its node"),
        ("w1", ("cp1", "cp2", "cp3", "w1"), "w1: neither the machine nor another control plane"),
    ],
)
def test_an_unreachable_machine_does_not_count_as_removed(
    tmp_path: Path, machine: str, away: tuple[str, ...], message: str
) -> None:
    ran = reset(tmp_path, f"machine={machine}", away=away)
    assert ran.code == 1
    assert message in ran.err
    assert ran.out == ""


@pytest.mark.parametrize("fails", ["member remove", "delete node"])
def test_a_machine_is_not_wiped_if_the_cluster_could_not_remove_it(
    tmp_path: Path, fails: str
) -> None:
    ran = reset(tmp_path, "machine=cp3", fails=fails)
    assert ran.code == 1
    assert "Leave: wipe the machine" not in dict(ran.steps)
    assert not [command for command in ran.executed["cp3"] if reset_script() in command]


def test_the_whole_cluster_is_reset_by_its_name(tmp_path: Path) -> None:
    ran = reset(tmp_path, "cluster=lab")
    assert ran.changes == [
        ("Leave: wipe the machine", ["cp1", "cp2", "cp3", "w1", "w2"]),
    ]


FOREIGN = '@claim {"site": "barn", "phase": "member"}'


@pytest.mark.parametrize("problem", ["@free /var/lib/etcd 0", "@os debian 11", "@ca 0A:1B"])
def test_a_machine_with_preflight_problems_can_be_reset(tmp_path: Path, problem: str) -> None:
    """Several preflight messages tell the user to reset the machine."""
    ran = reset(tmp_path, "machine=cp3", also={"cp3": problem})
    assert ran.code == 0, ran.err
    assert ran.changes[-1] == ("Leave: wipe the machine", ["cp3"])


@pytest.mark.parametrize(
    ("asked", "also", "message"),
    [
        ("machine=w2", {"w2": FOREIGN}, "w2: another cluster"),
        ("cluster=lab", {"w2": FOREIGN}, "w2: another cluster"),
        ("machine=w1", {"w2": FOREIGN}, ""),
        ("machine=w2", {"cp1": "@user vagrant 1000"}, "cp1: root"),
    ],
)
def test_a_reset_is_refused_without_root_and_for_foreign_machines(
    tmp_path: Path, asked: str, also: dict[str, str], message: str
) -> None:
    ran = reset(tmp_path, asked, also=also)
    assert bool(ran.code) == bool(message)
    assert message in ran.err
