"""Make the first control plane. The others get their certificates and kubelets at the same time."""

from __future__ import annotations

from pyinfra.api.exceptions import DeployError

from deploys.kubeadm import from_backup, layers
from deploys.kubeadm.steps import join
from homelab.hints import hint
from homelab.site import derived
from homelab.site.model import Machine
from operations import conditions, gate, kubeadm, layer
from operations.run import Run, token_id


def refuse_second_cluster(run: Run) -> None:
    """DeployError if workers show that there was a cluster. They would not trust a new CA, and a
    control plane that has not finished joining may have the last copy of its data."""
    if run.founding and not run.snapshot and run.members:
        raise DeployError(
            f"{', '.join(m.name for m in run.members)}: still in a cluster, but no control plane "
            "of the inventory is a finished member of it. Nothing was changed.\n"
            "Declare one that is, or get the cluster back from a backup: docs/recover/restore.md\n"
            f"Or delete that cluster, and deploy again: {hint('reset', cluster=run.site.name)}"
        )


def write_configuration(run: Run, machine: Machine) -> None:
    """Write kubeadm's configuration and the API server's files on a new control plane."""
    initial = "" if run.founding else run.surveys[machine.name].etcd_initial
    layer.apply_when_known(  # a restore reads the key of the Secrets in an earlier step
        name="Control planes: configuration",
        layer=lambda: layers.control_plane(run, machine, initial),
    )


def create_authorities(run: Run) -> None:
    """Create the cluster's CAs on the first machine, or take those of a backup. An unfinished
    earlier attempt is deleted."""
    kubeadm.create_authority(
        name="First control plane: certificates",
        site=run.site.name,
        restore=from_backup.place_script(run.anchor.name, run.anchor.address, run.authorities)
        if run.snapshot
        else ":",
    )


def share_authorities(run: Run) -> None:
    """Copy the CAs to the other control planes, and sign their certificates there."""
    kubeadm.share_authority(
        name="Control planes: certificates of the shared CAs",
        site=run.site.name,
        source=run.anchor.name,
    )


def start_nodes(run: Run, machine: Machine, finalize: bool = True) -> None:
    """Start the kubelet of a new control plane; on the first one the static pods too."""
    first = run.founding and machine == run.anchor
    kubeadm.start_node(
        name="First control plane: start" if first else "Control planes: kubelets start",
        first=first,
        endpoint=derived.endpoint(run.site),
        before_api=from_backup.distrust_script() if run.authorities else "",
        on_failure=conditions.machine_sound(run.site, machine),
        finalize=finalize,
    )


def wait_for_api(run: Run, machine: Machine) -> None:
    """Wait until the first API server answers, also on the VIP."""
    gate.pass_gate(
        name="First control plane: health check",
        gate="first control plane",
        conditions=[conditions.own_api(), conditions.balanced_api(run.site)],
        seconds=run.site.timings.gate_s,
        on_failure=conditions.machine_sound(run.site, machine),
    )


def record_cluster(run: Run, machine: Machine) -> None:
    """:func:`wait_for_api` and :func:`write_records`, for a deploy with no steps between them."""
    wait_for_api(run, machine)
    write_records(run, machine)


def write_records(run: Run, machine: Machine) -> None:
    """Record the new cluster and install the addons."""
    seconds, on_failure = run.site.timings.gate_s, conditions.machine_sound(run.site, machine)
    kubeadm.record_configuration(name="First control plane: the cluster's configuration")
    if run.authorities:  # while this API server is the only one
        from_backup.renew_secrets(
            name="Restore: Secrets and tokens with the new keys",
            script=from_backup.renew_secrets_script(),
        )
    # admin.conf has no rights before the step above.
    gate.pass_gate(
        name="First control plane: health check of its node",
        gate="first node",
        conditions=[conditions.node_registered(machine)],
        seconds=seconds,
        on_failure=on_failure,
    )
    # Needed for the RBAC rules that come with the token. It precedes record_cluster(), so that the
    # next run repeats it if this one is killed.
    kubeadm.offer_token(
        name="First control plane: a bootstrap token and its RBAC rules",
        token_id=token_id(run),
        documents=lambda: join.token_documents(run, machine),
    )
    kubeadm.record_cluster(
        name="First control plane: the cluster's records and addons",
        site=run.site.name,
        addons=layers.addons_of(run.site),
    )


def new_control_planes(run: Run) -> list[Machine]:
    return run.unfinished(derived.control_planes(run.site))
