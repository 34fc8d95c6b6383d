"""Severity, reason and fix for each of this subject's findings."""

from __future__ import annotations

from homelab.drift.rule import (
    C,
    H,
    I,
    Kind,
    L,
    Rule,
)

LAYERS = {
    "backup": Kind("backup", H, "without these files, the cluster is not backed up"),
    "backup-programs": Kind("backup", H, "these programs make, test and restore the backups"),
    "volumes": Kind("backup", H, "without these files, the applications' data is not backed up"),
}  # fmt: skip

RULES = {
    "backup.old": Rule("backup", H, "changes since the last backup are lost if the cluster is lost",
                       "find out why on the control planes: `journalctl -u homelab-backup`"),
    "backup.claim-old": Rule("backup", H, "newer data of this PVC is lost if its disk is lost",
                             "find out why on {machine}: `journalctl -u homelab-volumes`; then "
                             "`systemctl restart homelab-volumes`"),
    "backup.claim-empty": Rule("backup", C, "the application runs without the data that its backup "
                               "has", "run deploys/restore_volumes.py --data claim={subject}; "
                               "to go on without that data, run "
                               "`/usr/local/lib/homelab/volumes accept {subject}` on {machine}"),
    "backup.claim-uncovered": Rule("backup", I, "the backup leaves this PVC out",
                                   "back it up yourself and accept this; with volumes=True, the "
                                   "backup saves the StorageClasses local-path, ceph-files and "
                                   "ceph-block: "
                                   "docs/recover/volumes.md"),
    "backup.leftover": Rule("backup", L, "no PVC uses this folder, but it is saved every night",
                            "find out whether you need its data: "
                            "docs/recover/volumes.md#a-folder-without-a-volume"),
}  # fmt: skip
