"""The plan and the phases of a reset, which put kubeadm, the backup and the removal together."""

from __future__ import annotations

from dataclasses import replace

from gevent.lock import RLock
from pyinfra import logger

from deploys.backup import last_passwords
from deploys.backup.volumes import leaving
from deploys.kubeadm.steps import leave
from deploys.kubeadm.steps.leave import Plan
from deploys.removal import steps as removal
from deploys.removal.reading import secrets_of
from homelab.site import derived
from homelab.site.model import Machine
from operations.phase import Part, phase, phase_of
from operations.run import Run

_turn = RLock()
_plan: list[Plan] = []


def plan_once(run: Run) -> Plan:
    """The requested removal, checked once for all hosts. DeployError before anything is changed."""
    with _turn:
        if not _plan:
            plan = leave.make_plan(run)
            to_save = leaving.check_volumes(
                plan.run, _with_current_volumes(plan), plan.reachable, plan.anchor
            )
            _plan.append(replace(plan, to_save=to_save))
        return _plan[0]


def _with_current_volumes(plan: Plan) -> list[Machine]:
    """Return the leaving machines, without those that have returned after their removal. Their old
    data would become the newest backup of claims that have moved on."""
    returned = [one for one in plan.leaving if secrets_of(plan.run).is_removed(one.name)]
    for one in returned:
        logger.warning(
            f"{one.name} was removed before: its volume folders stay, with no new backup"
        )
    return [one for one in plan.leaving if one not in returned]


def _anchor(plan: Plan) -> list[Machine]:
    return [plan.anchor] if plan.anchor else []


def _leaving(plan: Plan) -> tuple[Machine, ...]:
    return plan.leaving


def _to_save(plan: Plan) -> list[Machine]:
    return [one for one in plan.leaving if one.name in plan.to_save]


def _has_removed_dead_machine(plan: Plan) -> bool:
    return plan.anchor is not None and plan.leaving[0].name not in plan.reachable


@phase("Keep the backup passwords")
def keep_passwords(plan: Plan, machine: Machine) -> None:
    wiped = [one.name for one in plan.leaving if one.name in plan.reachable]
    if [machine.name] == wiped[:1]:
        last_passwords.keep(plan.run.site, wiped)


@phase("Back up the volumes", on=_to_save, after="back up the volumes")
def back_up_volumes(plan: Plan, machine: Machine) -> None:
    leaving.back_up(plan.run)


@phase("Remove from the cluster", when=_has_removed_dead_machine, after="record the removal")
def disclose(plan: Plan, machine: Machine) -> None:
    if machine in derived.control_planes(plan.run.site):
        removal.disclose(plan.run, machine, plan.leaving[0], speaks=machine == plan.anchor)


evict_pods = phase_of("Evict the pods", Part(leave.move_pods_away, _anchor, after="evict the pods"))
remove = phase_of(
    "Remove from the cluster",
    Part(lambda: None, after="remove from the cluster"),
    Part(leave.give_away, on=_leaving, when=_anchor),
    Part(leave.forget_machine, on=_anchor),
)
wipe = phase_of(
    "Wipe",
    Part(lambda plan: leaving.back_up_last_writes(plan.run), on=_to_save, after="wipe"),
    Part(leave.wipe_machine, on=_leaving),
)
