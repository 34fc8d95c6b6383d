"""When the backups and their drills run, for how long, and how old their last success may be."""

from __future__ import annotations

from datetime import timedelta

from deploys.backup.documents import VOLUMES_FOLDER, command, saves_ceph
from homelab.documents import job
from homelab.documents.document import Layer
from homelab.documents.job import Job
from homelab.site import derived
from homelab.site.model import Machine, Site

DAILY, WEEKLY = timedelta(hours=36), timedelta(days=8)
ON_NODE = "ConditionPathExists=/etc/kubernetes/kubelet.conf"
WITHOUT_KEYS = f"""\
# A running pod can replace a folder by a link while restic reads it: hide the cluster's keys.
InaccessiblePaths=-/var/lib/etcd -/var/lib/kubelet
TemporaryFileSystem=/etc/kubernetes
BindPaths={VOLUMES_FOLDER}"""


def _at(calendar: str) -> str:
    """A run that was missed, because the machine was off or got updates, follows afterwards."""
    return f"OnCalendar={calendar}\nRandomizedDelaySec=30min\nPersistent=true"


BACKUP = Job(
    "homelab-backup",
    "Back up the cluster, on one control plane at a time",
    command("backup"),
    _at("00/6:00"),
    limit="3h",
    again="10min",
    oldest=DAILY,
    service_lines="Nice=10",
)
DRILL = Job(
    "homelab-drill",
    "Check the cluster's backups, and restore the newest one as a test",
    command("drill"),
    _at("Sun 12:00"),
    limit="2h",
    again="10min",
    oldest=WEEKLY,
    service_lines="Nice=10",
)
VOLUMES = Job(
    "homelab-volumes",
    "Back up the applications' volumes on this machine",
    command("volumes"),
    _at("03:00"),
    limit="12h",
    again="1h",  # each try stops the applications for some seconds
    oldest=DAILY,
    tries=2,
    shared=False,
    unit_lines=ON_NODE,
    # the applications also go on if the program was killed
    service_lines=f"Nice=10\nExecStopPost=-{command('volumes')} resume\n{WITHOUT_KEYS}",
)
VOLUMES_DRILL = Job(
    "homelab-volumes-drill",
    "Check the backups of volumes, and read one claim's as a test",
    f"{command('volumes')} drill",
    _at("Sun 13:00"),  # it locks the repository, so between two backups of the cluster
    limit="12h",
    again="1h",
    oldest=WEEKLY,
    tries=2,
    service_lines="Nice=10",
)
CEPH_VOLUMES = Job(
    "homelab-ceph-volumes",
    "Back up the applications' volumes in Ceph",
    command("ceph_volumes"),
    _at("03:00"),
    limit="12h",
    again="1h",
    oldest=DAILY,
    tries=2,
    service_lines="Nice=10",
)
OF_CLUSTER, OF_VOLUMES = (BACKUP, DRILL), (VOLUMES, VOLUMES_DRILL, CEPH_VOLUMES)


def jobs(site: Site, machine: Machine) -> tuple[Job, ...]:
    """Those that ``machine`` has."""
    if site.backup is None or machine not in derived.nodes(site):
        return ()
    planes = derived.control_planes(site)
    wanted = {
        **dict.fromkeys(OF_CLUSTER, machine in planes),
        VOLUMES: site.backup.volumes,
        VOLUMES_DRILL: site.backup.volumes and machine == planes[0],
        CEPH_VOLUMES: machine == saves_ceph(site),
    }
    return tuple(one for one in wanted if wanted[one])


def cluster(site: Site, machine: Machine) -> Layer:
    """The units of the cluster's backup."""
    return _layer(site, machine, "backup", OF_CLUSTER)


def volumes(site: Site, machine: Machine) -> Layer:
    """The units of the volumes' backup."""
    return _layer(site, machine, "volumes", OF_VOLUMES)


def _layer(site: Site, machine: Machine, name: str, known: tuple[Job, ...]) -> Layer:
    """A machine without these jobs keeps their credentials, which may be the last copy."""
    own = [one for one in known if one in jobs(site, machine)]
    others = [one for one in known if one not in own]
    return Layer(
        name,
        job.documents(site, own),
        activate=f"set -e\n{job.stop(others)}{job.start(own)}",
        absent=job.paths(others),
        units=job.timers(own),
    )
