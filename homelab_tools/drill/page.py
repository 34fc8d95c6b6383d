"""The result of a drill as one HTML page, which loads nothing and has no script."""

from __future__ import annotations

import html
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from string import Template

from homelab.escape import make_visible
from homelab_tools.drill.record import AFTER_S, BEFORE_S
from homelab_tools.drill.report import HEAD, URL_HEAD, Report, rows, url_rows
from homelab_tools.drill.verdict import CLIENTS, Outcome
from homelab_tools.probe.figures import is_bad
from homelab_tools.probe.timeline import Row, draw

HERE = Path(__file__).parent
STYLE = HERE.parent / "drift/forms/drift.css"
LABEL = 0.06  # of a timeline's width: the room for the name of a moment
CLOSE_S = 12.0  # in a timeline of minutes, an outage of a second is a hairline
WORDS = {
    "passed": "passed",
    "slow": "healthy, but slower than the target",
    "unfinished": "not finished",
    "faulty": "not passed",
}


def render(report: Report) -> str:
    findings = [
        f"{outcome.record.title}: {text}"
        for outcome in report.outcomes
        for text in outcome.findings
    ]
    measured = {one.client for outcome in report.outcomes for one in outcome.figures}
    return Template((HERE / "page.html").read_text(encoding="utf-8")).substitute(
        style=STYLE.read_text(encoding="utf-8"),
        site=_text(report.site),
        tone="ok" if report.passed else "faulty",
        verdict=_text(report.verdict),
        at=f"{report.at:%Y-%m-%d %H:%M %Z}",
        findings=_list(findings) or "<p>Nothing in what was measured.</p>",
        faults="\n".join(map(_section, report.outcomes)),
        notes=_list(
            [*(f"{name}: {CLIENTS[name]}" for name in CLIENTS if name in measured), *report.notes]
        ),
    )


def _section(outcome: Outcome) -> str:
    word = WORDS[outcome.result]
    parts = [_table(HEAD, rows(outcome), [one.missed for one in outcome.figures])]
    if outcome.applications:
        missed = [phase in one.missed for one in outcome.applications for phase in one.phases]
        parts.append(_table(URL_HEAD, url_rows(outcome), missed))
    parts += _timelines(outcome)
    return "\n".join(
        [
            f'<section class="{"ok" if outcome.passed else "faulty"}">',
            f'<h2>{_text(outcome.record.title)}: <span class="state">{word}</span></h2>',
            *(f'<div class="wide" tabindex="0">{part}</div>' for part in parts),
            _list(outcome.notes),
            "</section>",
        ]
    )


def _table(names: Sequence[str], cells: Sequence[Sequence[str]], missed: Sequence[bool]) -> str:
    head = "".join(f'<th scope="col">{name}</th>' for name in names)
    body = "\n".join(
        f'<tr class="{"missed" * red}">{"".join(f"<td>{_text(c)}</td>" for c in row)}</tr>'
        for red, row in zip(missed, cells, strict=True)
    )
    return f"<table><tr>{head}</tr>\n{body}</table>"


def _timelines(outcome: Outcome) -> Iterator[str]:
    record = outcome.record
    start, end = record.began - BEFORE_S, record.ended + AFTER_S
    views = {record.title: end}
    if end - start > 4 * CLOSE_S:
        views["the first seconds"] = record.marks["fault"] + CLOSE_S
    for title, until in views.items():
        shown = [
            Row(
                one.client,
                [a for a in one.attempts if a.end >= start and a.start <= until],
                one.outage if one.outage.end <= until and one.outage.seconds > one.usual else None,
            )
            for one in outcome.figures
        ]
        for asked in outcome.applications:
            within = (a for a in asked.attempts if a.end >= start and a.start <= until)
            shown.append(Row(asked.url.name, [replace(a, ok=not is_bad(a)) for a in within]))
        marks: dict[str, float] = {}
        for name, at in record.marks.items():
            if at <= until and all(at - one > LABEL * (until - start) for one in marks.values()):
                marks[name] = at
        yield draw(make_visible(title), shown, start, until, marks)


def _list(texts: Iterable[str]) -> str:
    items = "".join(f"<li>{_text(text)}</li>\n" for text in texts)
    return f"<ul>\n{items}</ul>" if items else ""


def _text(text: str) -> str:
    return html.escape(make_visible(text, lines=True))
