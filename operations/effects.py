"""What steps declare about themselves: whom they interrupt, and whether they only wait."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from functools import wraps
from typing import Any, cast

from pyinfra import host


@dataclass(frozen=True)
class Downtime:
    """``source``: where the lab has measured it, as FILE#EXPERIMENT in docs/results/."""

    what: str
    source: str = ""
    stage: str = ""  # of a turn: the key of its duration in timings.json, without the machine
    alone: str = ""  # replaces ``what`` in a cluster with one node
    of_members: bool = False  # none on a machine that serves nobody yet


def evicts(then: str, source: str, stage: str) -> Downtime:
    """The downtime of a turn that drains the node."""
    return Downtime(f"pods move away{then}", source, stage, alone=f"pods may stop{then}")


# By the machine's name and pyinfra's hash of the step.
DOWNTIMES: dict[tuple[str, str], Downtime] = {}


@contextmanager
def interrupts(downtime: Downtime) -> Iterator[None]:
    """The steps of the block cause this downtime if one of them changes something."""
    first = len(host.op_hash_order)
    yield
    DOWNTIMES.update({(host.name, step): downtime for step in host.op_hash_order[first:]})


def noted_in[F: Callable[..., Any]](steps: set[Any]) -> Callable[[F], F]:
    """Add each planned step of an operation to ``steps``. The operation can't do that itself: with
    --yes, pyinfra calls it only when the step runs."""

    def decorate(operation: F) -> F:
        @wraps(operation)
        def plan(*arguments: Any, **keywords: Any) -> Any:
            first = len(host.op_hash_order)
            planned = operation(*arguments, **keywords)
            steps.update(host.op_hash_order[first:])
            return planned

        return cast(F, plan)

    return decorate
