"""The phases of notifications."""

from __future__ import annotations

from deploys.notify import steps
from homelab.site.model import Machine
from operations import targets
from operations.phase import Part, phase, phase_of
from operations.run import Run

install = phase_of("Timers", Part(steps.install_messages, on=targets.nodes))


@phase("Checks", on=targets.anchor)
def report_failure(run: Run, machine: Machine) -> None:
    steps.report_failed_run(run.site)
