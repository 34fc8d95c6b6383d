"""A named condition of a machine. Gates wait for conditions, and a post-mortem checks them."""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from dataclasses import dataclass


@dataclass(frozen=True)
class Condition:
    """``probe`` is read-only shell: exit 0 when met, and its last line of output is the value.

    ``look`` is a command that shows details to the user. ``nudge`` is shell that a gate runs before
    each round while it waits, to start at once what the machine would do later by itself. ``--dry``
    never runs it.
    """

    name: str
    probe: str
    look: str
    nudge: str = ":"


def with_limit(condition: Condition) -> str:
    """The probe with a time limit: a condition whose probe hangs is not met."""
    return f"timeout 10 sh -c {shlex.quote(condition.probe)}"


def conditions_function(conditions: Sequence[Condition]) -> str:
    """The shell function ``conditions``: it calls ``ask NAME PROBE LOOK NUDGE`` for each."""
    calls = (shlex.join(("ask", c.name, c.probe, c.look, c.nudge)) for c in conditions)
    return "conditions() {\n" + "\n".join([*calls, ":"]) + "\n}\n"
