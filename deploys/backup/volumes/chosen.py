"""The snapshots that a restore has chosen. Each control plane keeps them until the run ends."""

from __future__ import annotations

import json
from collections.abc import Collection, Mapping
from dataclasses import asdict, dataclass
from datetime import datetime, timedelta

from pyinfra.api.exceptions import DeployError

from deploys.backup.programs.restore import RESUME_S
from deploys.backup.programs.settings import Settings
from deploys.backup.volumes import reading
from deploys.backup.volumes.choice import Request
from homelab.site import derived
from operations.run import Run

FILE = str(Settings.state / "volumes-chosen.json")


@dataclass(frozen=True)
class Entry:
    snapshot: str
    request: Request
    time: str

    def binds(self, request: Request) -> bool:
        """Not if ``request`` names other data than the interrupted run."""
        own = (self.request.before, self.request.source, "")
        return not request.names_data or (request.before, request.source, request.snapshot) == own

    def is_recent(self, now: datetime) -> bool:
        """Later, the applications may have gone on with their data."""
        return abs(now - datetime.fromisoformat(self.time)) < timedelta(seconds=RESUME_S)


Entries = Mapping[str, Entry]  # by folder


@dataclass(frozen=True)
class Record:
    """The text of FILE while a run lasts, and after it; "" for no file."""

    during: str = ""
    after: str = ""
    is_needed: bool = False


def read(run: Run) -> dict[str, Entry]:
    """From all control planes, because one of them may be new."""
    found: dict[str, Entry] = {}
    for plane in derived.control_planes(run.site):
        text = reading.ask(plane.name, f"read {FILE}", f"[ ! -e {FILE} ] || cat {FILE}")
        try:
            found = parse(text) | found
        except ValueError, LookupError, TypeError, AttributeError:
            raise DeployError(
                f"{plane.name}: {FILE} is damaged. It has the snapshots of an interrupted restore. "
                "Delete it, and name a time before the damage: --data before=2026-12-20T18:00"
            ) from None
    return found


def parse(text: str) -> dict[str, Entry]:
    return {
        folder: Entry(item["snapshot"], Request(**item["request"]), item["time"])
        for folder, item in json.loads(text or "{}").items()
    }


def record(
    earlier: Entries, request: Request, ids: Mapping[str, str], done: Collection[str], now: datetime
) -> Record:
    """``ids``: the snapshot for each folder.

    At its end, a run forgets the folders that are ``done``, and all those of the same command: a
    second ``only=missing`` leaves out what the first one has restored.
    """
    during = {**earlier, **{f: Entry(one, request, now.isoformat()) for f, one in ids.items()}}
    after = {f: one for f, one in during.items() if f not in done and one.request != request}
    return Record(_text(during), _text(after), during != after)


def _text(entries: Entries) -> str:
    return json.dumps({folder: asdict(one) for folder, one in entries.items()}) if entries else ""
