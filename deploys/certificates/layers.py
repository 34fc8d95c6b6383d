"""Control planes renew their certificates and defragment etcd by a timer, with the guard and the
gate of a deploy."""

from __future__ import annotations

from collections.abc import Sequence

from deploys.certificates.documents.renewal import (
    FRAGMENTED,
    FRAGMENTED_FROM,
    KUBECONFIG_STAMP,
    NAME,
    SCRIPT,
    STAMP_KUBECONFIG,
    renewal,
)
from deploys.certificates.documents.serving import serving
from homelab import shell
from homelab.documents.document import Layer
from homelab.documents.job import NO_RETRY
from homelab.site import derived
from homelab.site.model import Machine, Site
from operations import conditions, gate, guard, lock, manifests
from operations.etcd import etcdctl
from operations.kubeadm import CONFIG
from operations.run import Run
from operations.step import step_script

DAYS = 60  # before the end; drift reports a certificate 30 days before its end


def renewal_layer(site: Site, machine: Machine) -> Layer:
    """The timer and its script. The service holds a deploy's lock while it changes anything.

    A deploy that is refused prints the last word of the command as the holder.
    """
    flock = f"/usr/bin/flock --nonblock --conflict-exit-code 0 {lock.FILE}"
    command = f"{SCRIPT} --lock {flock} {SCRIPT} {lock.HOLDER}{NAME}@{machine.name}"
    return renewal(site, renewal_script(site, machine), command)


def renewal_script(site: Site, machine: Machine) -> str:
    """Shell that renews the certificates if one of them expires soon. Otherwise it defragments etcd
    if drift would report that (rule etcd.fragmented)."""
    planes = derived.control_planes(site)
    others = [plane.address for plane in planes if plane != machine]
    wanted = [
        *conditions.static_pods_current(),
        *conditions.etcd_healthy(len(planes)),
        *conditions.static_pods(site),
    ]
    turn = maintenance_turn(machine, "is being changed; the next try is tomorrow")
    leave = guard.leave_script(machine.address, others, keep_vip=True)
    renew = shell.script(
        "deploys/certificates/programs/renew.sh",
        days=DAYS,
        no_retry=NO_RETRY,
        stamp=KUBECONFIG_STAMP,
        stamp_kubeconfig=STAMP_KUBECONFIG,
        config=CONFIG,
        remember=manifests.remember_manifests(),
        before=manifests.BEFORE,
        leave=f"{_others_work(others)}\n{leave}" if others else ":",
        gate=gate.wait_script(f"{machine.name} is back", wanted, site.timings.gate_s),
        back=step_script(*guard.serve_again()),
    )
    return turn + defragment_script() + renew


def maintenance_turn(machine: Machine, taken: str) -> str:
    """Shell functions by which the timers interrupt one control plane at a time."""
    return shell.script(
        "deploys/certificates/programs/turn.sh",
        machine=machine.name,
        lease="homelab-maintenance",
        lease_s=3600,
        taken=taken,
    )


def _others_work(others: Sequence[str]) -> str:
    """Shell that fails if the API server of another control plane is not ready: the renewal of an
    earlier night may have broken it, and the same may happen here."""
    return shell.fragment("deploys/certificates/layers.sh", "others_work", others=" ".join(others),
                          curl=conditions.CURL, port=derived.API_PORT)  # fmt: skip


def defragment_script() -> str:
    """Shell functions: whether this machine's etcd is fragmented, and one that repairs it."""
    return shell.script(
        "deploys/certificates/programs/defragment.sh",
        etcdctl=etcdctl(["127.0.0.1"]),
        smallest=FRAGMENTED_FROM,
        share=str(FRAGMENTED),
    )


def of_machine(run: Run, machine: Machine) -> list[Layer]:
    if machine not in derived.control_planes(run.site):
        return []
    return [serving(run.site, machine), renewal_layer(run.site, machine)]
