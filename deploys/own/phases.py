"""The owner's files run when the machines are ready, and before new ones join."""

from __future__ import annotations

from pyinfra import host, logger

from deploys.own import turns
from deploys.own.script import Script
from homelab import own_files
from homelab.hints import hint
from homelab.site.model import Machine
from operations import stage
from operations.phase import Part, phase, phase_of
from operations.run import Run, once, refuse


@once
def _check(run: Run) -> None:
    if run.snapshot:  # a fault of these files must not stop a recovery
        logger.warning(f"a restore leaves out your own deploys; afterwards run: {hint('deploy')}")
    else:
        refuse([str(fault) for fault in own_files.faults(run.site, host.data.site_file)])


check = phase_of("Checks", Part(_check, when=lambda run: run.site.deploys))


@phase("Your deploys", when=lambda run: run.site.deploys and not run.snapshot)
def run_files(run: Run, machine: Machine) -> None:
    folder = own_files.folder_of(host.data.site_file)
    scripts = [Script(folder, name) for name in run.site.deploys]
    for script in host.loop(scripts):
        stage.note_stage(name=f"Stage: {script.name}")
        script.plan()
    turns.plan(run, machine, [request for script in scripts for request in script.requests])
