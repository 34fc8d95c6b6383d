"""What a friend and Argo CD may do, asked of a real API server with its controllers."""

from __future__ import annotations

import json

import pytest

from facts.kubernetes import pods
from facts.platform import PlatformState
from homelab import shell
from homelab.artefacts import starter
from homelab.documents import keep_data
from homelab.paths import FRIENDS
from operations.objects import set_objects
from tests.built.programs import lend
from tests.unit.operations.sandbox import Sandbox, wait_until

ADDRESS, PKI = "192.168.0.11", "/etc/kubernetes/pki"
START = f"""set -e
for phase in 'certs all' 'kubeconfig super-admin'; do
    kubeadm init phase $phase --apiserver-advertise-address={ADDRESS} \\
        --kubernetes-version=$(kubeadm version -o short)
done
cp /etc/kubernetes/super-admin.conf /etc/kubernetes/admin.conf
install -D /etc/kubernetes/admin.conf /root/.kube/config
exec >/run/log 2>&1
etcd --data-dir=/var/lib/etcd --unsafe-no-fsync &
kube-apiserver --etcd-servers=http://127.0.0.1:2379 --advertise-address={ADDRESS} \\
    --client-ca-file={PKI}/ca.crt --authorization-mode=RBAC \\
    --tls-cert-file={PKI}/apiserver.crt --tls-private-key-file={PKI}/apiserver.key \\
    --service-account-issuer=https://kubernetes --service-account-key-file={PKI}/sa.pub \\
    --service-account-signing-key-file={PKI}/sa.key --service-cluster-ip-range=10.96.0.0/16 &
"""
CONTROLLERS = """kube-controller-manager --kubeconfig=/root/.kube/config --leader-elect=false \\
    --secure-port=0 --controllers=resourcequota,serviceaccount,clusterrole-aggregation \\
    >>/run/log 2>&1 &"""
FRIEND = "kubectl --as=login:ann --as-group=login:friends -n friends"
ARGO_CD = f"kubectl --as={keep_data.ARGO_CD}"
CONTAINER = {"name": "web", "image": "web"}
CONTROL_PLANE = "node-role.kubernetes.io/control-plane"
PORTS = [{"port": 80}]
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
DATABASES = """
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: clusters.postgresql.cnpg.io}
spec:
  group: postgresql.cnpg.io
  names: {kind: Cluster, plural: clusters}
  scope: Namespaced
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
"""


def made(kind, api="v1", metadata=None, **spec):
    head = {"apiVersion": api, "kind": kind, "metadata": {"name": "one", **(metadata or {})}}
    return json.dumps(head | ({"spec": spec} if spec else {}))


def pod(metadata=None, **spec):
    return made("Pod", metadata=metadata, **{"containers": [CONTAINER], **spec})


def limited(**limits):
    return pod(containers=[CONTAINER | {"resources": {"limits": limits}}])


def stateful(**spec):
    template = {"metadata": {"labels": {"a": "b"}}, "spec": {"containers": [CONTAINER]}}
    selector = {"matchLabels": {"a": "b"}}
    return made("StatefulSet", "apps/v1", selector=selector, template=template, **spec)


def control_plane(sandbox, start=START):
    plane = sandbox.machine("cp1", ADDRESS)
    plane.write("/etc/hosts", "127.0.0.1 localhost\n")
    lend(plane, "etcd", "kubeadm", "kubectl", "kube-apiserver", "kube-controller-manager")
    plane.does(start)
    wait_until(lambda: plane.sh("sleep 1; kubectl get --raw /readyz").code == 0, "API", 300)
    return plane


@pytest.fixture(scope="module")
def plane(tmp_path_factory):
    with Sandbox(tmp_path_factory.mktemp("rules")) as sandbox:
        plane = control_plane(sandbox)
        plane.does(CONTROLLERS)
        plane.does(f"kubectl create clusterrolebinding argo-cd --user={keep_data.ARGO_CD} "
                   "--clusterrole=cluster-admin; kubectl create -f -", DATABASES)  # fmt: skip
        assert keeps_data(plane) is False
        (command,) = set_objects._inner(keep_data.manifests(), [], lambda: False)
        plane.does(command.get_raw_value())
        for file in ("rules.yaml", "friends.yaml"):
            plane.does("kubectl create -f -", (starter.FOLDER / "login" / file).read_text())
        ready = f"sleep 2; {FRIEND} create --dry-run=server -f - && {FRIEND} get quota -o yaml"
        wait_until(lambda: "used:" in plane.sh(ready, pod()).out, "the quota counts", 300)
        yield plane


def keeps_data(plane):
    fact = PlatformState()
    return fact.process(plane.does(fact.command()).splitlines()).keeps_data


@pytest.mark.parametrize(
    ("text", "why"),
    [
        (made("Service", type="NodePort", ports=PORTS), "no node port"),
        (made("Service", type="LoadBalancer", ports=PORTS), "no node port"),
        (made("Service", externalIPs=["192.168.0.1"], ports=PORTS), "external IP"),
        (made("NetworkPolicy", "networking.k8s.io/v1", podSelector={}), "cannot create"),
        (made("PodDisruptionBudget", "policy/v1", maxUnavailable=0), "cannot create"),
        (limited(memory="64Gi"), "exceeded quota"),
        (limited(memory="0"), "minimum memory"),
        (pod(hostNetwork=True), "PodSecurity"),
        (pod(priorityClassName="system-node-critical"), "displaces"),
        (pod(tolerations=[{"key": CONTROL_PLANE, "operator": "Exists"}]), "its tolerations"),
        (pod(tolerations=[{"operator": "Exists"}]), "its tolerations"),
        (pod(terminationGracePeriodSeconds=9999), "60 or less"),
        (pod({"finalizers": ["example.org/stay"]}), "finalizers"),
    ],
    ids=lambda text: "" if "{" in text else text,
)
def test_a_friend_is_refused_what_the_owner_gets(plane, text, why):
    assert why in plane.sh(f"{FRIEND} create --dry-run=server -f -", text).err
    plane.does("kubectl create --dry-run=server -f -", text)


def test_a_friend_runs_an_application_and_keeps_the_limits(plane):
    claim = made("PersistentVolumeClaim", **CLAIM)
    plane.does(f"{FRIEND} apply -f -", pod() + stateful() + claim + made("Service", ports=PORTS))
    assert "memory: 512Mi" in plane.does(f"{FRIEND} label pod one a=b -o yaml")
    change = json.dumps({"spec": {"externalIPs": ["192.168.0.1"]}})
    assert "external IP" in plane.sh(f"{FRIEND} patch service one -p '{change}'").err
    later = [{"op": "add", "path": "/spec/tolerations/-", "value": {"operator": "Exists"}}]
    patch = f"{FRIEND} patch pod one --type=json -p '{json.dumps(later)}'"
    assert "its tolerations" in plane.sh(patch).err
    limits = "namespace,quota,limitrange,networkpolicy friends"
    for words in (f"delete {limits}", f"label {limits} a=b"):
        assert plane.sh(f"{FRIEND} {words}").err.count("(Forbidden)") == 4


def test_only_a_bare_pod_of_the_owner_stops_a_drain(plane):
    node = json.loads(made("Node", metadata={"name": "w1"}))
    node["status"] = {"conditions": [{"type": "Ready", "status": "True"}]}
    plane.does("kubectl create -f -", json.dumps(node))
    for name in ("w1", "w2"):
        plane.does(f"{FRIEND} create -f -", pod({"name": name}, nodeName=name))
    # As kubelet does it, when the containers have ended.
    plane.does(f"({FRIEND} wait pod w1 --for=jsonpath={{.metadata.deletionTimestamp}} --timeout=99s"
               f" && {FRIEND} delete pod w1 --force) >/dev/null 2>&1 &")  # fmt: skip
    drain = shell.script("operations/drain.sh", kubectl="kubectl", node="w1", others=["node/w1"],
                         seconds=60, cordon=":", undo=":", shared=FRIENDS)  # fmt: skip
    plane.does(drain)
    assert plane.does(f"{FRIEND} get pods w1 w2 --ignore-not-found -o name") == "pod/w2\n"
    plane.does("kubectl create -f -", pod({"name": "mine"}, nodeName="w1"))
    assert "default/mine" in plane.sh(drain).err
    read = pods.parse(plane.does(pods.Pods().command()).splitlines())
    assert read.friends == ("friends",)  # so drift agrees with the drain


def test_a_second_deploy_finds_the_policy_as_declared(plane):
    assert keeps_data(plane) is True


@pytest.mark.parametrize(
    "text",
    [
        made("Namespace"),
        made("Secret"),
        made("PersistentVolumeClaim", **CLAIM),
        made("Cluster", "postgresql.cnpg.io/v1"),
        stateful(persistentVolumeClaimRetentionPolicy={"whenDeleted": "Delete"}),
        DATABASES.replace("postgresql.cnpg.io", "example.org"),
    ],
    ids=["namespace", "secret", "claim", "database", "owner of claims", "definition"],
)
def test_argo_cd_deletes_no_data_and_names_the_command_that_does(plane, text):
    plane.does("kubectl create -f -", text)
    said = plane.sh(f"{ARGO_CD} delete --wait=false -f -", text)
    _, found, command = said.err.strip().partition("delete this yourself: ")
    assert found, said
    assert "deleted" in plane.does(f"{command} --wait=false")


@pytest.mark.parametrize(
    "text",
    [
        made("ConfigMap"),
        stateful(),
        made("Secret", metadata={"name": "settings-7h5c9m2t4k"}),
        made("Secret", metadata={"annotations": {"helm.sh/hook": "pre-install"}}),
        made("Secret", metadata={"annotations": {"homelab/keep": "false"}}),
    ],
    ids=["settings", "pods", "generated", "hook", "marked"],
)
def test_argo_cd_deletes_the_rest(plane, text):
    plane.does("kubectl create -f -", text)
    assert "deleted" in plane.does(f"{ARGO_CD} delete -f -", text)
