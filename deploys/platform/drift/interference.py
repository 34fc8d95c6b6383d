"""Webhooks that can stop pods from starting, and disruption budgets that can block a drain."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from deploys.platform.drift.ownership import ownership
from deploys.runtime.drift.images import pods_of
from facts.view import View
from homelab.drift.finding import CLUSTER, Finding

if TYPE_CHECKING:
    from facts.kubernetes.interference import Budget


def cluster_findings(view: View) -> Iterator[Finding]:
    """Required webhooks that cannot answer, or that are also called for pods in kube-system;
    APIServices without a backend; budgets that allow no eviction although all their pods are
    healthy."""
    read = view.cluster_fact(lambda facts: facts.interference)
    served = view.cluster_fact(lambda facts: facts.services.served if facts.services else None)
    owned = ownership(view)
    for webhook in (read.webhooks or ()) if read else ():
        subject = webhook.configuration
        if not webhook.required:
            continue
        if webhook.service and served is not None and webhook.service not in served:
            yield Finding("webhook.dead", CLUSTER, subject, "a Service that answers",
                          f"{webhook.name}: no pod of {webhook.service} is ready")  # fmt: skip
        elif webhook.pods and webhook.system and subject not in map(str.lower, owned.from_git):
            yield Finding("webhook.kube-system", CLUSTER, subject, "not called in kube-system",
                          f"{webhook.name} is called for each pod", "undeclared")  # fmt: skip
    for name, why in (read.unavailable or {}).items() if read else ():
        yield Finding("apiservice.dead", CLUSTER, name, "a Service that answers", why)
    for budget in (read.budgets or ()) if read else ():
        if owned.in_git(budget.namespace, f"PodDisruptionBudget/{budget.name}", budget.owner):
            continue
        gives_way = _guards_primary(view, budget) or _guards_replicas(view, budget)
        if gives_way and budget.namespace not in owned.shared:
            continue
        if budget.expected and not budget.allowed and budget.healthy >= budget.expected:
            yield Finding("node.drain-blocked", CLUSTER, f"{budget.namespace}/{budget.name}",
                          "one pod may be evicted",
                          f"none of {budget.expected}", "undeclared")  # fmt: skip


def _guards_primary(view: View, budget: Budget) -> bool:
    """CloudNativePG moves the primary off a node that is drained, unless it is the only instance.

    https://github.com/cloudnative-pg/cloudnative-pg/blob/main/pkg/specs/poddisruptionbudget.go
    """
    if f"Cluster/{budget.name}" != f"{budget.owner}-primary":
        return False
    owners = [pod.owner for pod in pods_of(view) if pod.namespace == budget.namespace]
    return owners.count(budget.owner) != 1


def _guards_replicas(view: View, budget: Budget) -> bool:
    """Longhorn deletes a node's budget during a drain, once no volume depends on that node. The
    budget has no owner, and the finding's fix would switch this protection off.

    syncInstanceManagerPDB in longhorn-manager's controller/instance_manager_controller.go
    """
    owner = f"InstanceManager/{budget.name}"
    return any(pod.owner == owner and pod.namespace == budget.namespace for pod in pods_of(view))
