"""An admission policy that keeps Argo CD or Flux from deleting what holds data.

A person still can. It is the deploy's and not in Git, so it covers every application, and no
commit removes it.
https://kubernetes.io/docs/reference/access-authn-authz/validating-admission-policy/
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from homelab.paths import ARGO_CD_NAMESPACE
from homelab.site import gitops

NAME = "homelab-keep-data"
API = "admissionregistration.k8s.io/v1"
POLICY, BINDING = "ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding"
PATHS = {
    POLICY: f"/apis/{API}/validatingadmissionpolicies/{NAME}",
    BINDING: f"/apis/{API}/validatingadmissionpolicybindings/{NAME}",
}
ARGO_CD = f"system:serviceaccount:{ARGO_CD_NAMESPACE}:argocd-application-controller"
FLUX = [f"system:serviceaccount:flux-system:{name}-controller" for name in ("kustomize", "helm")]
# With spec.serviceAccountName or --default-service-account, Flux impersonates an account, and the
# policy sees only that one. Then Flux's labels tell. Kubernetes' own controllers must still empty a
# deleted namespace, and an operator may copy the labels to the objects that it owns.
# https://fluxcd.io/flux/components/kustomize/kustomizations/#role-based-access-control
_FLUX_AS_ANOTHER = (
    "request.userInfo.username.startsWith('system:serviceaccount:') && "
    "!request.userInfo.username.startsWith('system:serviceaccount:kube-system:') && "
    "!has(oldObject.metadata.ownerReferences) && "
    "['kustomize.toolkit.fluxcd.io/name', 'helm.toolkit.fluxcd.io/name']"
    ".exists(label, label in oldObject.metadata.?labels.orValue({}))"
)
_IS_TOOL = {
    gitops.ARGO_CD: f"request.userInfo.username == '{ARGO_CD}'",
    gitops.FLUX: f"request.userInfo.username in {FLUX} || {_FLUX_AS_ANOTHER}",
}
KEPT = {
    "": ["namespaces", "persistentvolumeclaims", "persistentvolumes", "secrets"],
    "apiextensions.k8s.io": ["customresourcedefinitions"],
    "apps": ["statefulsets"],
    "ceph.rook.io": [
        *("cephblockpools", "cephclusters", "cephfilesystems"),
        *("cephfilesystemsubvolumegroups", "cephobjectstores"),
    ],
    "objectbucket.io": ["objectbucketclaims"],
    "postgresql.cnpg.io": ["clusters"],
}
_ANNOTATIONS = "oldObject.metadata.?annotations.orValue({})"
EXCEPTIONS = (
    f"{_ANNOTATIONS}[?'homelab/keep'].orValue('') == 'false'",
    "request.kind.kind == 'StatefulSet' && "
    "oldObject.spec.?persistentVolumeClaimRetentionPolicy.?whenDeleted.orValue('') != 'Delete'",
    # Each sync replaces a hook. Each change replaces a Secret with kustomize's hash in its name.
    f"request.kind.kind == 'Secret' && ('helm.sh/hook' in {_ANNOTATIONS} || "
    f"'argocd.argoproj.io/hook' in {_ANNOTATIONS} || "
    "oldObject.metadata.name.matches('-[2456789bcdfghkmt]{10}$'))",
)
# Flux runs Helm, which keeps a release's history in such Secrets, and deletes the old ones.
_HELM_HISTORY = "request.kind.kind == 'Secret' && oldObject.type == 'helm.sh/release.v1'"
MESSAGE = (
    "'a commit deletes no data. Revert it, or delete this yourself: kubectl ' + "
    "(has(oldObject.metadata.namespace) ? '-n ' + oldObject.metadata.namespace + ' ' : '') + "
    "'delete ' + request.resource.resource + "
    "(request.resource.group == '' ? '' : '.' + request.resource.group) + "
    "' ' + oldObject.metadata.name"
)


def specs(tool: str = gitops.ARGO_CD) -> dict[str, dict[str, Any]]:
    """The ``spec`` of each object by kind, with the defaults that the API server would add."""
    deletion = {"apiVersions": ["*"], "operations": ["DELETE"], "scope": "*"}
    rules = [{"apiGroups": [group], "resources": kept, **deletion} for group, kept in KEPT.items()]
    exceptions = (*EXCEPTIONS, _HELM_HISTORY) if tool == gitops.FLUX else EXCEPTIONS
    policy = {
        "failurePolicy": "Fail",
        "matchConstraints": {
            "matchPolicy": "Equivalent",
            "namespaceSelector": {},
            "objectSelector": {},
            "resourceRules": rules,
        },
        "matchConditions": [{"name": tool, "expression": _IS_TOOL[tool]}],
        "validations": [{"expression": " || ".join(exceptions), "messageExpression": MESSAGE}],
    }
    return {POLICY: policy, BINDING: {"policyName": NAME, "validationActions": ["Deny"]}}


def is_declared(found: Mapping[str, Mapping[str, Any]], tool: str) -> bool | None:
    """Whether the objects ``found``, by kind, are the policy of ``tool``; None if one is unread."""
    if not found.keys() >= PATHS.keys():
        return None
    return all(found[kind].get("spec") == spec for kind, spec in specs(tool).items())


def manifests(tool: str = gitops.ARGO_CD) -> list[dict[str, Any]]:
    """The objects, for ``kubectl apply``."""
    return [
        {"apiVersion": API, "kind": kind, "metadata": {"name": NAME}, "spec": spec}
        for kind, spec in specs(tool).items()
    ]
