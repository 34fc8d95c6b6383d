"""Compare all machines and the cluster with the site file, by the functions of all areas."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence

from yaml import YAMLError

from deploys.access.documents import ACCOUNT
from deploys.changes import drift as changes
from deploys.host.drift import host
from deploys.kubeadm.drift import (
    static_pods,
)
from deploys.subjects import OF_CLUSTER, OF_MACHINE
from deploys.upgrade import drift as upgrade
from facts.view import Observed, View
from homelab.drift.finding import CLUSTER as CLUSTER_NAME
from homelab.drift.finding import Finding
from homelab_tools.drift import layer_files, reading
from homelab_tools.drift.causes import add_causes
from homelab_tools.drift.report import sorted_findings

OfMachine = Callable[[View, Observed], Iterator[Finding]]
OfCluster = Callable[[View], Iterator[Finding]]

MACHINES: tuple[OfMachine, ...] = (reading.findings, layer_files.findings, *OF_MACHINE)
CLUSTER: tuple[OfCluster, ...] = (reading.cluster_findings, *OF_CLUSTER)


def compare(view: View, subjects: Sequence[OfCluster] = ()) -> tuple[Finding, ...]:
    """Every finding once, the most severe first. ``subjects``: the caller's own comparisons."""
    found: list[Finding] = []
    for observed in view.machines:
        if observed.silent:
            found += reading.findings(view, observed)
            continue
        own = [f for area in MACHINES for f in _run(area, observed.name, view, observed)]
        found += [finding for finding in own if not _explained(finding, own)]
    for of_cluster in (*CLUSTER, *subjects):
        found += _run(of_cluster, CLUSTER_NAME, view)
    by_hand = [f for one in view.machines for f in _run(changes.findings, one.name, one, found)]
    return sorted_findings(add_causes(upgrade.summarise(view, found)) + by_hand)


def _run(area: Callable[..., Iterator[Finding]], machine: str, *arguments: object) -> list[Finding]:
    """The findings of one area. If unexpected data makes it fail, that is reported as an unknown,
    and the other areas still run."""
    found: list[Finding] = []
    try:
        found.extend(area(*arguments))
    except (ValueError, LookupError, TypeError, AttributeError, RecursionError, YAMLError) as error:
        name = area.__module__.removesuffix(".drift").rpartition(".")[2]
        why = " ".join(f"{type(error).__name__}: {error}".split())[:200]
        found.append(Finding("read.fact", machine, f"area {name}", "understood", why, "unknown"))
    return found


def _explained(finding: Finding, own: list[Finding]) -> bool:
    """Whether this is a failed ``live`` test of a layer, and another finding has the reason."""
    match finding.rule:
        case "host.live":
            return host.explains_live(own)
        case "reader.live":
            return any(other.id == f"access.user/{other.machine}/{ACCOUNT}" for other in own)
        case "network.live":
            return any(other.rule in ("network.bond", "network.mtu") for other in own)
        case "control-plane.live" | "worker.live":
            return any(other.rule in static_pods.EXPLAINS_LIVE for other in own)
    return False
