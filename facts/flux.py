"""Flux's namespace, and the objects that point it at the repository, from the Kubernetes API."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any
from urllib.parse import quote

from pyinfra.api.facts import FactBase

from facts import batch
from facts.kubernetes import api, api_get, flux_get
from facts.kubernetes.flux_get import STATE
from facts.kubernetes.kubectl import ADMIN
from facts.kubernetes.managed import inventory_of
from facts.platform import INSTALLED
from facts.questions import answers
from facts.record import Reading, mark_unread, parse_output
from homelab.documents import keep_data
from homelab.paths import ARGO_CD_NAMESPACE
from homelab.program import python_command
from homelab.site.gitops import FLUX

# The namespace, and the name of each object, as `flux bootstrap` has them: repositories use them.
NAME = "flux-system"
VERSIONS = {
    "GitRepository": "source.toolkit.fluxcd.io/v1",
    "Kustomization": "kustomize.toolkit.fluxcd.io/v1",
}
KEY_LABEL = "homelab/deploy-key"  # of the Secret that a deploy has made
# Without a limit, an API server refuses the first list of a kind while it fills its cache:
# shouldDelegateListOnNotReadyCache in k8s.io/apiserver/pkg/storage/cacher.
_PAGE, _OWN = "limit=100", f"namespaces/{NAME}"
PATHS = {
    "namespace": f"/api/v1/namespaces/{NAME}",
    "argo-cd": f"/api/v1/namespaces/{ARGO_CD_NAMESPACE}",
    "GitRepository": f"/apis/{VERSIONS['GitRepository']}/{_OWN}/gitrepositories?{_PAGE}",
    "Kustomization": f"/apis/{VERSIONS['Kustomization']}/{_OWN}/kustomizations?{_PAGE}",
    "instances": f"/apis/fluxcd.controlplane.io/v1/{_OWN}/fluxinstances?{_PAGE}",
    "keys": f"/api/v1/namespaces/{NAME}/secrets?labelSelector={quote(KEY_LABEL, safe='')}",
    **keep_data.PATHS,
}
_SECONDS = batch.SECONDS - api_get.SECONDS - 2  # as in facts/kubernetes/api.py


@dataclass(frozen=True)
class Flux(Reading):
    """All parts are None if one could not be read.

    ``mark``: the annotation :data:`facts.platform.INSTALLED`; "" without it. ``is_foreign``: no
    deploy has made the namespace. ``has_argo_cd``: a deploy has begun to install that. ``specs``
    and ``states`` (:data:`STATE`) are those of the objects called :data:`NAME`, by kind.
    ``from_git``: the kinds of those that Flux applies itself. ``has_key``: the deploy's Secret.
    ``keeps_data``: the admission policy is as declared.
    """

    mark: str | None = None
    is_foreign: bool | None = None
    has_argo_cd: bool | None = None
    specs: Mapping[str, Mapping[str, Any]] | None = None
    states: Mapping[str, str] | None = None
    from_git: tuple[str, ...] | None = None
    has_key: bool | None = None
    keeps_data: bool | None = None


def parse(output: list[str]) -> Flux:
    """Parse the output of :class:`FluxState`; ValueError or similar if it is invalid."""
    replies = answers(output)
    if not replies:
        return FluxState.default()
    # The reader that release 0.4.0 has installed does not ask for the policy.
    asked = [name for name in PATHS if name in replies or name not in keep_data.PATHS]
    present = {name: replies[name] for name in asked if replies[name].code != api.NOT_FOUND}
    if unread := {name: reply.failure for name, reply in present.items() if reply.failure}:
        return Flux(unread=unread)
    found: dict[str, Any] = {
        name: present[name].json() if name in present else {} for name in asked
    }
    items = {name: answer.get("items") or [] for name, answer in found.items()}
    own = {kind: i for kind in VERSIONS for i in items[kind] if i["metadata"]["name"] == NAME}
    applied = {
        one for i in (*items["Kustomization"], *items["instances"]) for one in inventory_of(i)
    }
    mark = _annotation(found["namespace"], INSTALLED)
    return Flux(
        mark=mark,
        is_foreign=bool(found["namespace"]) and not mark,
        has_argo_cd=bool(_annotation(found["argo-cd"], INSTALLED)),
        specs={kind: dict(item["spec"]) for kind, item in own.items()},
        states={kind: _annotation(item, STATE) for kind, item in own.items()},
        from_git=tuple(kind for kind in own if f"{kind}/{NAME}/{NAME}" in applied),
        has_key=bool(items["keys"]),
        keeps_data=keep_data.is_declared(found, FLUX),
    )


def _annotation(item: Mapping[str, Any], name: str) -> str:
    return str((item.get("metadata", {}).get("annotations") or {}).get(name, ""))


class FluxState(FactBase[Flux]):
    """What a deploy has installed of Flux, read with the machine's admin kubeconfig.

    .. code:: python

        host.get_fact(FluxState).specs["GitRepository"]["url"]
    """

    def command(self, kubeconfig: str = ADMIN) -> str:
        words = (kubeconfig, str(_SECONDS), *(f"{name}={path}" for name, path in PATHS.items()))
        return python_command(flux_get.__name__, *words, imports=[api_get.__name__])

    @staticmethod
    def default() -> Flux:
        return Flux(unread=mark_unread("flux"))

    def process(self, output: list[str]) -> Flux:
        return parse_output("flux", parse, output)


# For parse_readiness. The answer has whole objects, so it is not for the reader.
READINESS = f"/apis/{VERSIONS['Kustomization']}/kustomizations?{_PAGE}"


def parse_readiness(output: list[str]) -> dict[str, str]:
    """Why each Kustomization is not ready, by "namespace/name"; "" if it is, or is suspended.

    The condition is Unknown during each periodic run, which is no fault once a run has succeeded.
    """
    found = {}
    for item in answers(output)["all"].json()["items"]:
        status, about = item.get("status") or {}, item["metadata"]
        ready = {one["type"]: one for one in status.get("conditions") or ()}.get("Ready", {})
        is_well = ready.get("status") != "False" and status.get("lastAppliedRevision")
        why = "" if is_well or item["spec"].get("suspend") else ready.get("reason", "Unknown")
        found[f"{about['namespace']}/{about['name']}"] = why
    return found
