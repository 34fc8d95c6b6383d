"""A deploy is a list of phases, each of which declares its machines.

A phase is no barrier: machines wait for each other at a stage (``stage.py``). Where machines of
several roles hand work to each other, a phase has a part for each, with stages between them.
"""

from __future__ import annotations

from collections.abc import Callable, Container, Sequence
from dataclasses import dataclass
from inspect import signature
from typing import Any, TypeVar

from pyinfra import host, state

from homelab.site.model import Machine
from operations import stage

T = TypeVar("T")  # what all machines share: the run, or the plan of a reset
Steps = Callable[[T, Machine], None]

_titles: dict[str, str] = {}


class Finished(Exception):
    """Raised by a phase, for every machine: the phases after it are left out."""


@dataclass(frozen=True)
class Part:
    """Steps, and the machines that get them. ``steps`` may leave out its last parameters.

    In the runs ``when``, all machines wait at the stage ``after``, if it is named. Then the steps
    run ``on`` the machines of a role (``targets.py``), or ``only`` on some of those. With
    ``turns``, the name of their stages, the machines of ``only`` go one at a time.
    """

    steps: Steps[Any] | Callable[[Any], None] | Callable[[], None]
    on: Callable[[Any], Container[Machine | None]] | None = None
    only: Callable[[Any], Sequence[Machine]] | None = None
    when: Callable[[Any], object] | None = None
    after: str = ""
    turns: str = ""

    def __call__(self, shared: Any, machine: Machine) -> None:
        if self.when and not self.when(shared):
            return
        if self.after:
            stage.note_stage(name=f"Stage: {self.after}")
        if self.only and self.turns:
            take_turns(self.turns, self.only(shared), self._plan, shared, machine)
        elif not self.only or machine in self.only(shared):
            self._plan(shared, machine)

    def _plan(self, shared: Any, machine: Machine) -> None:
        if not self.on or machine in self.on(shared):
            wanted = signature(self.steps).parameters.values()
            has_all = any(one.kind is one.VAR_POSITIONAL for one in wanted)
            count = 2 if has_all else sum(one.default is one.empty for one in wanted)
            self.steps(*(shared, machine)[:count])


@dataclass(frozen=True)
class Phase[T]:
    """Phases with the same ``title`` are one for the person who watches."""

    title: str
    steps: Steps[T]
    parts: tuple[Part, ...] = ()  # what ``steps`` consists of


def phase_of(title: str, *parts: Part) -> Phase[Any]:
    """Make a phase of these parts, in this order."""

    def steps(shared: Any, machine: Machine) -> None:
        for part in host.loop(parts):
            part(shared, machine)

    return Phase(title, steps, parts)


def phase(
    title: str,
    on: Callable[[Any], Container[Machine | None]] | None = None,
    when: Callable[[Any], object] | None = None,
    after: str = "",
) -> Callable[[Steps[T]], Phase[T]]:
    """Make a phase with one :class:`Part` of a function."""
    return lambda steps: phase_of(title, Part(steps, on, when=when, after=after))


def perform[T](phases: Sequence[Phase[T]], shared: T, machine: Machine) -> None:
    """Plan the steps of ``machine``."""
    finished = False
    parts = [(one.title, steps) for one in phases for steps in one.parts or (one.steps,)]
    # pyinfra identifies a step by line numbers without file names, and by its place in host.loop,
    # which must run to its end.
    for number, (title, steps) in host.loop(enumerate(parts)):
        if finished:
            continue
        first = len(host.op_hash_order)
        try:
            steps(shared, machine)
        except Finished:
            finished = True
        for step in host.op_hash_order[first:]:
            _assign(step, number, title)


def _assign(step: str, number: int, title: str) -> None:
    """Of two steps that could both be next, pyinfra takes the one with the lower line numbers
    (State.get_op_order). Between two files these mean nothing, so the part counts first."""
    if step not in _titles:
        _titles[step] = title
        meta = state.get_op_meta(step)
        deploy_file, *lines = meta.op_order
        meta.op_order = (deploy_file, number, *lines)


def title_of(op_hash: str) -> str:
    """The title of the phase that has planned a step; empty if none has."""
    return _titles.get(op_hash, "")


def take_turns[T](
    what: str, targets: Sequence[Machine], steps: Steps[T], shared: T, machine: Machine
) -> None:
    """``steps`` on one of ``targets`` at a time, each in a stage of its own."""
    for target in host.loop(targets):
        stage.note_stage(name=f"Stage: {what} {target.name}")
        if machine == target:
            steps(shared, machine)
