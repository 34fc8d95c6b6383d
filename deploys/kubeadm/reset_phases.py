"""The phases of a reset."""

from __future__ import annotations

from deploys.backup import last_passwords
from deploys.backup.volumes import leaving
from deploys.kubeadm.steps import leave
from deploys.removal import steps as removal
from homelab.site import derived
from homelab.site.model import Machine
from operations.phase import phase


@phase("Keep the backup passwords")
def keep_passwords(plan: leave.Plan, machine: Machine) -> None:
    wiped = [one.name for one in plan.leaving if one.name in plan.reachable]
    if [machine.name] == wiped[:1]:
        last_passwords.keep(plan.run.site, wiped)


@phase("Evict the pods", on=lambda plan: [plan.anchor], after="evict the pods")
def evict_pods(plan: leave.Plan, machine: Machine) -> None:
    leave.move_pods_away(plan)


@phase("Back up the volumes", after="back up the volumes")
def back_up_volumes(plan: leave.Plan, machine: Machine) -> None:
    if machine.name in plan.to_save:
        leaving.back_up(plan.run)


@phase("Remove from the cluster", after="remove from the cluster")
def remove(plan: leave.Plan, machine: Machine) -> None:
    if machine in plan.leaving and plan.anchor:
        leave.give_away(plan, machine)
    if machine == plan.anchor:
        leave.forget_machine(plan)


def _has_removed_dead_machine(plan: leave.Plan) -> bool:
    return plan.anchor is not None and plan.leaving[0].name not in plan.reachable


@phase("Remove from the cluster", when=_has_removed_dead_machine, after="record the removal")
def disclose(plan: leave.Plan, machine: Machine) -> None:
    if machine in derived.control_planes(plan.run.site):
        removal.disclose(plan.run, machine, plan.leaving[0], speaks=machine == plan.anchor)


@phase("Wipe", after="wipe")
def wipe(plan: leave.Plan, machine: Machine) -> None:
    if machine.name in plan.to_save:
        leaving.back_up_last_writes(plan.run)
    if machine in plan.leaving:
        leave.wipe_machine()
