"""Entries about applications keep only what is harmless. Those about the cluster stay whole."""

import json
import re

import pytest

from homelab_tools.logs import foreign, own_pods
from tests.unit.site.example_site import example

PASSWORD = "plumjam"
OWN = own_pods.pattern(example())
ID = "ab" * 32
NODE = "kubelet_node_status.go"


def klog(text, source="pod_workers.go", time="10:00:05.000000"):
    return f"E0104 {time}     812 {source}:12] {text}"


def logrus(text):
    return f'time="2027-01-04T10:00:05.000000000Z" level=error {text}'


def journal(*entries, program="kubelet", time="15:30:05.001000"):
    """In another time zone than the entries."""
    lines = "\n".join(entries).replace("\t", 8 * " ").split("\n")
    return "".join(f"2027-01-04T{time}+05:30 {program}[812]: {line}\n" for line in lines)


def pod_log(*entries):
    lines = "\n".join(entries).split("\n")
    head = "==> /var/log/pods/kube-system_kube-scheduler-n1_1/kube-scheduler/0.log <==\n"
    return head + "".join(f"2027-01-04T10:00:05.001000000Z stderr F {line}\n" for line in lines)


def hide(log, lines=1000):
    return foreign.hide(log, OWN, lines)


def about(pod, container="app"):
    cause = json.dumps(f'failed to "StartContainer" for "{container}" with X: {PASSWORD}')
    return klog(f'"Error syncing pod, skipping" err={cause} pod="{pod}"')


OLDER = klog(f'"Error updating node status" err="{PASSWORD}"', NODE, "10:00:04.990000")
LEAKS = {
    "only a container's ID": klog(
        f'"ExecSync cmd from runtime service failed" containerID="{ID}" cmd=["a b","{PASSWORD}"]'
    ),
    "no pod": klog(f'"Unhandled Error" err="container &Container{{Args:[{PASSWORD}]}}"'),
    "an unknown field": klog(f'"Something new" login={PASSWORD} pod="shop/db"'),
    "a sentence in a known field": klog(f'"Something new" reason="is {PASSWORD}"'),
    "a message that is no constant": klog(f'"MountVolume failed: {PASSWORD}" pod="shop/db"'),
    "free text": klog(f"{PASSWORD} failed"),
    "free text that begins with a quote": klog(f'"{PASSWORD}" failed'),
    "an invalid object": klog(
        rf'"Unhandled Error" err="Pod \"a\" is invalid: env: Invalid value: \"{PASSWORD}\""',
        "replica_set.go",
    ),
    "a rejected event": klog(f'"Server rejected event" event="&Event{{Message:{PASSWORD},}}"'),
    "an object in a cache": klog(f'"Unknown watch event" event="{PASSWORD}"', "reflector.go"),
    "an application in a source of the node": klog(
        f'"Eviction manager: pod failed to evict" err="{PASSWORD}" pod="shop/db"',
        "eviction_manager.go",
    ),
    "our pod in a text": klog(rf'"Failed" err="{PASSWORD} pod=\"kube-system/etcd-n1\""'),
    "our pod in a block": klog(
        f'"Failed" err=<\n\t{PASSWORD}\n\t > pod="kube-system/etcd-n1"\n > pod="shop/db"'
    ),
    "our pod in free text": klog(f'failed: {PASSWORD} pod="kube-system/etcd-n1"'),
    "a header in a block": klog(f'"Failed" err=<\n\t{OLDER}\n > pod="shop/db"'),
    "a header in free text": klog(f"failed: output\n{OLDER}\n{OLDER}"),
    "a header after an empty line": klog(f"\n{OLDER}"),
    "containerd's last words in free text": klog(f"failed: output\ncontainerd: {PASSWORD}"),
    "a split before a header": klog(f'"Failed" err=<\n\t{"x" * 49151}\n{OLDER}\n > pod="shop/db"'),
    "a split before our pod": klog(
        f'"Failed" err=<\n\t{PASSWORD}{"x" * 49144}\n > pod="kube-system/etcd-n1"\n > pod="shop/db"'
    ),
    "a split in a string": klog(f'"Failed" err="{"x" * 49100}\n{PASSWORD}" pod="shop/db"'),
    "another namespace": about("shop/etcd-n1", "etcd"),
    "another pod in kube-system": about("kube-system/vault-0"),
    "a name like a static pod's": about("kube-system/etcd-n1-backup", "etcd"),
    "a name like a DaemonSet's": about("kube-system/kube-proxy-tools", "kube-proxy"),
    "a container of kubectl debug": about("kube-system/etcd-n1", "debugger-bcdfg"),
    "a sidecar": klog(
        f'"Probe failed" output="{PASSWORD}" pod="kube-system/etcd-n1" containerName="mine"'
    ),
    "containerd": logrus(rf'msg="ExecSync for \"{ID}\" failed" error="exec: \"{PASSWORD}\""'),
    "the shim": logrus(f'msg="copy failed {PASSWORD}" runtime=io.containerd.runc.v2'),
    "a message of one word": logrus(f"msg={PASSWORD}"),
    "CRI-O": logrus(rf'msg="Container creation error: exec: \"{PASSWORD}\"\n" id=1 name=/a'),
    "a CNI plugin": f"2027-01-04 10:00:05.000 [INFO][7] k8s.go 1: {PASSWORD}",
}


@pytest.mark.parametrize("form", [journal, pod_log])
@pytest.mark.parametrize("entry", LEAKS.values(), ids=LEAKS)
def test_an_applications_text_is_hidden_wherever_the_log_is_cut(form, entry):
    log = form(entry)
    assert PASSWORD not in hide(log)
    lines = [line for line in log.splitlines(keepends=True) if not line.startswith("==>")]
    for count in range(1, len(lines) + 1):
        assert PASSWORD not in hide("".join(lines[-count:]), count)


@pytest.mark.parametrize("form", [journal, pod_log])
@pytest.mark.parametrize(
    "entry",
    [
        about("kube-system/etcd-n1", "etcd"),
        about("kube-system/coredns-66bc5c9577-x2v4q", "coredns"),
        about("homelab-health/health-x2v4q", "web"),
        klog('"Failed" err=<\n\ta new\n\tcause\n > pod="kube-system/kube-apiserver-n2"'),
        klog('"Error updating node status, will retry" err="a new cause"', NODE),
        klog('"command failed" err="a new cause"', "run.go"),
        klog('"Container runtime network not ready" networkReady="a new cause"', "kubelet.go"),
        klog("error retrieving resource lock: a new cause", "leaderelection.go"),
        logrus('msg="failed to load plugin" error="a new cause" id=io.containerd.cri.v1'),
        '{"level":"warn","ts":"2027-01-04T10:00:05.000000Z","logger":"etcd-client","error":"new"}',
    ],
)
def test_an_entry_about_the_cluster_stays_whole_after_any_other(form, entry):
    whole = form(entry).split("<==\n")[-1]
    for other in LEAKS.values():
        assert hide(form(other, entry)).endswith(whole)


def test_an_entry_about_an_application_keeps_its_names_and_known_causes():
    text = rf'"PostStart hook failed" err="exec: \"{PASSWORD}\": permission denied" pod="shop/db"'
    kept = '"PostStart hook failed" err="(hidden) permission denied" pod="shop/db"'
    assert hide(journal(klog(text))) == journal(klog(kept))


def test_systemd_and_the_last_words_of_containerd_stay_in_a_log_that_is_cut():
    log = journal("containerd.service: Failed", "Starting containerd", program="systemd")
    log += journal("containerd: failed to load TOML: line 3", program="containerd")
    assert hide(log, 3) == log


def test_a_line_of_systemd_does_not_end_an_entry():
    log = journal(klog("failed: output")) + journal("Reloading", program="systemd")
    assert PASSWORD not in hide(log + journal(OLDER))


def test_a_program_that_the_toolkit_does_not_install_is_the_owners():
    site = example()
    without = site.replace(kubernetes=site.kubernetes.replace(coredns=False))
    pod = "kube-system/coredns-66bc5c9577-x2v4q"
    assert re.fullmatch(own_pods.pattern(site), pod)
    assert not re.fullmatch(own_pods.pattern(without), pod)
