"""The results under docs/results/: JSON, and a picture for each fault."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from statistics import median

from homelab.site import derived
from homelab.site.declared import fields
from homelab.site.model import Timings
from homelab_tools.probe.clients import FIXED_RATE
from homelab_tools.probe.results import NOT_SEEN_S, Results, as_json, rows
from homelab_tools.probe.results import Fault as Row
from tests.e2e.support.faults import Fault
from tests.e2e.support.measuring import Measured
from tests.e2e.support.rig import Rig

REGRESSION = 2  # times its target, a single run fails; a smaller miss is only published


class Report:
    """The results; every addition is saved at once.

    The results of this session replace older ones of the same faults; the rest of the file stays.
    """

    def __init__(
        self,
        rig: Rig,
        folder: Path,
        name: str = "faults",
        title: str = "Faults and what a client saw of them",
    ) -> None:
        self.folder, self.name, self.title = folder, name, title
        self.file = folder / f"{name}.json"
        self.rows: dict[str, Row] = rows(self.file.read_text()) if self.file.exists() else {}
        self.anew: set[str] = set()
        self.settings = settings(rig)
        folder.mkdir(parents=True, exist_ok=True)
        if folder.name == "latest":  # only complete runs are committed
            (folder / ".gitignore").write_text("*\n")

    def add(self, fault: Fault, measured: Measured) -> None:
        """Adds a run of a fault; the picture shows the last run."""
        self.put(
            fault.name, fault.title, self.aims(fault, measured), measured.seconds, measured.picture
        )

    def aims(self, fault: Fault, measured: Measured) -> Mapping[str, float]:
        """With that of the fixed-rate writer, if it has run."""
        if FIXED_RATE not in measured.outages:
            return fault.aims
        calm = self.rows["nothing"].runs if "nothing" in self.rows else []
        own_delay = median([run[FIXED_RATE] for run in calm if FIXED_RATE in run] or [0])
        return {**fault.aims, FIXED_RATE: fault.fixed_rate or round(NOT_SEEN_S + own_delay, 2)}

    def compare(self, title: str, value: float, target: float, unit: str = "seconds") -> None:
        """Adds a figure with its target, and fails only if it is far above that."""
        print(f"\n{title}: {value:.2f} {unit}, target {target:g}")
        self.put(title, title, {unit: target}, {unit: round(value, 2)})
        assert value <= REGRESSION * target, f"{title}: {value:.2f} {unit}, target {target:g}"

    def put(
        self,
        name: str,
        title: str,
        aims: Mapping[str, float],
        figures: Mapping[str, float],
        picture: str = "",
    ) -> None:
        """Adds a run of any measurement, with its timeline if there is one."""
        if name not in self.anew:
            dmz = str(self.settings.get("dmz", ""))
            self.rows[name] = Row(name, title, aims, picture=bool(picture), dmz=dmz)
            self.anew.add(name)
        self.rows[name].runs.append(figures)
        if picture:
            (self.folder / self.name).mkdir(exist_ok=True)
            (self.folder / self.name / f"{name}.svg").write_text(picture)
        results = Results(self.title, self.settings, [*self.rows.values()])
        self.file.write_text(as_json(results))


def settings(rig: Rig) -> dict[str, object]:
    """The settings on which the results depend."""
    site = rig.site
    timings = {name: getattr(site.timings, name) for name in fields(Timings)}
    machines = f"{len(rig.control_planes)} control planes, {len(rig.workers)} workers"
    if alone := derived.with_role(site, "balancer"):
        machines += f", {len(alone)} balancers"
    return {
        "machines": machines,
        "kubernetes": site.kubernetes.version,
        "network": site.kubernetes.cni,
        **({"dmz": site.ingress.dmz} if site.ingress and not derived.dmz_moves(site) else {}),
        **timings,
    }
