"""Which claim has its data in which folder of which machine, from the objects of the API."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from deploys.backup.programs import ceph_files, ceph_images
from deploys.backup.volumes.names import VOLUMES
from homelab.site import derived
from homelab.site.model import Site

CLASS = "local-path"  # the StorageClass of platform/storage
FOLDER = "pvc-[a-z0-9-]+_[a-z0-9-]+_[a-z0-9.-]+"  # VOLUME_NAMESPACE_CLAIM; also for grep -E


@dataclass(frozen=True)
class Volume:
    """A claim, and the machines that have or had its folder."""

    namespace: str
    name: str
    folder: str
    home: str  # "" if a run was killed while it moved the volume
    machine: str  # home, or the one that gets the volume if the cluster no longer has that machine
    claim: Mapping[str, Any]  # the PersistentVolumeClaim
    policy: str = "Delete"

    @property
    def lost(self) -> bool:
        return self.machine != self.home

    @property
    def in_ceph(self) -> bool:
        """Then its machine is the one that backs it up."""
        return self.folder.startswith(ceph_files.PREFIX)

    def __str__(self) -> str:
        return f"{self.namespace}/{self.name}"


def find_volumes(site: Site, items: Sequence[Mapping[str, Any]]) -> list[Volume]:
    """The volumes on the machines' disks, from the claims and volumes of the API.

    A lost volume gets the machine that has the fewest.
    """
    ours = [item for item in items if item["spec"].get("storageClassName") == CLASS]
    specs = {i["metadata"]["name"]: i["spec"] for i in ours if i["kind"] == "PersistentVolume"}
    homes = [m.name for m in derived.with_role(site, "worker") or derived.control_planes(site)]
    load = Counter(map(_node, specs.values()))
    found = []
    for claim in ours:
        if claim["kind"] != "PersistentVolumeClaim" or not _owns_its_volume(claim, items):
            continue
        namespace, name = claim["metadata"]["namespace"], claim["metadata"]["name"]
        volume = claim["spec"]["volumeName"]
        spec = specs.get(volume, {})
        source = spec.get("hostPath") or spec.get("local") or {}
        folder = source.get("path", f"{volume}_{namespace}_{name}").removeprefix(f"{VOLUMES}/")
        if not re.fullmatch(FOLDER, folder):  # made by hand, somewhere else
            continue
        machine = home = _node(spec)
        if home not in {node.name for node in derived.nodes(site)}:
            machine = min(homes, key=lambda one: load[one])
            load[machine] += 1
        policy = spec.get("persistentVolumeReclaimPolicy", "Delete")
        found.append(Volume(namespace, name, folder, home, machine, claim, policy))
    return found


def claimed_on(site: Site, machine: str, items: Sequence[Mapping[str, Any]]) -> set[str]:
    """The folders on this machine that are a volume, also of a class that somebody has made."""
    found = {one.folder for one in find_volumes(site, items) if one.home in ("", machine)}
    for item in (one for one in items if one["kind"] == "PersistentVolume"):
        spec, phase = item["spec"], item.get("status", {}).get("phase")
        path = (spec.get("hostPath") or spec.get("local") or {}).get("path", "")
        if phase not in ("Released", "Failed") and _node(spec) in ("", machine):
            found.add(path.removeprefix(f"{VOLUMES}/").partition("/")[0])
    return found - {""}


def find_in_ceph(machine: str, items: Sequence[Mapping[str, Any]]) -> list[Volume]:
    """The volumes in Ceph, which ``machine`` backs up."""
    claims = {i["metadata"]["uid"]: i for i in items if i["kind"] == "PersistentVolumeClaim"}
    saved: list[ceph_files.Subvolume | ceph_images.Image] = [*ceph_files.subvolumes(items)]
    saved += ceph_images.images(items)
    return [
        Volume(one.claim["namespace"], one.claim["name"], one.folder, machine, machine, claim)
        for one in saved
        if (claim := claims.get(one.claim.get("uid")))
    ]


def _owns_its_volume(claim: Mapping[str, Any], items: Sequence[Mapping[str, Any]]) -> bool:
    """Whoever may make a claim can write any text into ``volumeName``, also a path or the volume of
    another claim. Only the cluster sets a claim's UID, and the claim that a volume is bound to."""
    name, uid = claim["spec"].get("volumeName"), claim["metadata"]["uid"]
    return name == f"pvc-{uid}" or any(
        (item["metadata"]["name"], item["spec"].get("claimRef", {}).get("uid")) == (name, uid)
        for item in items
        if item["kind"] == "PersistentVolume"
    )


def _node(spec: Mapping[str, Any]) -> str:
    terms = spec.get("nodeAffinity", {}).get("required", {}).get("nodeSelectorTerms", ())
    rules = [rule for term in terms for rule in term.get("matchExpressions", ())]
    return next((str(name) for rule in rules for name in rule.get("values", ())), "")


def persistent_volume(volume: Volume) -> dict[str, Any]:
    """The volume as local-path-provisioner makes it, on its new machine.

    Its claim stays as it is: it is bound to the volume's name.
    """
    claim, spec = volume.claim["metadata"], volume.claim["spec"]
    term = {
        "matchExpressions": [
            {"key": "kubernetes.io/hostname", "operator": "In", "values": [volume.machine]}
        ]
    }
    return {
        "apiVersion": "v1",
        "kind": "PersistentVolume",
        "metadata": {
            "name": spec["volumeName"],
            "annotations": {
                "local.path.provisioner/selected-node": volume.machine,
                "pv.kubernetes.io/provisioned-by": "rancher.io/local-path",
            },
        },
        "spec": {
            "accessModes": spec["accessModes"],
            "capacity": {"storage": spec["resources"]["requests"]["storage"]},
            "claimRef": {
                "apiVersion": "v1",
                "kind": "PersistentVolumeClaim",
                **{key: claim[key] for key in ("namespace", "name", "uid")},
            },
            "hostPath": {"path": f"{VOLUMES}/{volume.folder}", "type": "DirectoryOrCreate"},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [term]}},
            "persistentVolumeReclaimPolicy": volume.policy,
            "storageClassName": CLASS,
            "volumeMode": "Filesystem",
        },
    }
