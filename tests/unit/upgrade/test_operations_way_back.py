"""A machine whose upgrade fails gets its old version again; etcd's files are never touched."""

from __future__ import annotations

import hashlib
import json

import pytest

from deploys.upgrade.operations import upgrade, way_back
from facts.preflight import survey
from homelab.artefacts.artefact import Artefact, Install
from homelab.documents import kept
from homelab.documents.kept import WAY_BACK
from operations import artefacts
from operations.condition import Condition
from tests.unit.operations.sandbox import Machine

OLD, NEW = "1.36.4", "1.37.2"
API, ETCD = f"{kept.FOLDER}/kube-apiserver.yaml", f"{kept.FOLDER}/etcd.yaml"
KUBELET = "/usr/local/bin/kubelet"
RUNS = Condition("the API server runs", f"grep -v 'does not start' {API}", "cat its log")
IS_OLD = Condition("it is old", f"grep {OLD} {API}", "cat its log")
LOG = "/var/log/pods/kube-system_kube-apiserver-cp1_1/kube-apiserver/0.log"


@pytest.fixture
def plane(machine: Machine) -> Machine:
    """A control plane of the old version, whose programs write down how they are called."""
    for name in ("systemctl", "crictl", "kubeadm", "kubectl"):
        machine.program(name, f'#!/bin/sh\necho "{name} $*" >> /run/calls\n')
    machine.program("kubelet", f"#!/bin/sh\necho {OLD}\n")
    for file in (*kept.MANIFESTS, *kept.KUBELET):
        machine.write(file, f"{OLD}\n")
    machine.does(kept.keep_copies())
    machine.write(LOG, "unknown flag\n")
    return machine


def keep(machine: Machine, begun: bool = False) -> None:
    put_back = way_back.put_back_script("cp1", (OLD, NEW), "containerd", [RUNS], [IS_OLD], 1)
    (command,) = way_back.keep_version._inner(version=OLD, put_back=put_back, begun=begun)
    machine.does(command.get_raw_value(), stdin=put_back)


def replace(machine: Machine, text: str = f"{NEW}, does not start\n") -> None:
    """As an upgrade does: a new kubelet, and files that are written in place."""
    program = f"#!/bin/sh\necho {NEW}\n"
    place = Install("", KUBELET)
    item = artefacts.Pinned(
        Artefact("kubelet", NEW, "dl.k8s.io/kubelet", "binary", install=(place,)),
        hashlib.sha256(program.encode()).hexdigest(),
        "https://dl.k8s.io/kubelet",
    )
    machine.write(item.fetched, program)
    machine.does(artefacts.place_script(item, keep=True))
    for file in (*kept.MANIFESTS, *kept.KUBELET):
        machine.write(file, text)
    machine.does(kept.keep_copies())


def contents(machine: Machine, *files: str) -> set[str]:
    return {machine.read(file) for file in files}


def test_after_a_power_cut_no_copy_is_empty(plane: Machine) -> None:
    """A file that was only written may be empty then, and would be put back."""
    plane.program("sync", '#!/bin/sh\necho "sync $*" >> /run/calls\n')
    keep(plane)
    copies, marks = plane.read("/run/calls").splitlines()[-2:]
    assert copies.startswith("sync ")
    assert copies.count(f"{way_back.FILES}.new/") > len(way_back.PODS)
    assert marks == f"sync {way_back.SCRIPT} {WAY_BACK}/version"


def test_an_empty_file_of_a_power_cut_does_not_stop_the_next_run(plane: Machine) -> None:
    plane.program("kubelet", "#!/bin/sh\necho Kubernetes v1.36.4\n")
    plane.does(f"mkdir -p {WAY_BACK}; : > {WAY_BACK}/version")
    assert survey.parse(plane.sh(survey.SCRIPT).out.splitlines()).runs["kubelet"] == OLD


def test_a_failed_step_puts_the_old_version_back(plane: Machine) -> None:
    keep(plane)
    replace(plane)
    said = plane.sh(way_back.or_put_back("echo 'no hash change' >&2; (exit 7); echo never"))
    assert said.code == 7
    assert said.err.startswith("no hash change\n")
    assert "not met: the API server runs" in said.err
    assert f"to {NEW} failed, see above. It runs {OLD} again.\n" in said.err
    changed = [file for file in (*kept.MANIFESTS, *kept.KUBELET) if file != ETCD]
    assert contents(plane, *changed, *(f"{kept.KEPT}{file}" for file in changed)) == {f"{OLD}\n"}
    assert plane.read(ETCD) == f"{NEW}, does not start\n"
    assert plane.does("kubelet") == f"{OLD}\n"
    assert plane.read(LOG.replace("/var/log/pods", way_back.LOGS)) == "unknown flag\n"
    assert plane.does(f"ls -A /usr/local/lib {kept.FOLDER}").count("homelab") == 0
    # kubelet does not run while the files are a mixture, or while it is newer than its API server
    calls = [call for call in plane.read("/run/calls").splitlines() if "keepalived" not in call]
    assert calls[:2] == ["systemctl stop kubelet", "systemctl restart containerd"]
    assert [call.split("=")[-1] for call in calls[2:5]] == way_back.PODS
    assert calls[5] == "systemctl start kubelet"
    assert calls[6].startswith("kubectl --kubeconfig=/etc/kubernetes/kubelet.conf apply")
    assert len(calls) == 7


def test_a_step_that_succeeds_changes_nothing(plane: Machine) -> None:
    keep(plane)
    replace(plane)
    assert plane.sh(way_back.or_put_back("echo done")).out == "done\n"
    assert plane.does("kubelet") == f"{NEW}\n"
    (command,) = way_back.forget_version._inner()
    plane.does(command.get_raw_value())
    assert plane.sh(way_back.or_put_back("exit 3")).code == 3
    assert plane.does("kubelet") == f"{NEW}\n"


def test_an_old_version_that_fails_too_is_kept_and_tried_again(plane: Machine) -> None:
    """For example because the runtime does not start. Then the next run's first gate does it."""
    keep(plane)
    replace(plane)
    plane.program("systemctl", '#!/bin/sh\n[ "$1" != restart ] || [ -e /run/repaired ]\n')
    said = plane.sh(way_back.or_put_back("exit 1"))
    assert said.code == 1
    assert f"failed, and {OLD} does not run again either, see above.\n" in said.err
    assert plane.does(f"cat {WAY_BACK}/version") == f"{OLD}\n"
    plane.write("/run/repaired")
    assert f"It runs {OLD} again.\n" in plane.sh(way_back.or_put_back("exit 1")).err
    assert plane.read(API) == f"{OLD}\n"


def test_a_dead_controller_does_not_stop_it(plane: Machine) -> None:
    """Nobody reads what it prints, so each write fails, also that of a program with a warning."""
    plane.program("systemctl", "#!/bin/sh\necho 'Warning: its unit has changed on disk' >&2\n")
    keep(plane)
    replace(plane)
    plane.does(f"{{ {way_back.or_put_back('sleep 0.2; echo failed >&2; exit 1')}\n}} 2>&1 | :")
    assert plane.read(API) == f"{OLD}\n"
    plane.does(f"[ ! -e {WAY_BACK} ]")


def test_a_run_that_goes_on_keeps_the_copies_of_the_killed_one(plane: Machine) -> None:
    keep(plane)
    replace(plane)
    keep(plane, begun=True)
    replace(plane)
    assert plane.sh(way_back.or_put_back("exit 1")).code == 1
    assert plane.does("kubelet") == f"{OLD}\n"
    assert plane.read(API) == f"{OLD}\n"
    keep(plane)
    plane.write(API, f"{OLD}, changed by a deploy in between\n")
    keep(plane)
    assert plane.does(f"cat {way_back.FILES}{API}").endswith("in between\n")


@pytest.mark.parametrize("recorded", [OLD, NEW])
def test_only_the_first_control_plane_takes_back_the_records(plane: Machine, recorded: str) -> None:
    keep(plane)
    plane.program("kubectl", f"#!/bin/sh\necho 'kubernetesVersion: v{recorded}'\n")
    plane.program("kubeadm", '#!/bin/sh\necho "$*" >> /run/calls\n[ "$1" != upgrade ]\n')
    (command,) = upgrade.upgrade_control_plane._inner(version=NEW, before=":")
    assert plane.sh(command.get_raw_value()).code == 1
    took_back = "init phase upload-config all" in plane.read("/run/calls")
    assert took_back == (recorded == OLD)


def test_the_node_uncordons_itself(plane: Machine) -> None:
    """A worker has no other rights: https://kubernetes.io/docs/reference/access-authn-authz/node/"""
    plane.program("kubectl", "#!/bin/sh\ncat > /run/applied\n")
    keep(plane)
    plane.sh(way_back.or_put_back("exit 1"))
    applied = json.loads(plane.read("/run/applied"))
    assert (applied["metadata"], applied["spec"]) == ({"name": "cp1"}, {})


@pytest.mark.parametrize("silent", ["kubeadm", "kubectl"])
def test_the_way_back_stays_until_the_api_has_taken_it(plane, silent):
    keep(plane)
    plane.does(f"touch {WAY_BACK}/records")
    plane.program("sleep", "#!/bin/sh\n")
    plane.program(silent, "#!/bin/sh\n[ -e /run/repaired ]\n")
    said = plane.sh(way_back.or_put_back("exit 1")).err
    advice = said.split("run there: ")[1].splitlines()[0].replace("sudo ", "")
    plane.write("/run/repaired")
    plane.write(API, f"{OLD}, changed since\n")
    assert f"It runs {OLD} again.\nLogs" in plane.does(advice)
    assert plane.read(API).endswith("changed since\n")
    plane.does(f"[ ! -e {WAY_BACK} ]")


def test_the_next_rollback_takes_back_the_records_that_the_last_one_left(plane):
    keep(plane)
    plane.does(f"touch {WAY_BACK}/records {WAY_BACK}/back")
    keep(plane)
    replace(plane)
    plane.sh(way_back.or_put_back("exit 1"))
    assert plane.read(API) == f"{OLD}\n"
    assert "upload-config all" in plane.read("/run/calls")
