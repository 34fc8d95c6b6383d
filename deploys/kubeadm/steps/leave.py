"""Remove one machine from the cluster, or all machines when the cluster is deleted."""

from __future__ import annotations

from dataclasses import dataclass

from pyinfra import host, inventory, logger
from pyinfra.api.exceptions import DeployError

from deploys.kubeadm import operations as membership
from deploys.kubeadm import quorum
from facts.kubernetes.etcd import Etcd
from homelab.site import derived
from homelab.site.model import Machine, Role
from operations.effects import Downtime, interrupts
from operations.errors import WrongValue
from operations.run import Run
from operations.turn import takeover_from
from operations.wipe import reset_machine


@dataclass(frozen=True)
class Plan:
    """``anchor``: the control plane on which the cluster's commands run; None without a cluster."""

    run: Run
    leaving: tuple[Machine, ...]
    reachable: frozenset[str]
    anchor: Machine | None
    to_save: frozenset[str] = frozenset()  # machines that back up their volumes first


def make_plan(run: Run) -> Plan:
    """Return the requested removal. DeployError if it is refused."""
    site, name = run.site, host.data.get("machine")
    reachable = frozenset(target.name for target in inventory.get_active_hosts())
    if host.data.get("cluster"):
        if host.data.cluster != site.name:
            raise DeployError(
                f"this inventory is for the cluster {site.name!r}, not {host.data.cluster!r}"
            )
        return Plan(run, site.machines, reachable, None)
    names = [machine.name for machine in site.machines]
    listed = run.running.listed.get(name)
    if name in names:
        leaving = derived.machine(site, name)
    elif listed:  # it is dead: the preflight has refused any other that is not declared
        role: Role = "control_plane" if listed.is_plane else "worker"
        leaving = Machine(name=name, address=listed.address, roles=(role,))
    else:
        names += sorted(run.running.listed.keys() - {*names})
        what = (
            f"name what to remove: --data machine=NAME (one of {', '.join(names)}), "
            f"or the whole cluster: --data cluster={site.name}"
        )
        why = f"there is no such machine; {what}"
        raise WrongValue("machine", name, why) if name else DeployError(what)
    others = [m for m in derived.control_planes(site) if m != leaving and m.name in reachable]
    anchor = next((m for m in others if run.phase(m) == "ours"), None)
    if anchor is None and name not in reachable:
        raise DeployError(
            f"{name}: neither the machine nor another control plane can be reached. "
            "Bring one of them back first"
        )
    reason = _reason_to_refuse(run, leaving, anchor, reachable)
    if reason is None:
        return Plan(run, (leaving,), reachable, anchor)
    if host.data.get("break_quorum") != name:
        raise DeployError(
            f"{name}: {reason}. Bring the others back first; or, if the data may be lost: "
            f"--data break_quorum={name}"
        )
    logger.warning(
        f"{name}: {reason}; break_quorum allows it. The cluster still lists its node and its etcd "
        "member: if the others come back, run this again without break_quorum"
    )
    # They can't be removed: without a quorum etcd changes nothing, and it refuses a removal that
    # would end the quorum (mayRemoveMember in etcd's server/etcdserver/server.go).
    return Plan(run, (leaving,), reachable, None)


def _reason_to_refuse(
    run: Run, leaving: Machine, anchor: Machine | None, reachable: frozenset[str]
) -> str | None:
    """Why ``leaving`` must not be removed now, or why that can't be checked; None if it may go."""
    planes = derived.control_planes(run.site)
    if anchor is None:
        if run.phase(leaving) == "none":  # it is in no cluster
            return None
        if "control_plane" in leaving.roles:
            return (
                f"{leaving.name} is the last control plane that can be reached: "
                "its removal ends etcd's quorum"
            )
        unreachable = ", ".join(m.name for m in planes if m.name not in reachable)
        return (
            f"no control plane can be reached to remove its node ({unreachable})"
            if unreachable
            else None
        )
    if "control_plane" not in leaving.roles:
        return None
    etcd = inventory.get_host(anchor.name).get_fact(Etcd, endpoints=_endpoints(run))
    if etcd.members is None or etcd.healths is None:
        return f"etcd does not answer {anchor.name}: {'; '.join(sorted(set(etcd.unread.values())))}"
    names = {f"https://{m.address}:2380": m.name for m in (*planes, leaving)}
    # by etcd's name too, because an address in the site may be a new one
    voters = {names.get(m.peer_urls[0]) or m.name or m.id for m in etcd.members if not m.is_learner}
    if leaving.name not in voters:
        return None
    answering = {health.endpoint for health in etcd.healths if health.healthy}
    healthy = {m.name for m in planes if _endpoint(m) in answering}
    reason = quorum.refusal(voters, healthy & reachable, leaving.name)
    without_ssh = ", ".join(sorted(healthy - reachable - {leaving.name}))
    if reason and without_ssh:
        return f"{reason} (not counted, because SSH can't reach it: {without_ssh})"
    return reason


def _endpoints(run: Run) -> str:
    return ",".join(map(_endpoint, derived.control_planes(run.site)))


def _endpoint(machine: Machine) -> str:
    return f"https://{machine.address}:2379"


def move_pods_away(plan: Plan) -> None:
    """Evict the pods of reachable machines. Those of dead machines go when the node is deleted."""
    for machine in plan.leaving:
        if machine.name in plan.reachable:
            membership.drain_node(
                name=f"Leave: pods of {machine.name} move away",
                node=machine.name,
                seconds=plan.run.site.timings.gate_s,
                budgets=host.data.get("break_budgets") != machine.name,
            )


def give_away(plan: Plan, machine: Machine) -> None:
    """Hand over the VIP and etcd's leadership before the machine is removed."""
    if machine in derived.control_planes(plan.run.site):
        membership.give_away(
            name="Leave: VIP and etcd's leadership",
            site=plan.run.site.name,
            address=machine.address,
            takeover=takeover_from(plan.run, machine),
        )


def forget_machine(plan: Plan) -> None:
    """Remove the etcd member first, so that it no longer counts for the quorum, then the node."""
    for machine in plan.leaving:
        if "control_plane" in machine.roles:
            membership.remove_member(
                name=f"Leave: etcd member {machine.name}",
                machine=machine.name,
                address=machine.address,
            )
        membership.delete_node(name=f"Leave: node {machine.name}", node=machine.name)


def wipe_machine() -> None:
    """Delete the cluster from the machine; packages, images and base settings stay."""
    with interrupts(Downtime("wiped: Kubernetes, etcd's data and all pods are removed")):
        reset_machine(name="Leave: wipe the machine")
