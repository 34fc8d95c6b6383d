"""Drifts of the container runtime, its images and programs, and of kubelet."""

from __future__ import annotations

from tests.e2e.support.drifts.drift import PRINTED, edited, gone, loaded, make_drift, mode, replaced

VLAN = "/opt/cni/bin/vlan"  # a CNI plugin that the lab does not use
CTR = "ctr -n k8s.io images"
# Names of two images. A worker has the first one from the bundle, but never runs it.
NAMED = f"moved=$({CTR} ls -q | grep /kube-scheduler:); pause=$({CTR} ls -q | grep /pause:); "
# The scheduler runs from an image with the same name and program, but another digest. Then the name
# is moved back. Without --local, ctr may close its output before it has written all of it.
REBUILT = f"""{NAMED} {CTR} tag $moved drift.invalid/kept:1 >/dev/null
mkdir /root/i; cd /root/i; {CTR} export --local - $moved | tar -x; rm index.json oci-layout
sed -i '1s/{{/{{"author":"drift",/' $(grep -o 'blobs[^"]*' manifest.json | head -1)
tar -c * | {CTR} import - >/dev/null; cd /; rm -r /root/i
crictl rm -f $(crictl ps -q --name '^kube-scheduler$') >/dev/null
until crictl ps -q --name '^kube-scheduler$' | grep -q .; do sleep 1; done
{CTR} tag --force drift.invalid/kept:1 $moved >/dev/null; {CTR} rm drift.invalid/kept:1 >/dev/null"""
RUNTIME = (
    make_drift(
        "image-name-moved",
        "w1",
        f"{NAMED} {CTR} tag $moved drift.invalid/kept:1 >/dev/null; "
        f"{CTR} tag --force $pause $moved >/dev/null",
        f"{NAMED} {CTR} tag --force drift.invalid/kept:1 $moved >/dev/null; "
        f"{CTR} rm drift.invalid/kept:1 >/dev/null",
        "image.content/w1/registry.k8s.io-kube-scheduler",
        core=True,
    ),
    make_drift(
        "image-rebuilt",
        "cp3",
        REBUILT,
        PRINTED,
        "image.running/cp3/kube-scheduler",
        beside=("static-pod.missing",),
        patience=60,
    ),
    make_drift(
        "one-byte-of-a-program",
        "w2",
        f"cp -p {VLAN} /root/vlan; printf X | dd of={VLAN} bs=1 seek=100000 conv=notrunc 2>/dev/null; "
        f"touch -r /root/vlan {VLAN}",
        f"cat /root/vlan > {VLAN}; rm /root/vlan",
        "artefact.content/w2/opt-cni-bin-vlan",
        core=True,
    ),
    make_drift("program-gone", "w2", *gone(VLAN), "artefact.missing/w2/opt-cni-bin-vlan"),
    make_drift(
        "program-writable", "w2", *mode(VLAN, "777", "755"), "access.mode/w2/opt-cni-bin-vlan"
    ),
    make_drift(
        "containerd-edited",
        "w1",
        *edited("/etc/containerd/config.toml", "# mine"),
        "runtime.file/w1",
    ),
    make_drift(
        "containerd-runs-another-file",
        "w1",
        *loaded("/etc/containerd/config.toml", "containerd"),
        "runtime.live/w1",
    ),
    make_drift("crictl-gone", "w1", *gone("/etc/crictl.yaml"), "runtime.file/w1/etc-crictl.yaml"),
    make_drift(
        "containerd-disabled",
        "w1",
        "systemctl disable -q containerd",
        "systemctl enable -q containerd",
        "runtime.unit/w1",
    ),
    make_drift(
        "kubelet-config-edited",
        "w1",
        *replaced(
            "/var/lib/kubelet/config.yaml", "containerLogMaxFiles: 5", "containerLogMaxFiles: 6"
        ),
        "kubelet.config/w1",
        core=True,
    ),
    make_drift(
        "kubelet-runs-another",
        "w1",
        " && ".join(
            (
                replaced(
                    "/var/lib/kubelet/config.yaml",
                    "containerLogMaxFiles: 5",
                    "containerLogMaxFiles: 6",
                )[0],
                "systemctl restart kubelet; sleep 8",
                replaced(
                    "/var/lib/kubelet/config.yaml",
                    "containerLogMaxFiles: 5",
                    "containerLogMaxFiles: 6",
                )[1],
            )
        ),
        PRINTED,
        "kubelet.running/w1/containerLogMaxFiles",
        patience=60,
    ),
    make_drift(
        "kubelet-flags",
        "w2",
        *replaced("/var/lib/kubelet/kubeadm-flags.env", "--node-ip", "--v=4 --node-ip"),
        "kubelet.flags/w2",
    ),
    make_drift(
        "kubelet-extra-args",
        "w2",
        "echo KUBELET_EXTRA_ARGS=--v=6 > /etc/default/kubelet",
        PRINTED,
        "kubelet.extra-args/w2",
        kind="undeclared",
        patience=30,
        remains="rm /etc/default/kubelet",
    ),
    make_drift(
        "kubelet-stopped",
        "w2",
        "systemctl stop kubelet",
        PRINTED,
        "kubelet.health/w2",
        beside=("node.not-ready", "read.fact", "node.taint-undeclared"),
        patience=90,
    ),
    make_drift(
        "kubelet-unit-edited",
        "w2",
        *edited("/etc/systemd/system/kubelet.service", "# mine"),
        "kubelet.file/w2",
    ),
    make_drift(
        "kubelet-disabled",
        "w2",
        "systemctl disable -q kubelet",
        "systemctl enable -q kubelet",
        "kubelet.live/w2",
    ),
)
