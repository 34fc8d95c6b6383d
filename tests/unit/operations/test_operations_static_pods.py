"""The control plane's processes are those that the runtime names."""

import pytest

from facts.preflight import survey
from homelab.static_pods import FIND_STATIC_PODS
from tests.unit.operations.sandbox import wait_until
from tests.unit.operations.static_pods import CRICTL, FROM_THE_API


def start(machine, name, variable=""):
    machine.does(f"[ -e /run/{name} ] || cp /usr/bin/sleep /run/{name}")
    pid = machine.does(f"{variable} /run/{name} 600 >/dev/null 2>&1 & echo $!").strip()
    wait_until(lambda: machine.does(f"cat /proc/{pid}/comm") == f"{name}\n", "it has started")
    return pid


def test_an_older_process_of_another_pod_is_neither_found_nor_ended(machine):
    machine.program("crictl", CRICTL)
    other, real = start(machine, "etcd", FROM_THE_API), start(machine, "etcd")
    assert machine.does(f"{FIND_STATIC_PODS}static_pod_pids etcd") == f"{real}\n"
    machine.does(f"{FIND_STATIC_PODS}end_static_pods etcd kube-apiserver")
    wait_until(lambda: machine.does("pgrep -r RS -x etcd") == f"{other}\n", "only etcd has ended")


def test_an_api_server_that_waits_for_watches_is_killed(machine):
    machine.program("crictl", CRICTL)
    other = start(machine, "kube-apiserver", FROM_THE_API)
    start(machine, "kube-apiserver", "env --ignore-signal=TERM")
    machine.does(f"{FIND_STATIC_PODS}end_api_server")
    left = "pgrep -r RS -x kube-apiserver"
    wait_until(lambda: machine.does(left) == f"{other}\n", "only the real one has ended")


@pytest.mark.parametrize(
    "call", ["static_pods", "static_pod_pids etcd", "end_static_pods etcd", "end_api_server"]
)
def test_a_runtime_that_does_not_answer_is_a_failure(machine, call):
    machine.program("crictl", CRICTL)
    assert machine.does(FIND_STATIC_PODS + call) == ""
    machine.write("/run/runtime-is-down")
    assert machine.sh(FIND_STATIC_PODS + call).code == 1


def test_the_survey_runs_no_program_because_of_its_name(machine):
    machine.program("kubelet", "#!/bin/sh\necho Kubernetes v1.36.4\n")
    start(machine, "kubelet")
    assert "@runs kubelet 1.36.4" in machine.sh(survey.SCRIPT).out
