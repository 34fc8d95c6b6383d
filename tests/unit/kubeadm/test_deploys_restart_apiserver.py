"""The API server is restarted if one of its files is newer than its process."""

from __future__ import annotations

import shutil
from pathlib import Path

from deploys.kubeadm.documents.apiserver import ENCRYPTION
from deploys.kubeadm.layers import control_plane
from homelab import shell as scripts
from homelab.static_pods import FIND_STATIC_PODS
from tests.unit.deploys.test_deploys_layers import run_of
from tests.unit.documents.document_sites import rack, shell, tool
from tests.unit.operations.static_pods import CRICTL


def test_only_a_process_that_is_older_than_its_files_is_ended(tmp_path: Path) -> None:
    """A real process with that name, in a separate process namespace."""
    shutil.copy(tool("sleep"), tmp_path / "kube-apiserver")
    policy, manifest = tmp_path / "policy.yaml", tmp_path / "kube-apiserver.yaml"
    policy.write_text("a")
    manifest.write_text("b")
    (tmp_path / "crictl").write_text(CRICTL)
    (tmp_path / "crictl").chmod(0o755)
    restart = FIND_STATIC_PODS + scripts.script(
        "deploys/kubeadm/programs/apiserver_files.sh", files=[str(policy)], time="%Z"
    )
    restart += scripts.script("deploys/kubeadm/programs/restart_apiserver.sh", before=str(tmp_path))
    steps = f"""PATH={tmp_path}:$PATH; sleep 1.1
        {tmp_path}/kube-apiserver 60 & server=$!
        sleep 1.1
        sh -euc "$RESTART"; kill -0 $server && [ -e {manifest} ] && echo left alone
        touch {policy}
        sh -euc "$RESTART"; wait $server; [ ! -e {manifest} ] && echo ended"""
    said = shell(
        'unshare --pid --fork --mount-proc sh -c "$STEPS"',
        namespace=True,
        STEPS=steps,
        RESTART=restart,
    )
    assert said.split("\n")[0] == "left alone"
    assert said.splitlines()[-1] == "ended"


def test_rewritten_comments_do_not_restart_it_at_the_next_change(machine):
    layer = control_plane(run_of(rack()), rack().machines[0], "")
    machine.program("crictl", CRICTL)
    machine.program("kube-apiserver", "#!/bin/sh\necho >/run/started; read -r _ </run/never\n")
    touch = "; ".join(f"install -D /dev/null {document.path}" for document in layer.documents)
    find = FIND_STATIC_PODS + scripts.script(
        "deploys/kubeadm/programs/apiserver_files.sh", files=[ENCRYPTION], time="%Z"
    )
    said = machine.does(f"""set -eu; mkfifo /run/started /run/never
        kube-apiserver >/dev/null 2>&1 & trap "kill $!" EXIT
        read -r _ </run/started; sleep 1.1
        {find}
        {touch}; find_outdated | wc -l
        ( {layer.rewrite.then} ); find_outdated | wc -l
        echo key >{ENCRYPTION}; find_outdated | wc -l""")
    assert said.split() == ["1", "0", "1"]


def test_without_an_answer_of_the_runtime_no_file_is_marked_as_read(machine):
    when = control_plane(run_of(rack()), rack().machines[0], "").rewrite.when
    machine.program("crictl", CRICTL)
    machine.does(when)
    machine.program("crictl", "#!/bin/sh\nexit 1\n")
    assert machine.sh(when).code == 1


def test_a_server_that_kubelet_has_just_ended_is_not_outdated(machine):
    find = "set -e; static_pod_pids() { echo $listed; }\n" + scripts.script(
        "deploys/kubeadm/programs/apiserver_files.sh", files=["/policy"], time="%Z"
    )
    machine.write("/policy", "")
    assert machine.does(f"{find}\nlisted=$(sh -c 'echo $$'); find_outdated") == ""
    machine.program("ps", "#!/bin/sh\nexit 1\n")
    assert machine.sh(f"{find}\nlisted=$$; find_outdated").code == 1
