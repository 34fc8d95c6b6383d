"""The starter's Ceph in a lab of containers: loop devices as disks, and CephFS by FUSE."""

from __future__ import annotations

import json
import os
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, NamedTuple

from deploys.storage.disks import SMALLEST
from deploys.storage.documents import LINKS
from facts.ceph import ceph_words
from homelab.artefacts import starter
from homelab.artefacts.images import HEALTH, image, locked_image
from homelab_tools.lab import bundles
from homelab_tools.lab.shell import run
from tests.e2e.support import given
from tests.e2e.support.optional import OptionalFolder
from tests.e2e.support.platform import Platform
from tests.e2e.support.rig import Rig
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
SMALL = """
apiVersion: v1
kind: ConfigMap
metadata: {name: rook-config-override, namespace: rook-ceph}
data:
  config: |
    [global]
    mon_data_avail_warn = 1
    mon_data_avail_crit = 1
    osd_pool_default_pg_num = 4
    osd_pool_default_pg_autoscale_mode = off
    osd_op_queue = wpq
    osd_recovery_sleep_hdd = 0
    osd_recovery_sleep_degraded_hdd = 0
    bluestore_slow_ops_warn_threshold = 1000
"""
FOR_CONTAINERS = """
apiVersion: csi.ceph.io/v1
kind: Driver
metadata: {name: rook-ceph.rbd.csi.ceph.com, namespace: rook-ceph}
$patch: delete  # it needs a module of the host's kernel
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: ceph-files}
parameters: {mounter: fuse}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: rook-ceph-operator-config, namespace: rook-ceph}
data: {ROOK_CEPH_ALLOW_LOOP_DEVICES: "true"}
---
apiVersion: ceph.rook.io/v1
kind: CephCluster
metadata: {name: rook-ceph, namespace: rook-ceph}
spec:
  storage:
    devicePathFilter: null  # Rook takes a loop device only by its name
    devices: [{name: DISK}]
  monitoring: {metricsDisabled: true}  # an image from Debian has no ceph-exporter
  healthCheck:
    livenessProbe: {mon: SELDOM, mgr: SELDOM, osd: SELDOM}  # each probe starts Python
---
apiVersion: ceph.rook.io/v1
kind: CephFilesystem
metadata: {name: files, namespace: rook-ceph}
spec:
  metadataServer: {livenessProbe: SELDOM}
""".replace("DISK", f"{LINKS}/{SERIAL}").replace(
    "SELDOM", "{probe: {periodSeconds: 120, timeoutSeconds: 30}}"
)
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


@contextmanager
def disks(rig: Rig) -> Iterator[None]:
    folder = rig.lab.paths.state.resolve() / "disks"
    files = {name: folder / f"{name}.ceph" for name in rig.nodes}
    try:
        for name, file in files.items():
            run(["truncate", f"--size={SMALLEST + 2**30}", file])
            device = Path(run(["losetup", "--find", "--show", "--nooverlap", file]).strip())
            minor = os.minor(device.stat().st_rdev)
            rig.root(name, PLUG.format(loop=device.name, minor=minor, serial=SERIAL, file=file))
            assert rig.root(name, "find /dev -type b").split() == [str(device)]
        yield
    finally:
        # The kernel frees a device when its OSD has ended, and may then give it to another.
        for name, file in files.items():
            rig.lab.run_on(name, "find /dev -type b -delete")
            for used in run(["losetup", "-nO", "NAME", "--associated", file]).split():
                run(["losetup", "--detach", used])


@contextmanager
def running(platform: Platform) -> Iterator[Rook]:
    """A healthy Ceph. Each machine is a worker with one data disk."""
    rig = platform.rig
    # With data disks and a repository, the deploy takes Ceph's images from the bundle.
    added = {image(one.name).path: one.archive for one in NEEDS.require().images}
    bundle = bundles.with_files(Path(rig.changes["HOMELAB_BUNDLE"]), added)
    rig.changes["HOMELAB_BUNDLE"] = str(bundle)
    with disks(rig):
        rook = Rook.deployed(platform, starter.CEPH, SITE)
        for name in rig.nodes:
            rig.root(name, f"systemctl start lab-disk && test -b {LINKS}/{SERIAL}")
        rook.switch_on(NEEDS, FOR_CONTAINERS, SMALL)
        rook.wait_until_whole()
        yield rook


def assert_has(records: str, confirmed: list[Record]) -> None:
    """A volume's file has the confirmed records, and no number is missing or there twice."""
    rows = [line.split() for line in records.splitlines()]
    assert [int(number) for number, _ in rows] == list(range(1, len(rows) + 1))
    assert len({one.number for one in confirmed}) == len(confirmed) > 0
    assert [one for one in confirmed if [str(one.number), one.node] not in rows] == []


class Ceph(Storage):
    """Rook's Ceph, and the records that a pod writes to it."""

    MDS = 2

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
            return found != ([], ["active+clean"], 3, self.MDS) and found

        self.until(f"a healthy Ceph with three OSDs and {self.MDS} MDS", unmet)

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


class Rook(Ceph, OptionalFolder):
    def start_writer(self) -> None:
        self.apply(WRITER.replace("IMAGE", locked_image(self.rig.site, HEALTH).reference))
        self.next_record()

    def in_writer(self, script: str) -> str:
        return self.kubectl(f"-n records exec deployment/writer -- sh -ec '{script}'")

    def assert_has(self, confirmed: list[Record]) -> None:
        assert_has(self.in_writer("cat /data/records"), confirmed)
