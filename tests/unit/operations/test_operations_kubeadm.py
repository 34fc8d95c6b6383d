"""Which files a wipe deletes before a join, and which it keeps: settings, images and CAs."""

from __future__ import annotations

import json

import pytest
import yaml

from deploys.health.operations.health import PROVEN
from deploys.kubeadm import layers
from facts.preflight.survey import CLAIM, SCRIPT, parse
from homelab.documents import kept
from operations.kubeadm import (
    CONFIG,
    FORGET_LEAVES,
    SHARED_PKI,
    claim_machine,
    kubelet_asks,
    record_cluster,
    record_member,
    renew_serving_script,
    share_script,
    start_script,
)
from operations.step import AGAIN, step_script
from operations.wipe import WIPE, reset_script
from tests.unit.operations.sandbox import Machine

AUTHORITIES = {
    f"/etc/kubernetes/pki/{name}"
    for name in (
        "ca.crt", "ca.key", "sa.key", "sa.pub", "front-proxy-ca.crt", "front-proxy-ca.key",
        "etcd/ca.crt", "etcd/ca.key",
    )
}  # fmt: skip
LEAVES = {
    f"/etc/kubernetes/{name}"
    for name in (
        "admin.conf", "kubelet.conf", "scheduler.conf", "controller-manager.conf",
        "pki/apiserver.crt", "pki/apiserver.key", "pki/apiserver-etcd-client.key",
        "pki/apiserver-kubelet-client.crt", "pki/front-proxy-client.crt",
        "pki/front-proxy-client.key", "pki/etcd/server.crt", "pki/etcd/peer.key",
        "pki/etcd/healthcheck-client.crt",
    )
}  # fmt: skip
MEMBER = {
    "/var/lib/etcd/member/wal/0.wal",
    "/var/lib/cni/networks/pods/10.244.1.7",
    "/etc/cni/net.d/05-cilium.conflist",  # the container runtime would use this file first
    "/etc/kubernetes/manifests/etcd.yaml",
    "/etc/kubernetes/manifests/kube-apiserver.yaml",
    "/var/lib/kubelet/pods/uid/volumes/token",
    "/var/lib/kubelet/pki/kubelet-client-current.pem",
    "/var/lib/kubelet/config.yaml",
    "/var/lib/kubelet/kubeadm-flags.env",
    "/var/lib/kubelet/cpu_manager_state",
    "/var/lib/homelab/etcd-initial",
    PROVEN,
    CLAIM,
}
SETTINGS = {
    "/etc/kubernetes/homelab/kubeadm.yaml",
    "/etc/kubernetes/homelab/patches/etcd.json",
    "/etc/kubernetes/encryption/config.yaml",
    "/etc/kubernetes/audit/policy.yaml",
    "/etc/containerd/config.toml",
    "/etc/cni/net.d/10-homelab.conflist",
    "/etc/haproxy/haproxy.cfg",
    "/etc/systemd/system/kubelet.service",
    "/var/lib/homelab/applied/host",
    "/var/lib/homelab/artefacts/kubeadm",
    "/var/lib/homelab/etcd-disk-p99",
    "/var/lib/containerd/io.containerd.metadata.v1.bolt/meta.db",
    "/var/lib/etcd/lost+found/keep",
}
# These files are deleted when a machine is removed from the cluster.
REMAINS = {
    "/etc/kubernetes/homelab/kubeadm.yaml",
    "/etc/kubernetes/homelab/patches/etcd.json",
    "/etc/kubernetes/encryption/config.yaml",
    "/etc/kubernetes/audit/policy.yaml",
    "/etc/kubernetes/tmp/kubeadm-kubelet-config/config.yaml",
    "/var/log/kubernetes/audit/audit.log",
    "/var/lib/etcd/unsaved-7/member/snap/db",
}
SETTINGS |= REMAINS
EVERYTHING = AUTHORITIES | LEAVES | MEMBER | SETTINGS
FOLDERS = ("/etc/kubernetes", "/etc/containerd", "/etc/cni", "/etc/haproxy", "/etc/systemd",
           "/var/lib", "/var/log/kubernetes")  # fmt: skip
# A fake kubeadm, because the real one needs images and minutes. It records its calls, and writes
# the files of the kubeconfig phase.
KUBEADM = """#!/bin/sh
echo "$*" >> /run/asked
case "$*" in *"phase kubeconfig all"*)
    for name in admin super-admin kubelet; do
        printf 'clusters:\\n- cluster:\\n    server: https://10.0.0.11:6443\\n' \\
            > /etc/kubernetes/$name.conf
    done;; esac
mkdir -p /var/lib/kubelet/pki; : > /var/lib/kubelet/pki/kubelet-client-current.pem
"""


def used_control_plane(machine: Machine) -> Machine:
    """A machine that was a control plane."""
    for path in EVERYTHING:
        machine.write(path, "1.5\n")
    return machine


def test_a_wipe_deletes_the_cluster_and_keeps_the_machines_settings(machine: Machine) -> None:
    used_control_plane(machine).does(step_script(WIPE))
    assert machine.files(*FOLDERS) == SETTINGS


def test_a_wipe_removes_the_networks_of_dead_pods(machine: Machine) -> None:
    """The addresses are free again, but these records would keep them reserved."""
    machine.does("mkdir -p /run/netns; touch /run/netns/cni-1f2e /run/netns/mine")
    machine.does("mount --bind /proc/self/ns/net /run/netns/cni-1f2e")
    machine.does(step_script(WIPE))
    assert machine.files("/run/netns") == {"/run/netns/mine"}


def test_a_wipe_tells_crios_networks_from_those_of_other_programs(machine: Machine) -> None:
    pod, other = (f"{n}b0c2f1e-7d5a-4c3b-9e8f-0a1b2c3d4e5f" for n in (1, 2))
    machine.does("mkdir -p /run/netns /run/utsns")
    machine.does(f"touch /run/netns/{pod} /run/utsns/{pod} /run/netns/{other}")
    machine.does(f"mount --bind /proc/self/ns/net /run/netns/{pod}")
    machine.does(step_script(WIPE))
    assert machine.files("/run/netns") == {f"/run/netns/{other}"}


def test_a_reset_deletes_configuration_keys_and_logs(machine: Machine) -> None:
    used_control_plane(machine).does(reset_script())
    assert machine.files(*FOLDERS) == SETTINGS - REMAINS
    machine.path("/var/lib/etcd/lost+found/keep").unlink()
    machine.path("/var/lib/etcd/lost+found").rmdir()
    assert machine.does("find /etc/kubernetes /var/lib/etcd -mindepth 1") == ""
    machine.does(reset_script())


def test_after_an_interrupted_reset_the_machine_is_no_finished_member(machine: Machine) -> None:
    """The next deploy sets the machine up again, instead of treating it as a member of the
    cluster."""
    used_control_plane(machine).write(CLAIM, json.dumps({"site": "lab", "phase": "member"}))
    machine.program("rm", "exit 1")
    assert machine.sh(reset_script()).code == 1
    assert json.loads(machine.read(CLAIM)) == {"site": "lab", "phase": "joining"}


def test_a_kubelets_certificate_of_an_earlier_ca_is_deleted(machine: Machine) -> None:
    """The run that created the cluster was killed, and the next run created a new CA."""
    machine.program("kubeadm", KUBEADM)
    for file in SHARED_PKI.split():
        machine.write(f"/root/new/{file}", "new\n")
    machine.write("/etc/kubernetes/pki/ca.crt", "old\n")
    machine.write("/var/lib/kubelet/pki/kubelet-client-2026.pem", "of the old one\n")
    pki = machine.does(f"tar -c -C /root/new {SHARED_PKI} | base64")
    machine.does(share_script("lab"), stdin=pki)
    assert machine.read("/etc/kubernetes/pki/ca.crt") == "new\n"
    assert not machine.path("/var/lib/kubelet/pki/kubelet-client-2026.pem").exists()
    assert sorted(machine.read("/run/asked").splitlines()) == [
        f"init phase {phase} all --config {CONFIG}" for phase in ("certs", "kubeconfig")
    ]


@pytest.mark.parametrize("phase", ["certs", "kubeconfig"])
def test_signing_fails_if_either_half_does(machine, phase):
    machine.program("kubeadm", f"#!/bin/sh\n[ $3 != {phase} ] || exit 7")
    for file in SHARED_PKI.split():
        machine.write(f"/root/new/{file}")
    pki = machine.does(f"tar -c -C /root/new {SHARED_PKI} | base64")
    assert machine.sh(share_script("lab"), stdin=pki).code == 7


@pytest.mark.parametrize("runs", [True, False])
def test_a_joining_kubelet_is_finalized_once_before_it_is_a_member(with_fake_kubeadm, runs):
    machine = with_fake_kubeadm
    machine.program("systemctl", f"#!/bin/sh\nexit {int(not runs)}")
    for file in ("/etc/kubernetes/manifests/etcd.yaml", "/var/lib/kubelet/config.yaml"):
        machine.write(file)
    machine.does(start_script(False, "api.home:8443", finalize=False))
    (command,) = record_member._inner("lab", "10.0.0.11")
    machine.sh(command.get_raw_value())
    assert machine.read("/run/asked").count("kubelet-finalize") == 1
    assert machine.path(CLAIM).exists() == runs


@pytest.fixture
def with_fake_kubeadm(machine: Machine) -> Machine:
    """A machine whose kubeadm only records its calls."""
    machine.program("kubeadm", KUBEADM)
    machine.path("/etc/kubernetes").mkdir()
    return machine


def servers(machine: Machine) -> dict[str, str]:
    """The API server in each kubeconfig."""
    return {
        file.stem: yaml.safe_load(file.read_text())["clusters"][0]["cluster"]["server"]
        for file in machine.path("/etc/kubernetes").glob("*.conf")
    }


OWN, BALANCED = "https://10.0.0.11:6443", "https://api.home:8443"


def test_super_admin_conf_is_deleted_after_the_cluster_is_recorded(
    with_fake_kubeadm: Machine,
) -> None:
    """A phase of kubeadm uses it to give admin.conf its role."""
    with_fake_kubeadm.does(start_script(True, "api.home:8443"))
    assert servers(with_fake_kubeadm) == {"admin": OWN, "kubelet": OWN, "super-admin": OWN}
    phases = with_fake_kubeadm.read("/run/asked")
    assert phases.index("etcd local") < phases.index("control-plane all")
    for file in ("/etc/kubernetes/manifests/etcd.yaml", "/var/lib/kubelet/config.yaml"):
        with_fake_kubeadm.write(file)
    for command in record_cluster._inner("lab", ("coredns",)):
        with_fake_kubeadm.does(command.get_raw_value())
    assert servers(with_fake_kubeadm) == {"admin": OWN, "kubelet": OWN}
    assert "phase addon coredns" in with_fake_kubeadm.read("/run/asked")


def test_a_joining_kubelet_uses_the_vip_until_its_own_api_server_runs(
    with_fake_kubeadm: Machine,
) -> None:
    """That API server waits for an etcd member, which is a pod of the same kubelet."""
    with_fake_kubeadm.does(start_script(False, "api.home:8443"))
    assert servers(with_fake_kubeadm) == {"admin": OWN, "kubelet": BALANCED}
    assert "etcd local" not in with_fake_kubeadm.read("/run/asked")
    with_fake_kubeadm.does(kubelet_asks("10.0.0.11:6443"))
    assert servers(with_fake_kubeadm)["kubelet"] == OWN


def test_a_bare_machine_can_be_wiped(machine: Machine) -> None:
    machine.does(step_script(WIPE))
    machine.does(step_script(WIPE))


def test_a_wipe_unmounts_only_the_volumes_of_pods(machine: Machine) -> None:
    """A volume must be unmounted. Otherwise its content would be deleted file by file."""
    used_control_plane(machine).does(
        "mkdir -p /var/lib/kubelet/pods/uid/v /var/lib/kubelet/plugins /root/volume\n"
        "echo precious > /root/volume/data\n"
        "mount --bind /root/volume /var/lib/kubelet/pods/uid/v\n"
        "mount --bind /root/volume /var/lib/kubelet/pods/uid/v\n"  # one over the other
        "mount -t tmpfs none /var/lib/kubelet/plugins"
    )
    machine.does(step_script(WIPE))
    assert machine.read("/root/volume/data") == "precious\n"
    mounts = machine.does("cat /proc/mounts")
    assert "/var/lib/kubelet/pods/" not in mounts
    assert "/var/lib/kubelet/plugins" in mounts


def test_a_wipe_spares_volumes_if_kubelets_folder_is_a_link(machine: Machine) -> None:
    machine.does(
        "mkdir -p /root/disk/pods/uid/v /root/volume; ln -sT /root/disk /var/lib/kubelet\n"
        "echo precious > /root/volume/data\n"
        "mount --bind /root/volume /var/lib/kubelet/pods/uid/v"
    )
    machine.does(step_script(WIPE))
    assert machine.read("/root/volume/data") == "precious\n"


def test_certificates_that_the_cas_can_sign_again_are_deleted(machine: Machine) -> None:
    used_control_plane(machine).does(step_script(FORGET_LEAVES))
    assert machine.files(*FOLDERS) == EVERYTHING - LEAVES


def test_missing_certificates_are_no_error(machine: Machine) -> None:
    machine.does(step_script(FORGET_LEAVES))


def test_the_survey_reads_the_recorded_cluster(machine: Machine) -> None:
    for phase, expected in (("joining", "ours-unfinished"), ("member", "ours")):
        machine.does(step_script(claim_machine("lab", phase)))
        survey = parse(machine.does(SCRIPT).splitlines())
        assert survey.membership("lab") == expected
        assert survey.membership("barn") == "foreign"
    assert machine.files("/var/lib/homelab") == {CLAIM}


def test_after_a_wipe_the_machine_belongs_to_no_cluster(machine: Machine) -> None:
    used_control_plane(machine).does(step_script(claim_machine("barn", "member")))
    machine.does(step_script(WIPE))
    assert parse(machine.does(SCRIPT).splitlines()).membership("lab") == "none"


def test_the_api_servers_certificate_is_renewed_only_for_a_missing_name(
    machine: Machine,
) -> None:
    machine.program("kubeadm", KUBEADM)
    served = "/etc/kubernetes/pki/apiserver.crt"
    machine.does(
        "mkdir -p /etc/kubernetes/pki; "
        "openssl req -config /dev/null -x509 -newkey ec -nodes -subj /CN=x -days 9 "
        "-pkeyopt ec_paramgen_curve:prime256v1 -addext subjectAltName=DNS:cp11,IP:10.0.0.11 "
        f"-keyout /etc/kubernetes/pki/apiserver.key -out {served} 2>/dev/null"
    )
    machine.does(step_script(renew_serving_script(["cp11", "10.0.0.11"])))
    assert machine.path(served).exists()
    machine.does(step_script(renew_serving_script(["cp11", "cp1"])))
    assert not machine.path(served).exists()  # the fake kubeadm only records the call
    assert machine.read("/run/asked") == f"init phase certs apiserver --config {CONFIG}\n"
    # the run was killed between the two steps
    machine.does(step_script(renew_serving_script(["cp1"])))
    assert machine.read("/run/asked").count("certs apiserver") == 2


def test_copies_of_kubeadms_files_show_manual_changes(machine: Machine) -> None:
    manifest, config = "/etc/kubernetes/manifests/etcd.yaml", "/var/lib/kubelet/config.yaml"
    machine.write(manifest, "kind: Pod\n")
    machine.write(config, "kind: KubeletConfiguration\n")
    assert "there are no copies" in machine.sh(f"( {kept.as_kept()}\n)").out
    assert machine.sh(step_script("cd /var/lib/kubelet", kept.keep_copies())).code == 0
    assert machine.read(f"{kept.KEPT}{manifest}") == "kind: Pod\n"
    assert machine.sh(f"( {kept.as_kept()}\n)").code == 0
    machine.write(manifest, "kind: Pod # mine\n")
    said = machine.sh(f"( {kept.as_kept()}\n)")
    assert (said.code, said.out) == (1, f"{manifest} is not as kubeadm wrote it\n")
    assert machine.sh(step_script(kept.keep_copies())).code == 0
    assert machine.sh(f"( {kept.as_kept()}\n)").code == 0


@pytest.mark.parametrize(("failures", "code"), [(0, 0), (3, 0), (4, 1)])
def test_kubeadms_upload_is_retried(machine: Machine, failures: int, code: int) -> None:
    """A slow API server may need longer than kubeadm's ten seconds; four tries are enough."""
    at_once = "sleep() { :; }"
    program = f"try() {{ echo >> /run/tries; [ $(wc -l < /run/tries) -gt {failures} ]; }}"
    said = machine.sh(step_script(AGAIN, at_once, program, "again try", "echo went on"))
    assert (said.code, "went on" in said.out) == (code, code == 0)
    assert machine.read("/run/tries").count("\n") == min(failures + 1, 4)


def test_a_wipe_forgets_the_upload_that_the_old_cluster_lacked(machine):
    used_control_plane(machine).write(layers._UNFINISHED, "")
    machine.does(step_script(WIPE))
    assert not machine.path(layers._UNFINISHED).exists()
