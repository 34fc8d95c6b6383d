"""Ask the cluster who is in it. The machines that are asked are chosen by what runs on them."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace

from facts.ceph import CephState
from facts.kubernetes.etcd import Etcd
from facts.kubernetes.nodes import Nodes
from facts.preflight.identity import Member
from facts.preflight.survey import Survey
from homelab.site import derived
from homelab.site.model import Site
from homelab.site.ports import KUBELET
from operations.running import Running

# Runs a command as root on these machines, and returns the lines of each.
Ask = Callable[[Sequence[str], str], Mapping[str, list[str]]]
CONNECT_S = 3  # longer than a lost SYN takes


def read_running(site: Site, surveys: Mapping[str, Survey], ask: Ask) -> Running:
    """Two round trips for a cluster that is as declared, and none for blank machines."""
    found = Running(site, surveys)
    planes = [
        name
        for name, identity in found.identities.items()
        if identity.member.is_plane and surveys[name].membership(site.name) == "ours"
    ]
    if planes:
        found = _ask_planes(found, planes, ask)
    # If something answers at the address that a machine has lost, that machine may be a copy.
    taken = {address for survey in surveys.values() for address in survey.addresses}
    silent = [one for one in found.unreached.values() if one.address]
    silent += [one for one in found.moved.values() if one.address not in taken]
    if silent and found.identities:
        said = ask([*found.identities][:2], connect_script(site, silent))
        answering = frozenset(line for lines in said.values() for line in lines)
        found = replace(found, answering=answering)
    return found


def _ask_planes(found: Running, planes: Sequence[str], ask: Ask) -> Running:
    states = {name: Etcd().process(said) for name, said in ask(planes, Etcd().command()).items()}
    # A member that is cut off may still list one that has left.
    current = [name for name in planes if states[name].healthy] or planes
    members = {one.id: one for name in current for one in states[name].members or ()}
    speaker = current[0]
    nodes = Nodes().process(ask([speaker], Nodes().command())[speaker])
    healthy = frozenset(n for n in planes if any(one.healthy for one in states[n].healths or ()))
    found = replace(found, etcd=tuple(members.values()) or None, nodes=nodes, healthy=healthy)
    if found.has_ceph:
        said = ask([speaker], CephState().command(parts=("hosts",)))[speaker]
        found = replace(found, ceph=CephState().process(said))
    return found


def connect_script(site: Site, members: Sequence[Member]) -> str:
    """Shell that prints the addresses at which the cluster's programs accept a connection. A
    machine that is off or was reset accepts none. The firewall admits all machines of the site."""
    lines = []
    for one in members:
        ports = [KUBELET, derived.API_PORT] if one.is_plane else [KUBELET] * one.is_node
        ports += [derived.balanced_port(site)] * ("balancer" in one.roles)
        for port in ports:
            words = shlex.join(["bash", "-c", ': <"/dev/tcp/$0/$1" && echo "$0"', one.address])
            lines.append(f"timeout {CONNECT_S} {words} {port} 2>/dev/null &")
    return "\n".join([*lines, "wait"])
