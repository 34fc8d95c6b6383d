"""The phase that gives people their kubeconfigs."""

from __future__ import annotations

from deploys.access import steps
from deploys.health import steps as health
from operations import targets
from operations.phase import Part, phase_of

save_kubeconfigs = phase_of(
    "Kubeconfig",
    Part(health.save_kubeconfig, on=targets.anchor),
    Part(steps.save_kubeconfig, on=targets.anchor),
)
