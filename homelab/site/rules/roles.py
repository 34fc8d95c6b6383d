"""Roles: how many machines have each role."""

from __future__ import annotations

from collections.abc import Iterator

from homelab.site import derived
from homelab.site.fault import Fault
from homelab.site.model import Site
from homelab.site.rules.rule import items, machines, repeated_keys, roles_are_known, rule

MOST = 7  # control planes: https://etcd.io/docs/latest/faq/


@rule
def no_roles(site: Site) -> Iterator[Fault]:
    """Each machine has at least one role."""
    for path, machine in machines(site, "roles"):
        if not machine.roles:
            fix = 'give it "control_plane", "worker" or "balancer", or remove the machine'
            yield Fault(f"{path}.roles", machine.roles, "is empty", fix)


@rule
def duplicate_role(site: Site) -> Iterator[Fault]:
    """A machine has each role once."""
    for path, machine in machines(site, "roles"):
        named = [(at, role, role) for at, role in items(f"{path}.roles", machine.roles)]
        for at, first, role in repeated_keys(named):
            yield Fault(at, role, f"is {first} too", "name it once")


@rule
def no_control_plane(site: Site) -> Iterator[Fault]:
    """A cluster has at least one control plane."""
    if site.machines and not _control_planes(site):
        fix = 'give three machines the role "control_plane"'
        if len(site.machines) < 3:
            fix = 'give one machine the role "control_plane", and write allow_no_ha=True'
        yield Fault("machines", _names(site), "none is a control plane", fix)


@rule
def single_control_plane(site: Site) -> Iterator[Fault]:
    """One control plane is not highly available, so it needs ``allow_no_ha=True``."""
    if _control_planes(site) == 1 and not site.allow_no_ha:
        problem = "one control plane is not highly available"
        fix = "declare three, or write allow_no_ha=True if this is meant"
        yield Fault("machines", _names(site), problem, fix)


@rule
def even_control_planes(site: Site) -> Iterator[Fault]:
    """The number of control planes is odd, because one more than that does not survive more losses
    (https://etcd.io/docs/latest/faq/)."""
    count = _control_planes(site)
    if count and count % 2 == 0 and count <= MOST:
        problem = f"{count} control planes survive no more losses than {count - 1}"
        fix = f"declare {count - 1} or {count + 1}"
        if count == 2:
            fix = "declare three, or one with allow_no_ha=True"
        fix += "; keep a dead one declared until it has a successor"
        yield Fault("machines", _names(site), problem, fix)


@rule
def too_many_control_planes(site: Site) -> Iterator[Fault]:
    """A cluster has at most seven control planes, because each write to etcd waits for a majority
    (https://etcd.io/docs/latest/faq/)."""
    count = _control_planes(site)
    if count > MOST:
        problem = f"{count} control planes make every write to etcd slow"
        fix = "declare seven, and the others as workers"
        yield Fault("machines", _names(site), problem, fix)


@rule
def allow_no_ha_superfluous(site: Site) -> Iterator[Fault]:
    """``allow_no_ha`` is only set if needed, because it would hide a later loss of machines."""
    is_alone = 1 in (_control_planes(site), len(derived.balancers(site)))
    # two control planes are reported by even-control-planes
    if site.allow_no_ha and _control_planes(site) > 2 and not is_alone:
        problem = "would hide a later loss of control planes or balancers"
        fix = "remove it: it is for clusters with one control plane or one balancer"
        yield Fault("allow_no_ha", True, problem, fix)


@rule
def no_worker(site: Site) -> Iterator[Fault]:
    """At least one machine is a worker, because other control planes run no pods of users."""
    count = _control_planes(site)  # another number of them is reported by other rules
    if count % 2 and count <= MOST and not derived.with_role(site, "worker"):
        problem = "none is a worker, so your pods could not run"
        fix = 'add "worker" to the roles of the machines that shall run pods (also control planes)'
        yield Fault("machines", _names(site), problem, fix)


def _control_planes(site: Site) -> int:
    roles_are_known(site)
    return len(derived.control_planes(site))


def _names(site: Site) -> tuple[str, ...]:
    """The machines with their roles."""
    return tuple(f"{m.name}: {'+'.join(m.roles)}" for _, m in machines(site, "name", "roles"))
