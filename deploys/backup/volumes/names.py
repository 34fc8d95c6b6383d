"""Names and paths of the volumes' backup on a machine."""

from __future__ import annotations

from deploys.backup.programs.ceph_files import COMMAND, PREFIX
from homelab import paths
from homelab.documents import job

NAME = "homelab-volumes"
FOLDER = "/etc/kubernetes/homelab/volumes"
COMMANDS = paths.COMMANDS
RESTIC = f"{COMMANDS}/restic-volumes"  # restic with this repository and its password
PROGRAM = f"{COMMANDS}/volumes"
VOLUMES = "/var/lib/local-path"  # of the StorageClass in platform/storage
UNITS = job.UNITS
TIMER = f"{NAME}.timer"


def program_for(folder: str) -> str:
    """The command that plans, restores, keeps and accepts this volume."""
    return f"{COMMANDS}/{COMMAND}" if folder.startswith(PREFIX) else PROGRAM
