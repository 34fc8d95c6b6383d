"""The objects that Flux, Helm and Argo CD have applied, by their own records."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from pyinfra.api.facts import FactBase

from facts.access.rbac import synced_objects
from facts.kubernetes import api_get, managed_names
from facts.kubernetes.kubectl import ADMIN
from facts.questions import answers
from facts.record import Reading, Record, mark_unread, parse_output
from homelab.program import python_command
from homelab.site.gitops import ARGO_CD, FLUX

HELM = "helm"  # a tool, as ARGO_CD and FLUX


@dataclass(frozen=True)
class Inventory(Record):
    """One record. ``objects`` are "Kind/name" or "Kind/namespace/name". Whoever may write in one of
    ``namespaces`` decides what it says: its own, then those of the HelmReleases that make it."""

    tool: str
    namespaces: tuple[str, ...]
    objects: tuple[str, ...]


@dataclass(frozen=True)
class Managed(Reading):
    """``inventories`` lacks the kinds of records that are in ``unread``."""

    inventories: tuple[Inventory, ...] | None = None


def parse(output: list[str]) -> Managed:
    """Parse the output of :class:`ManagedObjects`; ValueError or similar if it is invalid."""
    replies = answers(output)
    if not replies:
        return ManagedObjects.default()
    names = (*managed_names.LISTS, "releases")
    unread = {name: why for name in names if (why := replies[name].failure)}
    read: dict[str, Any] = {name: [] if name in unread else replies[name].json() for name in names}
    found = [
        Inventory(FLUX, (item["metadata"]["namespace"],), tuple(inventory_of(item)))
        for name in managed_names.INVENTORIES
        for item in read[name]
    ]
    found += [
        Inventory(ARGO_CD, (item["metadata"]["namespace"],), tuple(synced_objects([item])))
        for item in read["applications"]
    ]
    for release in read["releases"]:
        makers = [r["metadata"]["namespace"] for r in read["helmreleases"] if _makes(r, release)]
        objects = tuple(map(str, release["objects"]))
        found.append(Inventory(HELM, (release["namespace"], *makers), objects))
    return Managed(tuple(found), unread=unread)


def inventory_of(item: Mapping[str, Any]) -> Iterator[str]:
    """The objects that one of Flux has applied. An id is namespace_name_group_kind, with "__" for
    each colon in the name.

    https://github.com/fluxcd/cli-utils/blob/v1.2.2/pkg/object/objmetadata.go
    """
    for entry in ((item.get("status") or {}).get("inventory") or {}).get("entries") or ():
        namespace, _, rest = entry["id"].partition("_")
        if len(parts := rest.rsplit("_", 2)) == 3:
            yield "/".join(filter(None, (parts[2], namespace, parts[0].replace("__", ":"))))


def _makes(helm_release: Mapping[str, Any], release: Mapping[str, Any]) -> bool:
    """A HelmRelease may keep Helm's record in any namespace (its ``storageNamespace``)."""
    status = helm_release.get("status") or {}
    names = [snapshot.get("name") for snapshot in status.get("history") or ()]
    return status.get("storageNamespace") == release["namespace"] and release["name"] in names


class ManagedObjects(FactBase[Managed]):
    """The records of all namespaces, read on a control plane with its admin kubeconfig.

    .. code:: python

        [one.objects for one in host.get_fact(ManagedObjects).inventories if one.tool == "helm"]
    """

    def command(self, kubeconfig: str = ADMIN) -> str:
        return python_command(managed_names.__name__, kubeconfig, imports=[api_get.__name__])

    @staticmethod
    def default() -> Managed:
        return Managed(unread=mark_unread("managed"))

    def process(self, output: list[str]) -> Managed:
        return parse_output("managed", parse, output)
