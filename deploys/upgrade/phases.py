"""The phases of an upgrade of Kubernetes."""

from __future__ import annotations

from deploys.health import steps as health
from deploys.runtime import steps as node
from deploys.upgrade import steps
from operations import targets
from operations.phase import Finished, Part, phase_of
from operations.run import Run


def _outdated(run: Run) -> bool:
    return bool(run.outdated)


def _end() -> None:
    raise Finished


one_by_one = phase_of(
    "Upgrade",
    Part(steps.check_control_plane, targets.control_planes, targets.members, _outdated),
    Part(steps.check_before, targets.anchor, when=_outdated),
    Part(health.mark_nodes, targets.anchor, when=_outdated),  # a killed run may have left a cordon
    Part(steps.upgrade_machine, only=steps.to_upgrade, turns="upgrade of"),
    Part(_end, when=lambda _: steps.only(), after="all other machines keep their version"),
)
load_images = phase_of("Upgrade", Part(node.load_images, on=targets.nodes, when=_outdated))
