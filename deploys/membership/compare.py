"""The differences between inventory and cluster by which a command would wipe, cut off or
unprotect something. Each says what is there, what is declared, and both ways on."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from itertools import islice

from deploys.membership import advice
from deploys.membership.protections import PROTECTIONS
from deploys.membership.request import Request
from deploys.preflight.view import Problem
from facts.preflight.identity import Member, hardware_of
from homelab.hints import hint, option, page
from homelab.site import derived
from homelab.site.model import Machine
from operations.running import Running

# The arguments of each problem: condition and value in the first lines, then the fix.
# fmt: off


def differences(running: Running, request: Request) -> list[Problem]:
    """All of them are fatal."""
    found: list[Problem] = []
    for machine in running.site.machines:
        # The first one is the cause of the others.
        found += islice(_of_machine(running, request, machine), 1)
    return [*found, *_undeclared(running, request), *_ceph(running, request),
            *_protections(running, request)]


def _of_machine(running: Running, request: Request, machine: Machine) -> Iterator[Problem]:
    identity, listed = running.identities.get(machine.name), running.listed.get(machine.name)
    if identity and running.has_left(identity.member):
        # The inventory may have no room for what it was: a fourth control plane, for example.
        if request.command == "reset" and request.machine and _is_free(running, machine):
            return
        if _must_be_wiped(running, request, machine, identity.member):
            yield _not_wiped(running, machine, identity.member)
    elif identity and (twins := _twins(running, machine)) and not _is_original(running, machine):
        yield from _two_machines(running, request, machine, twins)
        return
    elif (lost := running.moved.get(machine.name)) and _answers_elsewhere(running, lost):
        yield Problem(
            machine.name, "two machines",
            f"{machine.address} has the files of the {lost.role} {lost.name}, and another machine "
            f"answers at its address {lost.address}",
            f"Declare {lost.name} at {lost.address}, and check that SSH reaches it there. Switch "
            "that machine off if it is not a part of this cluster.")
    if identity and identity.member.name != machine.name:
        yield _other_name(running, machine, identity.member)
    if not identity and machine.name in running.serving:
        return  # it was found under another name, which has the problem
    if identity:
        yield from _roles(running, machine, identity.member)
        yield from _hardware(running, request, machine)
    if listed and listed.is_plane:
        yield from _roles(running, machine, listed)
    member = identity.member if identity else listed
    address = running.address_of(member) if member else ""
    # A reset and a restore wipe the machine, so they are the way to a new address.
    is_wiped = request.command in ("reset", "restore")
    if member and address not in ("", machine.address) and not is_wiped:
        yield _other_address(running, machine, replace(member, address=address))
    if identity:
        return
    there = running.unreached.get(machine.name)
    alive = running.sign_of_life(there) if there else ""
    if there and alive and there.address not in ("", machine.address):
        yield _other_address(running, machine, there)
    if request.command == "reset" and request.machine in ("", machine.name):
        if alive and machine.name not in running.surveys:
            yield _not_dead(running, machine, alive)
        for other in running.listed.values() if request.machine else ():
            if other.address == machine.address and other.name != machine.name:
                yield _other_name(running, machine, other)


def _as_declared(machine: Machine) -> Member:
    return Member(machine.name, machine.address, machine.roles)


def _is_free(running: Running, machine: Machine) -> bool:
    """Whether a reset of this reached machine leaves all members in the cluster. It removes the
    machine of the declared name, and the etcd member of the declared address."""
    own, is_plane = running.identities[machine.name].member, "control_plane" in machine.roles
    return not any(
        name == machine.name or (is_plane and one.is_plane and one.address == machine.address)
        for name, one in (running.unconfirmed | running.listed).items()
        if not (name == own.name and running.has_left(own))
    )


def _wipe(running: Running, machine: Machine, is_stale: bool) -> str:
    """Return the way on for a machine that has the cluster's files, but is no member. The backup of
    a stale one would take the place of newer ones."""
    if not _is_free(running, machine):
        fix = "Correct the inventory, which gives it the name or address of a member"
        return f"{fix}, or {_reinstall()}" if is_stale else f"{fix}."
    if not advice.can_leave(running, _as_declared(machine)):
        return f"Correct the inventory, or switch the machine off. {advice.not_yet()}"
    flags = {"without_backup": machine.name} if is_stale else {}
    wipe = hint("reset", inventory=None, machine=machine.name, **flags)
    return f"Correct the inventory, or wipe the machine first: {wipe}"


def _reinstall() -> str:
    return f"install Debian on it again: {page('docs/start/debian.md')}"


def _was_given_up(running: Running, member: Member) -> bool:
    """Whether a deploy has run without this machine, by the records of the members."""
    records = [one.machines for one in running.identities.values()
               if one.machines and one.member.is_node and not running.has_left(one.member)]
    return bool(records) and all(one.name != member.name for record in records for one in record)


def _must_be_wiped(running: Running, request: Request, machine: Machine, there: Member) -> bool:
    """One that was declared all the time joins again, with an empty etcd and its own volumes."""
    if there.name != machine.name or _lost_role(machine, there):
        return True
    is_finished = running.surveys[machine.name].membership(running.site.name) == "ours"
    return request.command == "deploy" and is_finished and _was_given_up(running, there)


def _not_wiped(running: Running, machine: Machine, there: Member) -> Problem:
    return Problem(
        machine.name, "not wiped",
        f"{machine.address} has the files of the {there.role} {there.name}, which has left the "
        f"cluster, but the inventory declares the {_as_declared(machine).role} {machine.name}",
        _wipe(running, machine, _was_given_up(running, there)))


def _twins(running: Running, machine: Machine) -> list[Machine]:
    """Return the other machines that have the files of the same member."""
    names = {name: identity.member.name for name, identity in running.identities.items()}
    return [one for one in running.site.machines
            if one.name != machine.name and names.get(one.name) == names[machine.name]]


def _is_original(running: Running, machine: Machine) -> bool:
    """Whether it alone has the member's address, and has the recorded hardware."""
    identity = running.identities[machine.name]
    return bool(
        running.address_of(identity.member)
        and machine.name not in running.moved
        and all(twin.name in running.moved for twin in _twins(running, machine))
        and not _hardware_change(running, machine)
    )


def _hardware_change(running: Running, machine: Machine) -> str:
    recorded = running.identities[machine.name].hardware
    return hardware_of(running.surveys[machine.name]).change_since(recorded)


def _two_machines(
    running: Running, request: Request, machine: Machine, twins: list[Machine]
) -> Iterator[Problem]:
    """A disk was cloned, or a machine has returned whose name a successor has taken."""
    there = running.identities[machine.name].member
    files = f"{machine.address} has the files of the {there.role} {there.name}"
    original = next((one for one in twins if _is_original(running, one)), None)
    # At another member's address, it may be the original, and have traded places with its copy.
    addresses = running.surveys[machine.name].addresses
    is_displaced = any(one.address in addresses for one in running.listed.values())
    if original is None or (is_displaced and not _hardware_change(running, machine)):
        yield Problem(
            machine.name, "two machines",
            f"{files}, and so has {' and '.join(one.address for one in twins)}",
            "Do not reset either. If they are one machine, declare it once. If a disk was cloned, "
            "switch the copy off, and delete it from the inventory.")
        return
    # Two copies must not stop each other's reset.
    is_allowed = (machine.name in request.without_backup if request.machine == machine.name
                  else request.machine not in ("", original.name))
    is_safe = _is_free(running, machine) and running.etcd is not None
    if not (request.command == "reset" and is_allowed and is_safe):
        yield Problem(
            machine.name, "two machines",
            f"{files}, which runs at {original.address}, so it is a clone or was replaced",
            _wipe(running, machine, is_stale=True))


def _answers_elsewhere(running: Running, member: Member) -> bool:
    """Whether its address answers, and is that of no reached machine and no other member."""
    return (
        member.address in running.answering
        and all(member.address not in survey.addresses for survey in running.surveys.values())
        and all(one.address != member.address for one in running.unreached.values())
    )


def _other_name(running: Running, machine: Machine, there: Member) -> Problem:
    fix, goal = "Correct the name or the address in the inventory.", f"To rename {there.name}"
    for other in (one for one in running.site.machines if one.name == there.name):
        fix = (f"Are they swapped? The inventory has {other.name} at {other.address}; correct the "
               "names or the addresses there.")
        goal = f"To change the name or address of {other.name}"
    # It may be a copy, and the reset would remove the original.
    then = (f"If its disk is a clone, {_reinstall()}" if machine.name in running.moved
            else advice.take_out(running, there, goal))
    return Problem(
        machine.name, "another name",
        f"{machine.address} is the {there.role} {there.name}, but the inventory declares "
        f"{machine.name} there",
        f"{fix} {then}")


def _other_address(running: Running, machine: Machine, there: Member) -> Problem:
    if machine.name in running.moved:
        fix = (f"Give the machine its address {there.address} again, and declare that. "
               f"{advice.keep_new_addresses(running, there)}")
    else:
        how = "the address that the machine has now"
        then = advice.take_out(running, there, "To change it", how)
        fix = f"Correct the address in the inventory. {then}"
    return Problem(
        machine.name, "another address",
        f"the cluster has it at {there.address}, but the inventory declares {machine.address}", fix)


def _lost_role(machine: Machine, there: Member) -> str:
    """A control plane may begin or stop being a worker too: that is only a taint."""
    if there.is_node and there.role != _as_declared(machine).role:
        return there.role
    return "balancer" if "balancer" in there.roles and "balancer" not in machine.roles else ""


def _roles(running: Running, machine: Machine, there: Member) -> Iterator[Problem]:
    if role := _lost_role(machine, there):
        yield Problem(
            machine.name, "another role",
            f"it is a {role}, but the inventory declares it as {' and '.join(machine.roles)}",
            "Correct its roles in the inventory. "
            + advice.take_out(running, there, "To change them"))


def _hardware(running: Running, request: Request, machine: Machine) -> Iterator[Problem]:
    survey = running.surveys[machine.name]
    present, macs = hardware_of(survey), [derived.mac(nic.mac) for nic in machine.nics]
    flag = advice.flag("new_hardware", request.new_hardware, machine.name)
    if macs and present.macs and survey.macs.keys().isdisjoint(macs):
        yield Problem(
            machine.name, "other hardware",
            f"its MACs are {', '.join(present.macs)}, but the inventory declares {', '.join(macs)}",
            f"Correct its nics in the inventory. If it has a new mainboard, also add: {flag}")
    change = _hardware_change(running, machine)
    if change and machine.name not in request.new_hardware:
        yield Problem(
            machine.name, "other hardware", change,
            "If system disks were swapped, put them back. If it has a new mainboard, add: "
            f"{flag}")


def _not_dead(running: Running, machine: Machine, alive: str) -> Problem:
    return Problem(
        machine.name, "not dead", f"SSH does not reach it at {machine.address}, but {alive}",
        "Correct its login in the inventory, or repair its sshd. Or switch it off, and run the "
        f"same command again after {running.site.timings.node_grace_s} s, when its node is "
        "NotReady.")


def _undeclared(running: Running, request: Request) -> Iterator[Problem]:
    """Only a deploy harms a member that is off: the firewalls shut it out before it is back."""
    declared = {machine.name for machine in running.site.machines}
    for name, one in sorted(running.unreached.items()):
        if name in declared:
            continue
        has_ceph = ", with a part of Ceph" * (name in (running.ceph.hosts or ()))
        what = f"the {one.role} {name}{f' at {one.address}' * bool(one.address)}{has_ceph}"
        is_given_up = name in request.without_backup and not one.is_plane and not has_ceph
        if alive := running.sign_of_life(one):
            yield Problem(
                name, "not declared", f"the cluster has {what}, and {alive}",
                "Declare it in the inventory again; is that an old version? "
                + advice.take_out(running, one, "To remove the machine", "it"))
        elif request.command != "deploy" or not one.is_node or is_given_up:
            continue
        elif name in running.listed:
            yield Problem(
                name, "not declared", f"the cluster has {what}, which does not answer",
                "If it comes back, declare it in the inventory again. "
                + advice.if_gone(running, one))
        else:
            flag = advice.flag("without_backup", request.without_backup, name)
            gone = (advice.if_gone(running, one) if one.is_plane
                    else f"If it is gone for good, add: {flag}")
            yield Problem(
                name, "not declared",
                f"the last deploy had {what}, and the cluster does not say whether it has left",
                f"Declare it in the inventory again. {gone}")


def _ceph(running: Running, request: Request) -> Iterator[Problem]:
    """The firewall opens Ceph's ports only on workers, and only if a machine has data disks."""
    site, ceph = running.site, running.ceph
    ignored, storage = request.ignore_ceph, page("docs/applications/storage.md")
    if not running.has_ceph or request.command not in ("deploy", "restore") or site.name in ignored:
        return
    if not derived.has_ceph(site):
        if ceph.installed is not False:
            state = "still has OSDs" if ceph.installed else "can't be asked"
            yield Problem(
                site.name, "Ceph",
                f"no machine has data_disks, but Ceph {state}, and this would close its ports",
                f"Declare them again, or remove Ceph first: {storage}. If its volumes may stand "
                "still, add: " + advice.flag("ignore_ceph", ignored, site.name))
        return
    for machine in site.machines:
        identity = running.identities.get(machine.name)
        was_worker = identity is not None and "worker" in identity.member.roles
        is_host = was_worker if ceph.hosts is None else machine.name in ceph.hosts
        if ceph.installed is False or "worker" in machine.roles or machine.name in ignored:
            continue
        if is_host:
            runs = "may run" if ceph.hosts is None else "runs"
            yield Problem(
                machine.name, "Ceph",
                f"it {runs} a monitor or an OSD, but the inventory declares it as no worker, which "
                "would close their ports",
                f"Declare it as a worker again, or move Ceph away first: {storage}. If Ceph can do "
                "without it, add: " + advice.flag("ignore_ceph", ignored, machine.name))


def _protections(running: Running, request: Request) -> Iterator[Problem]:
    removes = request.command in ("deploy", "restore")
    lost = [
        one for one in PROTECTIONS
        if (removes or (request.command == "reset" and one.guards_reset))
        and one.is_on(running) and not one.is_declared(running.site)
    ]
    flag = option("disable", ",".join(one.name for one in lost))
    for one in (one for one in lost if one.name not in request.disable):
        yield Problem(
            running.site.name, "lost protection",
            f"the cluster {one.what}, but the inventory has no {one.line}",
            f"Declare it again; is the inventory an old version? To do without it, add: {flag}")
