"""The starter's Ceph in a lab of containers: loop devices as disks, and CephFS by FUSE."""

from __future__ import annotations

import json
import os
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NamedTuple

import yaml

from deploys.storage.disks import SMALLEST
from deploys.storage.documents import LINKS
from facts.ceph import ceph_words
from homelab.artefacts import starter
from homelab.artefacts.images import HEALTH, locked_image
from homelab_tools.lab.shell import run
from tests.e2e.support import given, sites
from tests.e2e.support.pyinfra import Running
from tests.e2e.support.storage import Storage
from tests.e2e.support.waiting import Condition, wait_for

NEEDS = given.Needs(images=starter.images_of_ceph(), folders=(starter.CEPH,))
SERIAL, PATIENCE_S = "lab-data", 1200
SITE = (
    "machines=tuple(one.replace(roles=tuple(sorted({*one.roles, 'worker'})), "
    f"data_disks=({SERIAL!r},)) for one in _lab.machines)"
)
# A container's /dev has no disk, and Rook opens only those that are there. So it sees this loop
# device and none of the host's disks. No udevd runs, but `udevadm test` of Debian 12 applies rules.
PLUG = """set -e
echo 'KERNEL=="{loop}", ENV{{ID_SERIAL_SHORT}}="{serial}"' >/etc/udev/rules.d/61-lab-disk.rules
mkdir -p /lib/modules
cat >/etc/systemd/system/lab-disk.service <<END
[Unit]
Before=containerd.service
[Service]
Type=oneshot
ExecStart=grep -qxF {file} /sys/block/{loop}/loop/backing_file
ExecStart=-mknod -m 0660 /dev/{loop} b 7 {minor}
ExecStart=-mknod -m 0666 /dev/fuse c 10 229
ExecStart=udevadm test /sys/block/{loop}
[Install]
WantedBy=multi-user.target
END
systemctl enable --now lab-disk
"""
# For two cores, and a host whose disk is slow and nearly full.
SMALL = """[global]
mon_data_avail_warn = 1
mon_data_avail_crit = 1
osd_pool_default_pg_num = 4
osd_pool_default_pg_autoscale_mode = off
osd_op_queue = wpq
osd_recovery_sleep_hdd = 0
osd_recovery_sleep_degraded_hdd = 0
bluestore_slow_ops_warn_threshold = 1000
"""
# A record is confirmed, on the machine's own disk, only after its fsync.
WRITER = """
apiVersion: v1
kind: Namespace
metadata: {name: records}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data, namespace: records}
spec:
  storageClassName: ceph-files
  accessModes: [ReadWriteMany]
  resources: {requests: {storage: 100Mi}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: writer, namespace: records}
spec:
  selector: {matchLabels: {app: writer}}
  template:
    metadata: {labels: {app: writer}}
    spec:
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              preference:
                matchExpressions:
                  - {key: node-role.kubernetes.io/control-plane, operator: DoesNotExist}
      containers:
        - name: writer
          image: IMAGE
          env: [{name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
          command:
            - sh
            - -ec
            - |
              trap exit TERM
              : >>/data/records
              number=`wc -l </data/records`
              while sleep 0.5; do
                number=`expr $number + 1`
                echo "$number $NODE" >>/data/records
                sync /data/records
                echo "$number $NODE `date +%s`" >>/own/confirmed
              done
          volumeMounts: [{name: data, mountPath: /data}, {name: own, mountPath: /own}]
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: data}}
        - {name: own, hostPath: {path: /var/tmp/records, type: DirectoryOrCreate}}
"""


class Record(NamedTuple):
    at: int
    number: int
    node: str


def for_containers(objects: list[Any]) -> list[Any]:
    """All that differs from the starter."""
    named = {(one["kind"], one["metadata"]["name"]): one for one in objects}
    del named["Driver", "rook-ceph.rbd.csi.ceph.com"]  # it needs a module of the host's kernel
    named["StorageClass", "ceph-files"]["parameters"]["mounter"] = "fuse"
    named["ConfigMap", "rook-ceph-operator-config"]["data"]["ROOK_CEPH_ALLOW_LOOP_DEVICES"] = "true"
    cluster = named["CephCluster", "rook-ceph"]["spec"]
    del cluster["storage"]["devicePathFilter"]  # Rook takes a loop device only by its name
    cluster["storage"]["devices"] = [{"name": f"{LINKS}/{SERIAL}"}]
    cluster["monitoring"] = {"metricsDisabled": True}  # an image from Debian has no ceph-exporter
    seldom = {"probe": {"periodSeconds": 120, "timeoutSeconds": 30}}  # each starts Python
    cluster["healthCheck"]["livenessProbe"] = dict.fromkeys(("mon", "mgr", "osd"), seldom)
    named["CephFilesystem", "files"]["spec"]["metadataServer"]["livenessProbe"] = seldom
    about = {"name": "rook-config-override", "namespace": "rook-ceph"}
    small = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": about, "data": {"config": SMALL}}
    return [named.pop(("Namespace", "rook-ceph")), small, *named.values()]


@dataclass(frozen=True)
class Rook(Storage):
    """Each machine is a worker with one data disk."""

    @property
    def inventory(self) -> Path:
        return sites.changed(self.rig, "ceph", SITE)

    def start(self, deploy: str, *data: str) -> Running:
        words = [f"deploys/{deploy}.py", "-y", *(f"--data={item}" for item in data)]
        return Running(self.rig, deploy, *words, inventory=self.inventory)

    def _disk(self, machine: str) -> Path:
        return self.rig.lab.paths.state.resolve() / "disks" / f"{machine}.ceph"

    def plug_disks(self) -> None:
        for name in self.rig.nodes:
            run(["truncate", f"--size={SMALLEST + 2**30}", file := self._disk(name)])
            device = Path(run(["losetup", "--find", "--show", "--nooverlap", file]).strip())
            minor = os.minor(device.stat().st_rdev)
            self.rig.root(
                name, PLUG.format(loop=device.name, minor=minor, serial=SERIAL, file=file)
            )
            assert self.rig.root(name, "find /dev -type b").split() == [str(device)]

    def unplug_disks(self) -> None:
        """The kernel frees a device when its OSD has ended, and may then give it to another."""
        for name in self.rig.nodes:
            self.rig.lab.run_on(name, "find /dev -type b -delete")
            for device in run(["losetup", "-nO", "NAME", "--associated", self._disk(name)]).split():
                run(["losetup", "--detach", device])

    def deploy(self) -> None:
        address = self.rig.address(self.rig.workers[0])
        self.rig.changes["HOMELAB_BACKUP"] = f"sftp:vagrant@{address}:/home/vagrant/apps"
        self.run("cluster")
        for name in self.rig.nodes:
            self.rig.root(name, f"systemctl start lab-disk && test -b {LINKS}/{SERIAL}")

    def objects(self) -> list[Any]:
        NEEDS.copy_starter(self._path(self.rig.control_planes[0], "/root/starter"))
        built = self.kubectl("kustomize /root/starter/ceph")
        return for_containers(list(yaml.load_all(built, yaml.CSafeLoader)))

    def apply_starter(self) -> None:
        """The definitions first, as Argo CD does it."""
        objects = self.objects()
        definitions = [one for one in objects if one["kind"] == "CustomResourceDefinition"]
        for part in (definitions, [one for one in objects if one not in definitions]):
            text = "\n".join(map(json.dumps, part))
            self.kubectl(f"apply --server-side --force-conflicts -f - <<'END'\n{text}\nEND")
            self.kubectl("wait --for=condition=Established crd --all --timeout=100s")

    def ceph(self, words: str) -> Any:
        return json.loads(self.kubectl(" ".join([*ceph_words(""), words])))

    def until(self, name: str, unmet: Callable[[], object], seconds: int = PATIENCE_S) -> None:
        """It asks seldom, because Ceph needs the processor."""

        def slowly() -> str:
            time.sleep(4)
            return str(unmet() or "")

        wait_for([Condition(name, slowly)], seconds)

    def wait_until_whole(self) -> None:
        def unmet() -> object:
            status = self.ceph("status")
            checks = [name for name, one in status["health"]["checks"].items() if not one["muted"]]
            states = [one["state_name"] for one in status["pgmap"]["pgs_by_state"]]
            found = (
                checks,
                states,
                status["osdmap"]["num_up_osds"],
                len(status["fsmap"]["by_rank"]),
            )
            return found != ([], ["active+clean"], 3, 2) and found

        self.until("a healthy Ceph with three OSDs and two MDS", unmet)

    def start_writer(self) -> None:
        self.apply(WRITER.replace("IMAGE", locked_image(self.rig.site, HEALTH).reference))
        self.next_record()

    def in_writer(self, script: str) -> str:
        return self.kubectl(f"-n records exec deployment/writer -- sh -ec '{script}'")

    def confirmed(self, without: str = "") -> list[Record]:
        read = "cat /var/tmp/records/confirmed 2>/dev/null || :"
        text = "".join(self.rig.root(name, read) for name in self.rig.nodes if name != without)
        rows = map(str.split, text.splitlines())
        return sorted(Record(int(at), int(number), node) for number, node, at in rows)

    def next_record(self, without: str = "") -> Record:
        """The first one that is confirmed from now on."""
        now = time.time()
        self.until("a record", lambda: all(one.at <= now for one in self.confirmed(without)), 400)
        return next(one for one in self.confirmed(without) if one.at > now)
