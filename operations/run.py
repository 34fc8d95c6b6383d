"""The data that all hosts of one run share: the site, the machines' state, and this run's secrets.

It imports no subject. ``deploys/run.py`` starts a run.
"""

from __future__ import annotations

import secrets
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import cached_property, wraps
from typing import TypeVar

import gevent
from gevent.lock import RLock
from gevent.pool import Pool
from paramiko import SSHException
from pyinfra import logger
from pyinfra.api.exceptions import DeployError, PyinfraError
from pyinfra.api.host import Host
from pyinfra.context import ctx_host, ctx_state

from facts.layer import LayerState, differences
from facts.preflight.survey import Survey
from homelab.documents.document import Layer
from homelab.documents.run_secrets import RunSecrets
from homelab.documents.traits import Traits
from homelab.site import derived
from homelab.site.model import Machine, Site
from operations import connection, lock
from operations.contact import POWER, RUN_AGAIN
from operations.effects import Downtime
from operations.errors import AlreadyLogged
from operations.progress import Clock
from operations.running import Running
from operations.subject import Subjects

ANSWER_S = 300  # an emulated machine needs up to a minute


@dataclass
class Run:
    """One run. Its ``anchor`` is the control plane on which the cluster's commands run.

    ``founding``: there is no cluster yet, and the anchor will be its first control plane.
    """

    site: Site
    clock: Clock
    surveys: dict[str, Survey]
    secrets: RunSecrets = field(
        default_factory=lambda: RunSecrets(f"{secrets.token_hex(3)}.{secrets.token_hex(8)}")
    )
    layers: dict[tuple[str, str], LayerState] = field(default_factory=dict)
    encryption_key: str = field(default="", repr=False)
    backup_environment: str = field(default="", repr=False)
    forgotten: frozenset[str] = frozenset()  # recorded as members, but removed from etcd since
    snapshot: str = ""  # the backup with which this run begins a new cluster
    authorities: str = ""  # "new": not those of the backup
    decided: dict[object, DeployError | None] = field(default_factory=dict)  # by once()
    turns: dict[str, list[Downtime]] = field(default_factory=dict)  # of each machine, by turn()
    joining: list[Machine] = field(default_factory=list)  # control planes that this run joins
    rewritten: dict[str, list[Layer]] = field(default_factory=dict)  # by machine: not activated
    placed: dict[str, set[str]] = field(default_factory=dict)  # by machine: see layer.place()
    found_ceph: bool = False  # on the machines, whatever the inventory says
    networks: dict[str, Layer] = field(default_factory=dict, repr=False, compare=False)  # a cache
    subjects: Subjects = field(init=False, repr=False, compare=False)  # set by deploys/run.py

    @cached_property
    def running(self) -> Running:
        """The cluster at the start of this run."""
        return Running(self.site, self.surveys)

    @property
    def has_ceph(self) -> bool:
        return self.found_ceph or derived.has_ceph(self.site)

    @property
    def members(self) -> list[Machine]:
        """Nodes that are finished members of this site's cluster."""
        return [m for m in derived.nodes(self.site) if self.phase(m) == "ours"]

    @property
    def outdated(self) -> list[Machine]:
        """The members that an upgrade of Kubernetes has to change, control planes first."""
        return [
            m
            for m in self.members
            if self.surveys[m.name].kubernetes - {self.site.kubernetes.version}
        ]

    @property
    def anchor(self) -> Machine:
        planes = derived.control_planes(self.site)
        return next((m for m in planes if self.phase(m) == "ours"), planes[0])

    @property
    def founding(self) -> bool:
        return self.phase(self.anchor) != "ours"

    def unfinished(self, machines: tuple[Machine, ...]) -> list[Machine]:
        """Those of ``machines`` that are not members yet."""
        return [m for m in machines if self.phase(m) != "ours"]

    def phase(self, machine: Machine) -> str:
        survey = self.surveys.get(machine.name)
        state = survey.membership(self.site.name) if survey else "none"
        return "ours-unfinished" if machine.name in self.forgotten else state

    def traits(self, machine: Machine) -> Traits:
        return self.surveys[machine.name].traits_of(machine)

    def rewrites(self, machine: Machine, layer: Layer) -> bool:
        """Whether the layer gets new files with the same settings, which interrupts nothing."""
        return layer in self.rewritten.get(machine.name, ())

    def differs(self, machine: Machine, layer: Layer) -> bool:
        """Whether the layer must be activated, by the machine's state at the start of this run."""
        if self.rewrites(machine, layer):
            return False
        state = self.layers.get((machine.name, layer.name))
        return state is None or bool(differences(layer, state))

    def is_placed(self, machine: Machine, layer: Layer) -> bool:
        """Whether an earlier step installs the layer's files, and leaves only its activation."""
        return layer.name in self.placed.get(machine.name, ())

    def never_applied(self, machine: Machine, layer: Layer) -> LayerState | None:
        """The state at the start of a layer without a record: no other step can apply it."""
        state = self.layers.get((machine.name, layer.name))
        return state if state and layer.documents and not state.applied else None


T = TypeVar("T")  # a released name
_turn = RLock()


def once(decide: Callable[[Run], None]) -> Callable[[Run], None]:
    """Only the first host of a run calls ``decide``. The others wait, and share its DeployError."""

    @wraps(decide)
    def first(run: Run) -> None:
        with _turn:
            if decide not in run.decided:
                try:
                    decide(run)
                    run.decided[decide] = None
                except DeployError as error:
                    run.decided[decide] = error
            if refusal := run.decided[decide]:
                raise refusal

    return first


def ask_all[T](hosts: list[Host], ask: Callable[[Host], T]) -> dict[str, T]:
    """The result of ``ask`` for each host; all at the same time, except with ``--parallel 1``.

    Raises DeployError with the faults of all hosts that failed.
    """
    current = ctx_state.get()
    answers: dict[str, T] = {}
    faults: list[str] = []

    def ask_one(target: Host) -> None:
        with ctx_state.use(current), ctx_host.use(target):
            try:
                with gevent.Timeout(ANSWER_S):
                    answers[target.name] = ask(target)
            except gevent.Timeout:
                faults.append(
                    f"{target.name}: no answer within {ANSWER_S} s, though it accepted the login. "
                    f"Does a disk hang? Look there: sudo dmesg | tail. {RUN_AGAIN}."
                )
            except (PyinfraError, SSHException, OSError, EOFError) as error:
                if connection.is_lost(target):
                    faults.append(f"{target.name}: lost the SSH connection. {POWER} {RUN_AGAIN}.")
                elif isinstance(error, PyinfraError) and str(error):
                    faults.append(str(error))
                else:
                    faults.append(f"{target.name}: {type(error).__name__} {error}".strip())

    pool = Pool(1 if current.config.PARALLEL == 1 else None)
    asked = [pool.spawn(ask_one, target) for target in hosts]
    gevent.joinall(asked)
    refuse(sorted(faults))
    for one in asked:
        one.get()  # gevent only prints any other error, and a check or a lock would be skipped
    return answers


def lock_all(hosts: list[Host]) -> None:
    """Lock the first machine first: if two runs start together, only one of them passes it."""
    ask_all(hosts[:1], lock.acquire_lock)
    ask_all(hosts[1:], lock.acquire_lock)


def refuse(faults: list[str]) -> None:
    """Log all faults, then raise DeployError, which stops the run for all hosts."""
    if faults:
        for fault in faults:
            logger.error(f"preflight: {fault}")
        raise AlreadyLogged(f"preflight: {len(faults)} problems, see above; nothing was changed")


def token_id(run: Run) -> str:
    """The public half of this run's token."""
    return run.secrets.token.partition(".")[0]
