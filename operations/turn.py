"""The turn of a machine: everything that interrupts a machine happens in here, on one at a time.

    for target in host.loop(machines):
        stage.note_stage(name=f"Stage: … of {target.name}")
        if machine == target:
            with turn(run, machine, "Rolling"):
                ...  # the operations that interrupt the machine

A step that fails stops the run for all machines, so the next machine keeps working.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from homelab.site import derived
from homelab.site.model import Machine, Site
from operations import ceph, conditions, drain, etcd, gate, guard, health_check
from operations.condition import Condition
from operations.effects import Downtime
from operations.run import Run
from operations.takeover import Takeover

NO_MEMBER_S = 60  # a machine that is no member only has to start HAProxy and keepalived


@contextmanager
def turn(
    run: Run,
    machine: Machine,
    title: str,
    more: Sequence[Condition] = (),
    evict: bool = False,
    accept: bool = True,
    undo: str = "",
    cuts: bool = False,
    keep_vip: bool = False,
    downtime: Downtime | None = None,
    keep_leadership: bool = False,
) -> Iterator[None]:
    """Hand over VIP and etcd's leadership before the caller's steps, and pass a gate after them.

    ``title`` is the first word of each step's name; every name has the machine's name, so that
    machines do not share steps. ``more``: conditions that the machine must meet besides those of
    :func:`conditions_of`. ``evict``: move the pods to other nodes, as their disruption budgets
    allow. This takes minutes, so it is only for a change that restarts or endangers the pods.
    ``accept``: the node gets pods again at the end, not by a later step of the caller.
    ``undo``: shell that runs if the gate fails. ``cuts``: the pods stay, but lose their network.
    ``keep_vip``: HAProxy and the network go on, so only the API server's clients are handed over.
    ``downtime``: what the plan says about this turn.
    ``keep_leadership``: etcd goes on, or the step that restarts it transfers the leadership.
    """
    site, is_member, balances = run.site, run.phase(machine) == "ours", is_balancer(run, machine)
    speaker = machine if machine in derived.control_planes(site) else run.anchor
    evict = evict and is_member and len(run.members) > 1
    run.turns.setdefault(machine.name, []).append(downtime or Downtime(title))
    if site.health_check and is_member:
        health_check.pass_check(
            name=f"{title}: health check before {machine.name}",
            program=site.health_check,
            machine=machine.name,
            works=conditions_of(run, machine),
            seconds=site.timings.gate_s,
        )
    if is_member and (evict or cuts):
        ceph.guard(site, machine, speaker, title, run.found_ceph)
    if is_member and _has_peers(run, machine):
        if run.joining:  # the guard refuses a learner, and the join that promotes it comes later
            etcd.remove_learners(
                name=f"{title}: {machine.name} removes etcd's learner of an earlier run, if any",
                addresses=[plane.address for plane in run.joining],
                members=[machine.address, *other_members(run, machine)],
            )
        handed = (["clients"] if balances else []) if keep_vip else ["VIP"]
        handed += [] if keep_leadership else ["leadership"]
        does = f"hands over {' and '.join(handed)}" if handed else "checks etcd's members"
        guard.give_leadership_away(
            name=f"{title}: {machine.name} {does}",
            address=machine.address,
            others=other_members(run, machine),
            keep_vip=keep_vip,
            keep_leadership=keep_leadership,
            takeover=None if keep_vip else takeover_from(run, machine),
        )
    elif balances and not keep_vip and len(derived.balancers(site)) > 1:
        guard.step_aside(
            name=f"{title}: {machine.name} hands over the VIP", takeover=takeover_from(run, machine)
        )
    if evict:
        drain.evict_pods(
            name=f"{title}: pods of {machine.name} move away",
            node=machine.name,
            others=[member.name for member in run.members if member != machine],
            speaker=speaker.name,
            seconds=site.timings.gate_s,
            undo=guard.serve_again() if speaker == machine else (),
        )
    yield
    if balances and not keep_vip:
        guard.come_back(name=f"{title}: {machine.name} may hold the VIP again")
    elif balances and _has_peers(run, machine):
        guard.take_clients(
            name=f"{title}: {machine.name} takes clients again",
            restarted=[*more, *conditions.static_pods_current()],
        )
    gate.pass_gate(
        name=f"{title}: {machine.name}, health check",
        gate=f"{machine.name} is back",
        conditions=[*more, *(conditions_of(run, machine) if is_member else ())],
        seconds=site.timings.gate_s if is_member else NO_MEMBER_S,
        undo=undo,
    )
    if evict and accept:
        drain.accept_pods(
            name=f"{title}: {machine.name} takes pods again",
            node=machine.name,
            speaker=speaker.name,
        )


def check_others(run: Run, machine: Machine, turns: Sequence[Machine]) -> None:
    """Before the first of ``turns``, all other members must work. Called on every machine.

    An earlier run may have stopped because a change broke one of them. That machine is as declared
    now, so it gets no turn, and this run would break the next one by the same change. A machine
    that gets a turn may be broken, because its turn may repair it.
    """
    if turns and machine in run.members and machine not in turns:
        found = [conditions.runtime_answers(run.site), conditions.kubelet_healthy()]
        if machine in derived.control_planes(run.site):
            found += conditions.static_pods(run.site)
        gate.pass_gate(
            name="Other members: health check",
            gate=f"{machine.name} works before others are interrupted",
            conditions=found,
            seconds=run.site.timings.gate_s,
        )


def is_balancer(run: Run, machine: Machine) -> bool:
    """Whether HAProxy and keepalived run on the machine already."""
    if machine not in derived.balancers(run.site):
        return False
    if run.phase(machine) == "ours":
        return True
    # A node has their files before they start, and a reset may leave some of them.
    vip = run.layers.get((machine.name, "keepalived"))
    is_off = derived.is_node(machine) and vip is not None and bool(vip.stopped_units)
    return run.surveys[machine.name].balances and not is_off


def takeover_from(run: Run, machine: Machine) -> Takeover:
    """Return the running balancers that could take the VIP from this machine."""
    others = (m for m in derived.balancers(run.site) if m != machine and m.name in run.surveys)
    # A member that has just got the role has no keepalived before a later phase.
    ready = (m for m in others if is_balancer(run, m) and run.surveys[m.name].balances)
    return Takeover(run.site.api.vip, tuple(m.name for m in ready))


def _has_peers(run: Run, machine: Machine) -> bool:
    """Whether another control plane can take over the machine's VIP and leadership."""
    planes = derived.control_planes(run.site)
    return machine in planes and len(planes) > 1


def other_members(run: Run, machine: Machine) -> list[str]:
    """Addresses of the other control planes that are members."""
    planes = derived.control_planes(run.site)
    return [m.address for m in planes if m != machine and run.phase(m) == "ours"]


def conditions_of(run: Run, machine: Machine) -> list[Condition]:
    """What an interrupted member must meet before the next one is interrupted."""
    phases = [run.phase(m) for m in derived.control_planes(run.site)]
    joining = phases.count("ours-unfinished")
    return member_conditions(run.site, machine, phases.count("ours"), joining)


def member_conditions(
    site: Site, machine: Machine, voters: int, joining: int = 0
) -> list[Condition]:
    """As :func:`conditions_of`, in a cluster whose etcd has this number of members."""
    found = [conditions.runtime_answers(site), conditions.kubelet_healthy()]
    if machine in derived.control_planes(site):
        found += [
            *conditions.static_pods_current(),
            *conditions.etcd_healthy(voters, joining),
            *conditions.static_pods(site),
        ]
    return found
