"""Plans for an existing cluster: empty if everything is as declared, otherwise only the
differences."""

from __future__ import annotations

from pathlib import Path

import pytest

from deploys.kubeadm.documents import apiserver
from facts.kubernetes.etcd import Etcd
from operations import conditions
from operations.condition import with_limit
from tests.plan import answers, plans
from tests.plan.cli import save_kubeconfig
from tests.plan.conftest import Shared


@pytest.mark.parametrize("name", ["rack", "lab"])
def test_a_cluster_as_declared_gets_an_empty_plan(name: str, shared: Shared) -> None:
    ran = shared(f"{name}-finished", lambda folder: plans.finished(name, folder))
    assert ran.code == 0, ran.err
    # The fake machines have no answer for Cilium's release in the API.
    # test_plan_helm.py and tests/built/test_helm_on_node.py test it.
    assert [change for change in ran.changes if not change[0].startswith("Pod network: ")] == []


@pytest.mark.parametrize("name", ["rack", "lab"])
def test_a_plan_sends_few_questions_to_a_finished_machine(name: str, shared: Shared) -> None:
    """Each question is a round trip, which takes a second on a slow machine."""
    ran = shared(f"{name}-finished", lambda folder: plans.finished(name, folder))
    (speaker, *others) = plans.site(name).machines
    assert max(len(ran.executed[m.name]) for m in others) <= 6
    assert len(ran.executed[speaker.name]) <= 12


@pytest.mark.parametrize(
    "answer",
    [
        '{"objects": {"service/kube-dns": [[["spec"], "2", "1"]]}, "unrecorded": {}}\n@@answer 0 ',
        "\n@@answer 1 timed out",
    ],
    ids=["changed", "unread"],
)
def test_an_object_that_may_differ_is_repaired(tmp_path: Path, answer: str) -> None:
    site = plans.site("lab")
    save_kubeconfig(tmp_path, site.name)
    changed = ("facts.kubernetes.object_diff", f"@@ask addons\n{answer}")
    said = {name: [*others, changed] for name, others in answers.declared(site).items()}
    steps = [step for step, _ in plans.plan("lab", tmp_path, said).changes]
    assert "Health: the add-ons' objects as applied" in steps


def test_a_changed_setting_is_applied_to_one_control_plane_at_a_time(tmp_path: Path) -> None:
    """The machines are as the site declared them before. The deploy changes one at a time, each
    behind its gate."""
    site = plans.site("lab")
    before = site.replace(timings=site.timings.replace(etcd_heartbeat_ms=250))
    save_kubeconfig(tmp_path, site.name)
    ran = plans.plan("lab", tmp_path, answers.declared(before))
    assert ran.code == 0, ran.err
    rolled = [(step, hosts) for step, hosts in ran.changes if step.startswith("Rolling: ")]
    steps = ("hands over clients", "control-plane", "takes clients again")
    assert [hosts for _, hosts in rolled] == [[m] for m in ("cp1", "cp2", "cp3") for _ in steps]
    assert [step.split("cp1")[1].strip(", ") for step, _ in rolled[:3]] == list(steps)
    names = [entry["name"] for entry in ran.plan]
    gates = [names.index(f"Rolling: {m}, health check") for m in ("cp1", "cp2", "cp3")]
    stages = [names.index(f"Stage: rolling change of {m}") for m in ("cp1", "cp2", "cp3")]
    assert [*zip(stages, gates, strict=True)] == sorted(zip(stages, gates, strict=True))
    assert gates[0] < stages[1]
    assert gates[1] < stages[2]
    # Otherwise two of three members could be down at the same time, which breaks the quorum. cp1 is
    # left out, because it also checks etcd at the end of the run.
    for condition in conditions.etcd_healthy(3):
        for machine in ("cp2", "cp3"):
            assert [c for c in ran.executed[machine] if with_limit(condition) in c]
    rest = [step for step, _ in ran.changes if not step.startswith("Rolling: ")]
    assert rest == ["Health: pods of every node reach each other and a new Service"]


def test_a_new_worker_and_a_reinstalled_control_plane_join(tmp_path: Path) -> None:
    """cp3 and w2 are bare; the others are members, and the deploy does not touch them."""
    site = plans.site("lab")
    bare = answers.bare(site)
    found = {**answers.declared(site), "cp3": bare["cp3"], "w2": bare["w2"]}
    save_kubeconfig(tmp_path, site.name)
    ran = plans.plan("lab", tmp_path, found)
    assert ran.code == 0, ran.err
    changes = dict(ran.changes)
    assert changes["Host: base"] == ["cp3", "w2"]
    assert changes["Control planes: cp3, etcd learner announced"] == ["cp3"]
    assert changes["Workers: join"] == ["w2"]
    assert "First control plane: certificates" not in changes
    assert changes.pop("Control planes: the machines' secrets") == ["cp1", "cp2", "cp3"]
    touched = {machine for hosts in changes.values() for machine in hosts}
    assert touched == {"cp1", "cp3", "w2"}
    assert {step for step, hosts in changes.items() if "cp1" in hosts} == {
        "Health: the traffic test is due",
        "Workers: nodes of those that join again are deleted",
        "Workers: a token for this run",
        "Health: pods of every node reach each other and a new Service",
        "Workers: the token is deleted",
    }


def test_a_control_plane_that_was_removed_while_it_was_off_joins_again(
    tmp_path: Path,
) -> None:
    """cp3 still has its record of being a member, but etcd on cp1 and cp2 does not list it."""
    site = plans.site("lab")
    rest = site.replace(machines=tuple(m for m in site.machines if m.name != "cp3"))
    found = answers.declared(site)
    for machine in ("cp1", "cp2"):
        found[machine].append((Etcd().command(), answers.etcd(rest)))
    found["cp3"].append((Etcd().command(), ""))  # the etcd of a removed member does not run
    save_kubeconfig(tmp_path, site.name)
    ran = plans.plan("lab", tmp_path, found)
    assert ran.code == 0, ran.err
    assert ("Control planes: cp3, etcd learner announced", ["cp3"]) in ran.changes


def test_the_token_of_a_killed_run_is_revoked(tmp_path: Path) -> None:
    """The token is revoked on the machine where it was created, even if another machine now
    answers for the cluster."""
    site = plans.site("lab")
    found = answers.declared(site)
    found["cp2"] = [
        (part, f"{said}\n@token a1b2c3" if part == answers.SURVEY else said)
        for part, said in found["cp2"]
    ]
    save_kubeconfig(tmp_path, site.name)
    ran = plans.plan("lab", tmp_path, found)
    assert ran.changes == [("Workers: the token is deleted", ["cp2"])]


def test_a_missing_label_is_the_only_planned_change(tmp_path: Path) -> None:
    site = plans.site("rack")
    without = site.replace(machines=tuple(m.replace(labels={}) for m in site.machines))
    found = answers.declared(site)
    speaker = site.machines[0].name
    found[speaker] = [
        (part, answers.nodes(without) if said == answers.nodes(site) else said)
        for part, said in found[speaker]
    ]
    save_kubeconfig(tmp_path, site.name)
    ran = plans.plan("rack", tmp_path, found)
    # For Cilium's release see the first test.
    on_machines = [change for change in ran.changes if not change[0].startswith("Pod network: ")]
    assert on_machines == [("Nodes: labels and taints", [speaker])]


def test_a_lost_encryption_key_is_copied_from_another_control_plane(tmp_path: Path) -> None:
    """With any other key, the cluster could not read its Secrets."""
    site, key = plans.site("lab"), "dGhlIGtleSBvZiB0aGUgY2x1c3RlciwgMzIgYnl0ZXM="
    found = answers.declared(site, key)
    lost = (f"@encrypts {answers.DIGEST}", apiserver.ENCRYPTION)
    found["cp1"] = [
        (part, "\n".join(x for x in str(said).splitlines() if not x.endswith(lost)))
        for part, said in found["cp1"]
        if part != f"cat {apiserver.ENCRYPTION}"
    ]
    save_kubeconfig(tmp_path, site.name)
    ran = plans.plan("lab", tmp_path, found)
    assert ran.code == 0, ran.err
    rolled = {machine for step, hosts in ran.changes if "Rolling" in step for machine in hosts}
    assert rolled == {"cp1"}


def test_only_expired_certificates_are_renewed(tmp_path: Path) -> None:
    """The site was off for more than a year, but w1 had joined later than the others."""
    site = plans.site("lab")
    found = answers.declared(site)
    for machine, said in {"cp": "kubelet\n@refused control-plane", "w2": "kubelet"}.items():
        for name in (name for name in found if name.startswith(machine)):
            (survey, lines), *others = found[name]
            found[name] = [(survey, f"{lines}\n@refused {said}"), *others]
    save_kubeconfig(tmp_path, site.name)
    ran = plans.plan("lab", tmp_path, found)
    assert ran.code == 0, ran.err
    assert ran.changes == [
        ("Certificates: control planes renew theirs", ["cp1", "cp2", "cp3"]),
        ("Certificates: a new one for kubelet", ["w2"]),
    ]


def test_no_second_cluster_begins_beside_the_workers_of_the_first(tmp_path):
    site = plans.site("lab")
    found = {**answers.bare(site), "w2": answers.declared(site)["w2"]}
    ran = plans.plan("lab", tmp_path, found)
    assert ran.code == 1
    assert ran.err.count("w2: still in a cluster") == 1
    assert f"deploys/reset.py --data cluster={site.name}" in ran.err
