"""Reach the volumes of CephFS from a control plane.

Ceph's own CSI driver mounts them for an idle pod, so the machine needs no client and no key.
"""

from __future__ import annotations

import ctypes
import json
import os
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from . import Failure
from .plane import explained, run
from .settings import Settings

COMMAND = "ceph-volumes"
NAMESPACE = "rook-ceph"  # as in homelab.paths, which a machine does not have
DRIVER = f"{NAMESPACE}.cephfs.csi.ceph.com"
NAME = "homelab-backup"  # of the pod, its claim and volume, and of each snapshot in Ceph
SNAPSHOT = re.compile(rf"{NAME}-[0-9a-f]{{8}}")  # a person's may begin with NAME too
PREFIX = "ceph-"  # of the folder in restic's snapshot; those of local-path begin with "pvc-"
PATH = re.compile(r"/volumes/(\w[\w.-]*)/(\w[\w.-]*)/(\w[\w-]*)")
FOR_MOUNT = ("clusterID", "fsName", "mounter", "kernelMountOptions", "fuseMountOptions")
ANSWER_S, MOUNT_S = 120, 300
CLONE_NEWNS = 0x20000
ELSEWHERE = "restore into a new claim, with --source"
UNSAVED = f"nothing was changed, because the present data can't be saved; you can {ELSEWHERE}"
NOT_MOUNTED = (
    "Ceph was not mounted. Its driver runs on a control plane only with the starter's "
    f"ceph/drivers.yaml; see `kubectl -n {NAMESPACE} get events`"
)


@dataclass(frozen=True)
class Subvolume:
    """The data of a claim is in /volumes/GROUP/NAME/INNER. Its pods see nothing above that."""

    volume: Mapping[str, Any]  # the PersistentVolume, which the owner of a claim can't write
    group: str
    name: str
    inner: str

    @property
    def claim(self) -> Mapping[str, str]:
        return dict(self.volume["spec"]["claimRef"])

    @property
    def attributes(self) -> Mapping[str, str]:
        return dict(self.volume["spec"]["csi"]["volumeAttributes"])

    @property
    def folder(self) -> str:
        own = self.volume["metadata"]["name"]
        return f"{PREFIX}{own}_{self.claim['namespace']}_{self.claim['name']}"


def subvolumes(items: Sequence[Mapping[str, Any]]) -> list[Subvolume]:
    """Those that the driver has made and that have a claim, among objects of the API."""
    return [one for one in provisioned(items) if one.volume["status"].get("phase") == "Bound"]


def provisioned(items: Sequence[Mapping[str, Any]]) -> list[Subvolume]:
    """Return all subvolumes that the driver has made, also those without a claim."""
    found = []
    for item in items:
        csi = item["spec"].get("csi", {})
        about = csi.get("volumeAttributes", {})
        is_own = csi.get("driver") == DRIVER and about.get("staticVolume") != "true"
        path = PATH.fullmatch(about.get("subvolumePath", ""))
        if is_own and path:
            found.append(Subvolume(item, *path.groups()))
    return found


def kubectl(settings: Settings, *words: str, stdin: str = "") -> str:
    with explained(f"kubectl {words[0]}"):
        return run("timeout", str(2 * MOUNT_S), *settings.kubectl, *words, stdin=stdin)


def listed(settings: Settings) -> list[Subvolume]:
    return subvolumes(persistent_volumes(settings))


def persistent_volumes(settings: Settings) -> list[Any]:
    return _get(settings, "persistentvolumes")


def _get(settings: Settings, kind: str) -> list[Any]:
    return list(json.loads(kubectl(settings, "get", kind, "--all-namespaces", "-ojson"))["items"])


def ask(settings: Settings, verb: str, one: Subvolume, *more: str) -> str:
    """https://docs.ceph.com/en/latest/cephfs/fs-volumes/"""
    words = ("fs", "subvolume", *verb.split(), one.attributes["fsName"], one.name, *more)
    with explained(f"ceph {' '.join(words)}"):
        return run("timeout", str(ANSWER_S), *settings.ceph, *words, f"--group_name={one.group}")


def users(settings: Settings, one: Subvolume) -> list[str]:
    """The pods that have its data or wait for it, on any machine; also by a static volume."""
    own, claims = Path(one.attributes["subvolumePath"]), set()
    for spec in (item["spec"] for item in _get(settings, "persistentvolumes")):
        about = spec.get("csi", {}).get("volumeAttributes", {})
        path, claim = about.get("rootPath", about.get("subvolumePath")), spec.get("claimRef")
        if path and claim and (own.is_relative_to(path) or own in Path(path).parents):
            claims.add((claim["namespace"], claim["name"]))
    return pods_with(settings, claims - {(NAMESPACE, NAME)})


def pods_with(settings: Settings, claims: Collection[tuple[str, str]]) -> list[str]:
    """Return the pods that have not ended, and name one of these namespaces and claims."""
    return [
        "{namespace}/{name}".format_map(pod["metadata"])
        for pod in _get(settings, "pods")
        if pod["status"].get("phase") not in ("Failed", "Succeeded")
        for volume in pod["spec"].get("volumes", ())
        if (pod["metadata"]["namespace"], _claim_of(pod["metadata"]["name"], volume)) in claims
    ]


def _claim_of(pod: str, volume: Mapping[str, Any]) -> str:
    if "ephemeral" in volume:
        return f"{pod}-{volume['name']}"
    return str(volume.get("persistentVolumeClaim", {}).get("claimName", ""))


@contextmanager
def mounted(settings: Settings, like: Subvolume) -> Iterator[Path]:
    """The folder /volumes of the file system that has this subvolume."""
    release(settings)
    try:
        uid = _start_pod(settings, like)
        wait = ("--for=condition=Ready", f"--timeout={MOUNT_S}s", f"pod/{NAME}")
        with explained(NOT_MOUNTED):
            kubectl(settings, "wait", f"--namespace={NAMESPACE}", *wait)
        yield Path(f"/var/lib/kubelet/pods/{uid}/volumes/kubernetes.io~csi/{NAME}/mount")
    finally:
        release(settings)


def release(settings: Settings) -> None:
    """Delete the pod and what it has, also those of a killed run."""
    options = (f"--namespace={NAMESPACE}", "--ignore-not-found", f"--timeout={ANSWER_S}s")
    kubectl(settings, "delete", *options, "pod,persistentvolumeclaim,persistentvolume", NAME)


def _start_pod(settings: Settings, like: Subvolume) -> str:
    """Returns its UID. The driver neither makes nor deletes the data of a static volume."""
    place, size = {"name": NAME, "namespace": NAMESPACE}, {"storage": "1Gi"}

    def create(kind: str, spec: Mapping[str, object], **about: object) -> str:
        item = {"apiVersion": "v1", "kind": kind, "metadata": place | about, "spec": spec}
        words = ("create", "--filename=-", "-ojsonpath={.metadata.uid}")
        return kubectl(settings, *words, stdin=json.dumps(item))

    attributes = {key: value for key, value in like.attributes.items() if key in FOR_MOUNT}
    csi = {
        "driver": DRIVER,
        "volumeHandle": f"{NAME}-{os.urandom(4).hex()}",  # kubelet may still have the last one
        "volumeAttributes": attributes | {"staticVolume": "true", "rootPath": "/volumes"},
        "nodeStageSecretRef": like.volume["spec"]["csi"]["nodeStageSecretRef"],
    }
    both = {"accessModes": ["ReadWriteMany"], "storageClassName": ""}
    reserved = {"claimRef": place, "persistentVolumeReclaimPolicy": "Retain"}
    create("PersistentVolume", {**both, **reserved, "capacity": size, "csi": csi})
    kind = "PersistentVolumeClaim"
    uid = create(kind, {**both, "volumeName": NAME, "resources": {"requests": size}})
    mounts = [{"name": "all", "mountPath": "/volumes", "readOnly": True}]
    pod = {
        "nodeName": settings.machine,
        "automountServiceAccountToken": False,
        "tolerations": [{"operator": "Exists", "effect": "NoExecute"}],
        "containers": [{"name": "idle", "image": settings.idle_image, "volumeMounts": mounts}],
        "volumes": [{"name": "all", "persistentVolumeClaim": {"claimName": NAME}}],
    }
    # A pod without a controller would stop a drain.
    owner = {"apiVersion": "v1", "kind": kind, "name": NAME, "uid": uid, "controller": True}
    return create("Pod", pod, ownerReferences=[owner])


def own_mounts() -> None:
    """From now on, this process's mounts end with it. It still sees those that kubelet makes."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS):
        raise Failure(f"unshare: {os.strerror(ctypes.get_errno())}; run this as root")
    run("mount", "--make-rslave", "/")


@contextmanager
def shown(source: Path, target: Path) -> Iterator[None]:
    """``source`` at ``target``, where the kernel follows none of the links that a pod has made."""
    target.mkdir(exist_ok=True)
    run("mount", "-n", "--bind", "-o", "nodev,nosuid,nosymfollow", source, target)
    try:
        yield
    finally:
        run("umount", "-n", "--lazy", target)
        target.rmdir()


@contextmanager
def frozen(settings: Settings, one: Subvolume, base: Path, target: Path) -> Iterator[None]:
    """A new snapshot of Ceph at ``target``. ``base``: where the subvolume is mounted."""
    remove_snapshots(settings, one)
    name = f"{NAME}-{os.urandom(4).hex()}"  # a client may remember an old one of the same name
    ask(settings, "snapshot create", one, name)
    try:
        with shown(base / ".snap" / name / one.inner, target):
            yield
    finally:
        ask(settings, "snapshot rm", one, name)


def remove_snapshots(settings: Settings, one: Subvolume) -> None:
    """Remove the snapshots that killed runs have left."""
    for left in json.loads(ask(settings, "snapshot ls", one)):
        if SNAPSHOT.fullmatch(left["name"]):
            ask(settings, "snapshot rm", one, left["name"])
