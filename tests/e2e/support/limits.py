"""The limits at which a fault's downtime fails its test. Its target is only published.

All nodes of a lab share the host's cores, so a single run may be slow without a fault in the
product. A regression makes most runs slow.
"""

from __future__ import annotations

from statistics import median

from homelab.site.model import Timings
from homelab_tools.probe.results import NOT_SEEN_S

REGRESSION = 5.0  # the median's limit, as a multiple of the target
UNSEEN_S = 3.0 + NOT_SEEN_S  # the same, where clients should notice nothing
# After this time, the scheduler and the controller manager give up their leases and restart.
ANY_RUN_S = Timings().lease_renew_s
RUNS = 3  # a median of fewer fails no test


class Downtimes:
    """What each probe has measured in the runs of one fault."""

    def __init__(self) -> None:
        self.runs: dict[str, list[float]] = {}
        self.limits: dict[str, float] = {}

    def add(self, probe: str, seconds: float, target: float) -> None:
        limit = self.limits[probe] = target * REGRESSION if target else UNSEEN_S
        self.runs.setdefault(probe, []).append(seconds)
        assert seconds <= max(limit, ANY_RUN_S), (
            f"{probe} were out for {seconds:.2f} s; the target is {target:g} s"
        )

    def too_long(self) -> list[str]:
        """Describe each probe whose median is above its limit."""
        return [
            f"{probe} were out for {runs} s; the median's limit is {self.limits[probe]:g} s"
            for probe, runs in self.runs.items()
            if median(runs) > self.limits[probe]
        ]

    def need_another_run(self) -> bool:
        return bool(self.too_long()) and max(map(len, self.runs.values())) < RUNS
