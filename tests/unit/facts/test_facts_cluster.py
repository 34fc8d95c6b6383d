"""Static pods, stored Secrets, RBAC and running kubelets, captured from the lab's cluster."""

from __future__ import annotations

import subprocess
from pathlib import Path

from facts.access import rbac
from facts.kubernetes import cluster, configz, static_pods, stored
from homelab import shell
from homelab.documents.kept import FOLDER, KEPT, KUBELET, MANIFESTS, NAMES
from tests.unit.facts.fact_captures import capture


def test_a_control_planes_static_pods() -> None:
    found = static_pods.parse(capture("static-pods-control-plane"))
    assert {m.path for m in found.manifests or ()} == set(MANIFESTS)
    assert set(found.kept or {}) == {*MANIFESTS, *KUBELET}
    assert found.has_kept
    for manifest in found.manifests or ():
        assert (found.kept or {})[manifest.path] == manifest.text
    by_name = {process.name: process for process in found.processes or ()}
    assert set(by_name) == set(NAMES)
    api = found.manifest("kube-apiserver")
    assert api is not None
    assert set(api.command) == set(by_name["kube-apiserver"].command)
    assert not by_name["etcd"].frozen


def test_a_worker_has_no_static_pods_but_records_of_kubelets_files() -> None:
    found = static_pods.parse(capture("static-pods-worker"))
    assert (found.manifests, found.processes) == ((), ())
    assert set(found.kept or {}) == set(KUBELET)


def test_an_invalid_manifest_is_reported() -> None:
    path = "/etc/kubernetes/manifests/x.yaml"
    manifest = f"@file 644 root root 1 {path}\n@sha256 0  {path}\n==> {path}\n| {{[\n"
    rest = "@@answer 0 \n@@ask processes\n@@answer 0 \n@@ask kept\n@@answer 0 "
    lines = f"@@ask manifests\n{manifest}\n{rest}".split("\n")
    (found,) = static_pods.parse(lines).manifests or ()
    assert (found.pod, found.name, found.text) == (None, "", "{[\n")


def test_the_command_reads_hidden_and_empty_files_and_running_flags(tmp_path: Path) -> None:
    """Runs the fact's own command with a folder as the root folder, and with a real process."""
    etc, kept = (tmp_path / path.lstrip("/") for path in (FOLDER, KEPT))
    for folder in (etc, kept / "etc"):
        folder.mkdir(parents=True)
    (etc / ".hidden").write_text("kind: Pod\nmetadata: {name: x}\n")
    (etc / "empty one.yaml").touch()
    (kept / "etc/empty").touch()
    (kept / "etc/etcd.yaml").write_text("==> /etc/x\nlast line without an end")
    command = static_pods.StaticPodState().command()
    for place in (FOLDER, KEPT):
        command = command.replace(place, f"{tmp_path}{place}")
    (tmp_path / "etcd").symlink_to("/bin/sleep")
    running = subprocess.Popen([tmp_path / "etcd", "1m"])
    (tmp_path / "crictl").write_text(f"#!/bin/sh\necho 5d41402a etcd {running.pid}\n")
    (tmp_path / "crictl").chmod(0o755)
    command = f"PATH={tmp_path}:$PATH\n{command}"
    try:
        done = subprocess.run(["sh", "-c", command], capture_output=True, text=True, check=True)
    finally:
        running.kill()
        running.wait()
    found = static_pods.parse(done.stdout.replace(str(tmp_path), "").splitlines())
    assert {m.path: m.name for m in found.manifests or ()} == {
        f"{FOLDER}/.hidden": "x",
        f"{FOLDER}/empty one.yaml": "",
    }
    assert [p.command[1:] for p in found.processes or () if p.pid == running.pid] == [("1m",)]
    assert found.kept == {
        "/etc/empty": "\n",
        "/etc/etcd.yaml": "==> /etc/x\nlast line without an end\n",
    }


def test_secrets_are_encrypted_or_not() -> None:
    found = stored.parse(capture("stored-lab"))
    assert found.providers
    assert set(found.providers.values()) == {"secretbox:key1"}
    assert found.plain == ()
    plain = ["@@ask secrets", "/registry/secrets/default/x plain", "@@answer 0 "]
    assert stored.parse(plain).plain == ("default/x",)


def test_roles_and_bindings() -> None:
    found = rbac.parse(capture("rbac-lab"))
    by_name = {binding.name: binding for binding in found.bindings or ()}
    assert by_name["cluster-admin"].subjects == ("Group:system:masters",)
    assert by_name["kubeadm:bootstrap-signer-clusterinfo"].namespace == "kube-public"
    assert found.wildcards == ("cluster-admin",)
    assert found.tokens == {}


def test_the_configuration_of_running_kubelets() -> None:
    found = configz.parse(capture("configz-lab"))
    assert set(found.kubelets or {}) == {"cp1", "w1"}
    assert (found.kubelets or {})["w1"]["serverTLSBootstrap"] is True


def test_the_whole_clusters_state_in_one_answer() -> None:
    found = cluster.ClusterState().process(capture("cluster-lab"))
    assert (found.unread, set(found.parts())) == ({}, set(cluster.PARSE))
    assert {name: part.unread for name, part in found.parts().items() if part.unread} == {}
    assert found.rbac == rbac.parse(capture("rbac-lab"))
    assert found.configz == configz.parse(capture("configz-lab"))


MANIFEST = """\
apiVersion: v1
kind: Pod
spec:
  containers:
  - name: app
    env:
    - name: PASSWORD
      value: s3cret
    - name: KEY
      value: |
        s3cret line

        s3cret line
    - {name: SHORT, value: s3cret}
    - value: "s3cret"
      name: TURNED
    image: x
"""


def test_no_value_of_an_environment_variable_leaves_the_machine(tmp_path: Path) -> None:
    """Whoever has the reader's key sees manifests that root alone may read."""
    file = tmp_path / "app.yaml"
    file.write_text(MANIFEST)
    script = shell.script("facts/kubernetes/static_pods_texts.sh") + f"print_manifests {file}"
    done = subprocess.run(["sh", "-c", script], capture_output=True, text=True, check=True)
    assert "s3cret" not in done.stdout
    lines = [line[2:] for line in done.stdout.splitlines() if line.startswith("| ")]
    assert lines[-2:] == ["      name: TURNED", "    image: x"]
    file.write_text(MANIFEST.replace("s3cret line", "another"))
    again = subprocess.run(["sh", "-c", script], capture_output=True, text=True, check=True)
    assert again.stdout != done.stdout  # by its digest
