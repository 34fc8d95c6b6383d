"""Chapter 10: an upgrade to the next minor version, while clients write, read and use a Service.

It is the last chapter, because there is no way back: the lab keeps the new version.
"""

from __future__ import annotations

import json
import time
from collections.abc import Iterator

import pytest

from deploys.upgrade.operations.upgrade import SNAPSHOT
from homelab.artefacts.images import HEALTH, locked_image
from tests.e2e.support.cluster import Cluster
from tests.e2e.support.drift import SETTLED_S, drift, until_clean
from tests.e2e.support.faults import Fault
from tests.e2e.support.health import wait_until_healthy
from tests.e2e.support.kill_points import starting
from tests.e2e.support.maintenance import cordoned, declare_newer, kubelets
from tests.e2e.support.measuring import measure
from tests.e2e.support.pyinfra import CLUSTER, Running, changes, deploy
from tests.e2e.support.report import Report
from tests.e2e.support.rig import Rig
from tests.e2e.support.sites import changed
from tests.e2e.support.waiting import Condition, wait_for

pytestmark = pytest.mark.usefixtures("healthy")

BOUND = "bound-pod"
PATCH = "/etc/kubernetes/homelab/patches/kube-apiserver-fails+json.yaml"
MISSING = "/missing.crt"
OLD_AGAIN_S = 300


@pytest.fixture(scope="module", autouse=True)
def newer(rig: Rig, report: Report) -> str:
    """``report`` comes first, because its table names the version from before the upgrade."""
    return declare_newer(rig)


@pytest.fixture
def bound_pod(rig: Rig) -> Iterator[str]:
    """One pod on the last control plane, and a budget that keeps it there. Returns the node."""
    node, labels = rig.control_planes[-1], {"app": BOUND}
    pod = {
        "nodeName": node,
        "terminationGracePeriodSeconds": 1,
        "containers": [
            {
                "name": "sleep",
                "image": locked_image(rig.site, HEALTH).reference,
                "imagePullPolicy": "IfNotPresent",
                "command": ["sleep", "1000000"],
            }
        ],
    }
    template = {"metadata": {"labels": labels}, "spec": pod}
    name, selector = {"metadata": {"name": BOUND}}, {"selector": {"matchLabels": labels}}
    deployment = {**name, "spec": {**selector, "template": template}}
    budget = {**name, "spec": {**selector, "minAvailable": 1}}
    with Cluster(rig) as cluster:
        cluster.apps.create_namespaced_deployment("default", deployment)
        cluster.policy.create_namespaced_pod_disruption_budget("default", budget)
    yield node
    with Cluster(rig) as cluster:
        cluster.policy.delete_namespaced_pod_disruption_budget(BOUND, "default")
        cluster.apps.delete_namespaced_deployment(BOUND, "default")


@pytest.mark.long
def test_unknown_flags_stop_the_upgrade_before_the_first_machine(rig: Rig, newer: str) -> None:
    """All at once, as the new version's own programs name them."""
    own = {"api_server_args": {"bogus": "1"}, "scheduler_args": {"feature-gates": "Bogus=true"}}
    site = changed(rig, "unknown-flags", f"kubernetes=_lab.kubernetes.replace(**{own})")
    refused = deploy(rig, "upgrade-unknown-flags", inventory=site)
    assert refused.returncode == 1
    for message in (
        f"kube-apiserver {newer} refuses kubernetes.api_server_args['bogus']: "
        "unknown flag: --bogus. Remove it.",
        f"kube-scheduler {newer} refuses kubernetes.scheduler_args['feature-gates']: "
        "unrecognized feature gate: Bogus. Remove it.",
    ):
        assert message in refused.output
    assert refused.output.count(f" {newer} refuses ") == 2
    assert newer not in kubelets(rig).values()


@pytest.mark.long
def test_a_control_plane_whose_new_api_server_fails_gets_its_old_version_again(
    rig: Rig, newer: str
) -> None:
    """Only the new API server gets a flag with which it does not start. kubeadm would wait for it
    for five minutes, so the test ends kubeadm. The next test upgrades the same machine."""
    first = rig.control_planes[0]
    old = kubelets(rig)[first]
    etcd = rig.root(first, "pgrep -xo etcd")
    flag = f"--tls-cert-file={MISSING}"
    patch = [{"op": "add", "path": "/spec/containers/0/command/-", "value": flag}]
    rig.root(first, f"echo '{json.dumps(patch)}' > {PATCH}")
    try:
        running = Running(rig, "upgrade-fails", CLUSTER, "-y", "--data", f"only={first}")
        logs = "/var/log/pods/kube-system_kube-apiserver-*/*/*.log"
        end = f"! grep -qs 'open {MISSING}' {logs} || pkill -ex kubeadm"  # prints what it ends
        while running.process.poll() is None and not rig.root(first, end):
            time.sleep(1)
        failed = time.monotonic()
        ended = running.wait()
        took = time.monotonic() - failed
    finally:
        rig.root(first, f"rm {PATCH}")
    assert ended.returncode == 1
    assert (
        f"the upgrade of {first} to {newer} failed, see above. It runs {old} again." in ended.output
    )
    assert took < OLD_AGAIN_S
    assert kubelets(rig)[first] == old
    assert cordoned(rig) == set()
    assert rig.root(first, "pgrep -xo etcd") == etcd
    wait_until_healthy(rig)


def test_only_one_machine_is_upgraded(rig: Rig, newer: str) -> None:
    first = rig.control_planes[0]
    done = deploy(rig, "upgrade-one", "--data", f"only={first}")
    assert done.returncode == 0, done.output[-3000:]
    assert [name for name, version in kubelets(rig).items() if version == newer] == [first]
    rig.root(rig.control_planes[1], f"test -s {SNAPSHOT}")  # this lab declares no backup
    wait_until_healthy(rig)

    def faults() -> str:
        seen = drift(rig)
        return str([one for one in seen.findings if one["severity"] != "info"]) if seen.code else ""

    wait_for([Condition("drift finds no fault", faults)], SETTLED_S)


@pytest.mark.long
def test_a_budget_that_allows_no_eviction_stops_the_upgrade(rig: Rig, bound_pod: str) -> None:
    refused = deploy(rig, "upgrade-refused", "--data", f"only={bound_pod}")
    assert refused.returncode == 1
    assert f"{bound_pod} was not changed" in refused.output
    assert f"the budget default/{BOUND} needs 1 healthy pods and has 1" in refused.output
    assert "Traceback" not in refused.output
    assert cordoned(rig) == set()
    wait_until_healthy(rig)


@pytest.mark.long
def test_a_killed_upgrade_leaves_a_node_that_the_next_run_uncordons(rig: Rig) -> None:
    """The upgrade below is that run. An operator's own cordon stays until the operator ends it."""
    second = rig.control_planes[1]
    running = Running(rig, "upgrade-killed", CLUSTER, "-y", "--data", f"only={second}")
    assert running.kill_when(starting(f"Upgrade: {second}, control plane")(rig, running))
    assert cordoned(rig) == {second}


@pytest.mark.long
def test_an_upgrade_under_load(rig: Rig, report: Report, newer: str) -> None:
    """It goes on where the tests above have ended."""
    own, old = rig.workers[-1], [name for name, has in kubelets(rig).items() if has != newer]
    kubectl = "kubectl --kubeconfig=/etc/kubernetes/admin.conf"
    rig.root(rig.control_planes[2], f"{kubectl} cordon {own}")
    check, checked = rig.folder / "check.sh", rig.folder / "checked"
    check.write_text(f"#!/bin/sh\necho $1 >> {checked}\n")
    check.chmod(0o755)
    site = changed(rig, "health-check", f"health_check={str(check)!r}")

    def upgrade(rig: Rig, victim: str) -> float:
        began = time.monotonic()
        done = Running(rig, "upgrade", CLUSTER, "-y", inventory=site).wait(600 * len(old))
        assert done.returncode == 0, done.output[-3000:]
        return began

    title = f"upgrade of {len(old)} machines to Kubernetes {newer}"
    aims = {"vip": 1.0, "reads": 1.0, "writes": 1.0}
    fault = Fault("upgrade", title, "neither", upgrade, None, aims, hold=0)
    try:
        measured = measure(rig, fault, rig.unique("upgrade"))
        assert cordoned(rig) == {own}
    finally:
        rig.root(rig.control_planes[2], f"{kubectl} uncordon {own}")
    report.add(fault, measured)
    assert measured.vip_moves == 0
    assert set(kubelets(rig).values()) == {newer}
    # The second control plane was killed during its upgrade, and is repaired without a check if it
    # does not work. At the end, all control planes change again.
    others = [name for name in rig.nodes if name in old and name != rig.control_planes[1]]
    called = [name for name in checked.read_text().split() if name in others]
    assert called[: len(others)] == others
    ended = deploy(rig, "without-health-check", "--data", "disable=health_check")
    assert ended.returncode == 0, ended.output[-3000:]
    assert not [verdict for verdict in measured.verdicts if verdict.faults]


@pytest.mark.long
def test_a_second_run_changes_nothing_and_drift_is_clean(rig: Rig) -> None:
    again = deploy(rig, "upgrade-again", "--json")
    assert again.returncode == 0, again.output[-3000:]
    assert not changes(again).made
    wait_until_healthy(rig)
    assert until_clean(rig, SETTLED_S).ids == set()
