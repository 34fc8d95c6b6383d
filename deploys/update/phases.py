"""These phases come before each one that applies a layer."""

from __future__ import annotations

from deploys.update import steps
from homelab.site.model import Machine
from operations.phase import Part, phase, phase_of
from operations.run import Run

rewrite_files = phase_of("Machines", Part(steps.rewrite_files))


@phase("Machines")
def rewrite_network(run: Run, machine: Machine) -> None:
    steps.rewrite_files(run, machine, only="network")
