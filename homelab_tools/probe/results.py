"""The figures of many faults, as JSON and as a Markdown table."""

from __future__ import annotations

import datetime
import json
import os
import platform
import re
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field
from pathlib import Path

from homelab_tools.probe.figures import spread

# The longest acceptable outage in seconds, by figure; 0: no client should notice the fault.
Aims = Mapping[str, float]

NOT_SEEN_S = 0.5  # the limit for an aim of 0: the probe's interval and one slow response
COUNTS = ("VIP moves", "backends taken out", "packets lost")  # for these, an aim of 0 means none
HEADLINE = ("vip", "reads", "writes", "service", "dns", "ingress")
# The overview has these faults, and those that miss a target.
MAIN = ("vip-holder-off", "leader-off", "worker-off", "haproxy-dead", "api-server-hangs",
        "planned-move")  # fmt: skip
WIDTH = len(HEADLINE)  # so many figures fit a screen
ONE_DMZ = "†"


@dataclass(frozen=True)
class Fault:
    """The figures of one fault. Each run maps a figure's name to seconds.

    A figure without an aim is only reported.
    """

    name: str
    title: str
    aims: Aims
    runs: list[Mapping[str, float]] = field(default_factory=list)
    measured: str = field(default_factory=lambda: datetime.date.today().isoformat())
    picture: bool = False  # whether there is a timeline
    cpu: str = field(default_factory=lambda: str(describe_machine()["cpu"]))
    dmz: str = ""  # the machine that the router forwards to, unless that is the VIP


@dataclass(frozen=True)
class Results:
    """One session; ``settings`` are the site's timings that influence the figures."""

    title: str
    settings: Mapping[str, object]
    faults: Sequence[Fault]
    machine: Mapping[str, object] = field(default_factory=lambda: describe_machine())


def describe_machine() -> dict[str, object]:
    """Describe the machine on which the figures were measured."""
    memory = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES")
    model = [
        line.split(":", 1)[1].strip()
        for line in Path("/proc/cpuinfo").read_text().splitlines()
        if line.startswith("model name")
    ]
    return {
        "cores": os.cpu_count(),
        "cpu": model[0] if model else "unknown",
        "memory_gib": round(memory / 2**30, 1),
        "kernel": platform.release(),
        "cgroup": "v2" if Path("/sys/fs/cgroup/cgroup.controllers").exists() else "v1",
        "python": platform.python_version(),
    }


def as_json(results: Results) -> str:
    """All results, for later comparison."""
    return json.dumps(asdict(results), indent=2, default=dict, sort_keys=False) + "\n"


def rows(text: str) -> dict[str, Fault]:
    """Parse the faults of an earlier session's JSON; by name, in the same order."""
    stored = json.loads(text)
    # the rows of 33e5448 name neither
    of_file = {"cpu": stored["machine"]["cpu"], "dmz": stored["settings"].get("dmz", "")}
    return {fault["name"]: Fault(**of_file | fault) for fault in stored["faults"]}


def from_json(text: str) -> Results:
    """The results that `as_json` has stored."""
    return Results(**json.loads(text) | {"faults": [*rows(text).values()]})


def as_markdown(results: Results, figures: Sequence[str], pictures: str = "") -> str:
    """A table with one row per fault and one column per name in ``figures``.

    ``pictures`` is the folder of the timelines, relative to the table. If the table is too wide for
    a screen, the page shows the medians of its HEADLINE, and folds narrow tables of all figures.
    """
    lines = [f"# {results.title}", ""]
    legend = (
        "Times are in seconds; several runs give minimum / median / maximum. The target is in "
        "brackets, and a median above it is bold."
    )
    if len(figures) <= WIDTH:
        lines += [legend, "", *_table(results, figures, pictures)]
    else:
        lines += [*_overview(results, pictures), "<details><summary>All figures</summary>", ""]
        lines += [legend, ""]
        for start in range(0, len(figures), WIDTH):
            lines += _table(results, figures[start : start + WIDTH], pictures)
        lines += ["</details>", ""]
    lines += ["## Settings", "", _list(results.settings), ""]
    machine = {name: value for name, value in results.machine.items() if name != "cpu"}
    return "\n".join([*lines, "## Machine", "", _list(machine), ""])


def _overview(results: Results, pictures: str) -> list[str]:
    missed = sum(bool(missed_aims(fault)) for fault in results.faults)
    aimed = sum(bool(fault.aims) for fault in results.faults)
    lines = [
        "The longest time without an answer, in seconds; several runs give median / maximum "
        f"(method: docs/project/figures.md). A bold median is above the target: {missed} of "
        f"{aimed} faults with a target miss it. This table has them and the main faults.",
        "",
        *_dmz(results.faults),
        *_head("fault", "runs", *HEADLINE, "processor"),
    ]
    shown = [one for one in results.faults if one.name in MAIN or missed_aims(one)]
    for fault in shown or results.faults:
        cells = (_cell(fault, figure, short=True) for figure in HEADLINE)
        lines.append(_row(_title(fault, pictures), len(fault.runs), *cells, _cpu(fault)))
    return [*lines, ""]


def _dmz(faults: Sequence[Fault]) -> list[str]:
    machines = " or ".join(sorted({f"`{fault.dmz}`" for fault in faults if fault.dmz}))
    note = (
        f"{ONE_DMZ} The router forwards to the machine {machines}, so ingress is down while that "
        "is. In the other rows it forwards to the VIP."
    )
    return [note, ""] if machines else []


def _table(results: Results, figures: Sequence[str], pictures: str) -> list[str]:
    lines = _head("fault", "runs", *figures, "processor")
    for fault in results.faults:
        cells = [_cell(fault, figure) for figure in figures]
        if {*cells} != {"-"}:
            lines.append(_row(_title(fault, pictures), len(fault.runs), *cells, _cpu(fault)))
    return [*lines, ""]


def _title(fault: Fault, pictures: str) -> str:
    return f"[{fault.title}]({pictures}/{fault.name}.svg)" if fault.picture else fault.title


def _cpu(fault: Fault) -> str:
    return re.sub(r"\((R|TM)\)| (Processor|CPU|@)", "", fault.cpu)


def _head(*names: str) -> list[str]:
    return [_row(*names), "|" + "---|" * len(names)]


def _row(*cells: object) -> str:
    return f"| {' | '.join(map(str, cells))} |"


def missed_aims(fault: Fault) -> dict[str, float]:
    """The medians that are above their aim, by figure."""
    found = {}
    for figure, aim in fault.aims.items():
        values = [run[figure] for run in fault.runs if figure in run]
        if values and spread(values).median > max(aim, NOT_SEEN_S):
            found[figure] = spread(values).median
    return found


def _cell(fault: Fault, figure: str, short: bool = False) -> str:
    values = [run[figure] for run in fault.runs if figure in run]
    if not values:
        return "-"
    seen = spread(values)
    text = f"{seen.least:.2f} / {seen.median:.2f} / {seen.most:.2f}"
    if seen.count == 1:
        text = f"{seen.median:.2f}"
    elif short:
        text = f"{seen.median:.2f} / {seen.most:.2f}"
    if figure in missed_aims(fault):
        text = f"**{text}**"
    if figure == "ingress" and fault.dmz:
        text += f" {ONE_DMZ}"
    aim = fault.aims.get(figure)
    if short or aim is None:
        return text
    return f"{text} (≤ {aim if figure in COUNTS else max(aim, NOT_SEEN_S):g})"


def _list(values: Mapping[str, object]) -> str:
    return "; ".join(f"{name}: {value}" for name, value in values.items())
