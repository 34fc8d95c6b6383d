"""The status on one screen, or as JSON."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import asdict, astuple, fields

from click import style

from homelab.escape import make_visible
from homelab.hints import hint
from homelab_tools.status.judge import Row, Status
from homelab_tools.wording import few, table

FORMAT = "homelab-status/1"
ROWS = 8  # with the checks and the prompt, 24 lines
PVCS = 8
COLOURS = {"ok": "green", "bad": "red", "unknown": "yellow", "off": None}


def as_json(status: Status) -> str:
    checks = {name.lower(): asdict(check) for name, check in status.checks.items()}
    head = {"format": FORMAT, "healthy": status.healthy}
    rest = {key: value for key, value in asdict(status).items() if key != "needs_sudo"}
    return json.dumps({**head, **rest, "checks": checks}, indent=2)


def lines(status: Status, width: int, everything: bool = False) -> Iterator[str]:
    """With colours, which click.echo removes for a pipe."""
    shown = status.machines if everything else _notable(status.machines)
    head = tuple(field.name for field in fields(Row))
    yield from make_visible(table([head, *map(astuple, shown)]), lines=True).splitlines()
    if more := len(status.machines) - len(shown):
        yield f"and {more} more: --all shows them"
    yield ""
    room = max(width - 23, 20)
    for name, check in status.checks.items():
        text = make_visible(" ".join(check.text.split()))
        text = text if everything or len(text) <= room else f"{text[: room - 3]}..."
        yield f"{name:<14}{style(f'{check.state:<9}', fg=COLOURS[check.state])}{text}"
    yield ""
    yield from map(make_visible, (*status.advice, *_notes(status, everything)))
    if status.healthy:
        yield f"{status.site} is healthy."
    elif status.blank:
        yield f"{status.site} has no cluster yet. See what a deploy would do: {hint('plan')}"
    elif status.needs_sudo:
        yield f"Set sudo up: {hint('prepare')}"
    elif any(check.state == "bad" for check in status.checks.values()):
        yield f"{status.site} is not healthy. Causes and fixes: {hint('drift')}"
    else:
        yield f"Answers are missing. If the machines are on, wait longer: {hint('status', wait=20)}"


def _notes(status: Status, everything: bool) -> Iterator[str]:
    if claims := status.uncovered_pvcs:
        most = len(claims) if everything else PVCS
        more = ": --all shows them" if claims[most:] else "."
        yield f"Note: the backup does not cover these PVCs: {few(claims, most)}{more}"
    if len(names := status.default_storage_classes or ()) > 1:
        yield f"Note: {' and '.join(names)} are default StorageClasses; new PVCs get {names[0]}."


def _notable(rows: Sequence[Row]) -> list[Row]:
    """Control planes, and then the machines that differ from most others."""
    alike = Counter(astuple(row)[2:] for row in rows)
    chosen = sorted(rows, key=lambda r: (not r.etcd, r.ssh == "up", alike[astuple(r)[2:]]))[:ROWS]
    return [row for row in rows if row in chosen]
