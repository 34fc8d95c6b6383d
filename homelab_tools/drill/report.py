"""The result of a drill, and its forms for a terminal and for a script."""

from __future__ import annotations

import json
from dataclasses import dataclass, field
from datetime import datetime
from pathlib import Path

from homelab_tools.drill.applications import AIM_S, seconds
from homelab_tools.drill.verdict import RESULTS, Outcome
from homelab_tools.exits import Exit
from homelab_tools.probe.figures import BadRequests
from homelab_tools.wording import table

FORMAT = "homelab-drill/1"
HEAD = ("client", "longest outage", "target", "before the fault", "failed")
URL_HEAD = ("client", "URL", "in the", "bad requests", "first to last", "target")


@dataclass
class Report:
    site: str
    at: datetime
    planned: list[dict[str, str]] = field(default_factory=list)  # of --dry
    outcomes: list[Outcome] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    stopped: str = ""  # why the drill was refused, or did not go as planned
    interrupted: bool = False
    page: Path | None = None

    @property
    def code(self) -> Exit:
        if self.interrupted:
            return Exit.INTERRUPTED
        if self.stopped:
            return Exit.FAILED
        return Exit.OK if all(outcome.passed for outcome in self.outcomes) else Exit.FOUND

    @property
    def passed(self) -> bool:
        return bool(self.outcomes) and self.code == Exit.OK

    @property
    def result(self) -> str:
        """The worst one of its faults."""
        results = [outcome.result for outcome in self.outcomes]
        if self.stopped or self.interrupted or not results:
            results.append("unfinished")
        return min(results, key=RESULTS.index)

    @property
    def verdict(self) -> str:
        if self.stopped:
            return self.stopped
        if not self.outcomes:
            return "Nothing was interrupted."
        if self.passed:
            return "Passed: each target was met, and the cluster is healthy again."
        failed = sum(outcome.result == self.result for outcome in self.outcomes)
        tests = f"{failed} of {len(self.outcomes)} tests"
        if self.result == "slow":
            return (
                "Healthy, but slower than the target: each failover worked and no write was lost, "
                f"but the downtime was above its target in {tests}."
            )
        ending = "found a fault in the cluster" if self.result == "faulty" else "did not finish"
        return f"Not passed: {tests} {ending}."


def rows(outcome: Outcome) -> list[tuple[str, ...]]:
    return [
        (
            one.client,
            one.seconds,
            f"{one.aim:g} s" + ", missed" * one.missed,
            f"{one.usual:.2f} s",
            f"{one.tally.failed} of {one.tally.attempts}",
        )
        for one in outcome.figures
    ]


def url_rows(outcome: Outcome) -> list[tuple[str, ...]]:
    """One row for each URL's failure, and one for its return."""
    return [
        (
            one.url.name,
            one.url.shown,
            phase,
            f"{bad.bad} of {bad.attempts}" if bad else "not measured",
            seconds(bad) if bad else "",
            f"{AIM_S:g} s" + ", missed" * (phase in one.missed),
        )
        for one in outcome.applications
        for phase, bad in one.phases.items()
    ]


def as_text(outcome: Outcome) -> str:
    findings = (f"Look at this: {text}" for text in outcome.findings)
    tables = [table([HEAD, *rows(outcome)])]
    tables += ["", table([URL_HEAD, *url_rows(outcome)])] if outcome.applications else []
    return "\n".join([*tables, *outcome.notes, *findings, ""])


def as_json(report: Report) -> str:
    whole = {
        "format": FORMAT,
        "site": report.site,
        "passed": report.passed,
        "result": report.result,
        "stopped": report.stopped,
        "page": str(report.page) if report.page else None,
        "notes": report.notes,
        "planned": report.planned,
        "faults": [_fault(outcome) for outcome in report.outcomes],
    }
    return json.dumps(whole, indent=2)


def _fault(outcome: Outcome) -> dict[str, object]:
    record = outcome.record
    return {
        "fault": record.fault.name,
        "machine": record.machine,
        "passed": outcome.passed,
        "result": outcome.result,
        "vip": {"before": record.holder_before, "after": record.holder_after or None},
        "moments": {
            name: round(at - record.marks["fault"], 1) for name, at in record.marks.items()
        },
        "clients": {
            one.client: {
                "outage": round(one.outage.seconds, 3),
                "over": one.outage.over,
                "target": one.aim,
                "before": round(one.usual, 3),
                "attempts": one.tally.attempts,
                "failed": one.tally.failed,
            }
            for one in outcome.figures
        },
        "urls": [
            {
                "url": one.url.shown,
                "address": one.url.address,
                "target": AIM_S,
                "before": one.before,
                **{phase: _phase(bad) if bad else None for phase, bad in one.phases.items()},
            }
            for one in outcome.applications
        ],
        "findings": outcome.findings,
        "notes": outcome.notes,
    }


def _phase(bad: BadRequests) -> dict[str, object]:
    seconds = round(bad.seconds, 3)
    return {"attempts": bad.attempts, "bad": bad.bad, "seconds": seconds, "over": bad.over}
