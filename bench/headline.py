"""The README's table and picture of failover, from the files in docs/results."""

from __future__ import annotations

import re
from statistics import median

from bench.results import FOLDER
from homelab_tools.probe.results import Fault, missed_aims, rows

README, PICTURE = FOLDER.parents[1] / "README.md", FOLDER.parent / "pictures/failover.svg"
PATHS = ("LoadBalancer", "Service", "DNS", "HTTPS", "ingress")  # to an application
# A title, and the names of its experiments with an application and with the API.
ROWS = (
    ("a worker", "worker", "worker-off"),
    ("the worker that announces the LoadBalancer addresses", "announcer", ""),
    ("one of three machines, with the VIP and all leaders", "leader", ""),
    ("the control plane node with the VIP", "", "vip-holder-off"),
    ("etcd's leader", "", "leader-off"),
    ("all nodes, which then restart", "", "power-cycle"),
)
WIDTH, BAR = 640, 20  # pixels


def _measured(name: str) -> dict[str, Fault]:
    return dict(rows((FOLDER / f"{name}.json").read_text()))


def _worst(fault: Fault) -> float:
    return max(median(run[path] for run in fault.runs) for path in PATHS)


def table() -> str:
    applications, api = _measured("failover"), _measured("faults")
    lines = ["|what loses power|application|without fast failover|API reads|API writes|"]
    lines.append("|---" * 5 + "|")
    for title, of_application, of_api in ROWS:
        both = (applications.get(name) for name in (of_application, f"{of_application}-stock"))
        cells = [f"{_worst(one):.1f}" if one else "-" for one in both]
        for client in ("reads", "writes"):
            if fault := api.get(of_api):
                bold = "**" * (client in missed_aims(fault))
                cells.append(f"{bold}{median(run[client] for run in fault.runs):.1f}{bold}")
            else:
                cells.append("-")
        lines.append(f"|{title}|{'|'.join(cells)}|")
    return "\n".join(lines)


def picture() -> str:
    """Return an SVG with two bars for each experiment that also ran without fast failover."""
    measured = _measured("failover")
    pairs = [(title, name) for title, name, _ in ROWS if f"{name}-stock" in measured]
    scale = (WIDTH - 220) / max(_worst(measured[f"{name}-stock"]) for _, name in pairs)
    shapes, y = [], 0
    for title, name in pairs:
        y += 26
        shapes.append(f'<text x="12" y="{y}" font-weight="bold">Power cut: {title}</text>')
        for suffix, colour, label in (("", "#1f6feb", "with"), ("-stock", "#cf222e", "without")):
            seconds, top = _worst(measured[name + suffix]), y + 8
            length, y = round(seconds * scale), top + BAR - 4
            shapes.append(
                f'<rect x="12" y="{top}" width="{length}" height="{BAR}" fill="{colour}"/>'
                f'<text x="{length + 20}" y="{y - 1}">{seconds:.1f} s {label} fast failover</text>'
            )
        y += 8
    return (
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{y + 10}" '
        'font-family="sans-serif" font-size="14">\n'
        '<rect width="100%" height="100%" fill="white"/>\n'
        + "".join(f"{shape}\n" for shape in shapes)
        + "</svg>\n"
    )


def readme() -> str:
    """Return the README with a current table between its marks."""
    marked = f"<!--headline-->\n\n{table()}\n\n<!--/-->"
    return re.sub(r"(?s)<!--headline-->.*?<!--/-->", marked, README.read_text())


def update() -> None:
    README.write_text(readme())
    PICTURE.write_text(picture())
