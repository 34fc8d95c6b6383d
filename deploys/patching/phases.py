"""The phases that update and switch off the machines."""

from __future__ import annotations

from pyinfra import host

from deploys.health import steps as health
from deploys.host.operations import power
from deploys.patching import steps
from homelab.site.model import Machine
from operations import targets
from operations.effects import Downtime, interrupts
from operations.phase import Part, phase, phase_of
from operations.run import Run
from operations.turn import check_others
from operations.window import may_begin, read_window

OFF = Downtime("switched off, with all pods")


def _prepare_anchor(run: Run) -> None:
    if not run.founding:
        health.mark_nodes(run)  # a killed run may have left a node cordoned
        steps.refresh_kubeconfig(run)


def _check_others(run: Run, machine: Machine) -> None:
    check_others(run, machine, steps.to_patch(run))


def _patch_in_window(run: Run, machine: Machine) -> None:
    with host.when(may_begin(read_window(), machine.name)):
        steps.patch_machine(run, machine)


check_before_updates = phase_of(
    "Checks", Part(_prepare_anchor, on=targets.anchor), Part(health.verify_vip), Part(_check_others)
)
update_one_by_one = phase_of(
    "Updates", Part(_patch_in_window, only=steps.to_patch, turns="updates of")
)


@phase("Workers", on=targets.workers, after="workers")
def switch_off_workers(run: Run, machine: Machine) -> None:
    with interrupts(OFF):
        power.switch_off(name="Off: workers")


def _others(run: Run) -> list[Machine]:
    return [one for one in run.site.machines if one not in targets.workers(run)]


@phase("Control planes and balancers", on=_others, after="control planes and balancers")
def switch_off_others(run: Run, machine: Machine) -> None:
    with interrupts(OFF):
        power.switch_off(name="Off: control planes and balancers")
