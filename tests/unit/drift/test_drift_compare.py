"""All comparisons are run, and a finding is omitted if its cause is already reported."""

from __future__ import annotations

import importlib
import pkgutil
from dataclasses import replace

import pytest

import deploys
from deploys.access.documents import ACCOUNT
from facts.access.accounts import Account, Accounts
from facts.kubernetes.kubelet import KubeletState
from facts.kubernetes.static_pods import StaticPods
from facts.layer import LayerState
from homelab.documents.document import Layer
from homelab_tools.drift import layer_files, reading
from homelab_tools.drift.compare import CLUSTER, MACHINES, compare
from tests.unit.drift.drift_views import view

PARTS = {"disks", "sysctls", "sshd"}  # the areas host and access call these
FUNCTIONS = (
    "findings", "cluster_findings", "class_findings", "conflict_findings", "coverage_findings",
)  # fmt: skip


def test_every_area_is_compared() -> None:
    names = [module.name for module in pkgutil.walk_packages(deploys.__path__, "deploys.")]
    areas = [name for name in names if ".drift" in name and name.rpartition(".")[2] not in PARTS]
    modules = [reading, layer_files, *map(importlib.import_module, areas)]
    defined = {f"{m.__name__}.{f}" for m in modules for f in FUNCTIONS if hasattr(m, f)}
    asked = {f"{area.__module__}.{area.__name__}" for area in (*MACHINES, *CLUSTER)}
    asked.add("deploys.own.drift.findings")  # homelab_tools/drift/own.py calls it with a connection
    asked.add("deploys.changes.drift.findings")  # compare() calls it with the others' findings
    assert defined == asked, "deploys/subjects.py gives another set of areas"


def rules(**facts: object) -> set[str]:
    layer = Layer("control-plane", (), live="true")
    state = {"control-plane": LayerState(applied=layer.digest, live=False)}
    seen = view({"cp1": {"layers": state, **facts}})
    observed = replace(seen.machine("cp1"), layers=(layer,))
    return {
        finding.rule for finding in compare(replace(seen, machines=(observed, *seen.machines[1:])))
    }


def test_the_consequence_of_a_known_cause_is_omitted() -> None:
    """The layer's own check reports that something is inactive; the check of pods reports what
    it is."""
    assert "control-plane.live" in rules()
    why = rules(static_pods=StaticPods(manifests=(), processes=(), kept={}, has_kept=False))
    assert "static-pod.not-kept" in why
    assert "control-plane.live" not in why


def test_an_undeclared_account_is_one_finding() -> None:
    reader = Layer("reader", (), live="true")
    users = (Account(ACCOUNT, 995, "/", "/bin/sh", "L"),)
    facts = {"layers": {"reader": LayerState(live=False)}, "accounts": Accounts(users=users)}
    seen = view({"cp1": facts})
    observed = replace(seen.machine("cp1"), layers=(reader,))
    found = {f.rule for f in compare(replace(seen, machines=(observed, *seen.machines[1:])))}
    assert "access.user" in found
    assert "reader.live" not in found


@pytest.mark.parametrize("config", ["{[", "[" * 10_000], ids=["no-yaml", "too-deep"])
def test_an_error_in_one_area_is_unknown_and_hides_no_finding(config: str) -> None:
    """Somebody has changed a manifest or another file into an unexpected form."""
    kept = {"/var/lib/kubelet/config.yaml": config, "/etc/kubernetes/manifests/etcd.yaml": "x"}
    odd = StaticPods(manifests=(), processes=(), kept=kept, has_kept=True)
    seen = view({"cp1": {"static_pods": odd, "kubelet": KubeletState(config={"kind": "x"})}})
    found = [(f.rule, f.subject, f.kind) for f in compare(seen) if f.machine == "cp1"]
    assert ("read.fact", "area static_pods", "unknown") in found
    # the findings before the error, and those of other areas
    assert ("static-pod.missing-manifest", "/etc/kubernetes/manifests/etcd.yaml", "drift") in found


def test_an_unread_layer_is_unknown() -> None:
    seen = view({"cp1": {"layers": {}}})
    observed = replace(seen.machine("cp1"), layers=(Layer("haproxy", ()),))
    found = compare(replace(seen, machines=(observed, *seen.machines[1:])))
    assert [(f.rule, f.subject, f.kind) for f in found] == [
        ("read.fact", "layer haproxy", "unknown")
    ]
