"""Where the PVCs have their data, and which StorageClass a new PVC gets."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from pyinfra.api.facts import FactBase

from facts.kubernetes import api_get, storage_get
from facts.kubernetes.kubectl import ADMIN
from facts.questions import answers
from facts.record import Reading, mark_unread, parse_output
from homelab.program import python_command


@dataclass(frozen=True)
class Storage(Reading):
    """``volumes``: a part of each bound PersistentVolume, by its PVC ("namespace/name").
    ``default_classes``: the StorageClasses that are marked as default; a new PVC gets the first."""

    volumes: Mapping[str, Mapping[str, Any]] | None = None
    default_classes: tuple[str, ...] | None = None


def parse(output: list[str]) -> Storage:
    """Parse the output of :class:`StorageState`; ValueError or similar if it is invalid."""
    replies = answers(output)
    if not replies:
        return StorageState.default()
    unread = {name: failure for name in storage_get.PATHS if (failure := replies[name].failure)}
    return Storage(
        None if "volumes" in unread else _bound(replies["volumes"].json()),
        None if "classes" in unread else _defaults(replies["classes"].json()),
        unread=unread,
    )


def _bound(items: Any) -> dict[str, Mapping[str, Any]]:
    bound = (item for item in items if item["status"].get("phase") == "Bound")
    return {"{namespace}/{name}".format(**item["spec"]["claimRef"]): item for item in bound}


def _defaults(items: Any) -> tuple[str, ...]:
    """The newest wins, then the first name: GetDefaultClass in pkg/volume/util/storageclass.go."""
    classes = sorted((item["metadata"] for item in items), key=lambda one: one["name"])
    classes.sort(key=lambda one: one["creationTimestamp"], reverse=True)
    return tuple(one["name"] for one in classes if "true" in one.get("annotations", {}).values())


class StorageState(FactBase[Storage]):
    """The bound volumes and the default StorageClasses, read with the machine's admin kubeconfig.

    .. code:: python

        host.get_fact(StorageState).default_classes
    """

    def command(self, kubeconfig: str = ADMIN) -> str:
        return python_command(storage_get.__name__, kubeconfig, imports=[api_get.__name__])

    @staticmethod
    def default() -> Storage:
        return Storage(unread=mark_unread("storage"))

    def process(self, output: list[str]) -> Storage:
        return parse_output("storage", parse, output)
