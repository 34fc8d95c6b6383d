"""Chapter 2: a second run changes nothing, and a dry run predicts the changes correctly."""

from __future__ import annotations

import pytest

from homelab.documents.kept import FOLDER
from homelab.paths import CONFIG_RECORD
from homelab.site import derived
from operations import guard
from tests.e2e.support import fingerprint, sites
from tests.e2e.support.drift import converge
from tests.e2e.support.health import wait_until_healthy
from tests.e2e.support.pyinfra import changes, deploy, predict, without_gates
from tests.e2e.support.rig import Rig
from tests.e2e.support.waiting import Condition, wait_for

APPLIED = "/var/lib/homelab/applied/"  # the deploy's records of the applied layers

pytestmark = pytest.mark.usefixtures("healthy")


def test_the_plan_of_a_second_run_is_empty(rig: Rig) -> None:
    run = predict(rig)
    assert run.returncode == 0, run.stderr[-3000:]
    assert not changes(run).planned


@pytest.mark.on_vms
def test_a_second_run_changes_and_restarts_nothing(rig: Rig) -> None:
    files, running = fingerprint.files(rig), fingerprint.running(rig)
    run = deploy(rig, "again", "--json")
    assert run.returncode == 0, run.stderr[-3000:]
    assert not changes(run).made
    if user := rig.installed:
        said = user.output(f"homelab lab run --name {rig.lab.name} -- homelab deploy -y 2>&1")
        (rig.folder / "again.out").write_text(said)
        assert "\nNo changes (" in said
        assert len(said.splitlines()) <= 5, said
    assert not fingerprint.changed(files, fingerprint.files(rig))
    assert not fingerprint.changed(running, fingerprint.running(rig))


def test_a_changed_setting_causes_only_the_predicted_changes(rig: Rig) -> None:
    """Slightly slower HAProxy checks: HAProxy is reloaded on each balancer, and nothing else
    changes."""
    other = sites.changed(
        rig, "slower-checks", "timings=_lab.timings.replace(check_ms=_lab.timings.check_ms + 50)"
    )
    files, running = fingerprint.files(rig), fingerprint.running(rig)

    predicted = predict(rig, "predict-change", other)
    assert predicted.returncode == 0, predicted.stderr[-3000:]
    assert not fingerprint.changed(files, fingerprint.files(rig)), "a dry run wrote"
    assert not fingerprint.changed(running, fingerprint.running(rig)), "a dry run restarted"

    made = deploy(rig, "change", "--json", inventory=other)
    assert made.returncode == 0, made.stderr[-3000:]
    # A gate only waits. On a busy machine, one run may have to wait where another one does not.
    assert without_gates(changes(made).made) == without_gates(changes(predicted).planned)
    written = fingerprint.changed(files, fingerprint.files(rig))
    assert sorted(written) == sorted(rig.control_planes)
    paths = {line.split()[-1] for lines in written.values() for line in lines}
    assert "/etc/haproxy/haproxy.cfg" in paths
    others = {path for path in paths if "haproxy" not in path and not path.startswith(APPLIED)}
    assert others == {f"{CONFIG_RECORD}/record"}, "the record must accept the deploy's own change"
    assert not fingerprint.changed(running, fingerprint.running(rig)), "a reload is enough"

    back = deploy(rig, "change-back")
    assert back.returncode == 0, back.output[-3000:]
    wait_until_healthy(rig)


def test_after_a_killed_run_keepalived_starts_again(rig: Rig) -> None:
    """The quorum guard has stopped keepalived, and the run died before it started keepalived
    again."""
    machine = rig.control_planes[0]
    others = [rig.address(name) for name in rig.control_planes if name != machine]
    leave = guard.leave_script(rig.address(machine), others)
    soon = leave.replace(f"--on-active={guard.ALONE_S} ", "--on-active=5 ")
    assert soon != leave
    rig.root(machine, soon)
    assert _not_active(rig, machine) == "inactive"
    wait_for([Condition("it votes again", lambda: _not_active(rig, machine))], 30)
    wait_until_healthy(rig)


def _not_active(rig: Rig, machine: str) -> str:
    said = rig.root(machine, "systemctl is-active keepalived || true").strip()
    return "" if said == "active" else said


@pytest.mark.long
def test_a_changed_control_plane_is_restarted_one_machine_at_a_time(rig: Rig) -> None:
    """etcd's timings are flags of a static pod on every control plane, so this change interrupts
    most."""
    other = sites.changed(
        rig, "slower-election", "timings=_lab.timings.replace(etcd_election_ms=1500)"
    )
    predicted = predict(rig, "predict-slower-election", other)
    made = deploy(rig, "slower-election", "--json", inventory=other)
    assert made.returncode == 0, made.output[-3000:]
    assert without_gates(changes(made).made) == without_gates(changes(predicted).planned)
    for machine in rig.control_planes:
        manifest = rig.root(machine, "cat /etc/kubernetes/manifests/etcd.yaml")
        assert "--election-timeout=1500" in manifest
    wait_until_healthy(rig)
    back = deploy(rig, "election-back")
    assert back.returncode == 0, back.output[-3000:]
    wait_until_healthy(rig)


@pytest.mark.long
def test_the_corrected_inventory_repairs_an_api_server_that_does_not_start(rig):
    """The flag exists, so only the start shows that its value is too high."""
    flags = {"goaway-chance": "0.5"}
    change = f"kubernetes=_lab.kubernetes.replace(api_server_args={flags})"
    wrong = sites.changed(rig, "wrong-flag", f"{change}, timings=_lab.timings.replace(gate_s=60)")
    assert deploy(rig, "wrong-flag", inventory=wrong).returncode != 0
    read = f"cat {FOLDER}/kube-apiserver.yaml"
    broken = [name for name in rig.control_planes if "goaway-chance" in rig.root(name, read)]
    assert broken == [rig.control_planes[0]]
    converge(rig, "corrected-flag")


@pytest.mark.long
def test_the_deploy_removes_a_comment_from_a_manifest(rig):
    """kubelet restarts no pod for a comment, so the deploy must not wait for a restart."""
    machine, manifest = rig.control_planes[-1], f"{FOLDER}/kube-scheduler.yaml"
    pid = rig.root(machine, f"echo '# - --v=4' >>{manifest}; pgrep -x kube-scheduler")
    converge(rig, "comment-removed")
    assert "--v=4" not in rig.root(machine, f"cat {manifest}")
    assert rig.root(machine, "pgrep -x kube-scheduler") == pid


@pytest.mark.long
def test_the_deploy_restores_the_manifest_of_etcd(rig):
    machine = rig.control_planes[-1]
    rig.root(machine, f"rm {FOLDER}/etcd.yaml; while pgrep -x etcd; do sleep 1; done", 120)
    converge(rig, "etcd-restored")


@pytest.mark.long
def test_the_deploy_starts_a_stopped_container_runtime(rig):
    rig.root(rig.nodes[-1], f"systemctl stop {derived.runtime_service(rig.site)}")
    converge(rig, "runtime-started")


@pytest.mark.long
def test_the_deploy_makes_the_upload_that_a_failed_repair_has_left(rig):
    machine, marker = rig.control_planes[-1], "/etc/kubernetes/homelab/upload-unfinished"
    rig.root(machine, f"touch {marker}")
    converge(rig, "upload-finished")
    assert rig.root(machine, f"[ -e {marker} ] || echo gone").strip() == "gone"
