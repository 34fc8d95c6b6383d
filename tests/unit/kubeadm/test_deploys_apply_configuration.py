"""kube-proxy, CoreDNS and the static pods change one after the other, so DNS is always there."""

from __future__ import annotations

import pytest

from homelab import shell
from operations.node_errors import node_errors_function
from tests.unit.logs.test_logs_captures import PASSWORD, capture
from tests.unit.operations.sandbox import Machine

# An addon whose configuration has changed gets a new generation when kubeadm applies it.
KUBEADM = """#!/bin/sh
[ "$5" != --dry-run ] || exec cp /wanted "$KUBEADM_INIT_DRYRUN_DIR/etcd.yaml"
echo "$3 $4" >> /calls
[ "$3 $4" != "addon $(cat /changed)" ] || echo 2 > /generation
"""
KUBECTL = """#!/bin/sh
case "$*" in
*" get pods "*) echo "wait for the old pods" >> /calls; echo 2020-01-01T00:00:00Z ;;
*" get "*) cat /generation ;;
*" rollout status "*) echo "wait for $5" >> /calls; exit 1 ;;
esac
"""
OF_REPLACE_ETCD = """set -e
prepare_kubelet() { :; }
return_kubelet() { :; }
within() { "$2"; }
api_is_ready() { [ ! -e /down ]; }
api_works() { [ ! -e /stays-down ]; }
"""
UPLOAD, OLD_PODS = "upload-config all", "wait for the old pods"
# The processes are stored last, because one may restart while the addons roll out.
STATIC_PODS = ["remember", "control-plane all", "etcd local", "kubelet-start --config"]


@pytest.mark.parametrize(
    ("changed", "addons"),
    [
        ("kube-proxy", ["addon kube-proxy", "wait for daemonset/kube-proxy", "addon coredns"]),
        ("coredns", ["addon kube-proxy", "addon coredns", "wait for deployment/coredns", OLD_PODS]),
        ("none", ["addon kube-proxy", "addon coredns"]),
    ],
)
def test_a_changed_addon_has_new_pods_before_the_next_step(
    machine: Machine, changed: str, addons: list[str]
) -> None:
    """Pods that do not become ready stop nothing: this change may repair their node."""
    machine.write("/wanted", "running")
    assert apply(machine, changed) == [UPLOAD, *addons, *STATIC_PODS]


@pytest.mark.parametrize("wanted", ["another", None], ids=["changed", "the dry run fails"])
def test_the_leadership_moves_before_etcd_may_restart(machine, wanted):
    if wanted:
        machine.write("/wanted", wanted)
    assert apply(machine, "none")[3:] == ["move-leader", *STATIC_PODS]


def test_an_api_server_that_is_down_gets_its_manifest_before_any_request(machine):
    machine.write("/wanted", "running")
    machine.write("/down", "")
    assert apply(machine, "none") == [*STATIC_PODS, UPLOAD, "addon kube-proxy", "addon coredns"]


def test_an_api_server_that_stays_down_fails_the_step_with_its_log(machine):
    machine.write("/down", "")
    machine.write("/stays-down", "")
    log = capture("kube-controller-manager")  # which quotes the API server's refusals
    log += 'E0104 11:36:00.000000       1 run.go:72] "command failed" err="no file"\n'
    machine.write("/var/log/pods/kube-system_kube-apiserver-a/kube-apiserver/0.log", log)
    with pytest.raises(AssertionError, match=r"(?s)no file.*API server is not ready") as failed:
        apply(machine, "none")
    assert PASSWORD not in str(failed.value)
    assert UPLOAD not in machine.read("/calls")
    assert machine.path("/unfinished").exists()


@pytest.mark.parametrize("state", ["/up", "/down"])
def test_an_upload_that_a_failed_run_has_left_is_made_once(machine, state):
    machine.write(state, "")
    machine.write("/unfinished", "")
    assert apply(machine, "none").count(UPLOAD) == 1
    assert not machine.path("/unfinished").exists()


def apply(machine, changed):
    machine.write("/etc/kubernetes/manifests/etcd.yaml", "running")
    machine.program("kubeadm", KUBEADM)
    machine.program("kubectl", KUBECTL)
    machine.write("/changed", changed)
    machine.write("/generation", "1\n")
    script = node_errors_function() + shell.script(
        "deploys/kubeadm/programs/apply_configuration.sh",
        config="/config",
        recorded="/recorded",
        addons=("kube-proxy", "coredns"),
        remember="echo remember >> /calls",
        keep=":",
        restart=":",
        move_leader="echo move-leader >> /calls",
        own_kubectl="kubectl",
        seconds=1,
        unfinished="/unfinished",
    )
    machine.does(OF_REPLACE_ETCD + script)
    return machine.read("/calls").splitlines()
