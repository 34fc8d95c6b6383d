"""The phases that give each machine its secret, and disclose those of removed machines."""

from __future__ import annotations

from deploys.removal import operations, steps
from deploys.removal.documents import removal
from deploys.removal.reading import secrets_of
from homelab.site.model import Machine
from operations import layer, targets
from operations.phase import phase
from operations.run import Run


@phase("Machines")
def install(run: Run, machine: Machine) -> None:
    """Install the service. A removed machine that is still declared may start its units again."""
    found = secrets_of(run)
    wanted = found.wanted.hash_for(machine.name)
    if found.machines[machine.name].own != wanted:
        operations.set_secret(
            name="Host: secret that proves its removal", secret=lambda: found.fetch(wanted)
        )
    own = removal(run.site, machine, run.traits(machine))
    layer.apply("Host: service that notices its removal", run, machine, own)
    nodes = run.running.nodes
    # Without a Node, a later phase starts kubelet when the old pods are gone.
    has_node = nodes.nodes is None or nodes.node(machine.name) is not None
    if found.is_removed(machine.name) and machine in run.members and has_node:
        operations.start_kubelet(name="Host: kubelet starts again")


@phase("Health", on=targets.control_planes)
def record(run: Run, machine: Machine) -> None:
    """Disclose the secrets of replaced machines, once the cluster is healthy without them."""
    steps.set_lists("Control planes: the machines' secrets", run, machine, secrets_of(run).wanted)
