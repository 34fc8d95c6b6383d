"""How a machine differs from the record of its configuration: deploys/changes/programs."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import UTC, datetime
from urllib.parse import unquote

from pyinfra.api.facts import FactBase

from facts.layer import APPLIED
from facts.record import Reading, Record, mark_unread, parse_output
from homelab.paths import CONFIG_RECORD_PROGRAM

FORMAT, NOT_YET = "homelab-config-record 1", "not installed"


@dataclass(frozen=True)
class Change(Record):
    """``old`` and ``new`` are empty if there was or is no such thing. ``mark`` tells this change
    from others of the same thing. It came at the time ``at``, if that is known, and in any case
    later than ``after``."""

    kind: str
    name: str
    old: str
    new: str
    lines: str
    mark: str
    at: datetime | None
    after: datetime


@dataclass(frozen=True)
class ChangeList(Reading):
    """``as_found`` is the time of a first record that took an existing machine as it was."""

    changes: tuple[Change, ...] | None = None  # also before the first deploy that writes a record
    left_out: tuple[tuple[str, str], ...] | None = None  # folders, and why
    as_found: datetime | None = None


def parse(output: list[str]) -> ChangeList:
    """Parse the output of :class:`Changes`; ValueError or similar if it is invalid."""
    if output == [NOT_YET]:
        return ChangeList()
    if not output:
        return Changes.default()
    if output[0] != FORMAT:
        raise ValueError(f"expected {FORMAT}")
    changes, left_out, unread, as_found = [], [], {}, None
    for line in output[1:]:
        match [unquote(field, errors="backslashreplace") for field in line.split("\t")]:
            case ["change", kind, name, old, new, lines, mark, at, after]:
                exact = _time(at) if int(at) else None
                changes.append(Change(kind, name, old, new, lines, mark, exact, _time(after)))
            case ["left-out", folder, why]:
                left_out.append((folder, why))
            case ["as-found", at]:
                as_found = _time(at)
            case ["unread", kind, why]:
                unread[kind] = why
            case ["unusable", why]:
                start = f"to record the machine as it is, run there: {CONFIG_RECORD_PROGRAM} start"
                unread["changes"] = f"its configuration record {why}; {start}"
            case _:
                raise ValueError(f"unknown line {line[:60]!r}")
    return ChangeList(tuple(changes), tuple(left_out), as_found, unread=unread)


def _time(seconds: str) -> datetime:
    return datetime.fromtimestamp(int(seconds), UTC)


class Changes(FactBase[ChangeList]):
    """What has changed on the machine, other than by a deploy or an update.

    .. code:: python

        [change.name for change in host.get_fact(Changes).changes]
    """

    def command(self) -> str:
        return (
            f"if [ -e {APPLIED}/config-record ] || [ -e {CONFIG_RECORD_PROGRAM} ]; "
            f"then {CONFIG_RECORD_PROGRAM} report; else echo {NOT_YET}; fi"
        )

    @staticmethod
    def default() -> ChangeList:
        return ChangeList(unread=mark_unread("changes"))

    def process(self, output: list[str]) -> ChangeList:
        return parse_output("changes", parse, output)
