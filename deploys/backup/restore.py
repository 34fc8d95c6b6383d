"""The steps of a restore. It is the deploy of a new cluster, whose first control plane begins with
the CAs and etcd's data of the backup; all others join it."""

from __future__ import annotations

import json
import shlex
from functools import partial
from itertools import product

from pyinfra import inventory, logger

from deploys.backup import choice, documents
from deploys.backup import operations as restore
from deploys.backup.look import ask
from deploys.backup.programs import Failure, archive, catalogue
from deploys.backup.programs import restore as program
from deploys.backup.programs.settings import Settings
from deploys.kubeadm.from_backup import RESTORE
from homelab.site import derived
from homelab.site.model import Machine, Site
from operations.effects import Downtime, interrupts
from operations.kubeadm import read_encryption_key
from operations.run import Run, token_id
from operations.step import step_script

FOLDER = str(Settings.state / program.FOLDER)
BACKUP = documents.command("backup")


def begin(run: Run) -> None:
    """If this run is killed, a timer may back up what it was to replace."""
    restore.begin(
        name="Restore: record the chosen backup", snapshot=run.snapshot, record=choice.RECORD
    )


def read_backup(run: Run) -> None:
    """Save the present cluster, and read the backup on the first control plane."""
    planes = [m.name for m in derived.control_planes(run.site) if run.surveys[m.name].claim]
    if planes and choice.saves_first():
        restore.pin_backup(
            name="Restore: a pinned backup of the present cluster",
            make=partial(_save_present, planes, _command(run)),
        )
    restore.read_backup(
        name=f"Restore: read the backup {run.snapshot}",
        script=read_script(run.site, run.snapshot, choice.required(run.site)),
        then=lambda: _use_encryption_key(run),
        flags=choice.flags(run),
    )


def wipe_cluster(run: Run, machine: Machine) -> None:
    """Stop all API servers and etcd members, and delete their data."""
    if machine in derived.nodes(run.site):
        with interrupts(Downtime("wiped: the API and all pods are down until the restore ends")):
            restore.wipe_cluster(name="Restore: wipe the present cluster")


def forget_nodes(run: Run) -> None:
    """Delete the backup's nodes that join again, or that the site no longer has, and its tokens."""
    restore.forget_nodes(
        name="Restore: forget the workers and tokens of the backup",
        keep=[machine.name for machine in derived.control_planes(run.site)],
        token=token_id(run),
    )


def finish() -> None:
    restore.finish(name="Restore: forget the chosen backup", record=choice.RECORD)


def keep_way_back(run: Run) -> None:
    """Pin a backup before the first machine is upgraded."""
    restore.pin_backup(
        name="Upgrade: a pinned backup, as the way back",
        make=partial(_save_old_version, run.anchor.name, _command(run)),
    )


def read_script(site: Site, snapshot: str, required: dict[str, str] | None = None) -> str:
    return shlex.join([RESTORE, "read", snapshot, json.dumps(required or choice.declared(site))])


def _command(run: Run) -> str:
    return f"{choice.command('restore')} --data cluster={run.site.name} --data snapshot="


def _save_present(planes: list[str], command: str) -> bool:
    """A member with a quorum comes first, because the others may have old data."""
    faults: dict[str, Failure] = {}
    unsaved = planes
    for option, plane in product(("", "--without-quorum"), planes):
        if option and faults:
            break
        try:
            if pinned := _save(plane, catalogue.BEFORE_RESTORE, option):
                logger.info(f"to undo this restore: {command}{pinned}")
                if not option:
                    return True
                logger.warning(f"{plane} has no quorum: that backup may lack the last changes")
                unsaved = [other for other in planes if other != plane]
                break
        except Failure as failure:
            faults[plane] = failure
    for plane in () if faults else unsaved:  # silent is not empty: a certificate may have expired
        try:
            if folder := ask(plane, step_script(f"{RESTORE} keep"))["kept"]:
                logger.warning(f"{plane}: etcd's files stay in {folder} until you delete it")
        except Failure as failure:
            faults[plane] = failure
    if faults:
        logger.error("\n".join(map(str, faults.values())))
        logger.error(
            "the present cluster can't be saved, so nothing was wiped. Repair that and run the "
            "same command again; or give this cluster up, with --data save=no"
        )
    elif unsaved == planes:
        logger.warning("no etcd answers with any data, so the present cluster gets no backup")
    return not faults


def _save_old_version(plane: str, command: str) -> bool:
    try:
        if not (pinned := _save(plane, catalogue.BEFORE_UPGRADE)):
            raise Failure(f"{plane}: etcd is not healthy")
    except Failure as failure:
        logger.error(
            f"{failure}\nNothing was upgraded. Repair that, and run the same command again"
        )
        return False
    logger.info(f"the way back, with the old version and lock file: {command}{pinned}")
    return True


def _save(plane: str, why: str, option: str = "") -> str:
    return ask(plane, step_script(f"{RESTORE} save {why} {option}"))["pinned"] or ""


def _use_encryption_key(run: Run) -> None:
    """The key with which the Secrets in the backup are encrypted replaces this run's new one."""
    if run.site.kubernetes.encrypt_secrets and not run.authorities:
        anchor = inventory.get_host(run.anchor.name)
        run.encryption_key = read_encryption_key(anchor, f"{FOLDER}/{archive.KEY}")
