"""Judge the record of a fault: its figures, and what the owner should look at."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field

from homelab.hints import hint
from homelab.site import Site, derived
from homelab_tools.drill import applications
from homelab_tools.drill.applications import Application
from homelab_tools.drill.faults import HOLD_S
from homelab_tools.drill.record import BEFORE_S, Record
from homelab_tools.probe import figures
from homelab_tools.probe.attempt import Attempt
from homelab_tools.probe.clients import by_kind
from homelab_tools.probe.results import NOT_SEEN_S
from homelab_tools.wording import few

CLIENTS = {
    "vip": "connections to the VIP",
    "reads": "reads of the API",
    "writes": "writes to the API",
    "ingress": "requests to port 80",
}
# An outage of this length may have ended only because the fault did, so nothing has taken over.
NO_FAILOVER_S = HOLD_S - 2
RESULTS = ("faulty", "unfinished", "slow", "passed")  # the worst first


@dataclass(frozen=True)
class Figure:
    """What one kind of client has seen. ``usual`` is its longest gap before the fault."""

    client: str
    attempts: list[Attempt]
    outage: figures.Gap
    tally: figures.Tally
    usual: float
    aim: float

    @property
    def missed(self) -> bool:
        return self.outage.seconds > self.aim

    @property
    def is_slow(self) -> bool:
        """Whether the failover worked, but took longer than its target."""
        return self.missed and self.outage.over and self.outage.seconds < NO_FAILOVER_S

    @property
    def seconds(self) -> str:
        return f"{self.outage.seconds:.2f} s" + " and more" * (not self.outage.over)


@dataclass(frozen=True)
class Outcome:
    """``findings`` need the owner's attention; ``notes`` do not."""

    record: Record
    figures: list[Figure]
    findings: list[str]
    notes: list[str]
    applications: list[Application] = field(default_factory=list)

    @property
    def passed(self) -> bool:
        return not self.findings and "healthy" in self.record.marks

    @property
    def result(self) -> str:
        """One of ``RESULTS``. Each missed target is one of the findings."""
        slow = sum(one.is_slow for one in self.figures)
        if len(self.findings) > slow + sum(len(one.missed) for one in self.applications):
            return "faulty"
        if "healthy" not in self.record.marks:
            return "unfinished"
        return "slow" if self.findings else "passed"


def judge(site: Site, record: Record) -> Outcome:
    since, until = record.began, record.counted_until
    found = [
        Figure(
            client,
            attempts,
            figures.longest_outage(attempts, since, until),
            figures.tally(attempts, since, until),
            _usual(attempts, since),
            record.fault.aims[client],
        )
        for client, attempts in by_kind(record.seen, since, until).items()
    ]
    findings = [*filter(None, [record.left]), *_of_writes(record)]
    findings += [
        f"No {CLIENTS[one.client]} for {one.seconds}; the target is {one.aim:g} s. "
        + _advice(site, record, one.client)
        for one in found
        if one.missed
    ]
    notes = [*record.notes, *_notes(record, found)]
    asked = [applications.judge(record, url) for url in record.urls]
    for one in asked:
        findings += applications.findings(one, record)
        if one.before:
            notes.append(f"{one.url.shown} had bad requests before the fault too: {one.before}.")
    return Outcome(record, found, findings, notes, asked)


def _usual(attempts: list[Attempt], since: float) -> float:
    before = [attempt for attempt in attempts if attempt.end <= since]
    return figures.longest_outage(before, since - BEFORE_S, since).seconds


def _of_writes(record: Record) -> Iterator[str]:
    if not record.verdicts and "healthy" in record.marks:
        yield f"The API did not list the writes, so some may be lost. See more: {hint('status')}"
    for verdict in record.verdicts:
        for kind, keys in verdict.faults.items():
            yield (
                f"{len(keys)} writes are {kind}: {few(keys)}. etcd must never allow that. Does a "
                f"disk confirm what it has only cached? Compare the members: {hint('drift')}"
            )


def _advice(site: Site, record: Record, client: str) -> str:
    holder = record.holder_after or "a balancer"
    if client == "vip":
        return (
            "If the VIP moved at once, a switch or router has ignored the gratuitous ARP, or this "
            f"computer's link is slow. See on {holder} when it moved: sudo journalctl -u keepalived"
        )
    if client == "reads":
        return f"See on {holder} when it gave up an API server: sudo journalctl -u haproxy"
    if client == "writes":
        return (
            "One request without an answer costs its writer 1 s. If it was longer, look on a "
            "control plane for elections and slow disks: "
            "sudo sh -c 'cat /var/log/pods/kube-system_etcd-*/*/*.log' | grep -E 'elected|slow'"
        )
    if [machine.name for machine in derived.dmz_hosts(site)] == [record.machine]:
        return (
            f"The router forwards to {record.machine}, so the way in depends on that machine: "
            + hint("docs", "router")
        )
    return "Does the gateway have a replica on another machine? kubectl get pods -A -o wide"


def _notes(record: Record, found: list[Figure]) -> Iterator[str]:
    if record.holder_after not in ("", record.holder_before):
        yield f"The VIP has moved from {record.holder_before} to {record.holder_after}, and stays."
    if record.verdicts and not any(verdict.faults for verdict in record.verdicts):
        count = sum(verdict.acknowledged for verdict in record.verdicts)
        yield f"All {count} confirmed writes are stored."
    if slow := few(one.client for one in found if one.usual > NOT_SEEN_S):
        yield f"These were slow before the fault too: {slow}. Is this computer on Wi-Fi or a VPN?"
    pause = figures.longest_pause(record.seen["vip"], record.began, record.counted_until)
    if pause > NOT_SEEN_S:
        yield f"This computer held up a probe for {pause:.2f} s, so a figure may be wrong by that."
