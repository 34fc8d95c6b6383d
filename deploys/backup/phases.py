"""The phases of the backup, and those that make a deploy a restore."""

from __future__ import annotations

from deploys.backup import choice, restore, steps
from deploys.backup.volumes import leftovers, missing
from operations import targets
from operations.phase import Part, phase_of
from operations.run import Run


def _restores(run: Run) -> bool:
    return bool(run.snapshot)


check = phase_of("Checks", Part(choice.refuse_empty_cluster), Part(missing.check))
begin_restore = phase_of("Machines", Part(restore.begin, on=targets.anchor, when=_restores))
install = phase_of("Timers", Part(steps.install, on=targets.nodes))
read_and_wipe = phase_of(
    "Restore",
    Part(restore.read_backup, on=targets.anchor, when=_restores, after="read the backup"),
    Part(restore.wipe_cluster, on=targets.nodes, when=_restores, after="wipe the present cluster"),
)
block_missing_volumes = phase_of("Volumes", Part(missing.block))
forget_nodes = phase_of(
    "First control plane", Part(restore.forget_nodes, on=targets.anchor, when=_restores)
)
finish = phase_of(
    "Backups",
    Part(missing.finish),  # a backup that fails must not hide what it says
    Part(leftovers.mark),
    Part(steps.first_backups, when=lambda run: run.site.backup, after="first backups"),
    Part(restore.finish, on=targets.anchor, when=_restores),
)
