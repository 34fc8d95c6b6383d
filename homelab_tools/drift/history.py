"""The history: keep the report of each run in a folder, and compare the current run with them.

Each run is a file ``drift-<UTC yyyymmddThhmmssZ>.json`` (``…Z-2.json`` for a second run in the same
second). Only these fields are read: ``{"schema": …, "at": ISO time, "site": name, "findings":
[{"id": …, "first_seen": ISO time or null}, …], "accepted": [{"finding": {as above}}, …], "carried":
[{"id": …, "first_seen": ISO time, "last_seen": ISO time}, …]}``. Times have a time zone.
"""

from __future__ import annotations

import json
import os
import re
import tempfile
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from pathlib import Path
from types import MappingProxyType
from typing import Any

from homelab.drift.finding import CLUSTER, Finding
from homelab_tools.drift.report import Carried, Report

SCHEMA = "homelab-drift/1"
STAMP = "%Y%m%dT%H%M%SZ"
NAME = re.compile(r"drift-([0-9]{8}T[0-9]{6}Z)(?:-([0-9]+))?\.json")
# Rules whose findings name a machine, but come from the answers of other machines.
BY_CLUSTER = ("encryption.", "etcd.", "kubelet.running", "node.", "version.", "vip.")
# Among unread machines: the owner's deploy files were not compared. No machine has this name.
OWN = "own."


@dataclass(frozen=True)
class Run:
    """``first_seen`` has the ids that this run found or carried; ``last_seen`` the carried ones."""

    site: str
    at: datetime
    first_seen: Mapping[str, datetime]
    last_seen: Mapping[str, datetime] = field(default_factory=lambda: MappingProxyType({}))


Found = tuple[Run | None, tuple[str, ...]]


def keep_run(folder: Path, text: str) -> Path:
    """Store a run's JSON, and return its path. ValueError if it is no report; OSError."""
    stamp = parse_run(text).at.strftime(STAMP)
    file, number = folder / f"drift-{stamp}.json", 1
    while file.exists():  # for example the report of another site
        number += 1
        file = folder / f"drift-{stamp}-{number}.json"
    # A lone surrogate becomes an escape such as \udc80, which is valid JSON.
    write_file(file, text.encode(errors="backslashreplace"))
    return file


def last_run(folder: Path, site: str) -> Found:
    """The newest run of that site, or None; and a warning for each file that can't be read."""
    return run_at(folder, site, datetime.max.replace(tzinfo=UTC))


def run_at(folder: Path, site: str, moment: datetime) -> Found:
    """Like :func:`last_run`, but without runs after ``moment``, which has a time zone."""
    warnings = []
    try:
        files = _newest_first(folder, moment)
    except FileNotFoundError:
        return None, ()
    except OSError as error:
        return None, (f"{folder}: can't be read ({error.strerror}); left out",)
    for file in files:
        try:
            run = parse_run(file.read_bytes().decode())
        except OSError as error:
            warnings.append(f"{file}: can't be read ({error.strerror}); left out")
        except ValueError as error:
            warnings.append(f"{file}: is no report ({error}); left out")
        else:
            if run.site == site and run.at <= moment:
                return run, tuple(warnings)
    return None, tuple(warnings)


def compare_with_run(
    report: Report, last: Run | None, earlier: Run | None, unread: Collection[str]
) -> Report:
    """The report, completed with the findings that are new, still there or gone since ``earlier``.

    The carried findings and the dates come from ``last``, because each run carries them to the next
    one.
    """
    everything = (*report.findings, *(finding for finding, _ in report.accepted))
    carried = carry_unread(everything, last, unread)
    since_last, gone = compare_findings(everything, earlier, carried)
    before = last.first_seen if last else {}
    first_seen = {finding.id: before.get(finding.id, report.at) for finding in everything}
    return replace(report, since_last=since_last, gone=gone, carried=carried, first_seen=first_seen)


def carry_unread(
    findings: Iterable[Finding], last: Run | None, unread: Collection[str]
) -> tuple[Carried, ...]:
    """Findings of the ``last`` run that may still exist, because this run could not check them.

    They do not count as gone now, nor as new later.
    """
    if last is None:
        return ()
    found = {finding.id for finding in findings}
    return tuple(
        Carried(id, seen, last.last_seen.get(id, last.at))
        for id, seen in last.first_seen.items()
        if id not in found and is_unread(id, unread)
    )


def compare_findings(
    findings: Iterable[Finding], before: Run | None, carried: Iterable[Carried] = ()
) -> tuple[Mapping[str, str], tuple[str, ...]]:
    """Each id of ``findings`` with "new" or "still there", and the ids of ``before`` that are gone.

    Carried findings are not gone. Both results are empty if there is no earlier run.
    """
    if before is None:
        return MappingProxyType({}), ()
    now = {f.id: "still there" if f.id in before.first_seen else "new" for f in findings}
    there = now.keys() | {one.id for one in carried}
    return MappingProxyType(now), tuple(id for id in before.first_seen if id not in there)


def unread_machines(
    findings: Iterable[Finding], sources: Collection[str] = (), not_checked: Collection[str] = ()
) -> frozenset[str]:
    """The machines that could not be read completely: earlier findings may still exist there.

    The cluster is one of them if any of its ``sources`` is, the machines that were asked about it.
    """
    reading = ("read.machine", "read.fact")
    unknown = [f for f in findings if f.kind == "unknown"]
    unread = {f.machine for f in unknown if f.rule in reading}
    if not_checked or any(f.rule == "own.error" for f in unknown):
        unread.add(OWN)
    return frozenset(unread | ({CLUSTER} if unread & set(sources) else set()))


def is_unread(id: str, unread: Collection[str]) -> bool:
    """Whether a finding that was not found again may still exist."""
    rule, machine, _ = id.split("/")
    if rule.startswith("baseline."):  # its entry may name any machine
        return bool({*unread} - {OWN})
    if OWN in unread and rule.startswith(OWN) and rule != "own.error":
        return True
    return machine in unread or (CLUSTER in unread and rule.startswith(BY_CLUSTER))


def parse_run(text: str) -> Run:
    """Parse a run's JSON. Raises ValueError with the reason if it is no report."""
    try:
        raw = json.loads(text)
    except ValueError, RecursionError:
        raise ValueError("no JSON") from None
    if not isinstance(raw, dict) or raw.get("schema") != SCHEMA:
        raise ValueError(f"its schema is not {SCHEMA}")
    site, findings = raw.get("site"), raw.get("findings")
    if not isinstance(site, str) or not isinstance(findings, list):
        raise ValueError("no site, or no findings")
    # accepted findings too: otherwise each run would report them as new
    accepted = raw.get("accepted") or []
    if not isinstance(accepted, list) or not all(isinstance(one, dict) for one in accepted):
        raise ValueError("invalid accepted findings")
    carried = raw.get("carried") or []  # reports of earlier versions have no such field
    if not isinstance(carried, list) or not all(isinstance(one, dict) for one in carried):
        raise ValueError("invalid carried findings")
    at = _time(raw.get("at"))
    everything = [*findings, *(one.get("finding") for one in accepted), *carried]
    first_seen = dict(_finding(one, at) for one in everything)
    last_seen = {one["id"]: _time(one.get("last_seen")) for one in carried}
    return Run(site, at, MappingProxyType(first_seen), MappingProxyType(last_seen))


def _finding(raw: Any, at: datetime) -> tuple[str, datetime]:
    """The id, and when it was first seen: ``at`` if the report does not say it."""
    id = raw.get("id") if isinstance(raw, dict) else None
    if not isinstance(id, str) or id.count("/") != 2:
        raise ValueError("a finding without an id")
    seen = raw.get("first_seen")
    return id, at if seen is None else _time(seen)


def _time(raw: Any) -> datetime:
    try:
        time = datetime.fromisoformat(raw)
        if time.tzinfo:
            return time.astimezone(UTC)
    except TypeError, ValueError, OverflowError:
        raise ValueError("an invalid time") from None
    raise ValueError("a time without a time zone")


def _newest_first(folder: Path, moment: datetime) -> Iterator[Path]:
    """The files up to ``moment``. Only their names are read, because there may be thousands."""
    limit = moment.astimezone(UTC).strftime(STAMP)
    named = [(match, file) for file in folder.iterdir() if (match := NAME.fullmatch(file.name))]
    dated = [(m[1], int(m[2] or 1), file) for m, file in named if m[1] <= limit]
    return (file for *_, file in sorted(dated, reverse=True))


def write_file(file: Path, content: bytes, mode: int = 0o600) -> None:
    """Write a file atomically. Raises OSError.

    A missing folder is created with mode 0700. An existing one keeps its mode, because other
    programs may use it.
    """
    file.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    handle, part = tempfile.mkstemp(dir=file.parent, prefix=".", suffix=".part")
    try:
        with os.fdopen(handle, "wb") as out:
            os.fchmod(handle, mode)
            out.write(content)
            out.flush()
            os.fsync(out.fileno())
        Path(part).replace(file)
    except BaseException:
        Path(part).unlink(missing_ok=True)
        raise
    folder = os.open(file.parent, os.O_RDONLY)  # without its fsync, a crash may lose the new name
    try:
        os.fsync(folder)
    finally:
        os.close(folder)
