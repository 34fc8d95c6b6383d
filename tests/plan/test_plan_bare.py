"""The plan for bare machines: its steps, their names and their order."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path

import pytest

from deploys import released
from facts.layer import APPLIED
from facts.preflight.survey import SCRIPT
from homelab.site import derived
from operations.kubeadm import CONFIG
from tests.plan import answers, plans
from tests.plan.cli import Ran
from tests.plan.conftest import Shared
from tests.unit.preflight.surveys import bare as survey_lines

SITES = ("rack", "lab")


@pytest.fixture(params=SITES)
def name(request: pytest.FixtureRequest) -> str:
    return str(request.param)


@pytest.fixture
def plan(name: str, shared: Shared) -> Ran:
    ran = shared(f"{name}-bare", lambda folder: plans.bare(name, folder))
    assert ran.code == 0, ran.err
    return ran


@pytest.fixture
def run(shared: Shared) -> Ran:
    """The deploy on the lab's bare machines; here the steps are executed."""
    ran = shared("lab-run", lambda folder: plans.bare("lab", folder, "-y", "-vvv"))
    assert ran.code == 0, ran.err
    return ran


def test_every_step_has_a_unique_name(plan: Ran) -> None:
    """If two steps have the same name, pyinfra may merge them into one."""
    assert [entry["names"] for entry in plan.plan if len(entry["names"]) != 1] == []
    names = [entry["name"] for entry in plan.plan]
    assert sorted(set(names)) == sorted(names)


def test_no_step_is_named_after_the_function_that_makes_it(plan: Ran) -> None:
    """pyinfra lists an operation without ``name=`` by its function's name and its arguments."""
    for entry in plan.plan:
        assert entry["args"] == []
        assert entry["name"][0].isupper()


def test_the_stages_are_in_order(name: str, plan: Ran) -> None:
    stages = [entry["name"] for entry in plan.plan if entry["name"].startswith("Stage: ")]
    second, third = [entry for entry in stages if ": control plane " in entry]
    ours = [m.name for m in plans.site(name).machines if m.network == "networkd"]
    assert stages == [
        "Stage: prepare every machine",
        *(f"Stage: network of {machine}" for machine in ours),
        "Stage: the first control plane",
        "Stage: certificate authorities",
        "Stage: the first control plane answers",
        "Stage: the first control plane gets nodes",
        "Stage: the first control plane records the cluster",
        second,
        "Stage: workers",
        "Stage: workers join",
        "Stage: workers have joined",
        third,
        "Stage: control planes are healthy",
        "Stage: pod network",
        "Stage: health",
    ]


def test_each_step_is_in_its_stage(name: str, plan: Ran) -> None:
    """cp2 is a voter before cp3 is added; the health checks come last."""
    first, second, third = (m.name for m in derived.control_planes(plans.site(name)))
    stages: dict[str, list[tuple[str, list[str]]]] = {}
    for entry in plan.plan:
        if entry["name"].startswith("Stage: "):
            steps = stages.setdefault(entry["name"].removeprefix("Stage: "), [])
        elif entry["hosts_with_change"]:
            steps.append((entry["name"], sorted(entry["hosts_with_change"])))
    workers = sorted(m.name for m in derived.workers(plans.site(name)))
    for machine in (second, third):
        planned = stages[f"control plane {machine}"]
        assert {hosts[0] for _, hosts in planned} == {machine}
        steps_of = [name.partition(", ")[2] for name, _ in planned]
        parts = ("learner announced", "in sync and promoted", "API server")
        places = [max(at for at, step in enumerate(steps_of) if part in step) for part in parts]
        assert places == sorted(places), steps_of
        assert places[-1] == len(steps_of) - 1
    assert stages["control planes are healthy"] == [
        ("Control planes: kubelets get serving certificates", [first]),
        ("Control planes: health check", sorted([second, third])),
        ("Control planes: recorded", sorted([second, third])),
    ]
    assert not stages["workers"]  # the token was created together with the cluster
    assert stages["workers join"][-1] == ("Workers: join", workers)
    early = [("Workers: CoreDNS may move to them", [first])] if name == "lab" else []  # bridge
    assert stages["workers have joined"] == early
    late = ("Pod network: CoreDNS may move to other nodes", [first])
    assert stages["pod network"][-1:] == ([] if early else [late])
    assert [name for name, hosts in stages["health"] if hosts == [first]] == [
        "Nodes: labels and taints",  # with fake machines, nobody can list the nodes yet
        "Health: CoreDNS on more than one machine",
        "Health: health check of the cluster",
        "Health: pods of every node reach each other and a new Service",
        "Workers: the token is deleted",
        *(["Summary: admin kubeconfig on this workstation"] if name == "lab" else []),  # no helm
    ]
    assert ("First control plane: certificates", [first]) in stages["the first control plane"]
    assert stages["the first control plane"][-1] == ("First control plane: start", [first])
    assert [hosts for _, hosts in stages["certificate authorities"]] == [[second, third]]
    assert stages["the first control plane gets nodes"] == [
        ("Control planes: kubelets start", [second, third])
    ]


def test_the_admin_kubeconfig_is_not_used_before_it_has_rights(plan: Ran, run: Ran) -> None:
    """The first phase of kubeadm that uses the API gives the administrator his rights."""
    names = [entry["name"] for entry in plan.plan]
    steps = [
        "First control plane: health check",
        "First control plane: the cluster's configuration",
        "First control plane: health check of its node",
        "First control plane: a bootstrap token and its RBAC rules",
        "First control plane: the cluster's records and addons",
    ]
    places = [names.index(step) for step in steps]
    assert places == sorted(places)
    gates = [c for c in run.executed["cp1"] if "not passed within" in c]
    (gate,) = [c for c in gates if "first control plane" in c]
    assert "/readyz" in gate
    assert "get node" not in gate.replace("get node when", "")  # kubelet's, in the post-mortem


def test_a_learner_is_added_only_after_all_members_are_healthy(run: Ran) -> None:
    for machine in ("cp2", "cp3"):
        commands = run.executed[machine]
        gate = _last_index(commands, f"{machine} before etcd")
        assert "every other etcd member is healthy and votes" in commands[gate]
        announced = _last_index(commands, 'add "$name" --learner')
        assert f"\nname={machine}\n" in commands[announced]
        assert gate < announced


def _last_index(commands: list[str], part: str) -> int:
    return max(number for number, command in enumerate(commands) if part in command)


def test_settings_of_a_single_machine_are_not_uploaded_to_the_cluster(run: Ran) -> None:
    uploads = {
        line.strip()
        for commands in run.executed.values()
        for command in commands
        for line in command.splitlines()
        if "upload-config" in line
    }
    assert len(uploads) >= 3
    assert [line for line in uploads if CONFIG in line] == []


def test_a_new_cluster_is_uploaded_once_and_each_kubelet_is_checked_once(run):
    for machine, commands in run.executed.items():
        uploads = [c for c in commands if "upload-config kubeadm" in c]
        assert len(uploads) == (machine == "cp1"), machine
        assert len([c for c in commands if "--exit-on-lock-contention" in c]) == 1, machine


def test_each_placed_layer_is_activated_later_and_without_a_reload(run):
    site = plans.site("lab")
    shared = answers._run(site, {m.name: survey_lines(site, m) for m in site.machines})
    for machine in site.machines:
        commands, wanted = run.executed[machine.name], released.services(shared, machine)
        placed = _last_index(commands, "SYSTEMCTL_SKIP_SYSV")
        assert len(wanted) == (8 if machine in derived.control_planes(site) else 4)
        for one in wanted:
            activated = _last_index(commands, f"mv -f {APPLIED}/{one.name}.new")
            assert activated > placed
            assert "daemon-reload" not in commands[activated], one.name


def test_each_step_runs_on_the_machines_that_the_site_declares(name: str, plan: Ran) -> None:
    site, changes = plans.site(name), dict(plan.changes)
    everybody = sorted(m.name for m in site.machines)
    planes = sorted(m.name for m in derived.control_planes(site))
    assert changes["Host: base"] == everybody
    assert changes["Host: firewall, kept after a new login"] == everybody
    assert changes["Host: speed of the disk under etcd"] == planes
    assert changes["Balancers: HAProxy"] == sorted(m.name for m in derived.balancers(site))
    trial = "Network: x99-1, bond and address, with rollback"
    assert (changes.get(trial) == ["x99-1"]) == (name == "rack")
    assert ("Artefacts: images" in changes) == (name == "lab")
    assert ("Pod network: bridge" in changes) == (name == "lab")


def test_a_plan_only_reads(plan: Ran) -> None:
    """``--dry`` only reads: no command takes the lock that every changing script takes
    (operations/step.py)."""
    for commands in plan.executed.values():
        assert commands[0].endswith(SCRIPT)
        assert [c for c in commands if "homelab-step.lock" in c or "rm -rf" in c] == []


def test_the_run_does_what_was_planned_and_nothing_else(shared: Shared, run: Ran) -> None:
    planned = shared("lab-bare", lambda folder: plans.bare("lab", folder)).changes
    done = [(step, sorted(h for h, said in hosts.items() if said == "Success"))
            for step, hosts in run.steps]  # fmt: skip
    assert [(step, hosts) for step, hosts in done if hosts] == planned
    assert "Error" not in {said for _, hosts in run.steps for said in hosts.values()}


def test_every_machine_takes_part_in_every_stage(run: Ran) -> None:
    """Every machine takes part in every stage, because otherwise pyinfra could start a later
    step on one machine before the others have finished."""
    everybody = {machine.name for machine in plans.site("lab").machines}
    stages = [(step, set(hosts)) for step, hosts in run.steps if step.startswith("Stage: ")]
    assert len(stages) == 14
    assert [step for step, hosts in stages if hosts != everybody] == []


def test_the_duration_of_each_phase_is_saved(run: Ran, common: Path) -> None:
    kept = json.loads((common / "lab-run/.homelab/lab/timings.json").read_text())
    phases = {phase["name"] for phase in kept["phases"]}
    assert run.code == 0
    assert {"Preflight", "Host", "Control planes", "Workers", "Health"} <= phases


def test_every_command_is_valid_shell(run: Ran) -> None:
    """Debian's ``sh`` is dash."""
    commands = {command for given in run.executed.values() for command in given}
    assert len(commands) > 80
    for command in commands:
        checked = subprocess.run(["sh", "-n"], input=command, capture_output=True, text=True)
        assert checked.returncode == 0, f"{checked.stderr}\n{command}"
