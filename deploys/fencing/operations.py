"""Take the fencing service off a machine, and its records out of etcd."""

from __future__ import annotations

from collections.abc import Generator

from pyinfra.api import StringCommand, operation

from deploys.fencing.by_hand import unfence_script
from deploys.fencing.documents import DUTY, LAYER, NOTIFY, PACKAGE, PASSWORDS, PROGRAM, SERVICE
from deploys.fencing.programs.etcd import PREFIX
from deploys.fencing.programs.taint import KEY, TAINT
from facts.kubernetes.etcd import local_etcdctl
from facts.layer import APPLIED
from homelab import shell
from homelab.documents.job import UNITS
from operations.kubeadm import OWN_KUBECTL
from operations.step import AGAIN, step_script

FORGET = f"{AGAIN}\nagain {local_etcdctl()} del --prefix {PREFIX} >/dev/null"


def remove_script(with_records: bool) -> str:
    """Last what a deploy looks for. A switch that is declared again needs a new drill."""
    values = f'{{.items[*].spec.taints[?(@.key=="{KEY}")].value}}'
    records = (
        FORGET,
        f"values=$(again {OWN_KUBECTL} get nodes -o 'jsonpath={values}')",
        # The service of `homelab fence` takes over the wait for a fenced node.
        shell.fragment("deploys/fencing/operations.sh", "if_fenced",
                       value=TAINT["value"], unfence=unfence_script()),
    )  # fmt: skip
    return step_script(
        f"systemctl stop {SERVICE} 2>/dev/null || :",
        *(records if with_records else ()),
        f"rm -f {UNITS}/multi-user.target.wants/{SERVICE} {UNITS}/{SERVICE}",
        "systemctl daemon-reload",
        f"rm -f {PROGRAM} {NOTIFY} {DUTY} {APPLIED}/{LAYER} {APPLIED}/{LAYER}-passwords",
        f"rm -rf {PASSWORDS} {PACKAGE}",
    )


@operation()
def remove(with_records: bool) -> Generator[StringCommand]:
    """Delete the service and the passwords; on a control plane, also the records in the cluster."""
    yield StringCommand(remove_script(with_records))


@operation()
def forget() -> Generator[StringCommand]:
    """Delete the records in the cluster, so that each switch needs a new drill."""
    yield StringCommand(step_script(FORGET))
