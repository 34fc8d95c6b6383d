"""``python -m homelab_tools.order ROLE``: print a role's steps in order, with their files.

It reads the deploy's list of phases, and no machine. `homelab plan` shows what one run would do.
"""

from __future__ import annotations

import inspect
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from deploys.cluster import PHASES
from homelab.shell import ROOT
from operations import targets
from operations.phase import Phase

ROLES: dict[object, tuple[str, ...]] = {
    targets.nodes: ("control_plane", "worker"),
    targets.members: ("control_plane", "worker"),
    targets.control_planes: ("control_plane",),
    targets.anchor: ("control_plane",),
    targets.workers: ("worker",),
    targets.balancers: ("control_plane", "balancer"),
}


def lines(phases: Sequence[Phase[Any]], role: str) -> Iterator[str]:
    """Yield a line for each part that can have steps for a machine with this role."""
    for title, part in ((one.title, part) for one in phases for part in one.parts):
        steps = inspect.unwrap(part.steps)
        if role in ROLES.get(part.on, (role,)) and steps.__name__ != "<lambda>":
            file = Path(steps.__code__.co_filename).relative_to(ROOT)
            notes = ["one control plane"] * (part.on is targets.anchor)
            notes += ["if needed"] * bool(part.when or part.only) + ["in turns"] * bool(part.turns)
            yield f"{title:22}{file}: {steps.__name__}" + f" ({', '.join(notes)})" * bool(notes)


def main(arguments: Sequence[str]) -> None:
    """A tool for contributors, and so no command of `homelab`."""
    if len(arguments) != 1 or arguments[0] not in ("control_plane", "worker", "balancer"):
        raise SystemExit("usage: python -m homelab_tools.order control_plane|worker|balancer")
    print("\n".join(lines(PHASES, arguments[0])))


if __name__ == "__main__":
    main(sys.argv[1:])
