"""Upgrade the Kubernetes of one machine by kubeadm, then restart it with its new programs.

https://kubernetes.io/docs/tasks/administer-cluster/kubeadm/kubeadm-upgrade/
"""

from __future__ import annotations

from collections.abc import Generator
from datetime import UTC, datetime, timedelta

from pyinfra import host
from pyinfra.api import FunctionCommand, StringCommand, operation

from deploys.backup import names as backup
from deploys.kubeadm.documents import patches
from deploys.upgrade.operations.way_back import or_put_back
from facts.backup import Backups
from homelab import shell
from homelab.documents import kept
from homelab.site import ports
from operations.condition import Condition
from operations.drain import run_on
from operations.etcd import etcdctl
from operations.kubeadm import KUBECTL
from operations.step import AGAIN, step_script

# SystemVerification: the deploy has checked the machine itself. kubeadm refuses containers because
# of their host. ImagePull: every machine has the new images already. kubeadm also pulls the old
# CoreDNS on each control plane, and would stop if the registry did not answer.
IGNORED = "SystemVerification,ImagePull"
INSTANCE = "/var/lib/kubelet/instance-config.yaml"
RECENT = timedelta(hours=1)
SNAPSHOT = "/var/lib/homelab/before-the-upgrade.db"
DRILL, DRILL_S = "homelab-drill", 1800  # it reads the backup, and starts an etcd and an API server


@operation()
def back_up(site: str) -> Generator[StringCommand]:
    """Back up the cluster, unless the newest backup is recent."""
    newest = host.get_fact(Backups, site=site).newest
    # abs: a clock that was wrong may have dated it in the future
    if newest and abs(datetime.now(UTC) - newest) < RECENT:
        host.noop(f"the newest backup is of {newest:%H:%M}")
        return
    yield StringCommand(
        step_script(
            f"systemctl restart {backup.NAME} || "
            f"[ $(systemctl show -P ExecMainStatus {backup.NAME}) = {backup.NOT_PRUNED} ] || {{",
            f"  journalctl -u {backup.NAME} -n 5 -o cat >&2",
            "  exit 1",
            "}",
        )
    )


@operation()
def restore_backup(machine: str) -> Generator[FunctionCommand]:
    """Let the control plane ``machine`` restore the newest backup into an etcd of its own and read
    all Secrets, as its timer does every week: a backup that was only written may be unreadable."""
    script = step_script(
        f"systemctl restart {DRILL} || {{",
        f"  journalctl -u {DRILL} -n 5 -o cat >&2",
        f"  echo 'the newest backup can not be restored on {machine}; nothing was upgraded' >&2",
        "  exit 1",
        "}",
    )
    yield FunctionCommand(run_on, [machine, script, DRILL_S], {})


def snapshot_script(source: str) -> str:
    return shell.script(
        "deploys/upgrade/programs/snapshot.sh", etcdctl=etcdctl([source]), snapshot=SNAPSHOT
    )


@operation()
def save_snapshot(machine: str, source: str) -> Generator[FunctionCommand]:
    """Let the control plane ``machine`` save the data of the etcd at the address ``source``, and
    restore it on the side, as a test."""
    yield FunctionCommand(run_on, [machine, step_script(snapshot_script(source)), DRILL_S], {})


def annotate_socket(node: str, socket: str) -> str:
    """Shell for ``before`` of :func:`upgrade_control_plane`.

    kubeadm reads the CRI socket from INSTANCE, which it writes since 1.34. Without that file it
    stops unless the Node has this annotation (GetNodeRegistration in
    cmd/kubeadm/app/util/config/cluster.go). Only the first control plane has got it, by the phase
    ``upload-config kubelet``, and a Node that registers again loses it.
    """
    annotation = f"kubeadm.alpha.kubernetes.io/cri-socket=unix://{socket}"
    return f"[ -e {INSTANCE} ] || again {KUBECTL} annotate --overwrite node {node} {annotation}"


@operation()
def upgrade_control_plane(version: str, before: str) -> Generator[StringCommand]:
    """Upgrade API server, controller manager and scheduler, one after the other.

    ``before`` is shell that runs first.
    """
    script = shell.script(
        "deploys/upgrade/programs/upgrade.sh",
        kubectl=KUBECTL,
        version=version,
        patches=patches.FOLDER,
        ignored=IGNORED,
        way_back=kept.WAY_BACK,
    )
    yield StringCommand(or_put_back("\n".join([AGAIN, before, script, kept.keep_copies()])))


@operation()
def upgrade_worker() -> Generator[StringCommand]:
    """Write kubelet's configuration for the new version.

    kubeadm also removes flags that the new kubelet does not know, so the copies are made after it.
    """
    upgrade = f"kubeadm upgrade node --ignore-preflight-errors={IGNORED}"
    steps = [kept.restore_flags(), upgrade, kept.keep_copies()]
    yield StringCommand(or_put_back("\n".join(steps)))


@operation()
def restart(runtime: str) -> Generator[StringCommand]:
    """Start the new container runtime and kubelet, which may replace the static pods."""
    yield StringCommand(or_put_back(f"systemctl restart {runtime} kubelet"))


def static_pods_stay() -> Condition:
    """For a control plane. After :func:`restart` it must be the first condition of a gate: until
    it is met, the others may see pods that are about to end."""
    return Condition(
        "kubelet keeps the static pods that run",
        shell.script("deploys/upgrade/programs/static_pods_stay.sh", port=ports.KUBELET),
        "sudo journalctl -u kubelet -n 50; sudo crictl pods",
    )
