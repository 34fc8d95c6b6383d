"""What one control plane does next: pure functions of what it has seen.

All times are differences on this machine's monotonic clock, so no other clock must be right.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Literal

from .state import AGREED, SWITCHING, UNSWITCHED, Case, State

# In intervals of kubelet's renewals, which are ten seconds by default:
LATE = 1.2  # a renewal is missing, so the votes begin
STALE = 2.0
UNREACHED = 0.7  # of probes without any answer
TELL = 6.0
TOO_LATE = 30.0  # by then the owner may be working on the machine
RETRY = 3.0  # after a case in which nothing was switched
STEADY_S = 3600  # a machine that fails again sooner keeps failing
PLANNED_S = 900  # for a planned restart, until a notification

Vote = Literal["silent", "reaches", "planned", ""]


@dataclass(frozen=True)
class Node:
    """As this control plane sees it."""

    renewed: str  # the last renewal of its Lease
    age: float  # since that was first seen
    steady: float = 0.0  # for how long it has been seen alive without a break
    unreached: float = 0.0  # for how long all probes have had no answer
    reached: bool = False  # by the last probe
    excuse: str = ""  # why it may be silent on purpose
    outage: str = ""  # what else has failed since that renewal
    tainted: bool = False  # out of service, by anybody
    uid: str = ""


@dataclass(frozen=True)
class World:
    me: str
    planes: Sequence[str]
    nodes: Mapping[str, Node]  # all of the cluster
    digests: Mapping[str, str]  # of the declared switches
    votes: Mapping[str, Mapping[str, Sequence[str]]]  # fresh: by plane and node, renewal and vote
    state: State
    case_age: float  # since state.case has changed
    watched: float  # for how long the API has answered without a break
    busy: bool  # a deploy, a drill or an update has the lock, or has had it a moment ago
    renew_s: float


@dataclass(frozen=True)
class Action:
    """Only "record" has a ``state``, which is the one to write."""

    kind: Literal["fence", "tell", "record"]
    state: State | None = None
    machine: str = ""
    why: str = ""


def vote(world: World, name: str) -> Vote:
    """This control plane's."""
    node, unit = world.nodes[name], world.renew_s
    if node.age <= LATE * unit:
        return ""
    if node.reached or name == world.me:
        return "reaches"
    if node.excuse or node.outage or world.busy:
        return "planned"
    is_sure = min(node.age, world.watched) >= STALE * unit and node.unreached >= UNREACHED * unit
    return "silent" if is_sure else ""


def obstacle(world: World, name: str) -> str:
    """Why the machine must not be switched off; "" if it must."""
    node, state, unit = world.nodes[name], world.state, world.renew_s
    if name not in world.digests:
        return "it has no power switch"
    if not _is_verified(world, name):
        return f"its power switch is not verified (homelab drill plug --switch --machine {name})"
    if node.tainted or name in state.recent:
        return "it was switched off before, and has not run for an hour since"
    if state.case and state.case.machine != name:
        return f"{state.case.machine} is being fenced"
    cast = {plane: one.get(name, ("", "")) for plane, one in world.votes.items()}
    votes = {plane: said for plane, (renewed, said) in cast.items() if renewed == node.renewed}
    votes[world.me] = vote(world, name)
    votes = {plane: votes.get(plane, "") for plane in world.planes}
    for plane, said in votes.items():
        if said == "reaches":
            return f"{plane} still reaches it"
        if said == "planned":
            return node.excuse or node.outage or f"{plane} has seen planned work or an outage"
    for other, one in world.nodes.items():
        if other != name and (one.tainted or one.age >= STALE * unit):
            return f"{other} is silent or fenced too"
    if votes.get(world.me) != "silent" or 2 * [*votes.values()].count("silent") <= len(votes):
        return "no majority of the control planes has confirmed its silence"
    return "it has been silent for too long" if node.age > TOO_LATE * unit else ""


def decide(world: World) -> Action | None:
    """Return at most one step, so that each step follows from a new look.

    One control plane records a case, and another one switches. So two of them know of each cut,
    and a wrong plug can't take the power of both.
    """
    state, case = world.state, world.state.case
    if (tidy := _tidy(world)) != state:
        return Action("record", tidy)
    for name, node in world.nodes.items():
        if node.age <= LATE * world.renew_s:
            continue
        why = obstacle(world, name)
        if not why and case is None:
            return Action("record", replace(state, case=Case(name, node.renewed, AGREED, world.me)))
        if not why and case and case.step == AGREED and case.holder != world.me:
            return Action("fence", machine=name)
        patience = PLANNED_S if node.excuse or world.busy else TELL * world.renew_s
        is_news = not node.tainted and state.told.get(name) != node.renewed
        if why and is_news and not node.reached and min(node.age, node.unreached) >= patience:
            return Action("tell", machine=name, why=why)
    return None


def _is_verified(world: World, name: str) -> bool:
    """A node that has joined again may be another machine, at another plug."""
    proof, node = world.state.verified.get(name, {}), world.nodes.get(name)
    declared = (world.digests.get(name, ""), node.uid if node else "")
    return (proof.get("digest"), proof.get("node")) == declared


def _tidy(world: World) -> State:
    """Return the state without what is over. Only power_on.py ends an unconfirmed cut."""
    state, nodes, case = world.state, world.nodes, world.state.case
    if case and case.step != SWITCHING:
        node = nodes.get(case.machine)
        is_over = node is None or node.renewed != case.renewed
        is_old = case.step in (AGREED, UNSWITCHED) and world.case_age >= RETRY * world.renew_s
        case = None if is_over or is_old else case
    # While a deploy runs, the control planes may have different settings.
    verified = {
        name: proof
        for name, proof in state.verified.items()
        if world.busy or _is_verified(world, name)
    }
    recent = tuple(n for n in state.recent if n in nodes and nodes[n].steady < STEADY_S)
    return State(verified, recent, {n: v for n, v in state.told.items() if n in nodes}, case)
