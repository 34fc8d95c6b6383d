"""The deploy's part: no application starts on a volume whose data is missing.

A cordon would not do: DaemonSets and pods that have their node already ignore it. So each missing
folder is blocked on the machine itself, before its kubelet joins
(deploys/backup/volumes/volumes_block.sh).
"""

from __future__ import annotations

from collections.abc import Sequence

from pyinfra import host, logger
from pyinfra.api.exceptions import DeployError

from deploys.backup import restore
from deploys.backup.volumes import operations as steps
from deploys.backup.volumes import reading
from deploys.backup.volumes.claims import FOLDER, Volume
from deploys.backup.volumes.names import VOLUMES
from deploys.health.operations.nodes import read_nodes
from homelab.site import derived
from homelab.site.model import Machine
from operations.run import Run

NAME_MAX = 255


def check(run: Run, machine: Machine) -> None:
    """While planning: see :func:`refuse_dropped`."""
    if machine != run.anchor or run.founding:
        return
    nodes, declared = read_nodes().nodes, {one.name for one in derived.nodes(run.site)}
    if nodes is not None and all(node.name in declared for node in nodes):
        return
    try:
        volumes = reading.volumes(run.site, machine.name)
    except DeployError as error:  # this deploy may be the one that repairs the API
        logger.warning(f"{error}. The volumes are checked at the end")
        return
    refuse_dropped(run, volumes)


def refuse_dropped(
    run: Run, volumes: Sequence[Volume], outcome: str = "Nothing was changed"
) -> None:
    """DeployError if a node with volumes was deleted from the inventory without a reset."""
    allowed = str(host.data.get("without_backup", "")).split(",")
    gone = {volume.home for volume in volumes if volume.lost} - {"", *allowed}
    if not gone:
        return
    nodes = reading.ask(run.anchor.name, "list the nodes", f"{reading.GET} nodes -o name").split()
    if dropped := sorted(name for name in gone if f"node/{name}" in nodes):
        own = ", ".join(str(volume) for volume in volumes if volume.home in dropped)
        raise DeployError(
            f"{', '.join(dropped)}: not in the inventory, but still in the cluster, with the "
            f"volumes {own}. {outcome}. Declare the machine again and take it out, which "
            f"backs them up: {reading.command('reset', machine=dropped[0])}\n"
            f"Or, if their newest data may be lost, add: --data without_backup={','.join(dropped)}"
        )


def block(run: Run, machine: Machine) -> None:
    """Before the machine joins."""
    if machine not in run.unfinished(derived.nodes(run.site)):
        return
    if run.snapshot or not run.founding:
        steps.block_missing(
            name="Volumes: no pod starts on a missing one",
            folders=lambda: _in_backup(run) if run.snapshot else _own(run, machine),
        )


def finish(run: Run, machine: Machine) -> None:
    """When the cluster runs: say which volumes are missing, and how to get them back."""
    if run.snapshot and machine in derived.nodes(run.site):
        steps.block_missing(
            name="Volumes: each machine waits only for its own", folders=lambda: _own(run, machine)
        )
    if machine == run.anchor and (run.snapshot or not run.founding):
        steps.call(name="Summary: missing volumes", function=lambda: _report(run))


def _own(run: Run, machine: Machine) -> list[str]:
    volumes = reading.volumes(run.site, run.anchor.name)
    return [volume.folder for volume in volumes if volume.home == machine.name]


def _in_backup(run: Run) -> list[str]:
    """The folders of all machines, and maybe more. The API can't be asked: kubelets get their pods
    as soon as it answers. etcd stores the paths as plain text."""
    grep = f"LC_ALL=C grep -aoE '{VOLUMES}/{FOLDER}' {restore.FOLDER}/etcd.db || [ $? = 1 ]"
    paths = reading.ask(run.anchor.name, "find the volumes in the backup", grep).split()
    return sorted({path.rpartition("/")[2][:NAME_MAX] for path in paths})


def _report(run: Run) -> None:
    volumes = reading.volumes(run.site, run.anchor.name)
    if not run.snapshot:  # :func:`check` may have found no API
        refuse_dropped(run, volumes, "Their data was not touched")
    missing = reading.missing(volumes)
    for volume in missing:
        logger.warning(f"{volume}: its data on {volume.home} is missing; its pods wait")
    if missing:
        command = reading.command("restore_volumes", only="missing")
        logger.warning(f"Restore the data: {command}")
        logger.warning(f"Or start without it: {command} --data start=empty")
