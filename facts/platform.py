"""Argo CD's namespace and its root Application, from the Kubernetes API."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from pyinfra.api.facts import FactBase

from facts.kubernetes import api
from facts.kubernetes.kubectl import ADMIN
from facts.questions import answers
from facts.record import Reading, mark_unread, parse_output
from homelab.documents import keep_data
from homelab.paths import ARGO_CD_NAMESPACE, ROOT_APPLICATION
from homelab.site.gitops import ARGO_CD

# The annotation of a namespace that a deploy has made, with the installed version, or with BEGUN.
INSTALLED, BEGUN = "homelab/installed", "begun"
PATHS = {
    "namespace": f"/api/v1/namespaces/{ARGO_CD_NAMESPACE}",
    "root": f"/apis/argoproj.io/v1alpha1/namespaces/{ARGO_CD_NAMESPACE}"
    f"/applications/{ROOT_APPLICATION}",
    **keep_data.PATHS,
}


@dataclass(frozen=True)
class Platform(Reading):
    """``installed``: the version that a deploy has installed, "" if none. ``source``: that of the
    root Application, {} if there is none. ``keeps_data``: the admission policy is as declared."""

    installed: str | None = None
    source: Mapping[str, Any] | None = None
    keeps_data: bool | None = None


def parse(output: list[str]) -> Platform:
    """Parse the output of :class:`PlatformState`; ValueError or similar if it is invalid."""
    replies = answers(output)
    if not replies:
        return PlatformState.default()
    unread = {
        name: reply.failure
        for name, reply in replies.items()
        if reply.failure and reply.code != api.NOT_FOUND
    }
    found: dict[str, Any] = {
        name: reply.json() if reply.code != api.NOT_FOUND else {}
        for name, reply in replies.items()
        if name not in unread
    }
    installed = source = None
    if "namespace" in found:
        annotations = found["namespace"].get("metadata", {}).get("annotations") or {}
        installed = annotations.get(INSTALLED, "").replace(BEGUN, "")
    if "root" in found:
        source = found["root"].get("spec", {}).get("source") or {}
    keeps_data = keep_data.is_declared(found, ARGO_CD)
    return Platform(installed=installed, source=source, keeps_data=keeps_data, unread=unread)


class PlatformState(FactBase[Platform]):
    """What a deploy has installed of Argo CD, read with the machine's admin kubeconfig.

    .. code:: python

        host.get_fact(PlatformState).installed  # "3.2.11"
    """

    def command(self, kubeconfig: str = ADMIN) -> str:
        return api.gets(PATHS, kubeconfig)

    @staticmethod
    def default() -> Platform:
        return Platform(unread=mark_unread("platform"))

    def process(self, output: list[str]) -> Platform:
        return parse_output("platform", parse, output)
