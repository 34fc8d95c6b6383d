"""Remove a machine from the cluster, or delete the whole cluster.

    pyinfra inventories/homelab.py deploys/reset.py --data machine=x99-3
    pyinfra inventories/homelab.py deploys/reset.py --data cluster=homelab

For a machine it evicts the pods, removes the etcd member and the node, and wipes the machine. A
dead machine is only removed from the cluster, and stops itself if it returns. A removal that would
break etcd's quorum is refused without --data break_quorum=x99-3, one against a disruption budget
without --data break_budgets=x99-3. Volumes are backed up first; --data without_backup=x99-3 leaves
that out. A machine that Ceph can't spare is refused without --data ignore_ceph=x99-3.
"""

import pyinfra

from deploys import reset_phases as reset
from deploys.run import this_machine, this_run
from deploys.storage import phases as storage
from deploys.unattended import phases as unattended
from operations.phase import perform

PHASES = (
    storage.check_before_leaving,
    reset.keep_passwords,
    reset.evict_pods,
    reset.back_up_volumes,
    reset.remove,
    reset.disclose,
    reset.wipe,
    unattended.forget,
)


def main() -> None:
    perform(PHASES, reset.plan_once(this_run(strict=False)), this_machine())


if pyinfra.is_cli:
    main()
