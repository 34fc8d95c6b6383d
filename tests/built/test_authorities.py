"""New authorities and a new key for the Secrets, with a real etcd, API server and kubeadm.

Only kubelet is missing; a loop restarts the API server in its place.
"""

from __future__ import annotations

import shutil

import pytest

from deploys.backup import restore
from deploys.backup.programs import etcd_file
from deploys.kubeadm import from_backup
from deploys.kubeadm.documents import apiserver
from deploys.kubeadm.documents.kubeadm_config import cluster_documents
from homelab.documents.run_secrets import RunSecrets
from homelab.documents.traits import Traits
from operations.etcd import PKI, etcdctl
from operations.kubeadm import CONFIG, OWN_KUBECTL
from operations.step import AGAIN, step_script
from tests.built.programs import real_program
from tests.built.test_backup import install
from tests.unit.documents.document_sites import lab
from tests.unit.operations.sandbox import Machine, Sandbox, wait_until
from tests.unit.operations.static_pods import CRICTL

ADDRESS = "192.168.0.11"
CTL = etcdctl(["127.0.0.1"])
CERTS = "/etc/kubernetes/pki"
OLD, NEW = ("b2xkIGtleSwgdGhpcnR5LXR3byBieXRlcyBsb25nLi4=",
            "bmV3IGtleSwgdGhpcnR5LXR3byBieXRlcyBsb25nLi4=")  # fmt: skip
API = f"""#!/bin/sh
while [ ! -e /run/stop ]; do
    /opt/kube-apiserver --etcd-servers=https://127.0.0.1:2379 --etcd-cafile={PKI}/ca.crt \\
        --etcd-certfile={CERTS}/apiserver-etcd-client.crt \\
        --etcd-keyfile={CERTS}/apiserver-etcd-client.key --advertise-address={ADDRESS} \\
        --client-ca-file={CERTS}/ca.crt --authorization-mode=AlwaysAllow \\
        --requestheader-client-ca-file={CERTS}/front-proxy-ca.crt \\
        --tls-cert-file={CERTS}/apiserver.crt --tls-private-key-file={CERTS}/apiserver.key \\
        --service-account-issuer=https://kubernetes --service-account-key-file={CERTS}/sa.pub \\
        --service-account-signing-key-file={CERTS}/sa.key --service-cluster-ip-range=10.96.0.0/16 \\
        --encryption-provider-config={apiserver.ENCRYPTION} >>/run/api.log 2>&1
    sleep 1
done
"""
OBJECTS = """
apiVersion: v1
kind: Secret
metadata: {name: mine, namespace: default}
stringData: {word: before}
---
apiVersion: v1
kind: Secret
metadata: {name: signed, namespace: default, annotations: {kubernetes.io/service-account.name: x}}
type: kubernetes.io/service-account-token
stringData: {token: by the old sa.key}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: kube-root-ca.crt, namespace: default}
data: {ca.crt: the old one}
"""


@pytest.fixture
def plane(sandbox: Sandbox) -> Machine:
    """A machine with the programs and kubeadm's configuration of a control plane."""
    machine = sandbox.machine("cp1", ADDRESS)
    (machine.root / "opt").mkdir()
    for name in ("etcd", "etcdctl", "etcdutl", "kubeadm", "kubectl", "kube-apiserver"):
        (machine.root / "opt" / name).touch()
        shutil.copy(real_program(name), machine.root / "opt")
        machine.program(name, f'#!/bin/sh\nexec /opt/{name} "$@"\n')
    machine.program("crictl", CRICTL)
    machine.program("api", API)
    install(machine)
    site, secrets = lab(), RunSecrets("000000.0000000000000000")
    machine.write(CONFIG, cluster_documents(site, site.machines[0], secrets, False, Traits()))
    return machine


def start(machine: Machine, key: str, place: str) -> None:
    """Starts etcd and the API server as the first control plane does, on a wiped machine."""
    machine.does(f"rm -rf {CERTS} /etc/kubernetes/*.conf /var/lib/etcd/*")
    machine.write(apiserver.ENCRYPTION, apiserver.encryption(lab(), key).text)
    machine.does(f"{place}\nkubeadm init phase certs all --config {CONFIG}\n"
                 f"kubeadm init phase kubeconfig admin --config {CONFIG}")  # fmt: skip
    machine.does(
        f"setsid etcd --name=cp1 --data-dir=/var/lib/etcd --trusted-ca-file={PKI}/ca.crt "
        f"--cert-file={PKI}/server.crt --key-file={PKI}/server.key --client-cert-auth "
        f"--initial-cluster=cp1=https://{ADDRESS}:2380 "
        f"--initial-advertise-peer-urls=https://{ADDRESS}:2380 "
        f"--peer-trusted-ca-file={PKI}/ca.crt --peer-cert-file={PKI}/peer.crt "
        f"--peer-key-file={PKI}/peer.key --listen-peer-urls=https://{ADDRESS}:2380 "
        "--advertise-client-urls=https://127.0.0.1:2379 "
        "--listen-client-urls=https://127.0.0.1:2379 >/run/etcd.log 2>&1 </dev/null &"
    )
    if key == NEW:
        machine.does(f"set -eu\n{from_backup.distrust_script()}")
    machine.does("rm -f /run/stop; setsid api >/dev/null 2>&1 </dev/null &")
    ready = f"{OWN_KUBECTL} get --raw /readyz"
    wait_until(lambda: machine.sh(ready).code == 0, "the API server is ready", 110)


def test_the_old_keys_are_worth_nothing_afterwards(plane: Machine) -> None:
    start(plane, OLD, ":")
    plane.does(
        f"{OWN_KUBECTL} create namespace kube-system; {OWN_KUBECTL} create -f -", stdin=OBJECTS
    )
    folder, trusted = restore.FOLDER, "extension-apiserver-authentication"
    plane.does(f"mkdir -p {folder}; {CTL} snapshot save {folder}/etcd.db; cp -a {CERTS} {folder}/; "
               f"cp {apiserver.ENCRYPTION} {folder}/encryption.yaml; "
               "cp /etc/kubernetes/admin.conf /root/old.conf")  # fmt: skip
    plane.does("touch /run/stop; pkill -KILL -x kube-apiserver; pkill -KILL -x etcd; sleep 2")

    start(plane, NEW, from_backup.place_script("cp1", ADDRESS, "new"))
    read = f"{OWN_KUBECTL} get secret mine -o 'jsonpath={{.data.word}}'"
    assert plane.does(read) == "YmVmb3Jl"  # "before"
    plane.does(f"{CTL} snapshot save /run/etcd.db")  # the next backup, with the raised revision
    assert "secrets/default/mine" in etcd_file.objects(plane.path("/run/etcd.db"))
    assert "NotFound" in plane.sh(f"{OWN_KUBECTL} get configmap kube-root-ca.crt").err
    trust = f"{OWN_KUBECTL} -n kube-system get configmap {trusted} -o yaml | grep -c BEGIN"
    assert plane.does(trust) == "2\n"  # the CA of clients, and that of the front proxy
    plane.does(step_script(AGAIN, from_backup.renew_secrets_script()))
    wait_until(lambda: plane.sh(read).out == "YmVmb3Jl", "the new key alone opens it", 110)
    assert OLD not in plane.read(apiserver.ENCRYPTION)
    assert plane.does(f"{OWN_KUBECTL} get secret signed -o 'jsonpath={{.data.token}}'") == ""
    stolen = "--kubeconfig=/root/old.conf --server=https://127.0.0.1:6443"
    said = plane.sh(f"kubectl {stolen} --insecure-skip-tls-verify get secrets").err
    assert "must be logged in" in said
