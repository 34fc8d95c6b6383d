"""Judge the machines' answers. A check is "ok" only if everything that it needs has answered."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Literal

from deploys.backup import timers
from deploys.backup.documents import saves_ceph
from deploys.backup.drift import OLDEST
from deploys.backup.programs.retention import SKEW
from deploys.backup.volumes.coverage import uncovered
from deploys.balancer import conflicts
from deploys.certificates.drift.certificates import DAYS, ROTATED
from deploys.networking.bond_report.judge import judge as judge_bonds
from facts.kubernetes.nodes import Node
from homelab.documents.job import Job
from homelab.site import Machine, Site, derived, gitops
from homelab_tools.ssh import NO_ANSWER
from homelab_tools.status import failover, fencing
from homelab_tools.status.etcd import NO_LEADER
from homelab_tools.status.read import Seen
from homelab_tools.wording import few, is_about_sudo

State = Literal["ok", "bad", "unknown", "off"]  # off: the inventory does not declare it
UNKNOWN = "?"


@dataclass(frozen=True)
class Check:
    state: State
    text: str


@dataclass(frozen=True)
class Row:
    """One machine. A text is empty if the machine has no such part."""

    machine: str
    address: str
    ssh: str
    bond: str
    vip: str
    etcd: str
    node: str
    version: str


@dataclass(frozen=True)
class Status:
    site: str
    machines: tuple[Row, ...]
    checks: Mapping[str, Check]
    blank: bool  # before the first deploy: no node has a certificate
    needs_sudo: bool = False
    advice: tuple[str, ...] = ()  # whole sentences, which may end with a command
    # Notes, which do not count for the health. None: the API has not answered.
    uncovered_pvcs: tuple[str, ...] | None = None
    default_storage_classes: tuple[str, ...] | None = None  # a new PVC gets the first
    pods_out_of_service: Mapping[str, int] | None = None  # by the node that fell silent

    @property
    def healthy(self) -> bool:
        return all(check.state in ("ok", "off") for check in self.checks.values())


class _Rack:
    def __init__(self, site: Site, seen: Mapping[str, Seen], now: datetime) -> None:
        self.site, self.seen, self.now = site, seen, now
        self.planes = self.of(derived.control_planes(site))
        lists = (one.nodes for one in self.planes.values())
        self.nodes = next((one for one in lists if one and one.nodes is not None), None)
        probes = {name: one.probe for name, one in seen.items()}
        self.heard = conflicts.Heard(site, probes, {name: one.bonds for name, one in seen.items()})
        self.conflicts = list(self.heard.conflicts())

    def of(self, machines: Iterable[Machine]) -> dict[str, Seen]:
        return {machine.name: self.seen[machine.name] for machine in machines}

    def holds_vip(self, name: str) -> bool | None:
        read = self.seen[name].bonds
        if read is None or read.links is None:
            return None
        return any(a.local == self.site.api.vip for link in read.links for a in link.addresses)


def judge(site: Site, seen: Mapping[str, Seen], now: datetime) -> Status:
    rack = _Rack(site, seen, now)
    checks = {
        "machines": _machines(rack),
        "bonds": _bonds(rack),
        "VIP": _vip(rack),
        "etcd": _etcd(rack),
        "API": _api(rack),
        "versions": _versions(rack),
        "certificates": _certificates(rack),
        "backup": _backup(rack),
        "volumes": _volumes(rack),
        "applications": _applications(rack),
    }
    if derived.has_ceph(site):
        checks["Ceph"] = _ceph(rack)
    lists = (one.certificates for one in rack.of(derived.nodes(site)).values())
    blank = all(one and one.certificates == () and not one.unread for one in lists)
    needs_sudo = any(is_about_sudo(one.silent) for one in rack.seen.values())
    rows = tuple(_row(rack, machine) for machine in site.machines)
    advice = (*_conflict_advice(rack), *failover.advice(site, seen))
    advice += (*fencing.advice(site, seen, rack.nodes),)
    read = [one.claims for one in rack.planes.values() if one.claims]
    volumes = next((one.volumes for one in read if one.volumes is not None), None)
    classes = next((one.default_classes for one in read if one.default_classes is not None), None)
    left_out = None if volumes is None else tuple(uncovered(site, volumes))
    notes = (left_out, classes, failover.counts(seen))
    return Status(site.name, rows, checks, blank, needs_sudo, advice, *notes)


def _conflict_advice(rack: _Rack) -> list[str]:
    """Repeat each conflict, because the screen cuts a check's text."""
    lines = [f"{one}." for one in rack.conflicts]
    lines += [conflicts.FIX[0].upper() + conflicts.FIX[1:]] if lines else []
    return lines + [f"{text}." for _, text in rack.heard.doubts()]


def _check(known: str, wrong: Iterable[str] = (), unread: Iterable[str] = ()) -> Check:
    if problems := few(wrong, 2):
        return Check("bad", problems)
    if names := few(unread):
        return Check("unknown", f"{known}; " * bool(known) + f"no answer from {names}")
    return Check("ok", known)


def _row(rack: _Rack, machine: Machine) -> Row:
    seen, holds = rack.seen[machine.name], rack.holds_vip(machine.name)
    may_hold = holds is None and machine in derived.balancers(rack.site)
    node = rack.nodes.node(machine.name) if rack.nodes else None
    return Row(
        machine=machine.name,
        address=machine.address,
        ssh="silent" if seen.silent else "up",
        bond=_legs(machine, seen),
        vip="holds" if holds else UNKNOWN * may_hold,
        etcd=seen.etcd[0] if seen.etcd else UNKNOWN * (machine.name in rack.planes),
        node=(_node_word(node) if rack.nodes else UNKNOWN) if derived.is_node(machine) else "",
        version=node.kubelet_version if node else "",
    )


def _legs(machine: Machine, seen: Seen) -> str:
    """How many work, of how many declared ones."""
    declared = [nic.bond for nic in machine.nics if nic.bond]
    if not declared or seen.bonds is None or seen.bonds.bonds is None:
        return UNKNOWN * bool(declared)
    bond = seen.bonds.bond(declared[0])
    legs = () if bond is None else bond.carrying if bond.mode == "802.3ad" else bond.legs
    return UNKNOWN if legs is None else f"{sum(leg.up for leg in legs)}/{len(declared)}"


def _node_word(node: Node | None) -> str:
    if node is None:
        return "missing"
    if fencing.is_fenced(node):
        return "fenced"
    return "NotReady" if not node.ready else "cordoned" if node.unschedulable else "Ready"


def _machines(rack: _Rack) -> Check:
    by_reason: dict[str, list[str]] = {}
    for name, seen in rack.seen.items():
        if seen.silent:  # ssh puts the address before the reason
            why = seen.silent.rpartition(": ")[2] if "ssh: " in seen.silent else seen.silent
            by_reason.setdefault(why, []).append(name)
    wrong = [str(one) for one in rack.conflicts if one.owner]
    if [*by_reason] == [NO_ANSWER]:  # dead, or only slow
        return _check("", wrong, by_reason[NO_ANSWER])
    wrong += [f"{few(names)}: {why}" for why, names in by_reason.items()]
    return _check(f"{len(rack.seen)} of {len(rack.seen)} answer", wrong)


def _bonds(rack: _Rack) -> Check:
    bonded = [m for m in rack.site.machines if any(nic.bond for nic in m.nics)]
    wrong, unread = [], []
    for machine in bonded:
        read = rack.seen[machine.name].bonds
        found = judge_bonds(rack.site, machine, read) if read else []
        wrong += [f"{machine.name} {one.where} {one.wrong}" for one in found if not one.note]
        unread += [machine.name] if read is None or read.unread else []
    if not bonded:
        return Check("off", "not declared")
    return _check("" if unread else "all bond members work", wrong, unread)


def _vip(rack: _Rack) -> Check:
    vip, holders = rack.site.api.vip, [name for name in rack.seen if rack.holds_vip(name)]
    unread = [m.name for m in derived.balancers(rack.site) if rack.holds_vip(m.name) is None]
    if len(holders) > 1:
        return Check("bad", f"{' and '.join(holders)} hold {vip}, so connections fail at random")
    if foreign := [str(one) for one in rack.conflicts if not one.owner]:
        return _check("", foreign)
    if not holders and not unread:
        return Check("bad", f"no machine holds {vip}")
    for name, seen in rack.seen.items():
        if not (seen.silent or name in unread) and (not seen.probe or seen.probe.unread):
            unread.append(f"the ARP probe on {name}")
    known = f"{vip} on {holders[0]}" if holders else ""
    # A hypervisor may drop the replies. That is no fault, but the check then proves less.
    if known and not unread and len(rack.heard.macs) > 1 and not rack.heard.replies:
        known += "; ARP probes get no reply, so a second holder would go unnoticed"
    return _check(known, unread=unread)


def _etcd(rack: _Rack) -> Check:
    members = {name: seen.etcd for name, seen in rack.planes.items() if seen.etcd}
    healthy = [name for name, seen in rack.planes.items() if seen.quorum and seen.etcd]
    count = len(rack.planes)
    if {member[0] for member in members.values()} == {NO_LEADER} and not healthy:
        return Check("bad", f"no quorum: {len(members)} of {count} members answer, {NO_LEADER}")
    wrong = [f"{name}: {error}" for name, member in members.items() for error in member[2:]]
    wrong += [f"{name} is not healthy" for name, s in rack.planes.items() if s.quorum is False]
    known = f"quorum, {len(healthy)} of {count} healthy" if healthy else ""
    check = _check(known, wrong, (name for name in rack.planes if name not in healthy))
    return Check("bad", f"{known}; {check.text}") if wrong and known else check


def _api(rack: _Rack) -> Check:
    """The control planes have asked it through the VIP."""
    if rack.nodes is None:
        lists = (seen.nodes for seen in rack.planes.values() if seen.nodes)
        reasons = [why.partition(": ")[2] for one in lists for why in one.unread.values()]
        return _check("", reasons[:1], [derived.api_url(rack.site)])
    words = {m.name: _node_word(rack.nodes.node(m.name)) for m in derived.nodes(rack.site)}
    if wrong := few(f"{name} is {word}" for name, word in words.items() if word != "Ready"):
        return Check("bad", f"it answers, but {wrong}")
    return Check("ok", f"{derived.api_url(rack.site)}, all nodes are Ready")


def _versions(rack: _Rack) -> Check:
    wanted, nodes = rack.site.kubernetes.version, rack.nodes.nodes if rack.nodes else None
    if not nodes:
        return _check("", unread=["the API"])
    others = {node.runtime_version.replace("://", " ") for node in nodes}
    others |= {f"etcd {seen.etcd[1]}" for seen in rack.planes.values() if seen.etcd}
    behind = few(node.name for node in nodes if node.kubelet_version != f"v{wanted}")
    wrong = [f"{behind}: not the declared Kubernetes {wanted}"] if behind else []
    return _check(few([f"Kubernetes {wanted}", *sorted(others)]), wrong)


def _certificates(rack: _Rack) -> Check:
    ends, wrong, unread = [], [], []
    for name, seen in rack.of(derived.nodes(rack.site)).items():
        read = seen.certificates
        if read is None or read.certificates is None:
            unread.append(name)
            continue
        wrong += [f"{name} {path} {why}" for path, why in read.unread.items()]
        wrong += [] if read.certificates else [f"{name} has none"]
        for one in read.certificates:
            left, what = one.not_after - rack.now, f"{name} {one.path.rpartition('/')[2]}"
            if left <= timedelta(0) or one.not_before > rack.now + SKEW:
                wrong.append(f"{what} {'has expired' if left.days < 1 else 'is not valid yet'}")
            elif not one.path.startswith(ROTATED):  # kubelet renews its own in time
                ends.append(left)
                wrong += [f"{what} ends in {_span(left)}"] if left.days < DAYS[-1] else []
    return _check(f"valid for {_span(min(ends))}" if ends else "", wrong, unread)


def _stamps(machines: Mapping[str, Seen], job: Job, kind: str) -> dict[str, datetime | None]:
    """Of those that have answered."""
    read = {name: seen.stamps.times for name, seen in machines.items() if seen.stamps}
    return {n: times.get(f"{job.name}.{kind}") for n, times in read.items() if times is not None}


def _failing(machines: Mapping[str, Seen], *jobs: Job) -> list[str]:
    return [
        f"{job.name} fails on {names}"
        for job in jobs
        if (names := few(n for n, since in _stamps(machines, job, "failed").items() if since))
    ]


def _age(now: datetime, time: datetime | None, oldest: timedelta) -> tuple[str, bool]:
    """In words, and whether it is young enough."""
    if time is None or time > now + SKEW:
        return "dated in the future" if time else "none is recorded", False
    return f"{_span(now - time)} old", now - time <= oldest


def _backup(rack: _Rack) -> Check:
    """By the machines' stamps, because restic needs seconds to open a repository."""
    if rack.site.backup is None:
        return Check("off", "not declared")
    saved = _stamps(rack.planes, timers.BACKUP, "saved")
    text, young = _age(rack.now, max(filter(None, saved.values()), default=None), OLDEST)
    failing = _failing(rack.planes, *timers.OF_CLUSTER)
    unread = [name for name in rack.planes if name not in saved]  # one may have made a newer one
    if failing or not (young or unread):
        return Check("bad", "; ".join([text, *failing]))
    return _check(text if any(saved.values()) else "", unread=unread)


def _volumes(rack: _Rack) -> Check:
    if rack.site.backup is None or not rack.site.backup.volumes:
        return Check("off", "no backup is declared")
    nodes = rack.of(derived.nodes(rack.site))
    saved, limit = _stamps(nodes, timers.VOLUMES, "saved"), timers.VOLUMES.oldest
    if plane := saves_ceph(rack.site):
        for time in _stamps(rack.of((plane,)), timers.CEPH_VOLUMES, "saved").values():
            saved["Ceph"] = time
    ages = {name: _age(rack.now, time, limit) for name, time in saved.items()}
    wrong = [f"backup of {name}: {text}" for name, (text, young) in ages.items() if not young]
    oldest = min(filter(None, saved.values()), default=None)
    return _check(
        f"backups at most {_span(rack.now - oldest)} old" if oldest else "",
        wrong + _failing(nodes, *timers.OF_VOLUMES),
        (name for name in nodes if name not in saved),
    )


def _applications(rack: _Rack) -> Check:
    planes, platform = rack.planes.values(), rack.site.platform
    workloads = next((s.workloads for s in planes if s.workloads is not None), None)
    from_git = next((s.applications for s in planes if s.applications is not None), None)
    states = {**(from_git or {}), **(workloads or {})}
    wrong = [f"{name} {state}" for name, state in states.items() if state]
    if workloads is None:
        return _check("", wrong, ["the API"])
    known = f"{len(workloads)} of {len(workloads)} workloads ready"
    if not (platform and platform.repository):
        return _check(known, wrong)
    tool = gitops.TITLES[platform.tool]
    if from_git is None:
        return _check(known, wrong, [tool])
    wrong += [] if from_git else [f"{tool} has no application"]
    return _check(f"{known}, {len(from_git)} from Git synced and healthy", wrong)


def _ceph(rack: _Rack) -> Check:
    read = [seen.storage for seen in rack.planes.values() if seen.storage]
    if any(one.installed is False for one in read):
        return Check("bad", "it has no OSD: is it switched on in Git?")
    checks = next((one.checks for one in read if one.checks is not None), None)
    if checks is None:
        return _check("", unread=["Ceph"])
    ranked = sorted(checks, key=lambda check: not check.is_error)
    return _check("HEALTH_OK", (check.summary for check in ranked))


def _span(time: timedelta) -> str:
    minutes = max(0, int(time.total_seconds()) // 60)
    if time.days >= 2:
        return f"{time.days} days"
    return f"{minutes // 60} h" if minutes >= 120 else f"{minutes} min"
