"""The table of drift rules: it contains every rule that is used, and no other."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path
from typing import get_args

import pytest

from deploys.cilium.documents import cilium_config
from homelab.drift.finding import Finding
from homelab_tools.drift.catalogue import RULES, fix_of
from homelab_tools.drift.catalogue.deployed_files import LAYERS
from homelab_tools.drift.catalogue.table import table
from tests.e2e.support.drifts import DRIFTS
from tests.e2e.support.drifts.drift import PRINTED, printed_command

REPO = Path(__file__).resolve().parents[3]
CODE = [
    *(REPO / f"homelab_tools/drift/{name}.py" for name in ("baseline", "reading", "layer_files")),
    *sorted(REPO.glob("deploys/*/drift/*.py")),
]
CODE += sorted(REPO.glob("deploys/*/drift.py"))
NAMES = {
    match for file in CODE for match in re.findall(r'"([a-z-]+\.[a-z0-9-]+)"', file.read_text())
}
# names that are composed in the code
KINDS = ("file", "mode", "unit", "live", "remains", "stamp")
OF_LAYERS = {f"{layer}.{kind}" for layer in LAYERS for kind in KINDS}
OF_CILIUM = {f"cilium.{kind}" for kind in get_args(cilium_config.Kind)}
OF_BASELINE = {"baseline.expired", "baseline.unused"}
DAYS = {f"certificate.expires-{days}" for days in (7, 14, 30)}
# packages, units and a name with the form of a rule
OTHERS = {
    "ca.crt",
    "config.conf",
    "containerd.io",
    "docker.io",
    "haproxy.service",
    "kubelet.service",
    "kubernetes.default",
    "resolv.conf",
    "rpc.statd",
}


def test_every_rule_is_used() -> None:
    assert set(RULES) - NAMES - OF_LAYERS - OF_CILIUM - OF_BASELINE - DAYS == set()


def test_every_used_rule_is_in_the_table() -> None:
    """A finding without a rule would stop the whole report."""
    assert NAMES - OTHERS - set(RULES) == set(), "homelab_tools/drift/catalogue does not have it"


def test_the_end_to_end_tests_expect_existing_rules() -> None:
    """Those tests take hours, and would show a wrong name only at their end."""
    expected = {rule for d in DRIFTS for rule in (d.finding.partition("/")[0], *d.beside)}
    assert expected - set(RULES) == set()
    assert len({drift.name for drift in DRIFTS}) == len(DRIFTS)


@pytest.mark.parametrize("name", RULES)
def test_a_rule_has_a_reason_and_a_fix(name: str) -> None:
    rule = RULES[name]
    assert rule.why
    assert not rule.why.endswith(".")
    fix = fix_of(Finding(name, "cp1", "x", "", ""))
    assert fix
    if rule.deploy:
        assert (REPO / rule.deploy).exists()
        assert rule.deploy in fix


COMMANDS = {name for name, rule in RULES.items() if printed_command(rule.fix)}
# Printed commands that no end-to-end test runs.
NOT_RUN = {
    "no lab has Ceph; the suite ceph runs them": {"ceph.disk", "ceph.error", "ceph.warning"},
    "test_drift_fixes_etcd.py runs them": {"etcd.alarm", "etcd.fragmented", "etcd.size"},
    "a container has the clock of its host; tests/vms/test_6_drift.py runs them on a VM": {
        "host.clock-off",
        "host.clock-unsynced",
    },
    "they cut a machine off; test_drift_area_failover.py runs them": {"vip.arp-off", "vip.static"},
    "a container has no disk": {"hardware.unmonitored"},
}


def test_each_printed_command_is_run_by_an_end_to_end_test() -> None:
    """Once for each rule, also if several rules have the same fix."""
    run = {d.finding.partition("/")[0] for d in DRIFTS if d.heal == PRINTED}
    assert COMMANDS - run == {name for names in NOT_RUN.values() for name in names}
    assert {RULES[name].fix for name in run - COMMANDS} <= {"run deploys/cluster.py"}


@pytest.mark.parametrize("name", sorted(COMMANDS))
def test_a_printed_command_runs_nothing_that_a_machine_reports(tmp_path: Path, name: str) -> None:
    """The shell finds no other program than this one."""
    (tmp_path / "hostile").write_text(f"#!/bin/sh\n: > {tmp_path}/ran\n")
    (tmp_path / "hostile").chmod(0o755)
    text = "/etc/x.$(hostile); hostile"
    printed = printed_command(fix_of(Finding(name, "w1", text, text, "")))
    assert printed
    machine, command = printed
    done = subprocess.run(
        ["/bin/sh", "-c", command], env={"PATH": str(tmp_path)}, cwd=tmp_path,
        capture_output=True, text=True, check=False,
    )  # fmt: skip
    assert "not found" in done.stderr
    assert "yntax error" not in done.stderr
    assert (machine in ("w1", "cp1"), (tmp_path / "ran").exists()) == (True, False)


def test_other_fixes_do_not_look_like_a_command() -> None:
    others = [rule.fix for name, rule in RULES.items() if name not in COMMANDS]
    assert [fix for fix in others if not re.match(r"[a-z]+ ", fix) or fix.startswith("on ")] == []


def test_the_fix_for_a_binding_names_its_namespace() -> None:
    for subject, words in (
        ("friends", "kubectl delete clusterrolebinding friends"),
        ("kube-system/friends", "kubectl delete -n kube-system rolebinding friends"),
    ):
        found = Finding("rbac.cluster-admin", "cluster", subject, "", "")
        assert fix_of(found).startswith(words)


def test_the_documented_rules_match_the_code() -> None:
    again = "python3 -m homelab_tools.drift.catalogue > docs/reference/drift-rules.md"
    assert (REPO / "docs/reference/drift-rules.md").read_text(encoding="utf-8") == table(), again


def test_the_page_names_every_rule():
    named = {*re.findall(r"^- \*\*(.+?)\*\*", table(), re.MULTILINE)}
    patterns = {name.removeprefix("NAME") for name in named if name.startswith("NAME.")}
    sets = {name for name in named if "." not in name}
    whole = {name for name in named - sets if not name.startswith("NAME.")}
    assert whole | {one + pattern for one in sets for pattern in patterns} == {*RULES}


@pytest.mark.parametrize(
    ("error", "fix"),
    [
        ("sh: 1: sudo: not found", "run homelab prepare"),
        ("sudo: a password is required", "run homelab prepare"),
        ("timed out", "find out why w1 does not answer"),
    ],
)
def test_a_machine_without_sudo_gets_the_command_that_sets_it_up(monkeypatch, error, fix):
    monkeypatch.setenv("HOMELAB_COMMAND", "homelab")
    assert fix_of(Finding("read.machine", "w1", "w1", "an answer", error)).startswith(fix)


@pytest.mark.parametrize(
    ("advice", "fix"),
    [("Run: ssh-add '/my key'", "run `ssh-add '/my key'`"), ("Run: ssh-add a;reboot", "correct")],
)
def test_a_refused_login_gets_only_a_harmless_command(advice, fix):
    error = f"Authentication error (no key to offer). {advice}"
    assert fix_of(Finding("read.machine", "w1", "w1", "an answer", error)).startswith(fix)
