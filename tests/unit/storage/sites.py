"""A site with Ceph."""

from deploys.preflight.view import View
from facts.preflight.survey import parse
from homelab.site import Platform
from tests.unit.documents.document_sites import lab
from tests.unit.preflight.surveys import bare


def with_ceph(disks=("S3Z9 NB0K",)):
    """The lab, with three workers that have these data disks."""
    *planes, worker = lab().machines
    workers = [
        worker.replace(name=f"w{n}", address=f"192.168.0.2{n}", data_disks=disks) for n in (1, 2, 3)
    ]
    return lab(machines=(*planes, *workers), platform=Platform())


def view_of(site):
    """Of its last machine, before the first deploy."""
    machine = site.machines[-1]
    return View(site, machine, parse(bare(site, machine)), {})


def ceph_volume(number=1, phase="Bound", **attributes):
    """The PersistentVolume of photos/data in CephFS."""
    own = {"fsName": "files", "subvolumePath": f"/volumes/csi/csi-vol-{number}/inner"}
    csi = {"driver": "rook-ceph.cephfs.csi.ceph.com", "volumeAttributes": own | attributes}
    return {
        "kind": "PersistentVolume",
        "metadata": {"name": f"pvc-{number}", "creationTimestamp": "2020-01-01T00:00:00Z"},
        "spec": {"csi": csi, "claimRef": {"namespace": "photos", "name": "data", "uid": "1"}},
        "status": {"phase": phase},
    }


def block_volume(name):
    """The PersistentVolume of disks/NAME, whose image is block/NAME."""
    volume, about = ceph_volume(name), {"pool": "block", "imageName": name}
    volume["spec"] = {
        "csi": {"driver": "rook-ceph.rbd.csi.ceph.com", "volumeAttributes": about},
        "claimRef": {"namespace": "disks", "name": name, "uid": name},
    }
    return volume
