"""What has happened during one fault. Times are those of the probes' clock."""

from __future__ import annotations

from dataclasses import dataclass, field

from homelab_tools.drill.faults import Fault
from homelab_tools.drill.urls import Url
from homelab_tools.probe.attempt import Attempt
from homelab_tools.probe.writes import Verdict

BEFORE_S = 3.0  # the probes run this long without a fault, which shows their own delay
AFTER_S = 2.0


@dataclass
class Record:
    fault: Fault
    machine: str
    holder_before: str  # of the VIP
    holder_after: str = ""
    began: float = 0.0  # 0: there was no fault
    ended: float = 0.0
    marks: dict[str, float] = field(default_factory=dict)  # of the timeline; the fault first
    seen: dict[str, list[Attempt]] = field(default_factory=dict)
    verdicts: list[Verdict] = field(default_factory=list)  # empty: not compared
    left: str = ""  # what has not come back, and what to do
    notes: list[str] = field(default_factory=list)
    urls: list[Url] = field(default_factory=list)
    away: float = 0.0  # the fault is known to have lasted until then; 0: until the end

    @property
    def counted_until(self) -> float:
        """After that the drill reads the status, whose load would count as an outage."""
        return self.marks.get("ready", self.ended)

    @property
    def title(self) -> str:
        return self.fault.title.format(self.machine)
