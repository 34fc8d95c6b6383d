"""Check the data disks, give them to Rook, and let Ceph rest."""

from __future__ import annotations

from pyinfra import host, inventory, logger
from pyinfra.api.exceptions import DeployError

from deploys.backup.volumes.reading import ask
from deploys.kubeadm.steps.leave import Plan
from deploys.preflight.view import Problem, View
from deploys.provisioning import program
from deploys.storage import disks, operations, subject
from deploys.storage.documents import POWER, REMAINS, RULES, linked
from homelab.site import derived
from homelab.site.model import Machine
from operations import ceph, layer, stage, targets
from operations.phase import Part, phase, phase_of
from operations.run import Run, ask_all, once, refuse

HAS_PYTHON = "python3 -c 'import json, zipfile' 2>/dev/null && echo yes || echo no"
# A disk that a pod uses without a file system is mapped, but not mounted.
MOUNTS = (
    'awk \'$3 == "ceph" || $3 == "fuse.ceph-fuse" {print $2}\' /proc/mounts && '
    "{ [ ! -e /sys/bus/rbd/devices ] || ls /sys/bus/rbd/devices; }"
)


@once
def _check_all(run: Run) -> None:
    if run.snapshot:
        _refuse_mounts(run)
    hosts = [inventory.get_host(one.name) for one in run.site.machines if one.data_disks]
    by_machine = ask_all(hosts, lambda there: _problems(run, there.name))
    found = [problem for name in sorted(by_machine) for problem in by_machine[name]]
    for warning in (problem for problem in found if not problem.fatal):
        logger.warning(f"preflight: {warning}")
    refuse([str(problem) for problem in found if problem.fatal])


check = phase_of("Checks", Part(_check_all))


@once
def _refuse_mounts(run: Run) -> None:
    """A wipe ends Ceph, but not the kernel's clients. They would hang, and keep their disks."""
    if not run.has_ceph:
        return
    nodes = {one.name for one in derived.nodes(run.site)}
    hosts = [one for one in inventory.get_active_hosts() if one.name in nodes]
    mounts = ask_all(hosts, lambda there: ask(there.name, "list its mounts", MOUNTS))
    if names := ", ".join(sorted(name for name, found in mounts.items() if found)):
        refuse([
            f"{names}: volumes of Ceph are mounted. Stop their pods, on {run.anchor.name}: sudo "
            f"{POWER} release. If the API does not answer, reboot these machines instead. Then run "
            "the same command again. `release` cordons all nodes; if you don't go on, end that "
            f"with: sudo {POWER} undo"
        ])  # fmt: skip


def _problems(run: Run, name: str) -> list[Problem]:
    machine = derived.machine(run.site, name)
    view = View(run.site, machine, run.surveys[machine.name], run.surveys)
    said = ask(name, f"read {RULES}", f"{HAS_PYTHON}; [ ! -e {RULES} ] || cat {RULES}")
    has_python, _, rules = said.partition("\n")
    if has_python != "yes":
        fix = view.fix("Install it.", "apt-get update", "apt-get install -y python3")
        return [view.problem("data disks", "python3 is missing, which reads them", fix)]
    new = sorted({*map(derived.disk_key, machine.data_disks)} - linked(rules))
    text = ask(name, "read its disks", program.command("contents", *new))
    try:
        found = disks.parse(text)
    except ValueError, LookupError, TypeError:
        raise DeployError(f"{name}: {text[:80]!r} is no list of its disks") from None
    return [*disks.problems(view, found, new), *disks.memory(view)]


@phase("Machines")
def install(run: Run, machine: Machine) -> None:
    for own in subject.of_machine(run, machine):
        if run.differs(machine, own):
            layer.apply_layer(name="Ceph: links to the data disks, kernel modules", layer=own)
    if subject.remains(run, machine) and run.differs(machine, REMAINS):
        operations.remove(name="Ceph: no links to data disks")


@phase("Ceph", on=targets.anchor, when=lambda run: run.has_ceph, after="Ceph's clients")
def rest(run: Run, machine: Machine) -> None:
    if not run.founding:
        operations.rest(name="Off: Ceph's clients stop, and its OSDs stay in")


@phase("Checks")
def check_before_leaving(plan: Plan, machine: Machine) -> None:
    """A machine leaves only if it is dead or Ceph can spare it. Deleting the cluster loses Ceph."""
    run, site = plan.run, plan.run.site
    if not run.has_ceph or not run.members:
        return
    if host.data.get("cluster"):
        if not ceph.is_ignored(site):  # not without_backup, which leaves out all other volumes too
            raise DeployError(
                "a reset makes no last backup of Ceph, and a new cluster can't open its disks; "
                "nothing was changed. Run `homelab backup`, and copy what it leaves out, such as "
                "buckets: docs/applications/storage.md. Then add: "
                f"--data ignore_ceph={site.name}"
            )
        _refuse_mounts(run)
        return
    stage.note_stage(name="Stage: Ceph")
    (leaving,) = plan.leaving
    if machine == plan.anchor and leaving.name in plan.reachable:
        ceph.guard(site, leaving, machine, "Leave", run.found_ceph)
