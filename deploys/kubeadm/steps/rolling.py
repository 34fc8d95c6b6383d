"""Changed settings that interrupt a member: one machine at a time."""

from __future__ import annotations

from deploys.kubeadm import layers
from deploys.runtime import steps as node
from deploys.runtime import version
from deploys.runtime.documents.kubelet import kubelet
from deploys.runtime.documents.runtime import runtime
from homelab.documents.document import Layer
from homelab.site import derived
from homelab.site.model import Machine
from operations import layer
from operations.effects import Downtime, evicts
from operations.run import Run
from operations.turn import turn

ETCD_PORT = 2379
STAGE = "rolling change of"
KUBELET = Downtime(
    "kubelet or the runtime restarts; pods keep running", "faults#containerd-restarts", STAGE
)
# A renewal restarts the same programs after the same hand-over.
CONTROL_PLANE = Downtime(
    "the control plane restarts; pods keep running", "faults#certificates-renewed", STAGE
)
CRI_O = evicts("; the new CRI-O restarts those that stay", "", STAGE)


def to_roll(run: Run) -> list[Machine]:
    """The members whose runtime, kubelet or control plane is not as declared.

    A broken control plane node comes first. Its turn may repair it, and while its etcd is down,
    the quorum guard refuses the turns of the others.
    """
    changed = [m for m in run.members if _changed_layers(run, m) or _has_old_runtime(run, m)]
    return sorted(changed, key=lambda machine: _serves(run, machine))


def _serves(run: Run, machine: Machine) -> tuple[bool, bool]:
    """Whether etcd and the API server listen. A worker needs neither."""
    if machine not in derived.control_planes(run.site):
        return True, True
    ports = {one.port for one in run.surveys[machine.name].listens if one.protocol == "tcp"}
    return ETCD_PORT in ports, derived.API_PORT in ports


def roll_machine(run: Run, machine: Machine) -> None:
    """Apply the changed layers of one machine. Its pods keep running, or move away if a new
    runtime would end them."""
    changed, is_old = _changed_layers(run, machine), _has_old_runtime(run, machine)
    names = {item.name for item in changed}
    if is_old and version.ends_pods(run.site, run.surveys[machine.name]):
        its_turn = turn(run, machine, "CRI-O", evict=True, downtime=CRI_O)
    else:
        its_turn = turn(
            run, machine, "Rolling", keep_vip=True,
            downtime=CONTROL_PLANE if "control-plane" in names else KUBELET,
            keep_leadership=not is_old and "runtime" not in names,  # a broken runtime may end etcd
        )  # fmt: skip
    with its_turn:
        if is_old and "runtime" not in names:  # that layer restarts it
            node.restart_runtime(
                name=f"Rolling: {machine.name}, {run.site.kubernetes.runtime} restarts with "
                f"{version.locked(run.site)}",
                service=derived.runtime_service(run.site),
            )
        for item in changed:
            layer.apply_layer(name=f"Rolling: {machine.name}, {item.name}", layer=item)


def _has_old_runtime(run: Run, machine: Machine) -> bool:
    """An upgrade restarts the runtime itself."""
    survey = run.surveys[machine.name]
    return machine not in run.outdated and bool(version.other_version(run.site, survey))


def _changed_layers(run: Run, machine: Machine) -> list[Layer]:
    traits = run.traits(machine)
    wanted = [runtime(run.site, machine, traits), kubelet(run.site, machine, traits)]
    if machine in derived.workers(run.site):
        wanted.append(layers.worker_kubelet(run, machine))
    if machine in derived.control_planes(run.site):
        initial = run.surveys[machine.name].etcd_initial
        wanted.append(layers.control_plane(run, machine, initial))
    return [item for item in wanted if run.differs(machine, item)]
