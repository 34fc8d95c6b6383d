"""Severity, reason and fix for each of this subject's findings."""

from __future__ import annotations

from homelab.drift.rule import C, H, I, Kind, M, Rule
from homelab.paths import CEPH_COMMAND, CEPH_NAMESPACE

LAYERS = {
    "ceph": Kind("host", M, "without these files, Rook gets other disks than declared, and the "
                 "cluster does not come back from `homelab off`"),
}  # fmt: skip

_DETAIL = f"{CEPH_COMMAND} health detail, which shows the cause"
RULES = {
    "ceph.missing": Rule("add-ons", M, "no PVC of a Ceph StorageClass gets a volume",
                         "switch Ceph on in Git: docs/applications/storage.md"),
    "ceph.error": Rule("add-ons", C, "data in Ceph is damaged or can't be written", _DETAIL),
    "ceph.warning": Rule("add-ons", H, "Ceph may not survive the loss of another machine", _DETAIL),
    "ceph.disk": Rule("add-ons", H, "a data disk is dead, or Rook has not taken it",
                      f"kubectl -n {CEPH_NAMESPACE} get pods -o wide --field-selector "
                      "spec.nodeName={machine}, and read their logs: docs/applications/storage.md"),
    "ceph.other-disk": Rule("add-ons", M, "Ceph has data on a disk that is not declared",
                            "add it to data_disks of {machine}, or take it out: "
                            "docs/applications/storage.md"),
    "ceph.copies": Rule("add-ons", C, "the loss of one machine can lose data of this pool",
                        "give the pool three copies and the failure domain host in Git"),
    "ceph.no-backup": Rule("add-ons", M, "copies do not help against a deletion, a fire or a fault "
                           "of Ceph", "back that data up yourself (docs/applications/storage.md), "
                                      "and accept this"),
    "storage.two-defaults": Rule("add-ons", I, "new PVCs get the newest default StorageClass",
                                 "set the annotation storageclass.kubernetes.io/is-default-class "
                                 "to false on all but one, in Git or in the chart's values "
                                 "(Longhorn: persistence.defaultClass)"),
}  # fmt: skip
