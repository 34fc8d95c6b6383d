"""The ways on that a refusal may name. A reset is named only if it would pass, and a restore only
if etcd can't have a quorum."""

from __future__ import annotations

from collections.abc import Collection

from deploys.kubeadm import quorum
from facts.preflight.identity import Member
from homelab.hints import hint, option, page
from operations.running import Running


def can_leave(running: Running, member: Member) -> bool:
    """Whether a reset would remove this machine, once the inventory declares it as it is."""
    site = running.site
    for machine in site.machines:
        survey = running.surveys.get(machine.name)
        is_its_place = machine.name == member.name or machine.address == member.address
        if is_its_place and survey and survey.membership(site.name) == "foreign":
            return False
    if not member.is_node:
        return True
    if running.etcd is None or running.nodes.nodes is None:
        return False
    voters = {name for name, one in running.listed.items() if one.is_plane}
    in_place = {
        name: identity.member.name
        for name, identity in running.identities.items()
        if identity.member.name in voters and name not in running.moved
    }
    healthy = {true_name for name, true_name in in_place.items() if name in running.healthy}
    # The reset asks the first other control plane, also if that one is broken.
    if not healthy or {*in_place.values()} - healthy - {member.name}:
        return False
    return member.name not in voters or not quorum.refusal(voters, healthy, member.name)


def take_out(running: Running, member: Member, goal: str, how: str = "it as it is") -> str:
    """Return the sentences that lead to ``goal``, which needs a reset of ``member``."""
    if can_leave(running, member):
        return (
            f"{goal}, first declare {how} and take it out, which also backs up its volumes: "
            f"{hint('reset', machine=member.name)}"
        )
    if _planes(running) == {member.name}:
        return f"Do not reset {member.name}, because it is the only control plane."
    return f"{goal}, it must leave the cluster. {not_yet()}"


def not_yet() -> str:
    return f"A reset needs the API and the other etcd members to be healthy: {hint('status')}"


def ends_quorum(running: Running, lost: Collection[str]) -> bool:
    """Whether the control planes other than ``lost`` are too few for etcd."""
    planes = _planes(running)
    return bool(planes) and len(planes.difference(lost)) < quorum.majority(len(planes))


def keep_new_addresses(running: Running, member: Member) -> str:
    """Return the way on for a machine that no longer has its address in the cluster."""
    in_place = {one.member.name for n, one in running.identities.items() if n not in running.moved}
    if not ends_quorum(running, {one.name for one in running.moved.values()} - in_place):
        return take_out(running, member, "To keep the new address")
    why = "Do not reset any machine: etcd works only at its old addresses."
    # Ceph's monitors can't change their addresses either, and its data is in no backup.
    if running.has_ceph or not running.site.backup:
        return why
    return (
        f"{why} To keep the new ones, restore the cluster, which loses all changes since its last "
        f"backup: {page('docs/recover/restore.md#change-the-vip-or-the-subnet')}"
    )


def if_gone(running: Running, member: Member) -> str:
    """Return the way on for an undeclared node that is dead for good."""
    if member.name in running.listed and can_leave(running, member):
        remove = hint("reset", machine=member.name)
        return f"If it is gone for good, remove it from the cluster: {remove}"
    dead = sorted(
        name
        for name, one in running.unreached.items()
        if one.is_plane and not running.sign_of_life(one)
    )
    if member.is_plane and running.nodes.nodes is None and ends_quorum(running, dead):
        return (
            f"If {' and '.join(dead)} {'are' if dead[1:] else 'is'} gone for good, restore the "
            f"cluster: {page('docs/recover/restore.md')}"
        )
    if member.name in running.listed:
        return f"If it is gone for good, it must leave the cluster. {not_yet()}"
    return f"If it is gone for good, run the same command again when etcd answers: {hint('status')}"


def flag(key: str, given: Collection[str], name: str) -> str:
    """Return an option with one more name. Of an option that is repeated, only the last counts."""
    return option(key, ",".join(sorted({*given, name})))


def _planes(running: Running) -> set[str]:
    """Return the control planes that are in etcd, or may be."""
    known = running.unconfirmed | running.listed
    if running.etcd is None:
        known |= {one.member.name: one.member for one in running.identities.values()}
    return {name for name, one in known.items() if one.is_plane}
