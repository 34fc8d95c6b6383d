"""When the backups and their drill run, for how long, and how old their last success may be."""

from __future__ import annotations

from datetime import timedelta

from deploys.backup.documents import CLUSTER_FOLDER, VOLUMES_FOLDER, command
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
    "Check the repositories, and restore from them as a test",
    command("drill"),
    _at("Sun 12:00"),
    limit="12h",
    again="1h",
    oldest=WEEKLY,
    tries=2,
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
OF_CLUSTER, OF_VOLUMES = (BACKUP, DRILL), (VOLUMES,)
ALL = (*OF_CLUSTER, *OF_VOLUMES)


def jobs(site: Site, machine: Machine) -> tuple[Job, ...]:
    """Those that ``machine`` has."""
    if site.backup is None or machine not in derived.nodes(site):
        return ()
    return (
        *(OF_CLUSTER if machine in derived.control_planes(site) else ()),
        *(OF_VOLUMES if site.backup.volumes else ()),
    )


def cluster(site: Site, machine: Machine) -> Layer:
    """The units of the cluster's backup."""
    return _layer(site, machine, "backup", OF_CLUSTER, CLUSTER_FOLDER)


def volumes(site: Site, machine: Machine) -> Layer:
    """The units of the volumes' backup."""
    return _layer(site, machine, "volumes", OF_VOLUMES, VOLUMES_FOLDER)


def _layer(site: Site, machine: Machine, name: str, own: tuple[Job, ...], folder: str) -> Layer:
    """A machine without these jobs also loses the ``folder`` with their credentials."""
    if set(own).isdisjoint(jobs(site, machine)):
        return Layer(name, (), activate=job.stop(own), absent=(folder, *job.paths(own)))
    activate = f"set -e\n{job.start(own)}"
    return Layer(name, job.documents(site, own), activate=activate, units=job.timers(own))
