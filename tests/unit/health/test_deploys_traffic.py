"""The traffic test: which names the pods must resolve, and when it passes."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from deploys.health import steps
from deploys.health.documents import OUTSIDE, traffic_script
from deploys.health.operations import health
from tests.unit.documents.document_sites import lab
from tests.unit.operations.sandbox import Sandbox

# Records what runs in the one pod.
KUBECTL = """#!/bin/sh
case "$*" in
    *" exec "*) echo "$*" >>/run/in-pod ;;
    *"get pods -o name"*) echo pod/health-1 ;;
esac
"""


@pytest.mark.parametrize("resolves", [True, False])
def test_a_name_that_the_machine_cannot_resolve_is_reported(
    sandbox: Sandbox, monkeypatch: pytest.MonkeyPatch, resolves: bool
) -> None:
    machine = sandbox.machine("cp1", "10.99.0.11")  # with 127.0.0.1 alone, no name has an address
    machine.program("kubectl", KUBECTL)
    machine.write("/etc/nsswitch.conf", "hosts: files\n")
    machine.write("/etc/hosts", f"192.168.0.9 {OUTSIDE if resolves else 'other'}\n")
    script, manifests = traffic_script(lab())
    machine.does(script, stdin=manifests)
    assert (f"{OUTSIDE}." in machine.read("/run/in-pod")) is resolves

    def get_fact(fact: type[health.UnresolvedName]) -> str:
        return fact().process(machine.does(fact().command()).splitlines())

    said: list[str] = []
    monkeypatch.setattr(health, "host", SimpleNamespace(name="cp1", get_fact=get_fact))
    monkeypatch.setattr(health, "logger", SimpleNamespace(warning=said.append))
    health._warn_of_unresolved_name()
    assert [f"can't resolve {OUTSIDE}" in line for line in said] == ([] if resolves else [True])


def test_it_does_not_pass_if_the_pods_cannot_be_listed(sandbox):
    machine = sandbox.machine("cp1")
    machine.program("kubectl", KUBECTL.replace("echo pod/health-1", "exit 7"))
    assert machine.sh(*traffic_script(lab())).code == 7


@pytest.mark.parametrize("in_turns", [True, False])
def test_it_fails_if_a_pod_reaches_nothing(sandbox, in_turns):
    machine = sandbox.machine("cp1")
    machine.program("kubectl", KUBECTL.replace('echo "$*" >>/run/in-pod', "exit 7"))
    machine.write(health.PROVEN)
    command, *_ = health.prove_traffic._inner(traffic_script(lab(), in_turns), "x", repeat=True)
    assert machine.sh(command.get_raw_value()).code == 7
    assert not machine.path(health.PROVEN).exists()  # or the next run would skip it


def test_in_turns_the_replacement_of_a_failed_pod_starts_too(sandbox):
    machine = sandbox.machine("cp1")
    machine.program(
        "kubectl",
        """#!/bin/sh
        shift 5
        case "$*" in
            patch*|wait*) echo $1 $3 >>/run/asked; [ "$1 $3" != "wait b" ] ;;
            *schedulingGates*) [ -e /run/asked ] && echo c || echo a b ;;
            *"-o name") echo pod/a ;;
            rollout*) grep -q 'wait c' /run/asked ;;
        esac""",
    )
    machine.does(*traffic_script(lab(), in_turns=True))
    wanted = [f"{verb} {pod}" for pod in "abc" for verb in ("patch", "wait")]
    assert machine.read("/run/asked").splitlines() == wanted


@pytest.mark.parametrize(
    ("parallel", "outdated", "members", "in_turns"),
    [(5, 0, 5, False), (1, 0, 5, True), (5, 2, 5, True), (1, 1, 1, False)],
)
def test_when_the_pods_take_turns(monkeypatch, parallel, outdated, members, in_turns):
    site = lab()
    monkeypatch.setattr(steps, "config", SimpleNamespace(PARALLEL=parallel))
    machines = site.machines
    run = SimpleNamespace(site=site, outdated=machines[:outdated], members=machines[:members])
    assert steps.traffic_test(run) == traffic_script(site, in_turns)
