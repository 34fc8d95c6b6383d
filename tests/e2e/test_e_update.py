"""The last release makes the cluster, and the present code takes it over while clients use it.

It needs blank machines, so it runs without chapter 1.
"""

import json
import os
import subprocess
import sys
import time

import pytest

from deploys.failover.documents import SERVICE
from deploys.health.documents import NAMESPACE
from facts.layer import APPLIED
from homelab_tools.lab.paths import REPO
from tests import releases
from tests.e2e.support import etcd, fingerprint
from tests.e2e.support.drift import SETTLED_S, until_clean
from tests.e2e.support.faults import Fault
from tests.e2e.support.health import wait_until_healthy
from tests.e2e.support.measuring import measure
from tests.e2e.support.pyinfra import CLUSTER, DEPLOY_S, changes, deploy
from tests.e2e.support.rig import INVENTORY
from tests.e2e.support.waiting import Condition, wait_for

pytestmark = pytest.mark.long

RELEASE = "30a72dd1"
# A reload leaves the unit's main process, but systemd logs it.
LOGGED = "journalctl --sync; journalctl -q _PID=1 UNIT={}.service"


@pytest.fixture(scope="module")
def released(rig, tmp_path_factory):
    if rig.root(rig.nodes[0], f"ls {APPLIED} 2>/dev/null || :"):
        pytest.skip("needs blank machines: ./nox -s e2e -- update")
    code = releases.unpack(RELEASE, tmp_path_factory.mktemp("release") / "code")
    (code / ".homelab").symlink_to(REPO / ".homelab")  # kubeconfig and passwords stay the user's
    if (passwords := rig.kubeconfig.with_name("restic.env")).exists():
        passwords.rename(rig.folder / "earlier-restic.env")  # the release writes its own
    with rig.setting(HOMELAB_BACKUP=f"sftp:vagrant@{rig.address(rig.workers[-1])}:/home/vagrant/b"):
        done = subprocess.run(
            rig.lab.nsenter([sys.executable, "-m", "pyinfra", INVENTORY, CLUSTER, "-y"]),
            cwd=code, env=os.environ | rig.environment | {"PYTHONPATH": str(code)},
            stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=DEPLOY_S,
        )  # fmt: skip
        (rig.folder / "release.log").write_text(done.stderr)
        assert done.returncode == 0, done.stderr[-5000:]
        assert fast_failover(rig) == {"inactive"}  # so the release's code has run
        rig.root(rig.control_planes[0], "systemctl start homelab-backup", timeout=300)
        wait_until_healthy(rig)
        yield


def fast_failover(rig):
    state = f"systemctl is-active {SERVICE} || :"
    return {rig.root(name, state).strip() for name in rig.control_planes}


def running(rig):
    """By machine and unit or container, a text that changes with each start or reload. Without the
    pods of the deploy's last gate, which end a moment after it."""
    kubectl = "kubectl --kubeconfig=/etc/kubernetes/admin.conf"
    rig.root(rig.control_planes[0], f"{kubectl} delete ns {NAMESPACE} --ignore-not-found", 120)
    pods = f"crictl pods -q --state ready --namespace {NAMESPACE}"
    ended = Condition("they have ended", lambda: "".join(rig.root(n, pods) for n in rig.nodes))
    wait_for([ended], 120)
    found = {}
    for name in rig.nodes:
        for unit in fingerprint.UNITS:
            show = f"systemctl show --property=InvocationID,MainPID {unit}.service"
            found[name, f"{unit}.service"] = rig.root(name, show)
        for one in json.loads(rig.root(name, "crictl ps -o json", timeout=120))["containers"]:
            pod = one["labels"]["io.kubernetes.pod.name"]
            found[name, f"{pod}/{one['metadata']['name']}"] = one["id"]
    for name in rig.control_planes:
        for unit in ("haproxy", "keepalived"):
            logged = rig.root(name, LOGGED.format(unit))
            assert logged
            found[name, f"{unit}.service"] += logged
        (member,) = json.loads(etcd.etcdctl(rig, name, "endpoint status -w json"))
        found[name, "etcd's leader"] = member["Status"]["raftTerm"]
    return found


@pytest.fixture(scope="module")
def update(rig, released):
    """The steps of the first deploy, what has stopped or started, and what the probes saw."""
    runs = []

    def strike(rig, _):
        began = time.monotonic()
        # The lab's machines share their cores: a step on all of them at once starves etcd.
        runs.append(deploy(rig, "update", "--json", "--parallel=1"))
        assert runs[0].returncode == 0, runs[0].stderr[-5000:]
        return began

    before = running(rig)
    fault = Fault("update", f"update from {RELEASE}", "worker", strike, None, {}, hold=0)
    measured = measure(rig, fault, rig.unique("update"))
    print(f"\nthe update took {runs[0].seconds:.0f} s: {measured.seconds} {measured.failed}")
    after = running(rig)
    changed = {key for key in before | after if before.get(key) != after.get(key)}
    return changes(runs[0]).made, changed, measured


def test_no_machine_is_interrupted(update):
    made, _, _ = update
    loud = ("Rolling:", "Network:", "Balancers: HAProxy", "Balancers: keepalived", "Runtime:")
    assert made
    assert [step for step, _ in made if step.startswith(loud)] == []


def test_no_service_or_pod_restarts(update):
    _, changed, _ = update
    assert changed == set()


def test_no_write_is_lost(update):
    _, _, measured = update
    assert measured.verdicts
    assert not [verdict for verdict in measured.verdicts if verdict.faults]


def test_no_request_fails(update):
    _, _, measured = update
    assert all(tally.attempts for tally in measured.failed.values())
    assert {name for name, tally in measured.failed.items() if tally.failed} == set()
    assert measured.vip_moves == 0


def test_fast_failover_runs(rig, update):
    assert fast_failover(rig) == {"active"}


def test_drift_is_clean(rig, update):
    assert until_clean(rig, SETTLED_S).findings == ()


def test_a_second_run_changes_nothing(rig, update):
    again = deploy(rig, "update-again", "--json")
    assert again.returncode == 0, again.stderr[-3000:]
    assert not changes(again).made
