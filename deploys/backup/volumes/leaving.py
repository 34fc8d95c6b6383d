"""The reset's part: no machine leaves with volumes that have no backup."""

from __future__ import annotations

import re
import shlex
from collections.abc import Collection, Sequence
from datetime import UTC, datetime

from pyinfra import host, logger
from pyinfra.api.exceptions import DeployError

from deploys.backup import operations as restore
from deploys.backup import timers
from deploys.backup.documents import VOLUMES_FOLDER, command, settings
from deploys.backup.programs.restic import Snapshot
from deploys.backup.programs.volume_records import saved_as
from deploys.backup.programs.volume_snapshots import Copy, Wish, choose, copies
from deploys.backup.volumes import operations as steps
from deploys.backup.volumes import reading
from deploys.backup.volumes.claims import Volume
from deploys.backup.volumes.names import VOLUMES
from homelab.documents.job import UNITS
from homelab.site import derived
from homelab.site.model import Machine
from operations.run import Run

# The credentials do not show that the backup is on: they stay when it is disabled.
NIGHTLY = f"{UNITS}/{timers.VOLUMES.name}.timer"


def check_volumes(
    run: Run, leaving: Sequence[Machine], reachable: Collection[str], anchor: Machine | None
) -> frozenset[str]:
    """List the machines' volumes, and return the machines that will back theirs up.

    DeployError if a volume would have no backup, unless ``--data without_backup`` allows it.
    """
    allowed = str(host.data.get("without_backup")) == _target(run)
    to_save, unsaved = set(), []
    for machine in leaving:
        name = machine.name
        claims = [*map(saved_as, reading.folders(name))] if name in reachable else []
        for folder in _left_out(run, name) if name in reachable and not allowed else ():
            logger.warning(f"{name}: the backup LEAVES OUT {folder}")
        if derived.repository_on(
            run.site, machine, _aliases(run, name) if name in reachable else ()
        ):
            logger.warning(f"{name}: THE BACKUPS ARE ON THIS MACHINE; do not erase its disk")
            if claims and not allowed and len(leaving) == 1:
                raise DeployError(
                    f"{name}: {', '.join(claims)} would leave together with their backup. Move the "
                    f"repository to another machine, or add: --data without_backup={name}"
                )
        if claims and not allowed and _backs_up(name):
            to_save.add(name)
            logger.info(f"{name}: backs up its volumes first: {', '.join(claims)}")
        elif claims:
            logger.warning(
                f"{name}: these volumes stay in {VOLUMES}, with no new backup: {', '.join(claims)}"
            )
            unsaved += claims if run.phase(machine) != "none" else []  # or it has left already
        elif name not in reachable:
            try:
                unsaved += _list_dead(run, name, anchor or _any_plane(run, name, reachable))
            except DeployError as error:
                logger.warning(str(error))
                if anchor:  # a broken cluster can be deleted; the dead disk stays as it is
                    unsaved.append(f"whatever volumes {name} has")
    if unsaved and not allowed:
        raise DeployError(
            f"no backup of {', '.join(unsaved)}; nothing was changed. Deploy with "
            "backup=Backup(…, volumes=True) while all machines run: docs/recover/volumes.md. "
            f"Or, if this data may be lost, add: --data without_backup={_target(run)}"
        )
    return frozenset(to_save)


def _backs_up(machine: str) -> bool:
    """A reset by release 3d8a122b deletes the credentials, but leaves the timer."""
    return reading.has(machine, NIGHTLY) and reading.has(machine, VOLUMES_FOLDER)


def _aliases(run: Run, machine: str) -> list[str]:
    """The backup's servers that the machine resolves to one of its own addresses."""
    found = []
    for server in sorted({*map(derived.repository_server, derived.repositories(run.site))} - {""}):
        look = f"ip -o address show; echo ===; timeout 20 getent ahosts {shlex.quote(server)} || :"
        own, _, resolved = reading.ask(machine, f"look up {server}", look).partition("===")
        addresses = {line.split()[0] for line in resolved.splitlines() if line.strip()}
        if addresses & {*re.findall(r" inet6? ([^/ ]+)", own)} or any(
            address.startswith("127.") for address in addresses
        ):
            found.append(server)
    return found


def _target(run: Run) -> str:
    return run.site.name if host.data.get("cluster") else str(host.data.get("machine"))


def _any_plane(run: Run, dead: str, reachable: Collection[str]) -> Machine:
    if run.founding or run.anchor.name not in reachable:
        raise DeployError(f"{dead}: no control plane can list its volumes")
    return run.anchor


def _list_dead(run: Run, dead: str, anchor: Machine) -> list[str]:
    """List the newest backup of each volume of a dead machine; return those that have none."""
    volumes = [one for one in reading.volumes(run.site, anchor.name) if one.home == dead]
    snapshots: list[dict[str, object]] = []
    if volumes and reading.has(anchor.name, NIGHTLY):
        # plain restic: no deploy can bring newer programs while a machine is dead
        words = f"{command('restic_volumes')} --no-lock snapshots --json"
        snapshots = reading.ask_json(anchor.name, "list the volumes' backups", words) or []
    saved = copies(map(Snapshot.parse, snapshots), settings(run.site, anchor))
    unsaved = []
    for volume in volumes:
        if copy := last_backup(saved, volume):
            logger.warning(f"{dead}: {volume} has only its backup of {reading.age(copy.time)}")
        else:
            logger.warning(f"{dead}: {volume} has no backup that is surely of its data there")
            unsaved.append(str(volume))
    return unsaved


def last_backup(saved: Sequence[Copy], volume: Volume) -> Copy | None:
    """The snapshot that a restore would take, if it is of this machine and folder."""
    wish = Wish(volume.folder, saved_as(volume.folder), volume.home)
    copy = choose(saved, wish, datetime.now(UTC), lambda one: one.bytes != 0)
    return copy if copy and copy.place == (volume.home, volume.folder) else None


def back_up(run: Run) -> None:
    """After the drain, while the machine can still stay."""
    stay = f"To keep the machine in service: {reading.command('cluster')}"
    steps.back_up(
        name="Leave: back up the volumes",
        advice=f"{_advice(run)}\n{stay}",
        _timeout=reading.LIMIT_S,
    )


def back_up_last_writes(run: Run) -> None:
    """A drain leaves the pods of DaemonSets, and a cluster that is deleted has no drain."""
    restore.wipe_cluster(name="Leave: end all pods")
    steps.back_up(
        name="Leave: back up the last writes",
        advice=_advice(run),
        verify=True,
        _timeout=reading.LIMIT_S,
    )


def _left_out(run: Run, machine: str) -> list[str]:
    try:
        return reading.left_out(machine)
    except DeployError as error:
        raise DeployError(f"{error}\nNothing was changed. {_advice(run)}") from None


def _advice(run: Run) -> str:
    return (
        "Do not erase this machine's disk. Remove the cause, and run the same command again. "
        f"Or, if the data may be lost, add: --data without_backup={_target(run)}"
    )
