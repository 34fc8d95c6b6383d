"""Which PVCs the backup leaves out, by the rules of the programs that make it."""

from __future__ import annotations

import posixpath
from collections.abc import Mapping
from typing import Any

from deploys.backup.documents import saves_ceph
from deploys.backup.programs import ceph_files, ceph_images
from deploys.backup.programs.volume_records import FOLDER
from deploys.backup.volumes.names import VOLUMES
from homelab.site.model import Site

OWN = f"{ceph_files.NAMESPACE}/{ceph_files.NAME}"  # exists while CephFS is backed up


def uncovered(site: Site, volumes: Mapping[str, Mapping[str, Any]]) -> list[str]:
    """Return the PVCs that a declared backup does not save. ``volumes``: each PVC's volume."""
    if site.backup is None:
        return []
    saved = {
        claim
        for claim, volume in volumes.items()
        if (site.backup.volumes and _is_in_saved_folder(volume["spec"]))
        or (saves_ceph(site) and (ceph_files.subvolumes([volume]) or ceph_images.is_saved(volume)))
    }
    return sorted(volumes.keys() - saved - {OWN})


def _is_in_saved_folder(spec: Mapping[str, Any]) -> bool:
    """Each node saves its folders in VOLUMES, whatever their StorageClass is."""
    path = posixpath.normpath((spec.get("hostPath") or spec.get("local") or {}).get("path", ""))
    folder = path.removeprefix(f"{VOLUMES}/").partition("/")[0]
    return path.startswith(f"{VOLUMES}/") and FOLDER.fullmatch(folder) is not None
