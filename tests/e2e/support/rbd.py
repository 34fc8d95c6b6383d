"""RBD images in Rook's Ceph, without Argo CD and without ceph-csi.

The writers open their image themselves, as the user that Rook makes for ceph-csi's node plugin.
"""

import re
import shutil

import yaml

from homelab.artefacts import starter
from homelab.artefacts.images import HEALTH, locked_image
from homelab.paths import CEPH_TOOLBOX
from tests.e2e.support import given
from tests.e2e.support.rook import FOR_CONTAINERS, SMALL, Ceph, Record

CEPH, ROOK = (
    next(one for one in starter.images_of_ceph() if name in one)
    for name in ("/ceph/ceph:", "/rook/ceph:")
)
NEEDS = given.Needs(images=(CEPH, ROOK), folders=(starter.CEPH,))
ONLY_BLOCK = """
- target: {kind: CephFilesystem.*|CephObjectStore}
  patch: |
    apiVersion: v1
    kind: Any
    metadata: {name: any}
    $patch: delete
- target: {kind: Deployment, name: ceph-csi-controller-manager}
  patch: "- {op: replace, path: /spec/replicas, value: 0}"
- patch: |
    apiVersion: ceph.rook.io/v1
    kind: CephCluster
    metadata: {name: rook-ceph, namespace: rook-ceph}
    spec:
      mgr: {count: 1}
      placement:
        all:
          nodeAffinity:  # not on the VMs
            requiredDuringSchedulingIgnoredDuringExecution:
              nodeSelectorTerms:
                - matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: NODES}]
"""
WRITER = """
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: NAME, namespace: rook-ceph}
spec:
  selector: {matchLabels: {app: NAME}}
  template:
    metadata: {labels: {app: NAME}}
    spec:
      hostNetwork: true
      terminationGracePeriodSeconds: 2
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: NODES}]
      containers:
        - name: writer
          securityContext: {privileged: true}
          env:
            - {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: MONS, valueFrom: {secretKeyRef: {name: rook-ceph-config, key: mon_host}}}
            - {name: USER, valueFrom: {secretKeyRef: {name: rook-csi-rbd-node, key: userID}}}
            - {name: KEY, valueFrom: {secretKeyRef: {name: rook-csi-rbd-node, key: userKey}}}
          volumeMounts: [{name: own, mountPath: /own}]
      volumes: [{name: own, hostPath: {path: OWN, type: DirectoryOrCreate}}]
"""
# The containers' kernel has no RBD. A record is confirmed only after its flush.
BY_LIBRARY = """
import os, time, rados, rbd
node, settings = os.environ["NODE"], {"mon_host": os.environ["MONS"], "key": os.environ["KEY"]}
with rados.Rados(rados_id=os.environ["USER"], conf=settings) as ceph:
    image = rbd.Image(ceph.open_ioctx("block"), "plain")
    text = image.read(0, image.size()).rstrip(b"\\0")
    end, number = len(text), text.count(b"\\n")
    while not time.sleep(0.5):
        number += 1
        end += image.write(f"{number} {node}\\n".encode(), end)
        image.flush()
        with open("/own/confirmed", "a") as file:
            print(number, node, int(time.time()), file=file)
"""
# It confirms on the serial port, which outlasts a cut cable and a power cut.
# https://docs.kernel.org/admin-guide/abi-testing.html#abi-sys-bus-rbd-add-single-major
BY_KERNEL = """
mons=`echo "$MONS" | grep -o '[0-9.]*:6789' | xargs | tr ' ' ,`
echo "$mons name=$USER,secret=$KEY block ext4 -" >/sys/bus/rbd/add_single_major
mkdir /data
mount -t ext4 /own/rbd`ls /sys/bus/rbd/devices | tail -n 1` /data
: >>/data/records
number=`wc -l </data/records`
while sleep 1; do
  number=`expr $number + 1`
  echo "$number $NODE" >>/data/records && sync /data/records || break
  echo "confirmed $number $NODE `date +%s`." >/own/ttyS0
done
echo "refused on $NODE" >/own/ttyS0
sleep 9999
"""


class Block(Ceph):
    MDS = 0

    def install(self):
        """As docs/applications/storage.md says for a cluster without Argo CD."""
        rig = self.rig
        NEEDS.load(rig.lab)
        copy = NEEDS.copy_starter(rig.folder / "starter") / starter.CEPH
        settings = yaml.safe_load((copy / "kustomization.yaml").read_text())
        settings["patches"] += [{"patch": one} for one in FOR_CONTAINERS.split("\n---\n")]
        settings["patches"] += yaml.safe_load(ONLY_BLOCK.replace("NODES", str([*rig.nodes])))
        settings["resources"].append("lab.yaml")
        (copy / "lab.yaml").write_text(SMALL)
        (copy / "kustomization.yaml").write_text(yaml.safe_dump(settings))
        shutil.copytree(copy, self._path(rig.control_planes[0], "/root/ceph"), dirs_exist_ok=True)
        self.kubectl("apply --server-side -k /root/ceph || :")
        self.kubectl("apply --server-side -k /root/ceph")
        self.until("the pool", lambda: "block" not in self.ceph("osd pool ls"))
        self.wait_until_whole()

    def in_toolbox(self, script):
        return self.kubectl(f"-n rook-ceph exec deployment/{CEPH_TOOLBOX} -- bash -ec '{script}'")

    def add_image(self, name, fill):
        """With the features of the class ceph-block. ``fill`` is shell that makes /tmp/image."""
        features = self.kubectl("get sc ceph-block -o jsonpath={.parameters.imageFeatures}")
        add = f"rbd import --no-progress --image-feature={features} /tmp/image block/{name}"
        self.in_toolbox(f"rm -f /tmp/image; {fill}; {add}")

    def start_writer(self, name, nodes, image, command, own):
        text = WRITER.replace("NAME", name).replace("NODES", str([*nodes])).replace("OWN", own)
        writer = yaml.safe_load(text)
        writer["spec"]["template"]["spec"]["containers"][0] |= {"image": image, "command": command}
        self.apply(yaml.safe_dump(writer))
        self.next_record()

    def write_by_library(self):
        self.add_image("plain", "truncate --size=1M /tmp/image")
        command = ["python3", "-c", BY_LIBRARY]
        self.start_writer("library", self.rig.nodes, CEPH, command, "/var/tmp/records")

    def records(self):
        return self.in_toolbox('rbd export --no-progress block/plain - | tr -d "\\0"')


class Mounted(Block):
    """The writer is on one of the VMs, whose kernel maps the image and mounts its ext4."""

    def write_by_kernel(self, guests):
        self.add_image("ext4", "truncate --size=64M /tmp/image; mkfs.ext4 -q /tmp/image")
        image = locked_image(self.rig.site, HEALTH).reference
        self.start_writer("kernel", guests, image, ["sh", "-ec", BY_KERNEL], "/dev")

    def consoles(self):
        return "".join(one.read_text(errors="replace") for one in self.rig.folder.glob("*.console"))

    def confirmed(self, without=""):
        rows = re.findall(r"confirmed (\d+) (\w+) (\d+)\.", self.consoles())
        return sorted(Record(int(at), int(n), node) for n, node, at in rows if node != without)

    def records(self):
        return self.kubectl("-n rook-ceph exec kernel-0 -- cat /data/records")
