"""What a restore does with each volume."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any

from pyinfra.api.exceptions import DeployError

from deploys.backup.volumes.claims import Volume
from operations.errors import WrongValue

NEWEST = "9999-12-31"
_NAME = "[a-z0-9.-]+"
_CLAIM = f"{_NAME}/{_NAME}"
# The keys of --data: what each accepts, and how to say that.
KEYS = {
    "namespace": (_NAME, "one namespace, or all"),
    "machine": (_NAME, "one machine's name"),
    "claim": (f"{_CLAIM}(,{_CLAIM})*", "NAMESPACE/CLAIM, or several with commas"),
    "only": ("missing", "only=missing"),
    "before": (r"\d{4}-\d\d-\d\d(T\d\d:\d\d)?", "a day, 2026-12-20, or 2026-12-20T18:00"),
    "snapshot": ("[0-9a-f]{8,64}", "the id of a snapshot"),
    "source": (_CLAIM, "NAMESPACE/CLAIM"),
    "allow": ("in-use", "allow=in-use"),
    "start": ("empty", "start=empty"),
}


@dataclass(frozen=True)
class Request:
    """The values of ``--data``."""

    namespace: str = ""
    machine: str = ""
    claim: str = ""
    only: str = ""
    before: str = NEWEST
    snapshot: str = ""
    source: str = ""
    allow: str = ""
    start: str = ""

    @staticmethod
    def parse(data: Mapping[str, object]) -> Request:
        given = {key: str(data[key]) for key in KEYS if data.get(key) is not None}
        for key, value in given.items():
            pattern, right = KEYS[key]
            if not re.fullmatch(pattern, value) or (key == "before" and not _is_date(value)):
                raise WrongValue(key, value, f"write {right}")
        for one, others in (("start", ("before", "snapshot", "source")), ("snapshot", ("before",))):
            if one in given and (other := next(filter(given.get, others), None)):
                raise DeployError(f"--data {one} and --data {other}: give only one of them")
        return Request(**given)

    @property
    def names_data(self) -> bool:
        """Whether it asks for other data than the newest."""
        return self.before != NEWEST or bool(self.snapshot or self.source)

    def select(self, volumes: Sequence[Volume]) -> list[Volume]:
        """The volumes that have the namespace, the machine and the claim. DeployError if none."""
        claims = set(filter(None, self.claim.split(",")))
        found = [
            volume
            for volume in volumes
            if self.namespace in ("", "all", volume.namespace)
            and (not self.machine or (volume.home in ("", self.machine) and not volume.in_ceph))
            and (not claims or str(volume) in claims)
        ]
        named = self.namespace or self.machine or self.claim or self.only
        if not named or not found or claims - set(map(str, found)):
            there = ", ".join(f"{volume} on {volume.home}" for volume in volumes) or "none"
            problem = (
                "no such volume: it must match all that you give"
                if named
                else "name whose volumes to restore: --data namespace=NAME, --data namespace=all, "
                "--data machine=NAME, --data claim=NAMESPACE/CLAIM or --data only=missing"
            )
            raise DeployError(f"{problem}. There are: {there}")
        return found


def _is_date(text: str) -> bool:
    try:
        return bool(datetime.fromisoformat(text))
    except ValueError:
        return False


@dataclass(frozen=True)
class Database:
    """A Cluster of CloudNativePG, with the volumes of its instances; the primary's come first."""

    namespace: str
    name: str
    primary: str
    size: int
    healthy: Sequence[str]
    instances: Mapping[str, Sequence[Volume]]
    outside: Sequence[str] = ()  # its PVCs that the backup leaves out

    @staticmethod
    def parse(item: Mapping[str, Any], volumes: Sequence[Volume]) -> Database:
        namespace, name = item["metadata"]["namespace"], item["metadata"]["name"]
        status = item.get("status", {})
        primary = status.get("currentPrimary", "")
        instances: dict[str, list[Volume]] = {}
        for volume in sorted(volumes, key=lambda one: label(one, "instanceName") != primary):
            if (volume.namespace, label(volume, "cluster")) == (namespace, name):
                instances.setdefault(label(volume, "instanceName"), []).append(volume)
        instances.pop("", None)
        healthy = status.get("instancesStatus", {}).get("healthy", ())
        known = {volume.name for volume in volumes if volume.namespace == namespace}
        outside = [claim for claim in status.get("healthyPVC", ()) if claim not in known]
        size = item["spec"]["instances"]
        return Database(namespace, name, primary, size, healthy, instances, outside)

    @property
    def volumes(self) -> list[Volume]:
        return [volume for volumes in self.instances.values() for volume in volumes]

    def __str__(self) -> str:
        return f"{self.namespace}/{self.name}"


def has_data(volume: Volume, missing: Collection[Volume]) -> bool:
    """A clone that was not finished has none."""
    return volume not in missing and label(volume, "pvcStatus", "annotations") != "initializing"


def label(volume: Volume, key: str, kind: str = "labels") -> str:
    """What CloudNativePG has written on the claim."""
    return str(volume.claim["metadata"].get(kind, {}).get(f"cnpg.io/{key}", ""))


@dataclass(frozen=True)
class Repair:
    """One instance is ``kept``, as it is or ``restored``. The ``dropped`` are cloned from it."""

    database: Database
    kept: str
    restored: bool
    dropped: Sequence[str]


@dataclass
class Choice:
    """``volumes`` get a snapshot, or start empty. ``spared`` databases stay as they are."""

    volumes: list[Volume] = field(default_factory=list)
    repairs: list[Repair] = field(default_factory=list)
    spared: list[Database] = field(default_factory=list)


def choose(
    request: Request,
    volumes: Sequence[Volume],
    missing: Collection[Volume],
    databases: Sequence[Database],
) -> Choice:
    """What to do. DeployError if the request can't be met."""
    selected = request.select(volumes)
    if request.only or request.start:
        selected = [volume for volume in selected if volume in missing]
    choice = Choice([one for one in selected if not any(one in d.volumes for d in databases)])
    for database in databases:
        if not any(volume in selected for volume in database.volumes):
            continue
        repair = _repair(request, database, selected, missing)
        if repair.restored:
            _check_restorable(request, repair)
            choice.volumes += database.instances[repair.kept]
        if repair.restored or repair.dropped:
            choice.repairs.append(repair)
        else:
            choice.spared.append(database)
    if (request.source or request.snapshot) and len(choice.volumes) != 1:
        raise DeployError(
            f"--data source and --data snapshot are for one volume, not {len(choice.volumes)}. "
            "Name it, or all claims of one database: --data claim=NAMESPACE/CLAIM"
        )
    return choice


def _repair(
    request: Request, database: Database, selected: Sequence[Volume], missing: Collection[Volume]
) -> Repair:
    """Snapshots of two instances are of different moments, so only one is ever restored."""
    instances = database.instances
    asked = [name for name, own in instances.items() if any(one in selected for one in own)]
    lost = [name for name, own in instances.items() if any(one in missing for one in own)]
    whole = [name for name, own in instances.items() if all(has_data(one, ()) for one in own)]
    intact = [name for name in whole if name not in lost]
    as_a_whole = asked == [*instances] and not (request.machine and database.size > 1)
    if not intact or (as_a_whole and (request.names_data or not lost)):
        kept = (whole or asked)[0]
        return Repair(database, kept, True, [name for name in instances if name != kept])
    kept = intact[0]
    # Data that is there goes only while the primary is known to work.
    works = kept == database.primary and kept in database.healthy
    dropped = [name for name in asked if name in lost or (works and not lost and name != kept)]
    return Repair(database, kept, False, dropped)


def _check_restorable(request: Request, repair: Repair) -> None:
    database = repair.database
    if request.start:
        raise DeployError(
            f"{database}: PostgreSQL does not start on an empty volume. For an empty database, "
            f"delete it and apply its manifest again: kubectl -n {database.namespace} delete "
            f"clusters.postgresql.cnpg.io {database.name}"
        )
    if database.outside:
        raise DeployError(
            f"{database}: the backup leaves out its PVCs {', '.join(database.outside)}, which "
            "would keep newer data than the restored instance. Remove the label homelab/backup "
            "from their PersistentVolumes, or delete those instances"
        )
    if len(database.instances[repair.kept]) > 1 and not request.allow:
        raise DeployError(
            f"{database}: an instance has several volumes, whose snapshots are of different "
            "moments, so the database may be damaged. To try it anyway, add: --data allow=in-use"
        )
