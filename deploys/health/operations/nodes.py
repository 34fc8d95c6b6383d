"""Labels and taints of nodes as the site declares them."""

from __future__ import annotations

import shlex
import time
from collections.abc import Generator

from pyinfra import host, state
from pyinfra.api import StringCommand, operation
from pyinfra.api.host import Host

from facts.kubernetes.nodes import Node, NodeList, Nodes
from homelab.paths import CONTROL_PLANE
from homelab.site import derived
from homelab.site.model import Machine, Site
from operations.drain import uncordon_script
from operations.kubeadm import KUBECTL
from operations.step import AGAIN, fail_unanswered, step_script


def mark_commands(machine: Machine, node: Node) -> list[str]:
    """kubectl commands that add declared labels and taints where they are missing.

    Others are kept, except kubeadm's own taint on a control plane that is a worker too.
    """
    commands = []
    labels = [f"{k}={v}" for k, v in machine.labels.items() if node.labels.get(k) != v]
    if labels:
        words = " ".join(shlex.quote(label) for label in labels)
        commands.append(f"{KUBECTL} label node {machine.name} --overwrite {words}")
    present = {str(taint) for taint in node.taints}
    wanted = [*machine.taints]
    if "control_plane" in machine.roles:
        kubeadm_taint = f"{CONTROL_PLANE}:NoSchedule"
        if "worker" not in machine.roles:
            wanted.append(kubeadm_taint)
        elif kubeadm_taint in present:
            commands.append(f"{KUBECTL} taint node {machine.name} {kubeadm_taint}-")
    for taint in wanted:
        if taint.replace("=:", ":") not in present:
            commands.append(f"{KUBECTL} taint node {machine.name} --overwrite {shlex.quote(taint)}")
    return commands


def remember_nodes(plane: Host, nodes: NodeList) -> None:
    """Save the plan its question: the preflight has asked already."""
    plane.data.planned_nodes = nodes


def read_nodes() -> NodeList:
    """As this control plane lists them. A plan asks once, because each question is a round trip."""
    if state.is_executing or host.data.get("planned_nodes") is None:
        host.data.planned_nodes = host.get_fact(Nodes)
    found: NodeList = host.data.planned_nodes
    return found


@operation()
def mark_nodes(site: Site) -> Generator[StringCommand]:
    """Set the declared labels and taints of all nodes, and uncordon those that a killed deploy has
    cordoned. The host is a control plane.

    .. code:: python

        nodes.mark_nodes(name="Nodes: labels and taints", site=site)
    """
    found = read_nodes()
    for pause in (2, 5, 10) if state.is_executing else ():  # a VIP that moves closes connections
        if found.nodes is None:
            time.sleep(pause)
            found = read_nodes()
    if found.nodes is None:
        reasons = "; ".join(found.unread.values())
        yield fail_unanswered(f"the API did not list the nodes: {reasons}. Run the deploy again")
        return
    known = {node.name: node for node in found.nodes}
    for machine in derived.nodes(site):
        if machine.name in known:
            for command in mark_commands(machine, known[machine.name]):
                yield StringCommand(step_script(AGAIN, f"again {command}"))
            if known[machine.name].cordoned_by_deploy:
                yield StringCommand(step_script(uncordon_script(machine.name)))
