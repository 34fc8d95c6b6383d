"""What could not be read. It is always reported, and never counts as clean."""

from __future__ import annotations

from collections.abc import Iterator

from facts.view import Observed, View
from homelab.drift.finding import CLUSTER, Finding

# Facts from the API server (facts/kubernetes/cluster.py, applied.py, managed.py and storage.py).
API = "the cluster's API"
FROM_API = (
    "addons", "applied", "interference", "kubeadm", "managed", "nodes", "pods", "rbac", "services",
    "storage",
)  # fmt: skip


class Reason(str):
    """Why something is unread, with the name of the command that corrects it."""

    command = ""


def findings(view: View, observed: Observed) -> Iterator[Finding]:
    """Machines that did not answer, missing facts, and failed parts of facts."""
    if observed.silent:
        yield Finding(
            "read.machine", observed.name, observed.name, "an answer", observed.silent, "unknown"
        )
        return
    for name, why in observed.unread.items():
        yield _unread(observed, name, why)
    from_api: list[tuple[str, str]] = []
    for name, fact in observed.facts.parts().items():
        for part, why in getattr(fact, "unread", {}).items():
            if _follows(view, observed, name, part):
                continue
            subject = f"{name} {part}" if part != name else name
            if name in FROM_API:
                from_api.append((subject, why))
            else:
                yield _unread(observed, subject, why)
    if len(from_api) > 2:  # the API itself does not work: one finding is enough
        from_api = [(API, from_api[0][1])]
    for subject, why in from_api:
        yield _unread(observed, subject, why)


def cluster_findings(view: View) -> Iterator[Finding]:
    """What belongs to no machine, for example a bundle on the controller."""
    for name, why in view.unread.items():
        fix = why.command if isinstance(why, Reason) else ""
        yield Finding("read.fact", CLUSTER, name, "an answer", str(why), "unknown", command=fix)


def nothing_read(inventory: str, reason: str) -> Finding:
    """The only finding of a run that ended before it had a report."""
    return Finding("read.nothing", CLUSTER, inventory, "a report", reason, "unknown")


def _follows(view: View, observed: Observed, name: str, part: str) -> bool:
    """Whether another finding has the reason, or the answer is not needed."""
    match name:
        case "routes":  # IPv6 may be disabled
            return part.endswith("inet6")
        case "haproxy":
            return "haproxy.service" in _stopped(observed)
        case "kubelet":
            return part == "health" and _kubelet_stopped(observed)
        case "configz":  # read from every node, through the API server
            node = next((other for other in view.machines if other.name == part), observed)
            return bool(node.silent) or _kubelet_stopped(node)
    return False


def _stopped(observed: Observed) -> set[str]:
    return {
        unit for state in (observed.facts.layers or {}).values() for unit in state.stopped_units
    }


def _kubelet_stopped(observed: Observed) -> bool:
    state = observed.facts.kubelet
    return state is not None and state.unit is not None and not state.unit.running


def _unread(observed: Observed, subject: str, why: str) -> Finding:
    return Finding("read.fact", observed.name, subject, "an answer", why, "unknown")
