"""Objects of the cluster that are missing or undeclared; on answers in the API's form."""

from __future__ import annotations

import json
from typing import Any

import pytest

from deploys.kubeadm.drift import addons as addon_area
from deploys.platform.drift import interference as interference_area
from deploys.platform.drift import pods as pod_area
from deploys.platform.drift import services as service_area
from facts.kubernetes import addons, interference, pods, services
from facts.kubernetes.pods import PodList
from facts.record import Reading
from homelab.drift.finding import Finding
from homelab.site import derived
from homelab.site.model import Site
from homelab_tools.drift.catalogue import fix_of
from tests.unit.documents.document_sites import lab, rack
from tests.unit.drift.drift_views import view


def output(paths: dict[str, str], **answers: Any) -> list[str]:
    """What the fact's command prints; a list stands for its items, nothing for an empty list."""
    lines: list[str] = []
    for name in paths:
        answer = answers.get(name.replace("-", "_"), [])
        said = {"items": answer} if isinstance(answer, list) else answer
        lines += [f"@@ask {name}", json.dumps(said), "@@answer 0 "]
    return lines


def named(name: str, namespace: str = "kube-system", **more: Any) -> dict[str, Any]:
    return {"metadata": {"name": name, "namespace": namespace, "generation": 1}, **more}


def found(area: Any, site: Site | None = None, **facts: Reading) -> list[tuple[str, str]]:
    site = site or lab()
    plane = derived.control_planes(site)[0].name
    findings: list[Finding] = list(area.cluster_findings(view({plane: facts}, site)))
    assert all(fix_of(finding) for finding in findings)
    return [(finding.rule, finding.subject) for finding in findings]


def daemon_set(name: str, ready: int = 3) -> dict[str, Any]:
    spec = {"template": {"spec": {"containers": [{"name": name, "image": "x"}]}}}
    status = {"desiredNumberScheduled": 3, "numberReady": ready}
    return named(name, spec=spec, status=status)


def deployment(name: str, replicas: int = 2) -> dict[str, Any]:
    spec = {"replicas": replicas, "template": {"spec": {"containers": []}}}
    return named(name, spec=spec, status={"readyReplicas": replicas})


PROXY, DNS = "daemonset/kube-proxy", "deployment/coredns"


@pytest.mark.parametrize(
    ("daemonsets", "deployments", "expected"),
    [
        ([daemon_set("kube-proxy")], [deployment("coredns")], []),
        ([], [deployment("coredns")], [("addon.missing", PROXY)]),
        ([daemon_set("kube-proxy")], [deployment("coredns", 0)], [("addon.missing", DNS)]),
        ([daemon_set("kube-proxy", 2)], [deployment("coredns")], [("addon.not-ready", PROXY)]),
    ],
)
def test_addons_that_are_missing(
    daemonsets: list[Any], deployments: list[Any], expected: list[tuple[str, str]]
) -> None:
    lines = output(addons.PATHS, daemonsets=daemonsets, deployments=deployments, cilium={})
    assert found(addon_area, addons=addons.parse(lines)) == expected


def test_the_dns_needs_its_service() -> None:
    lines = output(
        addons.PATHS,
        daemonsets=[daemon_set("kube-proxy")], deployments=[deployment("coredns")], cilium={},
    )  # fmt: skip
    for name, expected in (("kube-dns", []), ("other", [("addon.missing", DNS)])):
        item = named(name, spec={"type": "ClusterIP"})
        read = services.parse(output(services.PATHS, services=[item]))
        assert found(addon_area, addons=addons.parse(lines), services=read) == expected


def test_kube_proxy_beside_its_replacement_is_undeclared() -> None:
    lines = output(
        addons.PATHS,
        daemonsets=[daemon_set("kube-proxy")], deployments=[deployment("coredns")], cilium={},
    )  # fmt: skip
    assert found(addon_area, rack(), addons=addons.parse(lines)) == [("addon.undeclared", PROXY)]


def service(name: str, type_: str = "ClusterIP", **spec: Any) -> dict[str, Any]:
    return named(name, "shop", spec={"type": type_, **spec})


@pytest.mark.parametrize(
    ("item", "expected"),
    [
        (service("web"), []),
        (service("web", "NodePort", ports=[{"port": 80, "nodePort": 30999}]),
         [("service.node-port", "shop/web")]),
        (service("web", externalIPs=[lab().api.vip]), [("service.shadows", "shop/web")]),
        (service("web", externalIPs=["203.0.113.7"]), []),
        (service("web", loadBalancerIP=lab().network.gateway), [("service.shadows", "shop/web")]),
    ],
)  # fmt: skip
def test_services_that_reach_out(item: Any, expected: list[tuple[str, str]]) -> None:
    read = services.parse(output(services.PATHS, services=[item]))
    assert found(service_area, services=read) == expected


def container(**security: Any) -> dict[str, Any]:
    return {"name": "c", "image": "x", "securityContext": security}


def pod(name: str, owner: str = "", **spec: Any) -> dict[str, Any]:
    kind, _, owner_name = owner.partition("/")
    owners = [{"kind": kind, "name": owner_name}] if owner else []
    item = named(name, spec={"containers": [{"name": "c", "image": "x"}], **spec})
    item["metadata"]["ownerReferences"] = owners
    return item


@pytest.mark.parametrize(
    ("item", "expected"),
    [
        (pod("web-x", "StatefulSet/web"), []),
        (pod("etcd-cp1", "Node/cp1", hostNetwork=True), []),
        (pod("miner", "Node/cp1", hostNetwork=True), ["kube-system/Pod/miner"]),
        (pod("kube-proxy-x", "DaemonSet/kube-proxy", hostNetwork=True), []),
        (pod("miner-x", "DaemonSet/miner", hostNetwork=True), ["kube-system/DaemonSet/miner"]),
        (pod("web-5d4f8c7b9-abcde", "ReplicaSet/web-5d4f8c7b9",
             volumes=[{"name": "v", "hostPath": {"path": "/"}}]), ["kube-system/Deployment/web"]),
        (pod("shell", containers=[container(privileged=True)]), ["kube-system/Pod/shell"]),
        (pod("web", ephemeralContainers=[container(privileged=True)]), ["kube-system/Pod/web"]),
        (pod("web", containers=[container(capabilities={"add": ["SYS_ADMIN"]})]),
         ["kube-system/Pod/web"]),
        (pod("web-x", "StatefulSet/web",
             containers=[container(capabilities={"add": ["CAP_CHOWN"]})]), []),
        (pod("web-x", "StatefulSet/web",
             containers=[{**container(), "ports": [{"containerPort": 80}]}]), []),
        (pod("web", containers=[{**container(), "ports": [{"hostPort": 6443}]}]),
         ["kube-system/Pod/web"]),
    ],
)  # fmt: skip
def test_pods_that_can_take_over_their_machine(item: Any, expected: list[str]) -> None:
    read: PodList = pods.parse(output(pods.PATHS, pods=[item]))
    assert found(pod_area, pods=read) == [("pod.privileged", owner) for owner in expected]


def test_a_pod_without_a_controller_blocks_a_drain() -> None:
    read: PodList = pods.parse(output(pods.PATHS, pods=[pod("web")]))
    assert found(pod_area, pods=read) == [("pod.no-controller", "kube-system/web")]


def test_a_friends_pod_blocks_no_drain_but_must_not_be_privileged() -> None:
    running = [pod("web"), pod("root", hostPID=True)]
    read = pods.parse(output(pods.PATHS, pods=running, friends=[named("kube-system")]))
    assert found(pod_area, pods=read) == [("pod.privileged", "kube-system/Pod/root")]


def webhook(policy: str = "Fail", resource: str = "pods", **more: Any) -> dict[str, Any]:
    client = {"service": {"namespace": "guard", "name": "guard"}}
    rule = {"apiGroups": [""], "operations": ["CREATE"], "resources": [resource]}
    item = {"name": "g.x.io", "clientConfig": client, "rules": [rule], "failurePolicy": policy}
    return named("guard", webhooks=[{**item, **more}])


SPARES = {"matchExpressions": [{"key": "kubernetes.io/metadata.name", "operator": "NotIn",
                                "values": ["kube-system"]}]}  # fmt: skip
READY = {"metadata": {"namespace": "guard", "labels": {services.OF_SERVICE: "guard"}},
         "endpoints": [{"conditions": {"ready": True}}]}  # fmt: skip
GUARD = "validatingwebhookconfiguration/guard"


@pytest.mark.parametrize(
    ("item", "endpoints", "expected"),
    [
        (webhook(), [], [("webhook.dead", GUARD)]),
        (webhook(resource="configmaps"), [], [("webhook.dead", GUARD)]),
        (webhook("Ignore"), [], []),
        (webhook(), [READY], [("webhook.kube-system", GUARD)]),
        (webhook(namespaceSelector=SPARES), [READY], []),
        (webhook(resource="configmaps"), [READY], []),
        # as in the tests of the API server: rules_test.go beside its predicates/rules/rules.go
        (webhook(resource="*"), [READY], [("webhook.kube-system", GUARD)]),
        (webhook(resource="*/*"), [READY], [("webhook.kube-system", GUARD)]),
        (webhook(resource="pods/*"), [READY], [("webhook.kube-system", GUARD)]),
        (webhook(resource="pods/exec"), [READY], []),
        (webhook(resource="*/exec"), [READY], []),
        (webhook(objectSelector={"matchLabels": {"inject": "yes"}}), [READY], []),
    ],
)
def test_webhooks_that_stop_pods(
    item: Any, endpoints: list[Any], expected: list[tuple[str, str]]
) -> None:
    system = {"metadata": {"labels": {"kubernetes.io/metadata.name": "kube-system"}}}
    read = interference.parse(
        output(interference.PATHS, validatingwebhookconfigurations=[item], kube_system=system)
    )
    there = services.parse(output(services.PATHS, endpoints=endpoints))
    assert found(interference_area, interference=read, services=there) == expected


@pytest.mark.parametrize(
    ("status", "blocked"),
    [
        ({"expectedPods": 2, "currentHealthy": 2, "disruptionsAllowed": 0}, True),
        ({"expectedPods": 2, "currentHealthy": 2, "disruptionsAllowed": 1}, False),
        ({"expectedPods": 2, "currentHealthy": 1, "disruptionsAllowed": 0}, False),
        ({"expectedPods": 0, "currentHealthy": 0, "disruptionsAllowed": 0}, False),
    ],
)
def test_budgets_that_block_every_drain(status: dict[str, int], blocked: bool) -> None:
    item = named("db", "shop", status=status)
    read = interference.parse(output(interference.PATHS, budgets=[item], kube_system=named("x")))
    expected = [("node.drain-blocked", "shop/db")] if blocked else []
    assert found(interference_area, interference=read) == expected
