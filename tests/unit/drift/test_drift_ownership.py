"""What Git declares is no finding, and a friend can't borrow that."""

from dataclasses import replace

import pytest

from deploys.platform.drift.ownership import ownership
from facts.access import rbac
from facts.kubernetes import interference, pods, services
from facts.kubernetes.api_get import keep_needed
from homelab.site import Platform
from homelab_tools.drift.compare import compare
from tests.unit.documents.document_sites import lab
from tests.unit.drift.drift_views import view
from tests.unit.facts.fact_captures import capture
from tests.unit.platform.test_drift_area_objects import named, output

LAB = rbac.parse(capture("rbac-lab"))
GIT = ("DaemonSet/x/exporter", "CronJob/x/trim", "GatewayClass/home", "Cluster/x/one")
ROOT = {"containers": [], "volumes": [{"hostPath": {"path": "/"}}]}
BLOCKS = {"expectedPods": 1, "currentHealthy": 1, "disruptionsAllowed": 0}
OF_GIT = {"DaemonSet/exporter", "Job/trim-1", "internet", "one-primary"}


def item(name, owner, **more):
    owners = [dict(zip(("kind", "name"), owner.split("/"), strict=True))]
    return {"metadata": {"name": name, "namespace": "x", "ownerReferences": owners}, **more}


def found(from_git, *bindings, **ranges):
    running = [item("p", o, spec=ROOT) for o in ("DaemonSet/exporter", "Job/trim-1", "Job/loop")]
    running += [item("p", f"Cluster/{n}", spec={"containers": []}) for n in ("one", "two", "two")]
    jobs = [item("trim-1", "CronJob/trim"), item("loop", "Job/loop")]
    ports = {"ports": [{"nodePort": 30999}]}
    exposed = [
        item("internet", "GatewayClass/home", spec={"type": "NodePort", **ports}),
        named("web", "x", spec={"type": "LoadBalancer", **ports}),
    ]
    budgets = [item(f"{n}-primary", f"Cluster/{n}", status=BLOCKS) for n in ("one", "two")]
    facts = {
        "rbac": replace(LAB, from_git=from_git, bindings=(*LAB.bindings, *bindings)),
        "pods": pods.parse(output(pods.PATHS, pods=running, Job=jobs)),
        "services": services.parse(output(services.PATHS, services=exposed)),
        "interference": interference.parse(
            output(interference.PATHS, budgets=budgets, kube_system=named("kube-system"))
        ),
    }
    ranges = ranges or {"load_balancer_range": "192.168.0.200-192.168.0.209"}
    network = lab().network.replace(**ranges)
    seen = view({"cp1": facts}, lab().replace(platform=Platform(), network=network))
    return {f.subject[2:] for f in compare(seen) if f.subject.startswith("x/")}


def test_an_external_range_declares_load_balancers():
    assert "web" in found(GIT, external_ranges=())
    assert "web" not in found(GIT, external_ranges=("192.168.0.200-192.168.0.209",))


def test_git_declares_objects_through_their_owners():
    assert found(GIT) == {"Job/loop"}
    assert found(("DaemonSet/y/exporter",)) == {"Job/loop", *OF_GIT}


@pytest.mark.parametrize(
    ("role", "subject", "shared"),
    [("ClusterRole/edit", "Group:login:friends", True), ("Role/own", "User:a", True),
     ("ClusterRole/edit", "ServiceAccount:x/a", True), ("ClusterRole/view", "User:a", False),
     ("Role/leader", "ServiceAccount:x/a", False)],
)  # fmt: skip
def test_no_owner_counts_where_others_may_write(role, subject, shared):
    more = {*OF_GIT, "web", "two-primary"} if shared else set()
    assert found(GIT, rbac.Binding("x", "b", role, (subject,))) == {"Job/loop", *more}


def test_kubevirt_in_git_declares_its_agent_and_nothing_else():
    facts = {"rbac": replace(LAB, from_git=("KubeVirt/x/any", "Deployment/y/virt-operator"))}
    owned = ownership(view({"cp1": facts}, lab().replace(platform=Platform())))
    assert owned.in_git("x", "DaemonSet/virt-handler")
    assert not owned.in_git("y", "DaemonSet/virt-handler")
    assert not owned.in_git("x", "DaemonSet/other")


def test_kubeadm_does_not_share_kube_system():
    assert "kube-system" not in ownership(view({"cp1": {"rbac": LAB}})).shared


@pytest.mark.parametrize("kind", pods.WORKLOADS)
def test_no_variable_of_a_workload_leaves_the_machine(kind):
    spec = {"template": {"spec": {"containers": [{"env": [{"name": "A", "value": "secret"}]}]}}}
    kept = str(keep_needed({"kind": f"{kind}List", "items": [item("a", "Own/er", spec=spec)]}))
    assert ("Own" in kept, "secret" in kept) == (True, False)


@pytest.mark.parametrize("shared", [False, True])
def test_longhorn_keeps_the_budgets_of_its_instance_managers(shared):
    running = [item("im-1", "InstanceManager/im-1", spec={"containers": []})]
    budgets = [named(name, "x", status=BLOCKS) for name in ("im-1", "other")]
    tenants = [rbac.Binding("x", "b", "ClusterRole/edit", ("User:a",))] * shared
    facts = {
        "rbac": replace(LAB, bindings=(*LAB.bindings, *tenants)),
        "pods": pods.parse(output(pods.PATHS, pods=running)),
        "interference": interference.parse(
            output(interference.PATHS, budgets=budgets, kube_system=named("kube-system"))
        ),
    }
    blocked = {f.subject for f in compare(view({"cp1": facts})) if f.rule == "node.drain-blocked"}
    assert blocked == ({"x/other", "x/im-1"} if shared else {"x/other"})
