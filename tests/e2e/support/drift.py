"""Runs drift on the lab and returns its findings."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import time
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from homelab_tools.drift.report import is_change
from homelab_tools.lab.paths import REPO
from tests.e2e.support.drifts import Drift
from tests.e2e.support.drifts.drift import PRINTED, printed_command
from tests.e2e.support.pyinfra import CLUSTER, changes, deploy, without_gates
from tests.e2e.support.rig import INVENTORY, Rig

PATIENCE_S = 600.0
# the time until the effects of an earlier test have disappeared from a healthy cluster
SETTLED_S = 60.0
FIX_S = 600.0  # a control plane that renews its certificates restarts its static pods


@dataclass(frozen=True)
class Seen:
    """One run of drift: its exit code, its duration in seconds, and the findings of its JSON
    report. ``changes`` are those that count only with --count-changes."""

    code: int
    seconds: float
    findings: tuple[dict[str, Any], ...]
    stderr: str
    changes: tuple[dict[str, Any], ...] = ()
    verdict: str = ""

    @property
    def ids(self) -> set[str]:
        return {finding["id"] for finding in self.findings}


def drift(rig: Rig, *options: str, inventory: str = INVENTORY) -> Seen:
    """Reads all machines of the lab with the same command as a user."""
    began = time.monotonic()
    done = subprocess.run(
        rig.lab.nsenter(
            [sys.executable, "-m", "homelab_tools.drift", inventory, "--json", "-", *options]
        ),
        capture_output=True,
        text=True,
        cwd=REPO,
        env={**os.environ, **rig.environment, "PYTHONPATH": str(REPO)},
        timeout=PATIENCE_S,
        check=False,
    )
    try:
        report = json.loads(done.stdout)
        changes = tuple(one for one in report["findings"] if is_change(one["rule"]))
        findings = tuple(one for one in report["findings"] if one not in changes)
    except (ValueError, KeyError) as error:
        raise AssertionError(f"no report: {done.stdout[:500]} {done.stderr[-3000:]}") from error
    took = time.monotonic() - began
    return Seen(done.returncode, took, findings, done.stderr, changes, report["verdict"])


def until_clean(rig: Rig, patience: float, *options: str, inventory: str = INVENTORY) -> Seen:
    """Runs drift until it finds nothing, or the time is over."""
    deadline = time.monotonic() + patience
    while True:
        seen = drift(rig, *options, inventory=inventory)
        if not seen.findings or time.monotonic() > deadline:
            return seen
        time.sleep(1.0)


def converge(rig, name, **inventory):
    """Deploys, and returns the output. A second deploy changes nothing, and drift is clean."""
    first = deploy(rig, name, "--json", **inventory)
    assert first.returncode == 0, first.stderr[-3000:]
    second = deploy(rig, f"{name}-again", "--json", **inventory)
    assert second.returncode == 0, second.stderr[-3000:]
    assert without_gates(changes(second).made) == set()
    assert until_clean(rig, SETTLED_S, **inventory).findings == ()
    return first.stdout + first.stderr


def undo(rig: Rig, change: Drift, findings: Iterable[dict[str, Any]]) -> None:
    """Undoes a change: by its own shell, or by the fix that its finding prints."""
    machine, heal = change.machine, change.heal
    if heal == PRINTED:
        fixes = [f["fix"] for f in findings if f["id"].startswith(change.finding)]
        assert fixes, f"{change.name} has no finding, so it is still in force"
        if fixes[0] == f"run pyinfra {INVENTORY} {CLUSTER}":
            done = deploy(rig, f"undo-{change.name}")
            assert done.returncode == 0, done.output[-3000:]
            return
        printed = printed_command(fixes[0])
        assert printed, f"no command: {fixes[0]}"
        machine, heal = printed
    rig.root(machine, f"export KUBECONFIG=/etc/kubernetes/admin.conf\nset -e\n{heal}", FIX_S)
