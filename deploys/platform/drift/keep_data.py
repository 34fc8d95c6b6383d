"""The policy that keeps a commit from deleting data."""

from __future__ import annotations

from collections.abc import Iterator

from facts.view import Facts, View
from homelab.documents.keep_data import NAME
from homelab.drift.finding import CLUSTER, Finding


def cluster_findings(view: View) -> Iterator[Finding]:
    """The policy or its binding was deleted or changed."""
    if view.cluster_fact(_keeps_data) is False:
        yield Finding("platform.keep-data", CLUSTER, NAME, "as declared", "missing or changed")


def _keeps_data(facts: Facts) -> bool | None:
    found = facts.platform or facts.flux
    return found.keeps_data if found else None
