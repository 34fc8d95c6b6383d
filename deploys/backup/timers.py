"""When the backups and their drills run, for how long, and how old their last success may be."""

from __future__ import annotations

from datetime import timedelta

from homelab.documents.job import Job
from homelab.site import derived
from homelab.site.model import Machine, Site

PROGRAMS = "/usr/local/lib/homelab"
DAILY, WEEKLY = timedelta(hours=36), timedelta(days=8)
ON_NODE = "ConditionPathExists=/etc/kubernetes/kubelet.conf"
WITHOUT_KEYS = """\
# A running pod can replace a folder by a link while restic reads it: hide the cluster's keys.
InaccessiblePaths=-/var/lib/etcd -/var/lib/kubelet
TemporaryFileSystem=/etc/kubernetes
BindPaths=/etc/kubernetes/homelab/volumes"""


def _at(calendar: str) -> str:
    """A run that was missed, because the machine was off or got updates, follows afterwards."""
    return f"OnCalendar={calendar}\nRandomizedDelaySec=30min\nPersistent=true"


BACKUP = Job(
    "homelab-backup",
    "Back up the cluster, on one control plane at a time",
    f"{PROGRAMS}/backup",
    _at("00/6:00"),
    limit="3h",
    again="10min",
    oldest=DAILY,
    service_lines="Nice=10",
)
DRILL = Job(
    "homelab-drill",
    "Check the cluster's backups, and restore the newest one as a test",
    f"{PROGRAMS}/drill",
    _at("Sun 12:00"),
    limit="2h",
    again="10min",
    oldest=WEEKLY,
    service_lines="Nice=10",
)
VOLUMES = Job(
    "homelab-volumes",
    "Back up the applications' volumes on this machine",
    f"{PROGRAMS}/volumes",
    _at("03:00"),
    limit="12h",
    again="1h",  # each try stops the applications for some seconds
    oldest=DAILY,
    tries=2,
    shared=False,
    unit_lines=ON_NODE,
    # the applications also go on if the program was killed
    service_lines=f"Nice=10\nExecStopPost=-{PROGRAMS}/volumes resume\n{WITHOUT_KEYS}",
)
VOLUMES_DRILL = Job(
    "homelab-volumes-drill",
    "Check the backups of volumes, and read this machine's as a test",
    f"{PROGRAMS}/volumes drill",
    _at("Sun 14:00"),
    limit="12h",
    again="1h",
    oldest=WEEKLY,
    tries=2,
    shared=False,
    unit_lines=ON_NODE,
    service_lines=f"Nice=10\n{WITHOUT_KEYS}",
)
OF_CLUSTER, OF_VOLUMES = (BACKUP, DRILL), (VOLUMES, VOLUMES_DRILL)
ALL = (*OF_CLUSTER, *OF_VOLUMES)


def jobs(site: Site, machine: Machine) -> tuple[Job, ...]:
    """Those that ``machine`` has."""
    if site.backup is None or machine not in derived.nodes(site):
        return ()
    return (
        *(OF_CLUSTER if machine in derived.control_planes(site) else ()),
        *(OF_VOLUMES if site.backup.volumes else ()),
    )
