"""The state of HAProxy, and who holds the VIP. ``layer_files.py`` compares their files."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from deploys.balancer.conflicts import Heard
from facts.view import Observed, View
from homelab.drift.finding import CLUSTER, Finding
from homelab.site import derived

if TYPE_CHECKING:
    from facts.balancer.haproxy import Server

API = "api"  # the name of the backend in deploys/balancer/documents/readiness.py


def findings(view: View, observed: Observed) -> Iterator[Finding]:
    """The API servers that HAProxy on one balancer knows, and their state."""
    state = observed.facts.haproxy
    if state is None or state.servers is None:
        return
    declared = {m.name: m for m in derived.control_planes(view.site)}
    for server in state.backend(API):
        machine = declared.get(server.name)
        if machine is None or server.address != f"{machine.address}:{derived.API_PORT}":
            subject = f"{server.name} at {server.address}"
            yield Finding("balancer.undeclared", observed.name, subject, "no such server",
                          server.status, "undeclared")  # fmt: skip
        elif _is_disabled(server):
            yield Finding("balancer.disabled", observed.name, server.name, "in use", server.status)
        elif not server.up:
            actual = f"{server.status}: {server.last_check or server.check or 'no check yet'}"
            yield Finding("balancer.backend", observed.name, server.name, "UP", actual)
    known = {server.name for server in state.backend(API)}
    for name in declared:
        if name not in known:
            yield Finding("balancer.backend", observed.name, name, "UP", "not in its configuration")


def _is_disabled(server: Server) -> bool:
    """Whether a person disabled it through the socket ("disable server", "set server … state").

    Health checks never set these states.
    """
    return server.status.split(" ")[0] in ("MAINT", "DRAIN", "NOLB")


def cluster_findings(view: View) -> Iterator[Finding]:
    """Exactly one balancer must hold the VIP, and no other machine.

    A missing VIP is reported only if all balancers could be read.
    """
    vip = view.site.api.vip
    balancers = [view.machine(machine.name) for machine in derived.balancers(view.site)]
    answers = {t.name: t.facts.vrrp.holds for t in balancers if t.facts.vrrp is not None}
    holders = [
        observed
        for observed in view.machines
        if answers.get(observed.name)
        or (observed.facts.survey is not None and vip in observed.facts.survey.addresses)
    ]
    for observed in holders:
        if observed not in balancers:
            yield Finding("vip.elsewhere", observed.name, vip, "only on a balancer", "there",
                          "undeclared")  # fmt: skip
    names = ", ".join(observed.name for observed in holders if observed in balancers)
    if ", " in names:
        yield Finding("vip.two", CLUSTER, names, "one machine", names)
    elif not holders and len(answers) == len(balancers) and None not in answers.values():
        yield Finding("vip.none", CLUSTER, vip, "one machine", "nobody")


def conflict_findings(view: View) -> Iterator[Finding]:
    """No other device may answer for the VIP or for a machine's address."""
    probes = {one.name: one.facts.arp_replies for one in view.machines}
    heard = Heard(view.site, probes, {one.name: one.facts.bonds for one in view.machines})
    for one in heard.conflicts():
        wanted = f"only {one.owner or 'a load balancer'} answers"
        yield Finding("vip.two", CLUSTER, f"{one.address} at {one.mac}", wanted, str(one),
                      "undeclared")  # fmt: skip
    for name, text in heard.doubts():
        yield Finding("read.fact", name, "MAC addresses", "an answer", text, "unknown")


OF_MACHINE = (findings,)
OF_CLUSTER = (cluster_findings, conflict_findings)
