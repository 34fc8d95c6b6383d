"""Debian's updates and the restarts that they need, one machine at a time."""

from __future__ import annotations

from gevent.lock import RLock
from pyinfra import inventory, logger
from pyinfra.api.exceptions import DeployError

from deploys.backup import timers
from deploys.health.operations import health
from deploys.host.documents import NOT_FROM_APT
from deploys.host.operations import jobs, patch, power
from facts.host.apt import Apt, AptState
from facts.host.updates import PendingUpdates, Updates
from facts.kubernetes.kubectl import ADMIN
from homelab import presence
from homelab.site import derived
from homelab.site.model import Machine
from operations import conditions
from operations.effects import evicts
from operations.run import Run, ask_all
from operations.turn import is_balancer, turn

_turn = RLock()
_due: list[list[Machine]] = []
DOWNTIME = evicts(", services restart, a reboot if one is due", "", "updates of")


def to_patch(run: Run) -> list[Machine]:
    """The machines with something to do, control planes last: a bad update meets a worker first.
    An unfinished turn comes before all others, because that machine may not work.

    The first call asks all machines. DeployError if one of them can't tell, or should not be
    updated.
    """
    with _turn:
        if not _due:
            _due.append(_ask_machines(run))
        return _due[0]


def _ask_machines(run: Run) -> list[Machine]:
    found = ask_all(
        [inventory.get_host(machine.name) for machine in run.site.machines],
        lambda host: (host.get_fact(PendingUpdates), host.get_fact(AptState)),
    )
    if faults := [f"{name}: {why}" for name, read in found.items() if (why := fault(*read))]:
        raise DeployError("; ".join(faults) + ". Nothing was changed")
    due = {name: text for name, read in found.items() if (text := describe(*read))}
    for name, text in due.items():
        logger.info(f"{name}: {text}")
    planes = derived.control_planes(run.site)
    return sorted(
        (machine for machine in run.site.machines if machine.name in due),
        key=lambda machine: (not found[machine.name][0].unfinished, machine in planes),
    )


def fault(updates: Updates, apt: Apt) -> str:
    """Why the machine must not be updated now; "" if it may be."""
    if unread := {**updates.unread, **apt.unread}:
        return "; ".join(f"apt: {part}: {reason}" for part, reason in unread.items())
    if ours := sorted({*(updates.packages or ())} & {*NOT_FROM_APT}):
        return f"apt would change {', '.join(ours)}, which deploys/cluster.py installs: run that"
    return ""


def describe(updates: Updates, apt: Apt) -> str:
    """What is to do on the machine; "" if there is nothing."""
    packages = [f"{name} {version}" for name, version in (updates.packages or {}).items()]
    parts = {
        f"{len(packages)} update" + "s" * (len(packages) != 1): packages,
        "to repair": [*(apt.broken or ())],
        "to restart": [*(updates.replaced or ())],
        "reboot": apt.reboot_reasons,
        "to finish": ["an interrupted update"] * bool(updates.unfinished),
    }
    return "; ".join(f"{what}: {', '.join(items)}" for what, items in parts.items() if items)


def patch_machine(run: Run, machine: Machine) -> None:
    """Install the updates of one machine. Its pods move away, because it may reboot."""
    more = conditions.balancer_works(run.site) if is_balancer(run, machine) else ()
    backups = [job.name for job in timers.jobs(run.site, machine)]
    if backups:
        jobs.pause(name=f"Patch: {machine.name}, backups end and pause", jobs=backups)
    with turn(run, machine, "Patch", more, evict=True, downtime=DOWNTIME):
        patch.mark_unfinished(name=f"Patch: {machine.name}, record the start")
        patch.install_updates(
            name=f"Patch: {machine.name}, updates and restarts of services",
            _timeout=patch.LIMIT_S,
        )
        power.reboot_if_due(name=f"Patch: {machine.name}, reboot if an update needs it")
    if backups:
        jobs.resume(name=f"Patch: {machine.name}, backups go on", jobs=backups)
    patch.mark_finished(name=f"Patch: {machine.name}, record the end")


def refresh_kubeconfig(run: Run) -> None:
    """Replace the controller's copy, if it has one: only the control planes renew theirs."""
    copy = derived.out_folder(run.site) / "admin.conf"
    if presence.exists(copy):
        health.fetch_kubeconfig(
            name="Patch: admin kubeconfig on this workstation",
            source=ADMIN,
            target=str(copy),
            server=derived.api_url(run.site),
        )
