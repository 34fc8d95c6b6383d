"""The start of a run: lock, read and check all machines.

pyinfra runs a deploy file once for each host. The first call reads all machines in parallel; the
other calls wait for it and return the same object. All problems of all machines are reported
together, and no machine is changed before every machine has passed the preflight.
"""

from __future__ import annotations

import time
from collections.abc import Sequence
from pathlib import Path

import gevent
from gevent.lock import RLock
from pyinfra import host, inventory, logger, state
from pyinfra.api.host import Host

from deploys.backup.steps import read_environment
from deploys.changes.writing import Writing
from deploys.health.operations.nodes import remember_nodes
from deploys.membership.compare import differences
from deploys.membership.protections import PATHS
from deploys.membership.reading import read_running
from deploys.membership.request import Command, read_request
from deploys.preflight.conditions import problems
from deploys.preflight.view import Problem
from deploys.removal.ledger import FILES as SECRETS
from deploys.subjects import SUBJECTS
from facts.layer import Layers
from facts.preflight.survey import Survey
from facts.survey import MachineSurvey
from homelab.artefacts import bundle, location, table
from homelab.artefacts.errors import ArtefactError
from homelab.site import derived, load_site
from homelab.site.model import Machine, Site
from operations import failure
from operations import run as shared
from operations.contact import Contact
from operations.ipam import keep_ipam
from operations.kubeadm import new_encryption_key, read_encryption_key
from operations.progress import Clock
from operations.quiet import read_quietly
from operations.run import ANSWER_S, T, ask_all, lock_all, once, refuse
from operations.running import Running

__all__ = ["ANSWER_S", "OF_THE_CLUSTER", "Run", "T", "ask_all", "lock_all", "once", "this_machine",
           "this_run"]  # fmt: skip

# The conditions that compare the inventory with the running cluster. A restore wipes that one, and
# compares the inventory with the backup.
OF_THE_CLUSTER = {
    "version of Kubernetes", "version of etcd", "unfinished upgrade", "unfinished join",
    "API in use", "APIs in use", "fixed setting", "pod network",
}  # fmt: skip


class Run(shared.Run):
    """A run as deploy files get it: with what only all subjects together know."""

    subjects = SUBJECTS

    @property
    def declaration(self) -> str:
        return SUBJECTS.declaration(self)


_turn = RLock()
_run: list[Run | Exception] = []


def this_run(strict: bool = True, restores: bool = False, command: Command | None = None) -> Run:
    """The one Run of this process. The first call reads and checks all machines.

    If that fails, all other calls raise the same error: pyinfra ends the other hosts only a moment
    later, and they would read and lock all machines again.

    ``strict=False`` is for a reset: it accepts missing machines, and stops only at problems that
    make a reset impossible. ``restores``: the settings need not fit the running cluster.
    ``command`` decides which differences between inventory and cluster stop the run.
    """
    command = command or ("restore" if restores else "deploy" if strict else "reset")
    with _turn:
        if not _run:
            try:
                _run.append(_start_run(strict, restores, command))
            except Exception as error:
                _run.append(error)
        if isinstance(_run[0], Exception):
            raise _run[0]
        return _run[0]


def this_machine() -> Machine:
    """The declared machine for which pyinfra runs the deploy file now."""
    # The plans of many machines take a busy controller longer than a lock waits for a heartbeat.
    gevent.sleep(0)
    return derived.machine(this_run().site, host.name)


def _start_run(strict: bool, restores: bool, command: Command) -> Run:
    refuse(failure.start_faults(state))
    state.add_callback_handler(Contact())  # first: it explains the failure that ends the run
    failure.stop_at_first_failure(state)
    site = load_site(Path(host.data.site_file))
    request = read_request(site, command, host.data.get)
    clock = Clock(derived.out_folder(site) / "timings.json")
    hosts = sorted(
        inventory.get_active_hosts(), key=lambda h: [m.name for m in site.machines].index(h.name)
    )
    if strict:
        refuse(_missing_machines(site, hosts))
        # before the locks, because hashing a bundle blocks this process and the locks' heartbeats
        refuse(_artefact_faults(site))
    lock_all(hosts)
    surveys = ask_all(hosts, lambda h: _read_survey(h, site, strict))
    running = read_running(site, surveys, _ask)
    # Alone, because most other problems of such an inventory follow from it, and mislead.
    refuse([str(problem) for problem in differences(running, request)])
    site = site if restores else keep_ipam(site, surveys)  # a restore keeps the backup's
    found = problems(site, surveys, vms=host.data.get("check") == "vms")
    found = [p for p in found if not (restores and p.condition in OF_THE_CLUSTER)]
    for warning in (problem for problem in found if not problem.fatal):
        logger.warning(f"preflight: {warning}")
    fatal = [p for p in found if p.fatal and (strict or _stops_a_reset(p))]
    refuse([str(problem) for problem in fatal])
    run = Run(site, clock, surveys, found_ceph=running.has_ceph)
    run.running, run.forgotten = running, _find_forgotten(run, running)
    if running.nodes.nodes is not None:
        remember_nodes(inventory.get_host(run.anchor.name), running.nodes)
    if site.kubernetes.encrypt_secrets:
        # the preflight has checked that all members have the same key; one may have lost its file
        holders = [m for m in run.members if surveys[m.name].encrypts]
        run.encryption_key = (
            read_encryption_key(inventory.get_host(holders[0].name))
            if holders
            else new_encryption_key()
        )
    if strict and site.backup is not None:
        run.backup_environment = read_environment(site)
    states = ask_all(
        hosts,
        lambda h: h.get_fact(
            Layers, layers=SUBJECTS.layers_to_read(run, derived.machine(site, h.name))
        ),
    )
    run.layers = {(name, layer): s for name, by in states.items() for layer, s in by.items()}
    clock.add("Preflight", time.monotonic() - clock.start)
    state.add_callback_handler(Writing(run))
    state.add_callback_handler(clock)
    logger.info(f"preflight: {len(hosts)} machines passed ({time.monotonic() - clock.start:.1f} s)")
    return run


def _stops_a_reset(problem: Problem) -> bool:
    """A reset needs root on all machines, and never wipes a machine of another cluster."""
    is_target = host.data.get("machine") in (None, problem.machine)
    return problem.condition == "root" or (problem.condition == "another cluster" and is_target)


def _read_survey(target: Host, site: Site, installs: bool) -> Survey:
    """The survey, with this controller's time before and after it, to compare the clocks."""
    before = time.time()
    minor = derived.version(site)[1]
    machine = derived.machine(site, target.name)
    always = SUBJECTS.needed_packages(site, machine, container=True) if installs else ()
    most = SUBJECTS.needed_packages(site, machine, container=False) if installs else ()
    survey: Survey = target.get_fact(
        MachineSurvey, vip=site.api.vip, minor=minor, packages=always,
        own_kernel=tuple(name for name in most if name not in always), paths=(*PATHS, SECRETS),
    )  # fmt: skip
    survey.asked, survey.answered = before, time.time()
    return survey


def _missing_machines(site: Site, hosts: list[Host]) -> list[str]:
    """A fault if machines are missing in this run: an existing cluster might be on one of them."""
    names = {target.name for target in hosts}
    missing = [machine.name for machine in site.machines if machine.name not in names]
    if not missing:
        return []
    return [
        f"{', '.join(missing)}: left out of this run, but every step depends on all machines. "
        "Run it without --limit and --exclude; remove a dead machine by deploys/reset.py, and "
        "from the inventory"
    ]


def _ask(names: Sequence[str], command: str) -> dict[str, list[str]]:
    hosts = [inventory.get_host(name) for name in names]
    return ask_all(hosts, lambda there: read_quietly(there, command).splitlines())


def _find_forgotten(run: Run, running: Running) -> frozenset[str]:
    """Control planes that were removed from etcd while they were off.

    The etcd of a removed member does not run, so all member lists come from other machines. If no
    etcd answers (the rack has just been switched on), the machines' own records count.
    """
    if running.etcd is None:
        return frozenset()
    known = {url for member in running.etcd for url in member.peer_urls}
    planes = [m for m in derived.control_planes(run.site) if run.phase(m) == "ours"]
    return frozenset(m.name for m in planes if f"https://{m.address}:2380" not in known)


def _artefact_faults(site: Site) -> list[str]:
    """The faults of the bundle, or the first file whose checksum is not known."""
    folder = location.folder(site)
    try:
        wanted = table.everything(site)
        if folder:
            return bundle.verify(folder, wanted)
        for artefact in wanted:
            if artefact.kind != "image":
                location.checksum(site, artefact)
    except ArtefactError as error:
        return [str(error).replace("INVENTORY", host.data.site_file)]
    return []
