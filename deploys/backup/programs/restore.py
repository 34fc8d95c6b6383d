"""The steps of deploys/restore.py on a control plane. They are not meant to be run by hand."""

from __future__ import annotations

import argparse
import json
import os
import shutil
import time
import uuid
from dataclasses import asdict
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from . import Failure, archive, backup, catalogue, etcd_space, new_keys, plane, retention
from .restic import PartlyListed, Restic, Snapshot
from .settings import Settings

# Below settings.state: the backup that was read, and its id until the restore has ended.
FOLDER, CHOSEN = "restored", "restore-chosen"
RESUME_S = 24 * 3600  # after that, a restore that left a working cluster counts as given up


def main(settings: Settings, argv: list[str]) -> int:
    os.umask(0o077)
    match argv:
        case ["list"]:
            restic, now = Restic(settings.cluster_repository), datetime.now(UTC)
            found = restic.snapshots(settings.site, catalogue.LIST_S) if restic.exists() else []
            print(json.dumps([catalogue.describe(one, now) for one in found]))
        case ["show", wanted, clock, record]:
            print(json.dumps(show(settings, wanted, datetime.fromisoformat(clock), Path(record))))
        case ["read", wanted, declared]:
            read(settings, wanted, json.loads(declared))
        case ["save", why] | ["save", why, "--without-quorum"]:
            print(json.dumps({"pinned": save(settings, why, quorum=len(argv) == 2)}))
        case ["keep"]:
            print(json.dumps({"kept": keep_files(settings)}))
        case ["place", machine, address, authorities]:
            place(settings, machine, address, new=authorities == "new")
        case ["distrust"]:
            new_keys.distrust(settings)
        case ["renew-secrets", *kubectl]:
            new_keys.renew_secrets(settings, kubectl)
        case _:
            argparse.ArgumentParser(prog="restore").error(__doc__)
    return 0


def show(settings: Settings, wanted: str, now: datetime, record: Path) -> dict[str, Any]:
    """Choose a backup, and say what is in it. ``record``: the machine's file CHOSEN."""
    restic, notes = Restic(settings.cluster_repository), []
    if wanted == "latest" and record.exists() and time.time() - record.stat().st_mtime < RESUME_S:
        wanted = record.read_text().strip() or wanted
        notes.append("an interrupted restore has chosen this backup; for another one, name its id")
    snapshot, passed = _choose(settings, restic, wanted, now)
    notes += [f"left out: {catalogue.describe(one, now)}" for one in passed]
    with plane.work_folder(settings, "reading") as folder:
        found = _fetch(settings, restic, snapshot, folder)
    about = catalogue.describe(snapshot, now)
    return {"id": snapshot.id, "about": about, "notes": notes, "archive": asdict(found)}


def read(settings: Settings, wanted: str, declared: dict[str, str]) -> None:
    """Read a backup into FOLDER and try it, before anything of the present cluster is touched."""
    with (
        plane.explained(f"the backup {wanted[:8]} can't be read; nothing was wiped"),
        plane.work_folder(settings, "reading") as work,
    ):
        restic, folder = Restic(settings.cluster_repository), work / FOLDER
        snapshot, _ = _choose(settings, restic, wanted, datetime.now(UTC))
        folder.mkdir(mode=0o700)
        made_with = _fetch(settings, restic, snapshot, folder).made_with
        if names := archive.conflicts(made_with, declared):
            needed = (f"{name.removeprefix('kubernetes.')}={made_with[name]}" for name in names)
            raise Failure(f"its objects need {', '.join(needed)}. Change the inventory")
        plane.run("etcdutl", "snapshot", "restore", folder / archive.ETCD, f"--data-dir={work}/try")
        shutil.rmtree(settings.state / FOLDER, ignore_errors=True)
        folder.rename(settings.state / FOLDER)


def save(settings: Settings, why: str, quorum: bool) -> str | None:
    """Pin a backup to go back to. None if this etcd has nothing to give."""
    restic = Restic(settings.cluster_repository)
    try:
        return backup.pin(settings, restic, why, quorum)
    except backup.NothingToSave:
        return None


def keep_files(settings: Settings) -> str | None:
    """Keep the data of an etcd that does not answer, and its keys, where a wipe leaves them.

    Returns the folder; None without data. By hard links, because the disk may be nearly full.
    """
    database = settings.etcd / "member/snap/db"
    if not database.exists():
        return None
    folder = settings.etcd / f"unsaved-{database.stat().st_ino}"  # the same in a repeated run
    while folder.exists() and _logs(settings.etcd) - _logs(folder):  # etcd has run since then
        folder = folder.with_name(f"{folder.name}-newer")
    if not folder.exists():
        with plane.explained(f"etcd's files can't be kept in {folder}"):
            new = folder.with_suffix(".new")
            shutil.rmtree(new, ignore_errors=True)
            shutil.copytree(settings.etcd / "member", new / "member", copy_function=os.link)
            if settings.pki.exists():
                shutil.copytree(settings.pki, new / "pki")
            if settings.encryption and settings.encryption.exists():
                shutil.copy(settings.encryption, new / archive.KEY)
            plane.run("sync", "--file-system", new)
            new.rename(folder)
    return str(folder)


def _logs(folder: Path) -> set[str]:
    return {file.name for file in folder.glob("member/wal/*.wal")}


def place(settings: Settings, machine: str, address: str, new: bool) -> None:
    """Put CAs and etcd's data on the wiped first control plane. ``new``: kubeadm makes the CAs."""
    folder, data = settings.state / FOLDER, settings.etcd / "restored"
    if not new:
        shutil.copytree(folder / "pki", settings.pki, dirs_exist_ok=True)
    elif settings.encryption:
        new_keys.also_read_with(folder / archive.KEY, settings.encryption)
    settings.etcd.mkdir(mode=0o700, parents=True, exist_ok=True)
    shutil.rmtree(data, ignore_errors=True)
    peer = f"https://{address}:2380"
    plane.run(
        "etcdutl", "snapshot", "restore", folder / archive.ETCD, f"--data-dir={data}",
        f"--name={machine}", f"--initial-cluster={machine}={peer}",
        f"--initial-advertise-peer-urls={peer}",
        # With the old cluster's ID, its members would overwrite this etcd when they come back.
        f"--initial-cluster-token={uuid.uuid4()}",
        # So that clients' watches and caches start anew: etcd.io/docs/v3.6/op-guide/recovery
        "--bump-revision=1000000000", "--mark-compacted",
    )  # fmt: skip
    (data / "member").rename(settings.etcd / "member")
    shutil.rmtree(data)
    shutil.rmtree(folder)


def _choose(
    settings: Settings, restic: Restic, wanted: str, now: datetime
) -> tuple[Snapshot, list[Snapshot]]:
    """The backup, and those that "latest" has passed over because of their date."""
    if wanted != "latest":
        return catalogue.named(restic, settings.site, wanted, now), []
    try:
        found = catalogue.read(settings, restic)
    except PartlyListed as partly:
        raise catalogue.no_latest(settings, restic, partly, now) from None
    return catalogue.latest(found, now), [one for one in found if retention.in_future(one, now)]


def _fetch(settings: Settings, restic: Restic, snapshot: Snapshot, folder: Path) -> archive.Archive:
    with plane.explained(f"snapshot {snapshot.short_id}"):
        found = archive.fetch(settings, restic, snapshot.id, folder)
        if not found.objects:
            raise Failure("it contains no objects of Kubernetes")
        etcd_space.make_room(folder / archive.ETCD)
    return found
