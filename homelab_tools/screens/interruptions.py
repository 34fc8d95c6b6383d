"""What a run interrupts, and for how long the same thing did so in the lab (docs/results/)."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cache
from statistics import median

from homelab import installation
from homelab.site import derived
from homelab.site.model import Machine
from operations.run import Run

PROBES = {"writes": "the API", "service": "Services", "silence": "the machine"}


@dataclass(frozen=True)
class Interruption:
    what: str
    gaps_s: tuple[tuple[str, float], ...] = ()  # who gave no answer, and for how long
    source: str = ""  # of the gaps: FILE#EXPERIMENT in docs/results/
    last_turn_s: float | None = None  # the whole turn, when this machine last had one


@dataclass(frozen=True)
class _Turn:
    stage: str
    what: str
    source: str = ""


# By the title of operations.turn.turn
TURNS = {
    "Network": _Turn("network of", "the network is set up again", "changes#anew"),
    "Rolling": _Turn(
        "rolling change of",
        "kubelet or the runtime restarts; pods keep running",
        "faults#containerd-restarts",
    ),
    "CRI-O": _Turn("rolling change of", "pods move away; the new CRI-O restarts those that stay"),
    "Upgrade": _Turn("upgrade of", "pods move away, Kubernetes restarts", "faults-bridge#upgrade"),
    "Cilium": _Turn("Cilium connects the pods of", "pods move away", "faults-bridge#migration"),
    "kube-proxy": _Turn(
        "Cilium replaces kube-proxy on", "Cilium restarts", "faults-bridge#migration"
    ),
    "Patch": _Turn("updates of", "pods move away, services restart, a reboot if one is due"),
}
# A renewal restarts the same programs after the same hand-over.
CONTROL_PLANE = _Turn(
    TURNS["Rolling"].stage,
    "the control plane restarts; pods keep running",
    "faults#certificates-renewed",
)
# Steps outside of turns, by the start of their names: in a cluster that runs, and in any case.
OF_MEMBERS = {
    "Balancers: HAProxy": ("HAProxy reloads; clients of the API connect again", ""),
    "Balancers: keepalived": ("keepalived reloads; the VIP may move", "faults#planned-move"),
    "Certificates: control planes renew": ("the control plane restarts", ""),
    "Certificates: a new one for kubelet": ("kubelet restarts", ""),
    "Pod network: Cilium": ("Cilium may restart, on every node", "faults#cilium-restarts"),
}
LASTING = {
    "Leave: wipe": "wiped: Kubernetes, etcd's data and all pods are removed",
    "Off: ": "switched off, with all pods",
    "Restore: wipe": "wiped: the API and all pods are down until the restore ends",
    "Volumes: restore": "the pods of the volumes' namespaces are down until the restore ends",
}


def interruptions(run: Run, machine: Machine, steps: Sequence[str]) -> Iterator[Interruption]:
    """``steps``: the names of those that would change the machine."""
    is_member = run.phase(machine) == "ours"
    planes = [m for m in derived.control_planes(run.site) if run.phase(m) == "ours"]
    for title in run.turns.get(machine.name, ()):
        turn = TURNS.get(title, _Turn("", title))
        if title == "Rolling" and f"Rolling: {machine.name}, control-plane" in steps:
            turn = CONTROL_PLANE
        what, source = turn.what, turn.source
        if machine in planes and len(planes) < 3:  # the lab's figures are those of a quorum
            what, source = f"{what}; the API may be down until the machine is back", ""
        if is_member and len(run.members) == 1:
            what = what.replace("pods move away", "pods may stop")
        last = run.clock.stages.get(f"Stage: {turn.stage} {machine.name}")
        yield Interruption(what, gaps(source), source, last)
    if is_member or run.surveys[machine.name].balances:
        for start, (what, source) in OF_MEMBERS.items():
            if any(step.startswith(start) for step in steps):
                yield Interruption(what, gaps(source), source)
    for start, what in LASTING.items():
        if any(step.startswith(start) for step in steps):
            yield Interruption(what)


@cache
def gaps(source: str) -> tuple[tuple[str, float], ...]:
    """The medians of an experiment's runs; none if it has no record."""
    page, _, name = source.partition("#")
    file = installation.FILES / "docs/results" / f"{page}.json"
    experiments = json.loads(file.read_text())["faults"] if file.exists() else []
    runs = [run for one in experiments if one["name"] == name for run in one["runs"]]
    return tuple(
        (who, round(median(values), 1))
        for probe, who in PROBES.items()
        if (values := [run[probe] for run in runs if run.get(probe) is not None])
    )
