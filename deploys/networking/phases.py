"""The phases that change the machines' network, one machine at a time."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from deploys.networking import steps
from homelab.site.model import Machine
from operations.phase import Part, Phase, phase_of
from operations.run import Run


def _one_by_one(machines: Callable[[Run], Sequence[Machine]]) -> Phase[Run]:
    return phase_of("Network", Part(steps.change_network, only=machines, turns="network of"))


prepare = phase_of("Machines", Part(steps.prepare_trial))
change_one_by_one = _one_by_one(steps.to_change)
change_before_repairs = _one_by_one(steps.before_repairs)
change_after_repairs = _one_by_one(steps.after_repairs)
