"""The report as a single HTML page that loads nothing, with filters, for any screen width.

The template, the style and the script are files in this folder. The page's content security policy
allows only this style and this script, by their hashes: no script from a machine's text can run.
"""

from __future__ import annotations

import base64
import hashlib
from collections.abc import Callable, Iterable
from html import escape
from pathlib import Path
from string import Template

from homelab.drift.rule import Severity
from homelab.escape import make_visible
from homelab_tools.drift.forms.diff import Part, parts
from homelab_tools.drift.forms.entry import (
    Accepted,
    Entry,
    accepted_entries,
    by_severity,
    carried_lines,
    entries,
    gone_ids,
    utc,
)
from homelab_tools.drift.forms.html_rack import rack
from homelab_tools.drift.report import CLEAN, DRIFTED, UNKNOWN, Report

HERE = Path(__file__).parent
OUTCOMES = {CLEAN: "clean", UNKNOWN: "unknown", DRIFTED: "drifted"}
FILTERS: dict[str, Callable[[Entry], str]] = {
    "severity": lambda entry: str(entry.severity),
    "machine": lambda entry: entry.machine,
    "area": lambda entry: entry.area,
}
TAGS: dict[Part, str] = {"added": "ins", "removed": "del", "head": "b", "same": "span"}


def render(report: Report) -> str:
    """The page. Without JavaScript it shows all findings, expanded."""
    style, script = _file("drift.css"), _file("drift.js")
    found = entries(report)
    return Template(_file("drift.html")).substitute(
        policy=_policy(style, script),
        style=style,
        script=script,
        site=escape(make_visible(report.site)),
        verdict=report.verdict,
        outcome=OUTCOMES[report.exit_code or DRIFTED * report.has_changes],
        at=utc(report.at),
        took=f"{report.took_s:.1f}",
        rack=rack(report.rack, found),
        filters="\n".join(_filter(name, map(of, found)) for name, of in FILTERS.items()),
        findings="\n".join(_group(*group) for group in by_severity(report)) or "<p>None.</p>",
        accepted=_list("accepted", "Accepted", map(_accepted, accepted_entries(report))),
        carried=_list(
            "carried", "Perhaps gone (could not be checked)", map(escape, carried_lines(report))
        ),
        gone=_list("gone", "Gone since the last run", map(_code, gone_ids(report))),
    )


def _file(name: str) -> str:
    return (HERE / name).read_text(encoding="utf-8")


def _policy(style: str, script: str) -> str:
    return (
        f"default-src 'none'; style-src '{_hash(style)}'; script-src '{_hash(script)}'; "
        "base-uri 'none'; form-action 'none'"
    )


def _hash(text: str) -> str:
    return "sha256-" + base64.b64encode(hashlib.sha256(text.encode()).digest()).decode()


def _filter(name: str, values: Iterable[str]) -> str:
    # Severities are already in order, the most severe first. The others are sorted by name.
    choices = list(dict.fromkeys(values)) if name == "severity" else sorted(set(values))
    options = "".join(f'<option value="{escape(v)}">{escape(v)}</option>' for v in choices)
    return (
        f'<label>{name.capitalize()} <select name="{name}">'
        f'<option value="">all</option>{options}</select></label>'
    )


def _group(severity: Severity, found: list[Entry]) -> str:
    shown = "\n".join(map(_finding, found))
    return (
        f'<section class="group {severity}">\n'
        f'<h3>{severity} (<span class="count">{len(found)}</span>)</h3>\n{shown}\n</section>'
    )


def _finding(entry: Entry) -> str:
    data = " ".join(f'data-{name}="{escape(of(entry))}"' for name, of in FILTERS.items())
    details = "".join(
        f"<dt>{name}</dt><dd>{escape(text) if name == 'why' else _code(text)}</dd>"
        for name, text in entry.details.items()
    )
    return (
        f'<details class="finding{" effect" if entry.cause else ""}" {data} '
        f"{'' if entry.cause else 'open'}>\n"
        f'<summary><b class="severity">{entry.severity}</b> <b>{escape(entry.machine)}</b> '
        f'{_code(entry.subject)} <span class="quiet">{entry.area}: {entry.kind_and_status}</span>'
        f"</summary>\n<dl>{details}</dl>\n{_diff(entry.diff)}</details>"
    )


def _diff(diff: str) -> str:
    lines = (f"<{TAGS[part]}>{escape(line)}</{TAGS[part]}>" for part, line in parts(diff))
    return '<pre class="diff">' + "\n".join(lines) + "</pre>\n" if diff else ""


def _list(name: str, title: str, shown: Iterable[str]) -> str:
    items = "\n".join(f"<li>{item}</li>" for item in shown)
    if not items:
        return ""
    heading = f'<h2 id="{name}">{title}</h2>'
    return f'<section aria-labelledby="{name}">\n{heading}\n<ul>\n{items}\n</ul>\n</section>'


def _accepted(item: Accepted) -> str:
    entry = item.entry
    reason = f"({entry.rule}) until {item.until}, {item.owner}: {item.reason}"
    return f"<b>{escape(entry.machine)}</b> {_code(entry.subject)} {escape(reason)}"


def _code(text: str) -> str:
    return f"<code>{escape(text)}</code>"
