"""Errors in the disks for Ceph."""

from __future__ import annotations

from homelab.site import Platform
from tests.unit.site.cases.case import M0, Case

DISKS = f"{M0}.data_disks"
ARGO_CD = {"platform": Platform()}

CASES: list[Case] = [
    *(
        ("data-disk-name", f"{DISKS}[0]", {DISKS: (name,), **ARGO_CD})
        for name in (
            "",
            "sdb",
            "SDB1",
            "nvme0n1p1",
            "ata-Samsung_SSD_S3Z9",
            "/dev/sdb",
            "nvme0n1",
            "pci-0000:00:1f.2-ata-2",
            "S3*",
            'a", RUN+="b',
        )
    ),
    ("data-disk-twice", f"{DISKS}[1]", {DISKS: ("S3Z9 NB0K", "s3z9_nb0k"), **ARGO_CD}),
    ("data-disk-twice", f"{DISKS}[0]", {DISKS: ("S3Z9",), f"{M0}.disk": "s3z9", **ARGO_CD}),
    ("data-disk-role", DISKS, {DISKS: ("S3Z9",), f"{M0}.roles": ("control_plane",), **ARGO_CD}),
]
