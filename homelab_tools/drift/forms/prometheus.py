"""The report as metrics, for node_exporter's textfile collector (Prometheus' text format 0.0.4)."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping

from homelab_tools.drift.forms.entry import Entry, entries
from homelab_tools.drift.report import Report

LABELS = ("severity", "machine", "area", "kind")


def render(report: Report) -> str:
    """Accepted findings do not count. Without findings, ``findings`` has no samples.

    Changes that do not count have a metric of their own, so that they set off no existing alert.
    """
    shown = entries(report)
    findings = _by_labels(entry for entry in shown if report.counts(entry.rule))
    changes = _by_labels(entry for entry in shown if not report.counts(entry.rule))
    return "".join((
        _gauge("findings", "Findings of the last run.", findings),
        _gauge("changes", "Changes that no rule explains.", changes) if changes else "",
        _gauge("unknown", "Findings about what could not be read.", {"": len(report.unknown)}),
        _gauge("last_run_timestamp_seconds", "Time of the run.", {"": report.at.timestamp()}),
        _gauge("duration_seconds", "Duration of the run.", {"": report.took_s}),
    ))  # fmt: skip


def _by_labels(found: Iterable[Entry]) -> dict[str, int]:
    counted = Counter((str(one.severity), one.machine, one.area, one.kind) for one in found)
    return {
        ",".join(f'{name}="{_value(text)}"' for name, text in zip(LABELS, values, strict=True)): n
        for values, n in counted.items()
    }


def _gauge(name: str, text: str, samples: Mapping[str, float]) -> str:
    name = f"homelab_drift_{name}"
    lines = (
        f"{name}{{{labels}}} {value}\n" if labels else f"{name} {value}\n"
        for labels, value in samples.items()
    )
    return f"# HELP {name} {text}\n# TYPE {name} gauge\n{''.join(lines)}"


def _value(label: str) -> str:
    return label.replace("\\", r"\\").replace('"', r"\"").replace("\n", r"\n")
