"""Objects that drift reports, unless a tool's own record lists them."""

import json

from homelab_tools.lab.workload import pods
from tests.e2e.support.drift import drift
from tests.e2e.support.drifts.drift import KUBECTL

NAMESPACE = "charts"
RBAC = "rbac.authorization.k8s.io"


def objects(rig, name, **metadata):
    """A privileged DaemonSet, and all rights for an account that no pod uses."""
    container = {
        "name": "agent",
        "image": pods(rig.site)["spec"]["template"]["spec"]["containers"][0]["image"],
        "imagePullPolicy": "IfNotPresent",
        "command": ["sleep", "3600"],
        "securityContext": {"privileged": True},
    }
    pod = {"containers": [container], "terminationGracePeriodSeconds": 1}
    pod["nodeSelector"] = {"kubernetes.io/hostname": rig.nodes[-1]}
    pod["tolerations"] = [{"operator": "Exists"}]
    template = {"metadata": {"labels": {"app": name}}, "spec": pod}
    about = {"name": name, **metadata}
    daemons = {
        "apiVersion": "apps/v1",
        "kind": "DaemonSet",
        "metadata": about | {"namespace": NAMESPACE},
        "spec": {"selector": {"matchLabels": {"app": name}}, "template": template},
    }
    binding = {
        "apiVersion": f"{RBAC}/v1", "kind": "ClusterRoleBinding", "metadata": about,
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "cluster-admin"},
        "subjects": [{"kind": "ServiceAccount", "name": "unused", "namespace": NAMESPACE}],
    }  # fmt: skip
    return f"{json.dumps(daemons)}\n---\n{json.dumps(binding)}\n"


def ids(name):
    daemons = f"pod.privileged/cluster/{NAMESPACE}-DaemonSet-{name}"
    return {daemons, f"rbac.cluster-admin/cluster/{name}"}


def kubectl(rig, words, namespace=NAMESPACE):
    return rig.root(rig.control_planes[0], f"{KUBECTL} -n {namespace} {words}", 400)


def assert_only_the_record_counts(rig, label, with_tenant, **inventory):
    """A tool has applied the objects "agent", and has given them ``label``. ``with_tenant``: the
    findings about them once a tenant shares their namespace."""
    kubectl(rig, "rollout status daemonset/agent --timeout=180s")
    assert drift(rig, **inventory).findings == ()
    made = json.loads(kubectl(rig, "get daemonset/agent -o json"))["metadata"]
    assert label.items() <= made["labels"].items()
    copy = objects(rig, "copy", labels=made["labels"], annotations=made["annotations"])
    try:
        kubectl(rig, f"create -f - <<'END'\n{copy}END\n")
        kubectl(rig, "rollout status daemonset/copy --timeout=180s")
        assert drift(rig, **inventory).ids == ids("copy")

        kubectl(rig, "create rolebinding tenant --clusterrole=edit --user=tenant")
        assert drift(rig, **inventory).ids == ids("copy") | with_tenant
    finally:
        names = "daemonset/copy clusterrolebinding/copy rolebinding/tenant"
        kubectl(rig, f"delete {names} --ignore-not-found --cascade=foreground")
