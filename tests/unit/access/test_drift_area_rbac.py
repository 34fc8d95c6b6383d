"""Rights that lead to all rights in the cluster; on objects in the API's form."""

from __future__ import annotations

import json
from dataclasses import replace
from typing import Any

import pytest

from deploys.access.drift import rbac
from facts.access import rbac as facts
from homelab.site import Platform
from homelab_tools.drift.catalogue import fix_of
from tests.unit.drift.drift_views import view
from tests.unit.facts.fact_captures import capture

OWN_LABEL = {"kubernetes.io/bootstrapping": "rbac-defaults"}


def found(*objects: dict[str, Any]) -> list[tuple[str, str]]:
    """The findings of the lab's cluster with these additional objects."""
    lines = capture("rbac-lab")
    for item in objects:
        at = lines.index(f"@@ask {item.pop('list')}") + 1
        answer = json.loads(lines[at])
        lines[at] = json.dumps({**answer, "items": [*answer["items"], item]})
    findings = list(rbac.cluster_findings(view({"cp1": {"rbac": facts.parse(lines)}})))
    assert all(fix_of(finding) for finding in findings)
    return [(finding.rule, finding.subject) for finding in findings]


def role(verbs: str, groups: str, resources: str, name: str = "x", **more: Any) -> dict[str, Any]:
    """A ClusterRole with one rule, or a Role for a name like "namespace/x"."""
    namespace, _, short = name.rpartition("/")
    rule = {
        "verbs": verbs.split(" "),
        "apiGroups": groups.split(" "),
        "resources": resources.split(" "),
    }
    metadata = {"name": short, **({"namespace": namespace} if namespace else {})}
    metadata["labels"] = more.pop("labels", None)
    return {
        "list": "roles" if namespace else "clusterroles",
        "metadata": metadata,
        "rules": [rule],
        **more,
    }


def binding(to: str, subject: str = "User/eve", namespace: str = "") -> dict[str, Any]:
    """A binding called "me". ``to`` is "ClusterRole/name" or "Role/name"."""
    (kind, name), (who, whose) = to.split("/"), subject.split("/")
    metadata = {"name": "me", **({"namespace": namespace} if namespace else {})}
    return {
        "list": "rolebindings" if namespace else "clusterrolebindings",
        "metadata": metadata,
        "roleRef": {"kind": kind, "name": name},
        "subjects": [{"kind": who, "name": whose}],
    }


def test_the_roles_and_bindings_of_a_new_cluster_have_no_finding() -> None:
    assert found() == []


# Roles of Kubernetes 1.36 whose rules resemble dangerous ones (bootstrappolicy/policy.go and
# controller_policy.go); the capture does not have them.
@pytest.mark.parametrize(
    "item",
    [
        role("impersonate", "", "serviceaccounts", "system:aggregate-to-edit"),
        role("escalate get list watch update patch", "rbac.authorization.k8s.io", "clusterroles",
             "system:controller:clusterrole-aggregation-controller"),
        role("*", "", "nodes/proxy nodes/log", "system:kubelet-api-admin"),
        role("get list watch patch update delete", "*", "*",
             "system:controller:generic-garbage-collector"),
        role("create update delete get list watch patch deletecollection",
             "rbac.authorization.k8s.io", "roles rolebindings", "system:aggregate-to-admin"),
    ],
)  # fmt: skip
def test_roles_of_kubernetes_have_no_finding(item: dict[str, Any]) -> None:
    assert found(item) == []


@pytest.mark.parametrize(
    "item",
    [
        role("impersonate", "", "users"),
        role("*", "", "*"),
        role("*", "", "serviceaccounts"),
        role("*", "rbac.authorization.k8s.io", "*"),
        role("bind", "*", "roles"),
        role("impersonate:serviceaccount", "authentication.k8s.io", "serviceaccounts"),
        role("impersonate", "", "users", labels=OWN_LABEL),
        role("impersonate", "", "users", "system:aggregate-to-edit", labels=OWN_LABEL),
        role("impersonate", "", "serviceaccounts", "kube-system/x"),
    ],
)
def test_roles_that_let_a_user_get_more_rights(item: dict[str, Any]) -> None:
    metadata = item["metadata"]
    path = "/".join(filter(None, (metadata.get("namespace"), metadata["name"])))
    assert found(item) == [("rbac.impersonate", path)]


@pytest.mark.parametrize(
    "item",
    [
        role("*", "", "pods pods/exec"),
        role("*", "apps", "*"),
        role("impersonate", "", "serviceaccounts", "shop/x"),
        role("*", "*", "*", "shop/x"),
        # the controller copies these rules from other roles, which have their own finding
        role("impersonate", "", "users", aggregationRule={"clusterRoleSelectors": []}),
    ],
)
def test_roles_whose_rights_are_limited(item: dict[str, Any]) -> None:
    assert found(item) == []


@pytest.mark.parametrize("path", ["x", "kube-system/x"])
def test_roles_with_all_rights(path: str) -> None:
    assert found(role("*", "*", "*", path)) == [("rbac.wildcard", path)]


@pytest.mark.parametrize(
    ("item", "expected"),
    [
        (binding("ClusterRole/cluster-admin"), ["me"]),
        (binding("ClusterRole/cluster-admin", "Group/system:masters"), []),
        (binding("ClusterRole/cluster-admin", namespace="kube-system"), ["kube-system/me"]),
        (binding("ClusterRole/cluster-admin", namespace="shop"), []),
        (binding("ClusterRole/system:controller:clusterrole-aggregation-controller"), ["me"]),
        (binding("ClusterRole/system:controller:daemon-set-controller"), ["me"]),
        (binding("ClusterRole/edit", namespace="kube-system"), ["kube-system/me"]),
        (binding("ClusterRole/admin"), ["me"]),
        (binding("ClusterRole/edit", namespace="shop"), []),
        (binding("ClusterRole/view"), []),
        (binding("ClusterRole/system:auth-delegator"), []),
    ],
)
def test_bindings_that_lead_to_all_rights(item: dict[str, Any], expected: list[str]) -> None:
    assert found(item) == [("rbac.cluster-admin", path) for path in expected]


@pytest.mark.parametrize("path", ["all", "kube-system/all"])
def test_a_binding_to_a_role_with_all_rights(path: str) -> None:
    namespace, _, name = path.rpartition("/")
    to = f"{'Role' if namespace else 'ClusterRole'}/{name}"
    both = found(role("*", "*", "*", path), binding(to, namespace=namespace))
    assert [rule for rule, _ in both] == ["rbac.cluster-admin", "rbac.wildcard"]


def test_a_binding_for_users_without_a_login() -> None:
    item = binding("ClusterRole/view", "User/system:anonymous")
    assert found(item) == [("rbac.anonymous", "me")]


@pytest.mark.parametrize(
    ("end", "expected"),
    [("", ["access.bootstrap-token"]), ("MjAyNi0xMS0yNlQxMTo1OTowMFo=", [])],
)
def test_tokens_that_are_valid(end: str, expected: list[str]) -> None:
    """The second one ended a minute ago."""
    data = {"expiration": end} if end else {}
    token = {"list": "tokens", "metadata": {"name": "bootstrap-token-abcdef"}, "data": data}
    assert [rule for rule, _ in found(token)] == expected


def test_what_argo_cd_owns_is_declared() -> None:
    """Not what it would delete, and never rights without a login."""
    lines = capture("rbac-lab")
    extra = role("*", "*", "*"), binding("ClusterRole/cluster-admin")
    for item in extra:
        at = lines.index(f"@@ask {item.pop('list')}") + 1
        answer = json.loads(lines[at])
        lines[at] = json.dumps({**answer, "items": [*answer["items"], item]})
    copies = [{"kind": "ClusterRole", "name": "x"}, {"kind": "ClusterRoleBinding", "name": "me"}]
    owned = [{**one, "status": "Synced"} for one in copies]

    def rules(*resources: dict[str, Any], platform: Platform | None = None) -> list[str]:
        at = lines.index("@@ask applications")
        applications = json.dumps({"items": [{"status": {"resources": resources}}]})
        answered = [*lines[: at + 1], applications, "@@answer 0 ", *lines[at + 3 :]]
        seen = view({"cp1": {"rbac": facts.parse(answered)}})
        seen = replace(seen, site=seen.site.replace(platform=platform))
        return [finding.rule for finding in rbac.cluster_findings(seen)]

    assert rules(*owned) == ["rbac.cluster-admin", "rbac.wildcard"]
    assert rules(*owned, platform=Platform()) == []
    pruned = [{**one, "status": "OutOfSync", "requiresPruning": True} for one in owned]
    assert rules(*pruned, platform=Platform()) == ["rbac.cluster-admin", "rbac.wildcard"]
    assert rules(*copies, platform=Platform()) == ["rbac.cluster-admin", "rbac.wildcard"]
    without_git = [{**one, "status": "Unknown"} for one in pruned]
    assert rules(*without_git, platform=Platform()) == []
