"""Remove the cluster from a machine. The scripts can be killed at any moment and run again."""

from __future__ import annotations

from collections.abc import Generator

from pyinfra.api import StringCommand, operation

from facts.layer import APPLIED
from facts.preflight.survey import CLAIM, IDENTITY, RESTORING, TOKENS
from homelab import shell
from homelab.documents.job import STAMPS
from homelab.documents.kept import WAY_BACK
from homelab.paths import (
    CALICO_STATE,
    CONFIG_RECORD,
    CONFIG_RECORD_MODULES,
    FAILOVER_MODULES,
    REMOVAL,
    REMOVAL_SERVICE,
)
from operations.step import step_script

WIPE_CALICO = shell.script("operations/wipe_calico.sh", calico=CALICO_STATE)
WIPE = shell.script("operations/wipe.sh", claim=CLAIM, tokens=TOKENS, way_back=WAY_BACK)
WIPE += WIPE_CALICO

# No finished member any more: after a kill, the next run does not mistake the rest for a cluster.
BEGIN = f'[ ! -e {CLAIM} ] || sed -i \'s/"member"/"joining"/\' {CLAIM}'

# Files that a machine keeps when it joins again, and that a reset deletes too: its configuration,
# the encryption key of the cluster's Secrets, the audit log, what a restore has left, and the
# record of its name.
REMAINS = (
    f"rm -rf {RESTORING} /etc/kubernetes/homelab /etc/kubernetes/encryption /etc/kubernetes/audit "
    f"/etc/kubernetes/tmp /var/log/kubernetes/audit /var/lib/etcd/unsaved-* {IDENTITY}"
)

# The layers that depend on the machine's roles. It may join again with other roles.
ROLE_LAYERS = (
    *("haproxy", "keepalived", "serving", "renewal", "notify", "updates", "fencing", "failover"),
    *("backup", "volumes", "backup-programs"),
)


def reset_script() -> str:
    """Shell that stops the cluster's services and deletes all of the cluster's files."""
    stop = "systemctl disable --now {} 2>/dev/null || :"
    watchers = ("homelab-fencing", "homelab-failover")
    services = (*watchers, "keepalived", "haproxy", "homelab-serving-csrs.timer", "kubelet")
    return step_script(
        BEGIN,
        *(stop.format(name) for name in services),
        WIPE,
        _delete_layers(*ROLE_LAYERS),
        f"rm -rf {FAILOVER_MODULES}",  # the records name only its files, and not its folders
        REMAINS,
        stop.format("homelab-config-record"),
        _delete_layers("config-record"),
        f"rm -rf {CONFIG_RECORD} {CONFIG_RECORD_MODULES}",
        # Last, because these keep a removed machine's units from starting, and let it wipe itself.
        stop.format(REMOVAL_SERVICE),
        _delete_layers("removal"),
        f"rm -rf {REMOVAL}",
    )


def _delete_layers(*names: str) -> str:
    return shell.script("operations/wipe_layers.sh", applied=APPLIED, layers=names, stamps=STAMPS)


@operation()
def reset_machine() -> Generator[StringCommand]:
    """See :func:`reset_script`."""
    yield StringCommand(reset_script())
