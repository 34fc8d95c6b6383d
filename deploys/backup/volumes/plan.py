"""Plan a restore of volumes: choose each snapshot, and show it before pyinfra asks."""

from __future__ import annotations

import shlex
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from typing import Any

from gevent.lock import RLock
from pyinfra import host, logger
from pyinfra.api.exceptions import DeployError

from deploys.backup.documents import PACKAGE, VOLUMES_FOLDER
from deploys.backup.programs.volume_records import saved_as
from deploys.backup.programs.volume_restore import SPARE
from deploys.backup.programs.volume_sites import Owner
from deploys.backup.volumes import chosen, reading
from deploys.backup.volumes.choice import KEYS, Choice, Database, Request, choose, has_data
from deploys.backup.volumes.claims import Volume
from deploys.backup.volumes.missing import refuse_dropped
from deploys.backup.volumes.names import program_for
from homelab.escape import make_visible
from operations.pyinfra_inside.command_line import typed_data
from operations.run import Run

SAME_NIGHT = timedelta(hours=12)
Offer = Mapping[str, Any]  # what `volumes plan` prints for one volume


@dataclass(frozen=True)
class Plan:
    run: Run
    request: Request
    choice: Choice
    offers: Mapping[str, Offer]  # by folder
    stopped: Sequence[str]  # namespaces
    record: chosen.Record = field(default_factory=chosen.Record)


_turn = RLock()
_plan: list[Plan | DeployError] = []


def plan_once(start: Callable[[], Run]) -> Plan:
    """The plan, made and shown once for all hosts. DeployError before anything is changed.
    A wrong request is refused before ``start`` locks the machines."""
    with _turn:
        if not _plan:
            try:
                _plan.append(_make_plan(read_request(), start()))
            except DeployError as error:
                _plan.append(error)
        if isinstance(_plan[0], DeployError):
            raise _plan[0]
        return _plan[0]


def read_request() -> Request:
    return Request.parse({key: typed_data(key) or host.data.get(key) for key in KEYS})


def _make_plan(request: Request, run: Run) -> Plan:
    volumes = reading.volumes(run.site, run.anchor.name, with_ceph=True)
    refuse_dropped(run, request.select(volumes))
    missing = reading.missing(volumes)
    choice = choose(request, volumes, missing, reading.databases(run.anchor.name, volumes))
    if not choice.volumes and not choice.repairs:
        if choice.spared:
            raise DeployError("; ".join(map(_spared, choice.spared)))
        logger.info("none of these volumes is missing: there is nothing to do")
    if run.site.backup and run.site.backup.volumes:
        _require_programs(choice.volumes)
    elif choice.volumes and not request.start:
        raise DeployError("there is no backup of volumes: declare backup=Backup(…, volumes=True)")
    earlier = chosen.read(run)
    offers = {} if request.start else _choose_snapshots(run, request, choice, missing, earlier)
    ids = {folder: offer["snapshot"]["id"] for folder, offer in offers.items()}
    for volume in () if request.start else choice.volumes:  # the next run may keep another instance
        ids |= {other.folder: ids[volume.folder] for other in _sources(choice, volume)}
    folders = {*ids, *(volume.folder for volume in choice.volumes)}
    record = chosen.record(earlier, request, ids, folders, datetime.now(UTC))
    changed = choice.volumes + [v for r in choice.repairs if r.restored for v in r.database.volumes]
    # pods that need a missing volume wait for it already
    stopped = sorted({volume.namespace for volume in changed if has_data(volume, missing)})
    plan = Plan(run, request, choice, offers, stopped, record)
    for line in _describe(plan):
        logger.info(line)
    return plan


def _require_programs(volumes: Sequence[Volume]) -> None:
    for machine in sorted({volume.machine for volume in volumes}):
        if not (reading.has(machine, PACKAGE) and reading.has(machine, VOLUMES_FOLDER)):
            raise DeployError(
                f"{machine}: lacks the backup's programs or credentials. "
                f"Deploy first: {reading.command('cluster')}"
            )


def _choose_snapshots(
    run: Run, request: Request, choice: Choice, missing: Sequence[Volume], earlier: chosen.Entries
) -> dict[str, Offer]:
    offers = {volume.folder: _offer(run, request, choice, volume) for volume in choice.volumes}
    for volume in choice.volumes:
        if (entry := earlier.get(volume.folder)) and entry.binds(request):
            offers[volume.folder] = _resumed(request, volume, entry, offers[volume.folder])
    grown = Counter[str]()
    for volume in (one for one in choice.volumes if not offers[one.folder]["problem"]):
        if volume.in_ceph:  # it needs no room on the machine
            continue
        offer = offers[volume.folder]
        needed = grown[volume.machine] + offer["snapshot"]["bytes"]
        if (lack := needed + SPARE - offer["free_bytes"]) > 0:
            offers[volume.folder] = {"problem": f"after the others, its disk lacks {_size(lack)}"}
        grown[volume.machine] = needed - (offer["present_bytes"] or 0)
    without = [volume for volume in choice.volumes if offers[volume.folder]["problem"]]
    if not without:
        return offers
    lines = []
    for one in without:
        lines.append(f"{one} on {one.machine}: {offers[one.folder]['problem']}")
        candidates = offers[one.folder].get("candidates", ())
        lines += ["  Run the command below the snapshot that you want."] * bool(candidates)
        for snapshot in candidates:
            lines += [f"  {_about(snapshot)}:", f"    {_by_id(request, choice, one, snapshot)}"]
    lines.append("Nothing was changed. To restore others, name them: --data claim=A/B,C/D")
    # an unreadable snapshot is no reason to start empty
    doubtful = [volume for volume in without if "readable" in offers[volume.folder]]
    lines += [_instead(request, choice, one, offers[one.folder]["readable"]) for one in doubtful]
    if waiting := ",".join(str(one) for one in without if one in missing and one not in doubtful):
        empty = reading.command("restore_volumes", claim=waiting, start="empty")
        lines.append(f"To start without this data: {empty}")
    raise DeployError("\n".join(lines))


def _instead(request: Request, choice: Choice, volume: Volume, snapshot: Offer | None) -> str:
    """The command for the newest snapshot that can be read."""
    if not snapshot:
        return f"{volume}: no snapshot that can be read fits"
    age = reading.age(datetime.fromisoformat(snapshot["time"]))
    return (
        f"{volume}: the newest snapshot that can be read is of {age}. To restore that one: "
        + _by_id(request, choice, volume, snapshot)
    )


def _by_id(request: Request, choice: Choice, volume: Volume, snapshot: Offer) -> str:
    together = (r.database.volumes for r in choice.repairs if volume in r.database.volumes)
    data = {"claim": ",".join(map(str, next(together, [volume]))), "snapshot": snapshot["id"][:8]}
    data |= {"allow": request.allow} if request.allow else {}
    return reading.command("restore_volumes", **data)


def _sources(choice: Choice, volume: Volume) -> list[Volume]:
    """The volume, and those of its database's other instances."""
    sources = [volume]
    for repair in choice.repairs:
        if list(repair.database.instances[repair.kept]) == [volume]:
            others = (other for other in repair.database.volumes if other != volume)
            sources += [other for other in others if other.in_ceph == volume.in_ceph]
    return sources


def _ask(request: Request, volume: Volume, sources: Sequence[Volume], snapshot: str) -> list[Offer]:
    words = [program_for(volume.folder), "plan", *(["--in-use"] if request.allow else [])]
    words += [*(["--snapshot", snapshot] if snapshot else []), request.before]
    for source in sources:
        words += [source.folder, request.source or saved_as(source.folder), source.home]
    what = f"choose a snapshot for {volume}"
    return list(reading.ask_json(volume.machine, what, shlex.join(words), reading.LIMIT_S))


def _offer(run: Run, request: Request, choice: Choice, volume: Volume) -> Offer:
    """The volume's own snapshot. For a database that of another instance, if it is nights newer."""
    sources = _sources(choice, volume)
    offers = _ask(request, volume, sources, request.snapshot)
    if not request.snapshot:
        offers = [_if_sure(run, *pair) for pair in zip(sources, offers, strict=False)]
    own, good = offers[0], [offer for offer in offers if not offer["problem"]]
    if not good or (own["problem"] and own["snapshot"]):  # then no snapshot can be put there
        return own
    best = next(offer for offer in good if max(map(_time, good)) - _time(offer) < SAME_NIGHT)
    return {**best, **{key: own[key] for key in ("present_bytes", "free_bytes") if key in own}}


def _if_sure(run: Run, volume: Volume, offer: Offer) -> Offer:
    """Another folder's snapshot without a site must at least be of one of this site's machines."""
    snapshot = offer["snapshot"]
    if offer["problem"] or snapshot["folder"] == volume.folder:
        return offer
    is_here = snapshot["machine"] in {machine.name for machine in run.site.machines}
    # Programs that name no owner don't look for a second candidate either.
    owner = snapshot.get("owner")
    if owner == Owner.THIS.value or (owner and is_here):
        return offer
    problem = "its newest snapshot is of another folder, and may be of another site"
    return {**offer, "snapshot": None, "problem": problem, "candidates": [snapshot]}


def _resumed(request: Request, volume: Volume, entry: chosen.Entry, newest: Offer) -> Offer:
    """A backup since the interrupted run has saved the data that this run was to replace."""
    (offer,) = _ask(request, volume, [volume], entry.snapshot)
    if offer["problem"] and offer["snapshot"]:
        return offer
    found = {one["snapshot"]["id"]: one["snapshot"] for one in (offer, newest) if one["snapshot"]}
    if offer["snapshot"] and (len(found) == 1 or entry.is_recent(datetime.now(UTC))):
        return {**offer, "resumed": True}
    problem = (
        f"a restore of {reading.age(datetime.fromisoformat(entry.time))}, has chosen snapshot "
        f"{entry.snapshot[:8]} and did not end. Newer ones may have the data that it was to replace"
    )
    problem += f" ({offer['problem']})" if offer["problem"] else ""
    return {"problem": problem, "candidates": [*found.values(), *newest.get("candidates", ())]}


def _about(snapshot: Offer) -> str:
    """The names are from the repository, which every node can write."""
    site = f", site {snapshot['site']}" if snapshot.get("site") else ""
    site += " with another API or repository" * (snapshot.get("owner") == Owner.UNSURE.value)
    size = "" if snapshot["bytes"] is None else f", {_size(snapshot['bytes'])}"
    return make_visible(
        f"snapshot {snapshot['id'][:8]} ({snapshot['claim']}, {snapshot['kind']}{site}) of "
        f"{snapshot['machine']}:{snapshot['folder']}, "
        f"{reading.age(datetime.fromisoformat(snapshot['time']))}{size}"
    )


def _time(offer: Offer) -> datetime:
    return datetime.fromisoformat(offer["snapshot"]["time"])


def _describe(plan: Plan) -> Iterator[str]:
    for volume in plan.choice.volumes:
        where = f"{volume} in Ceph" if volume.in_ceph else f"{volume} on {volume.machine}"
        if plan.request.start:
            yield f"{where}: STARTS EMPTY"
            continue
        offer = plan.offers[volume.folder]
        snapshot, present = offer["snapshot"], offer["present_bytes"]
        lost = "overwrites nothing" if present is None else f"OVERWRITES {_size(present)}"
        yield f"{where}: gets {_about(snapshot)}; {lost}"
        if offer.get("resumed"):
            yield f"{where}: an interrupted restore has chosen it; for another one, name its id"
    for repair in plan.choice.repairs:
        for name in repair.dropped:
            kept = f"{repair.kept}, which {'is restored' if repair.restored else 'keeps its data'}"
            yield f"{repair.database}: {name} is deleted, and cloned again from {kept}"
    yield from map(_spared, plan.choice.spared)
    if plan.stopped:
        yield f"all pods of {', '.join(plan.stopped)} are deleted, and start again afterwards"


def _spared(database: Database) -> str:
    whole = reading.command("restore_volumes", claim=",".join(map(str, database.volumes)))
    return f"{database} keeps its data, because a database goes back only as a whole: {whole}"


def _size(count: int) -> str:
    units = ((10**9, "GB"), (10**6, "MB"), (10**3, "kB"))
    return next((f"{count / n:.1f} {unit}" for n, unit in units if count >= n), f"{count} bytes")
