"""A change that interrupts a member is applied to one machine at a time; a stopped service is
started."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from facts.layer import APPLIED
from tests.plan import answers, plans
from tests.plan.cli import Ran, save_kubeconfig
from tests.unit.preflight.surveys import listens


def plan(folder: Path, line: str, another: str, *machines: str, of: str = "lab") -> Ran:
    """The plan for a finished site on which some machines report another line for their layers."""
    site, found = plans.site(of), answers.declared(plans.site(of))
    for machine in machines:
        found[machine] = [
            (part, re.sub(rf"^{line}$", another, str(said), flags=re.MULTILINE))
            for part, said in found[machine]
        ]
    save_kubeconfig(folder, site.name)
    ran = plans.plan(of, folder, found)
    assert ran.code == 0, ran.err
    return ran


def test_a_changed_kubelet_unit_restarts_one_kubelet_at_a_time(tmp_path: Path) -> None:
    everybody = ("cp1", "cp2", "cp3", "w1", "w2")
    ran = plan(tmp_path, rf"(R {APPLIED}/kubelet) \w+", r"\1 another", *everybody)
    changed = [hosts for step, hosts in ran.changes if "kubelet" in step]
    assert changed == [[machine] for machine in everybody]
    names = [entry["name"] for entry in ran.plan]
    gates = [names.index(f"Rolling: {machine}, health check") for machine in everybody]
    steps = [names.index(f"Rolling: {machine}, kubelet") for machine in everybody]
    assert [*zip(steps, gates, strict=True)] == sorted(zip(steps, gates, strict=True))
    assert all(gate < step for gate, step in zip(gates, steps[1:], strict=False))


def test_a_broken_control_plane_gets_the_first_turn(tmp_path):
    found = answers.declared(plans.site("lab"))
    etcd, api = listens(2379, "etcd"), listens(6443, "kube-apiserver")
    for name, runs in {"cp1": [etcd, api], "cp2": [etcd], "cp3": [api], "w1": []}.items():
        found[name][0] = (answers.SURVEY, "\n".join([*runs, found[name][0][1]]))
        found[name] = [
            (part, re.sub(rf"(R {APPLIED}/kubelet) \w+", r"\1 another", str(said)))
            for part, said in found[name]
        ]
    ran = plans.plan("lab", tmp_path, found)
    assert ran.code == 0, ran.err
    order = [hosts for step, hosts in ran.changes if step.endswith(", kubelet")]
    assert order == [["cp3"], ["cp2"], ["cp1"], ["w1"]]


def test_a_machine_that_an_earlier_run_has_broken_stops_the_next_one(tmp_path: Path) -> None:
    """The first control plane has a setting with which its API server does not start. Its files are
    as declared, so it gets no turn: the next run would break the second one."""
    found = answers.declared(plans.site("lab"))
    found["cp2"] = [
        (part, re.sub(rf"(R {APPLIED}/control-plane) \w+", r"\1 another", str(said)))
        for part, said in found["cp2"]
    ]
    found["cp1"].insert(0, ("else echo open; fi", "open"))
    found["cp1"].insert(0, ("not passed within", {"success": False}))
    ran = plans.plan("lab", tmp_path, found, "-y")
    assert ran.code == 1
    assert ran.steps[-1] == (
        "Other members: health check",
        {"cp1": "Error", "cp3": "No changes", "w1": "No changes", "w2": "No changes"},
    )


@pytest.mark.parametrize("changed", ["cp1", "w1"])
def test_a_learner_is_removed_only_for_the_turn_of_a_control_plane(tmp_path, changed):
    """A removed learner must copy all data again, so a slow one might never get in sync."""
    found = answers.declared(plans.site("lab"))
    found["cp3"][0] = (answers.SURVEY, found["cp3"][0][1].replace('"member"', '"joining"'))
    found[changed] = [
        (part, re.sub(rf"(R {APPLIED}/kubelet) \w+", r"\1 another", str(said)))
        for part, said in found[changed]
    ]
    ran = plans.plan("lab", tmp_path, found)
    assert ran.code == 0, ran.err
    for_the_turn = [
        ("Rolling: cp1 removes etcd's learner of an earlier run, if any", ["cp1"]),
        ("Rolling: cp1 hands over clients", ["cp1"]),
    ]
    assert [one for one in ran.changes if re.search("learner|hands over", one[0])] == [
        *for_the_turn * (changed == "cp1"),
        ("Control planes: cp3, etcd learner announced", ["cp3"]),
    ]


def test_keepalived_is_started_if_a_failed_run_left_it_stopped(tmp_path: Path) -> None:
    """A run that stops in the middle of a rolling change leaves keepalived stopped on one
    machine."""
    ran = plan(tmp_path, "L keepalived", r"D keepalived.service\n\g<0>", "cp2")
    assert ran.changes == [("Balancers: keepalived", ["cp2"])]


def test_an_api_server_gets_clients_again_after_a_killed_turn(tmp_path):
    ran = plan(tmp_path, r"@cores \d+", r"@stands-aside\n\g<0>", "cp2")
    assert ran.changes == [("Balancers: end the handover of an earlier run", ["cp2"])]


def test_a_cluster_without_workers_also_gets_the_kubelets_rights(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The same step also grants the rights that kubelets need to renew their certificates. The
    token is revoked at the end."""
    monkeypatch.setenv("HOMELAB_WORKERS", "0")
    ran = plans.bare("lab", tmp_path)
    assert ran.code == 0, ran.err
    assert [(step, hosts) for step, hosts in ran.changes if "token" in step] == [
        ("First control plane: a bootstrap token and its RBAC rules", ["cp1"]),
        ("Workers: the token is deleted", ["cp1"]),
    ]


def test_bonds_change_on_one_machine_at_a_time(tmp_path: Path) -> None:
    """Each control plane hands over the VIP first, and holds it again before the next machine's
    turn."""
    everybody = ("x99-1", "x99-2", "x99-3", "x99-4")
    said = r"\g<0>\nN bond0: mode is active-backup, not 802.3ad"
    ran = plan(tmp_path, "L network", said, *everybody, of="rack")
    names = [entry["name"] for entry in ran.plan]
    steps = [
        step
        for machine in everybody
        for step in (
            f"Network: {machine} hands over VIP and leadership",
            f"Network: {machine}, bond and address, with rollback",
            f"Network: {machine}, the VIP's port",
            f"Network: {machine} may hold the VIP again",
            f"Network: {machine}, health check",
        )
        if step in names
    ]
    assert len(steps) == 3 * 5 + 2  # the worker has nothing to hand over
    places = [names.index(step) for step in steps]
    assert places == sorted(places)
    changed = [hosts for step, hosts in ran.changes if step.endswith("with rollback")]
    assert changed == [[machine] for machine in everybody]


def test_a_network_as_declared_is_not_touched(tmp_path: Path) -> None:
    ran = plan(tmp_path, "L network", r"\g<0>", "x99-1", of="rack")
    assert [step for step, _ in ran.changes if "etwork of" in step or "Network:" in step] == []
