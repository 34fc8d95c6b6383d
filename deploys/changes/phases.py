"""The phase that gives each machine its record."""

from __future__ import annotations

from deploys.changes.documents import config_record
from homelab.site.model import Machine
from operations import layer
from operations.phase import phase
from operations.run import Run


@phase("Summary")
def install(run: Run, machine: Machine) -> None:
    """Apply the layer. It comes last, because its activation makes the first record."""
    layer.apply("Host: record of its configuration", run, machine, config_record(run.site))
