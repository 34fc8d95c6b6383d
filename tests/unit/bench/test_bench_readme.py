"""The README's figures are those of the measurements."""

from statistics import median

from bench.results import FOLDER
from bench.tables import PATHS
from homelab_tools.lab.paths import REPO
from homelab_tools.probe.results import rows


def test_the_readme_has_the_worst_path_of_each_power_cut():
    measured = rows((FOLDER / "failover.json").read_text())

    def worst(name):
        return max(median(run[path] for run in measured[name].runs) for path in PATHS)

    for name in ("worker", "announcer", "leader"):
        stock = f"{worst(f'{name}-stock'):.0f}" if f"{name}-stock" in measured else "-"
        row = f"|{measured[name].title}|{worst(name):.1f}|{stock}|"
        assert row in (REPO / "README.md").read_text()
