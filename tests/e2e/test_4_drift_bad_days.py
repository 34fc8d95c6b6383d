"""Drift with broken machines: unread facts are reported, hostile text is harmless, and drift
changes nothing."""

from __future__ import annotations

import json
import os
import random
import subprocess
import sys
from base64 import b64decode
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from homelab.documents.job import STAMPS
from homelab_tools.lab.paths import REPO
from tests.e2e.support import fingerprint, sites
from tests.e2e.support.drift import Seen, drift, undo, until_clean
from tests.e2e.support.drifts import DRIFTS
from tests.e2e.support.drifts.addons import OBJECTS
from tests.e2e.support.drifts.drift import ETCDCTL
from tests.e2e.support.health import wait_until_healthy
from tests.e2e.support.pyinfra import deploy
from tests.e2e.support.rig import INVENTORY, Rig

pytestmark = pytest.mark.long

SETTLED_S = 120.0
# Data that a running cluster writes by itself: leases, events and the nodes' heartbeats.
ITSELF = tuple(
    f"/registry/{kind}/"
    for kind in ("leases", "masterleases", "peerserverleases", "events", "minions")
)
# Without the suite's own files: on overlayfs, even reading such a folder changes it.
# Without the stamps of jobs too, whose timers may elapse meanwhile.
TIMES = f"""find /etc /usr/local /var/lib/homelab /root -xdev ! -path '/root/drift-kept/*' \
    ! -path '{STAMPS}*' -printf '%p %T@ %C@\\n' | sort"""
PROGRAM = "/usr/local/sbin"  # the first folder in sudo's secure_path


def test_reading_changes_nothing(rig: Rig) -> None:
    """No file and no time stamp, no process, and no etcd key except those that the cluster
    itself changes."""
    before = files_processes_and_keys(rig)
    assert drift(rig).code == 0
    after = files_processes_and_keys(rig)
    assert fingerprint.changed(before, after) == {}


def files_processes_and_keys(rig: Rig) -> dict[str, set[str]]:
    found = {name: set(rig.root(name, TIMES, 120).splitlines()) for name in rig.nodes}
    for name, lines in fingerprint.running(rig).items():
        found[name] |= lines
    keys = json.loads(rig.root("cp1", f"{ETCDCTL} get / --prefix --keys-only -w json"))["kvs"]
    named = {b64decode(item["key"]).decode(): item["mod_revision"] for item in keys}
    found["etcd"] = {f"{k} {v}" for k, v in named.items() if not k.startswith(ITSELF)}
    return found


@contextmanager
def fake_program(rig: Rig, machine: str, name: str, text: str) -> Iterator[None]:
    """Installs a fake program with this name, which root's commands find first."""
    path = f"{PROGRAM}/{name}"
    rig.root(machine, f"printf '%s' '#!/bin/sh\n{text}\n' > {path}; chmod 755 {path}")
    try:
        yield
    finally:
        rig.root(machine, f"rm -f {path}")


def unknown(seen: Seen) -> dict[str, set[str]]:
    """The unread subjects by machine."""
    found: dict[str, set[str]] = {}
    for finding in seen.findings:
        if finding["kind"] == "unknown":
            found.setdefault(finding["machine"], set()).add(finding["subject"])
    return found


def test_a_machine_that_is_off_does_not_hide_the_drift_of_others(rig: Rig) -> None:
    (other,) = [d for d in DRIFTS if d.name == "hosts-edited"]
    rig.root(other.machine, other.inject)
    rig.lab.kill("w2")
    try:
        seen = drift(rig)
    finally:
        rig.lab.start("w2")
        rig.root(other.machine, other.heal)
    assert seen.code == 1
    assert unknown(seen) == {"w2": {"w2"}}
    assert [f for f in seen.findings if f["id"].startswith(other.finding)]
    wait_until_healthy(rig)
    assert until_clean(rig, SETTLED_S).ids == set()


def test_no_time_out_looks_like_a_difference(rig):
    words = rig.lab.nsenter([sys.executable, "-m", "tests.e2e.support.unanswered", INVENTORY])
    caused = json.loads(subprocess.check_output(words, cwd=REPO, env=os.environ | rig.environment))
    assert {"survey", "etcd members"} <= caused.keys()
    assert {name: ids for name, ids in caused.items() if ids} == {}


def test_a_command_that_hangs(rig: Rig) -> None:
    with fake_program(rig, "w1", "sysctl", "sleep 1000"):
        seen = drift(rig)
    assert seen.code == 1
    assert set(unknown(seen)) == {"w1"}
    assert {f["machine"] for f in seen.findings} == {"w1"}


@pytest.mark.parametrize(
    "garbage",
    [
        pytest.param("yes", marks=pytest.mark.long),  # every question runs until its time-out
        "head -c 300000 /dev/urandom",
        "echo \\033[2J\\033[31m",
    ],
)
def test_a_command_that_prints_garbage(rig: Rig, garbage: str) -> None:
    with fake_program(rig, "w1", "ip", garbage):
        seen = drift(rig)
    assert seen.code == 1
    assert set(unknown(seen)) == {"w1"}
    assert "\x1b[2J" not in seen.stderr


def test_a_command_that_is_missing(rig: Rig) -> None:
    with fake_program(rig, "w1", "ip", "exit 127"):
        seen = drift(rig)
    assert (seen.code, set(unknown(seen))) == (1, {"w1"})


HOSTILE = "\\033]0;x\\007<script>alert(1)</script>|`[x](y)"


def test_hostile_content_is_harmless_in_every_form(rig: Rig) -> None:
    page = rig.folder / "hostile.html"
    rig.root("w1", f"cp -p /etc/hosts /root/h; printf '%b\\n' '{HOSTILE}' >> /etc/hosts")
    try:
        seen = drift(rig, "--html", str(page))
    finally:
        rig.root("w1", "cat /root/h > /etc/hosts; touch -r /root/h /etc/hosts; rm /root/h")
    (finding,) = seen.findings
    assert "\\x1b]0;x\\x07<script>" in finding["diff"]
    text = page.read_text()
    assert "alert(1)" in text
    assert "<script>alert" not in text
    assert "\x1b" not in text
    assert "\x1b]" not in seen.stderr


def test_machines_with_a_full_disk_can_be_read(rig: Rig) -> None:
    """Reading needs no disk space. etcd needs it, and may have stopped."""
    rig.lab.fill_disk("cp3")
    try:
        seen = drift(rig)
    finally:
        rig.lab.free_disk("cp3")
    unread = unknown(seen)
    assert unread.keys() <= {"cp3"}
    assert all(subject.startswith("etcd ") for subject in unread.get("cp3", ()))
    wait_until_healthy(rig)
    assert until_clean(rig, SETTLED_S).ids == set()


def test_a_change_of_the_site_is_not_applied_yet(rig: Rig) -> None:
    change = "timings=_lab.timings.replace(check_ms=600), name=_lab.name"
    inventory = sites.changed(rig, "not-applied", change)
    seen = drift(rig, inventory=str(inventory))
    assert {(f["rule"], f["kind"], f["machine"]) for f in seen.findings} == {
        ("haproxy.file", "not-yet-applied", name) for name in rig.control_planes
    }


FIXED_TOGETHER = (
    "hosts-edited", "sysctl-live", "haproxy-edited", "keepalived-stopped", "firewall-gone",
    "containerd-edited", "kubelet-config-edited", "manifest-edited", "tainted",
)  # fmt: skip


def test_the_deploy_fixes_what_the_report_promises(rig: Rig) -> None:
    """Runs all suggested deploys at once; then undoes by hand only what the report leaves to the
    user."""
    chosen = [d for d in DRIFTS if d.name in FIXED_TOGETHER]
    for one in chosen:
        rig.root(one.machine, f"set -e\n{one.inject}")
    by_hand = [f for f in drift(rig).findings if f["deploy"] is None]
    run = deploy(rig, "fix")
    for one in chosen:
        if any(f["id"].startswith(one.finding) for f in by_hand):
            undo(rig, one, by_hand)
        rig.root(one.machine, "rm -rf /root/drift-kept")
    assert run.returncode == 0, run.output[-3000:]
    assert by_hand
    assert until_clean(rig, SETTLED_S).ids == set()


PAIRS, SEED = 20, random.randrange(10**6)


@pytest.mark.long
@pytest.mark.parametrize("number", range(PAIRS))
def test_two_drifts_at_once_are_both_found(rig: Rig, number: int) -> None:
    """The two drifts are on different machines, so that their scripts do not restore each
    other's files."""
    chance = random.Random(SEED + number)
    quick = [d for d in DRIFTS if not d.patience and d.cni in ("", rig.site.kubernetes.cni)]
    one = chance.choice(quick)
    two = (one, chance.choice([d for d in quick if d.machine != one.machine]))
    print(f"seed {SEED + number}: {two[0].name} and {two[1].name}")
    for one in two:
        rig.root(one.machine, f"set -e\n{one.inject}")
    seen = drift(rig)
    for one in reversed(two):
        assert [i for i in seen.ids if i.startswith(one.finding)], (one.name, seen.ids)
        undo(rig, one, seen.findings)
    clean = until_clean(rig, SETTLED_S)
    for one in two:
        rig.root(one.machine, one.remains)
    assert clean.ids == set()


def test_the_deploy_repairs_its_objects(rig: Rig) -> None:
    changes = [one for one in OBJECTS if one.cni in ("", rig.site.kubernetes.cni)]
    for one in changes:
        rig.root(one.machine, one.inject)
    found = [f for f in drift(rig).findings if not f["cause"]]
    assert {f["id"].rpartition("-")[0] for f in found} == {one.finding for one in changes}
    run = deploy(rig, "objects-repaired")
    assert run.returncode == 0, run.output[-3000:]
    assert until_clean(rig, SETTLED_S).ids == set()
