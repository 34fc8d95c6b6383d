"""Debian's Ceph beside a real API server: three nodes, each with a monitor and an OSD.

No Rook and no kubelet run. The test makes the pods that Rook would make, and kubectl runs what it
would run in the toolbox pod directly.
"""

from __future__ import annotations

import json
import shlex
import subprocess
import uuid

from homelab.paths import CEPH_NAMESPACE, CEPH_TOOLBOX
from homelab_tools.lab import debian, root
from tests.built.programs import real_program
from tests.unit.operations.sandbox import Machine, wait_until

NODES = {"w1": ("a", 0), "w2": ("b", 1), "w3": ("c", 2)}  # the ids of its monitor and OSD
PATIENCE_S = 300
SETTINGS = f"""
[global]
fsid = {uuid.uuid4()}
mon_host = {" ".join(f"v2:192.168.0.2{number}:3300" for _, number in NODES.values())}
public_network = 192.168.0.0/24
auth_cluster_required = none
auth_service_required = none
auth_client_required = none
auth_allow_insecure_global_id_reclaim = false
mon_data_avail_warn = 1
mon_data_avail_crit = 1
mon_lease = 10
mon_warn_on_pool_no_app = false
mgr_initial_modules = prometheus
mgr_pool = false
osd_pool_default_pg_autoscale_mode = off
osd_op_queue = wpq
osd_beacon_report_interval = 30
bluestore_block_size = {2**31}
"""
KUBECTL = f"""#!/bin/sh
case " $* " in *" exec deployment/{CEPH_TOOLBOX} --"* | *" exec deploy/{CEPH_TOOLBOX} -- "*)
    while [ "$1" != -- ]; do shift; done
    shift
    exec chroot /ceph "$@"
esac
exec /opt/kubectl "$@"
"""


def debian_root(sandbox):
    """Ceph and udev, as a machine of the sandbox. Debian 13's Ceph is older than the starter's,
    and its manager can't load the module for Prometheus."""
    debian.install_needed(("mmdebstrap", "debian-archive-keyring"))
    tar = root.bare(debian.Apt("sid"), "ceph-base", ("ceph-mon", "ceph-mgr", "ceph-osd", "udev"))
    folder = sandbox.folder / "ceph"
    folder.mkdir()
    subprocess.run(["tar", "-xf", tar, "-C", folder], check=True)
    mounts = f"mount -t proc proc {folder}/proc; mount -t sysfs -o ro sysfs {folder}/sys"
    assert sandbox.run("sh", "-ec", mounts).code == 0
    return Machine(sandbox, "ceph", "", folder)


def pod(name, node, namespace=CEPH_NAMESPACE, labels=None, **spec):
    about = {"name": name, "namespace": namespace, "labels": labels or {}}
    spec = {"nodeName": node, "containers": [{"name": "one", "image": "none"}], **spec}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": about, "spec": spec}


def create(plane, *objects):
    plane.does(
        "kubectl create -f -", json.dumps({"apiVersion": "v1", "kind": "List", "items": objects})
    )


class World:
    def __init__(self, plane, machine):
        self.plane, self.machine = plane, machine
        plane.write("/opt/kubectl")
        plane.path("/ceph").mkdir()
        mounts = f"""mount --rbind {machine.root} {plane.root}/ceph
            mount --bind {real_program("kubectl")} {plane.root}/opt/kubectl
            umount {plane.root}/usr/local/bin/kubectl"""
        assert plane.sandbox.run("sh", "-ec", mounts).code == 0
        plane.program("kubectl", KUBECTL)
        plane.does(f"""kubectl create namespace {CEPH_NAMESPACE}
            kubectl -n {CEPH_NAMESPACE} create serviceaccount default
            kubectl create serviceaccount default""")
        ready = {"conditions": [{"type": "Ready", "status": "True"}]}
        nodes = ({"metadata": {"name": name}, "status": ready} for name in ("cp1", *NODES))
        create(plane, *({"apiVersion": "v1", "kind": "Node", **node} for node in nodes))

    def install(self):
        """With one pool of three copies."""
        self.machine.write("/etc/ceph/ceph.conf", SETTINGS)
        for node, (mon, number) in NODES.items():
            self.plane.does(f"ip address add 192.168.0.2{number}/32 dev lo")
            self.machine.does(f"ceph-mon -i {mon} --mkfs --public-addr=192.168.0.2{number}")
            self.start(node, "mon")
        self.machine.does("mkdir /var/lib/ceph/mgr/ceph-a; ceph-mgr -i a")
        for node, (mon, number) in NODES.items():
            own = uuid.uuid4()
            assert self.ceph(f"osd new {own} {number}") == {"osdid": number}
            self.machine.does(f"mkdir /var/lib/ceph/osd/ceph-{number}")
            self.machine.does(f"ceph-osd -i {number} --mkfs --osd-uuid={own}")
            self.start(node, "osd")
            for kind, name in (("mon", mon), ("osd", str(number))):
                labels = {"app": f"rook-ceph-{kind}", "ceph_daemon_id": name}
                create(self.plane, pod(f"rook-ceph-{kind}-{name}", node, labels=labels))
            deployment = f"-n {CEPH_NAMESPACE} deployment rook-ceph-osd-{number}"
            self.plane.does(f"kubectl create {deployment} --image=none")
            self.plane.does(f"kubectl label {deployment} --overwrite app=rook-ceph-osd")
        self.ceph("osd pool create data 4")
        self.write("first")
        self.wait_until_whole()

    def start(self, node, *kinds):
        for kind in kinds:
            name = NODES[node][kind == "osd"]
            place = f"--crush-location='root=default host={node}'" * (kind == "osd")
            self.machine.does(f"ceph-{kind} -i {name} --pid-file=/run/{node}.{kind} {place}")

    def stop(self, node, *kinds):
        for kind in kinds:
            self.machine.does(f"""id=$(cat /run/{node}.{kind}); kill -KILL $id
                while grep -qs '^State:.[^Z]' /proc/$id/task/*/status; do sleep 0.2; done""")

    def ceph(self, words):
        text = self.machine.does(f"ceph --connect-timeout=100 --format=json {words}")
        return json.loads(text) if text.strip() else None

    def write(self, name):
        self.machine.does(f"rados -p data put {shlex.quote(name)} /etc/passwd")

    def wait(self, met, what):
        wait_until(lambda: self.machine.does("sleep 2") or met(), what, PATIENCE_S)

    def states(self):
        return {one["state_name"] for one in self.ceph("status")["pgmap"].get("pgs_by_state", ())}

    def wait_until_whole(self):
        def is_whole():
            status = self.ceph("status")
            counts = len(status["quorum"]), status["osdmap"]["num_up_osds"]
            return counts == (3, 3) and self.states() == {"active+clean"}

        self.wait(is_whole, "three copies of everything")
