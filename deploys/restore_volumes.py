"""Restore applications' volumes from their backup.

    pyinfra inventories/homelab.py deploys/restore_volumes.py --data namespace=photos
    pyinfra inventories/homelab.py deploys/restore_volumes.py --data only=missing

Before it asks, it shows each snapshot and what it overwrites. The pods stop meanwhile. If the
inventory no longer has a machine, others get its volumes. All options: docs/volumes.md.
"""

import pyinfra

from deploys.backup.volumes import reading, restore
from deploys.backup.volumes.plan import this_plan
from deploys.run import this_machine
from operations import stage

LIMIT_S = reading.LIMIT_S


def main() -> None:
    plan, machine = this_plan(), this_machine()

    stage.note_stage(name="Stage: stop the pods")
    if machine == plan.run.anchor:
        restore.stop_pods(plan)
    stage.note_stage(name="Stage: restore")
    restore.fill_volumes(plan, machine)
    stage.note_stage(name="Stage: start the pods")
    if machine == plan.run.anchor:
        restore.start_pods(plan)


if pyinfra.is_cli:
    main()
