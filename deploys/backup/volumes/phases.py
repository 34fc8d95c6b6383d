"""The phases of a restore of volumes."""

from __future__ import annotations

from collections.abc import Sequence

from deploys.backup.volumes import restore
from deploys.backup.volumes.plan import Plan
from homelab.site.model import Machine
from operations import targets
from operations.phase import Part, phase_of


def _planes(plan: Plan) -> Sequence[Machine]:
    return targets.control_planes(plan.run)


def _anchor(plan: Plan) -> Sequence[Machine]:
    return targets.anchor(plan.run)


stop_pods = phase_of(
    "Stop the pods",
    Part(restore.begin, on=_planes, after="stop the pods"),
    Part(restore.stop_pods, on=_anchor),
)
fill = phase_of("Restore", Part(restore.fill_volumes, after="restore"))
start_pods = phase_of(
    "Start the pods",
    Part(restore.start_pods, on=_anchor, after="start the pods"),
    Part(restore.finish, on=_planes),
)
