"""Chapter 3, the whole cluster: nodes, etcd, VIP, pods, Services, Secrets, audit log."""

from __future__ import annotations

import subprocess
import uuid

import pytest

from deploys.kubeadm.documents.apiserver import AUDIT_LOGS, ENCRYPTION
from homelab.site import derived
from homelab_tools.lab.workload import NAMESPACE, PORT
from operations.conditions import serving_certificates
from tests.e2e.support import balancers, etcd, workload
from tests.e2e.support.cluster import Cluster
from tests.e2e.support.etcd import ETCDCTL
from tests.e2e.support.rig import Rig

pytestmark = pytest.mark.usefixtures("healthy")

WGET = "timeout 3 wget -q -O -"  # the option -T crashes in the static busybox of Debian 12
ASKED = 60  # with five endpoints chosen at random, the chance to miss one is 1 in 100,000


def test_every_machine_is_a_node_as_declared(rig: Rig, cluster: Cluster) -> None:
    nodes = cluster.nodes()
    assert set(nodes) == set(rig.nodes)
    assert not cluster.not_ready()
    for machine in derived.nodes(rig.site):
        node = nodes[machine.name]
        assert node.status.node_info.kubelet_version == f"v{rig.site.kubernetes.version}"
        addresses = {(a.type, a.address) for a in node.status.addresses}
        assert ("InternalIP", machine.address) in addresses
        assert set(machine.labels.items()) <= set(node.metadata.labels.items())


def test_etcd_has_a_voter_on_every_control_plane(rig: Rig) -> None:
    members = etcd.members(rig, rig.control_planes[0])
    assert sorted(member.name for member in members) == sorted(rig.control_planes)
    assert not [member.name for member in members if member.learner]
    assert not etcd.problem(rig)


def test_the_health_gate_names_a_kubelet_that_the_api_cannot_reach(rig):
    absent = rig.site.machines[0].replace(name="absent")
    site = rig.site.replace(machines=(absent, *rig.site.machines))
    done = rig.lab.run_on(rig.control_planes[0], serving_certificates(site).probe, 30)
    assert (done.returncode, done.stdout.split()) == (1, ["absent"])


def test_every_kubelet_uses_the_certificate_that_it_renews(rig):
    for name in rig.nodes:
        line = rig.root(name, "grep client-certificate /etc/kubernetes/kubelet.conf")
        assert line.split()[1] == "/var/lib/kubelet/pki/kubelet-client-current.pem"


def test_one_machine_holds_the_vip(rig: Rig) -> None:
    assert len(balancers.holders(rig)) == 1


def test_every_balancer_sees_every_api_server(rig: Rig) -> None:
    for machine in derived.balancers(rig.site):
        states = balancers.backends(rig, machine.name)
        api = {name: state for name, state in states.items() if name.startswith("api/")}
        assert api == {f"api/{name}": "UP" for name in rig.control_planes}


def test_pods_of_every_node_reach_pods_of_every_node(rig: Rig, cluster: Cluster) -> None:
    addresses = {node: workload.pod_of(cluster, node).status.pod_ip for node in rig.nodes}
    for node in rig.nodes:
        asked = " ".join(addresses.values())
        script = f"for a in {asked}; do {WGET} http://$a:{PORT}/; done"
        pod = workload.pod_of(cluster, node).metadata.name
        answered = cluster.run_in(pod, NAMESPACE, "sh", "-c", script).split()
        assert sorted(answered) == sorted(rig.nodes), f"from {node}"


def test_a_service_reaches_the_pods_of_every_node(rig: Rig, cluster: Cluster) -> None:
    service = workload.service_addresses(cluster)[0]
    script = f"for n in $(seq {ASKED}); do {WGET} http://{service}/; done"
    pod = workload.pod_of(cluster, rig.nodes[0]).metadata.name
    answered = cluster.run_in(pod, NAMESPACE, "sh", "-c", script).split()
    assert set(answered) == set(rig.nodes)
    assert len(answered) == ASKED


def test_the_service_is_reachable_through_the_dmz_host(rig: Rig) -> None:
    assert rig.site.ingress is not None
    url = f"http://{derived.dmz_address(rig.site)}/"
    answer = rig.root(rig.nodes[-1], f"curl --silent --fail --max-time 5 {url}")
    assert answer.strip() in rig.nodes


def test_the_service_has_an_address_in_the_lan(rig: Rig, cluster: Cluster) -> None:
    if not rig.site.network.load_balancer_range:
        pytest.skip("needs Cilium in place of kube-proxy")
    address = workload.service_addresses(cluster)[1]
    ask = rig.lab.nsenter(["curl", "--silent", "--fail", "--max-time", "5", f"http://{address}/"])
    assert subprocess.run(ask, capture_output=True, text=True).stdout.strip() in rig.nodes


def test_secrets_are_encrypted_at_rest(rig: Rig, cluster: Cluster) -> None:
    secret = uuid.uuid4().hex
    name = f"e2e-{secret[:8]}"
    body = {"metadata": {"name": name}, "stringData": {"password": secret}}
    cluster.core.create_namespaced_secret("default", body)
    try:
        for machine in rig.control_planes:
            stored = rig.root(
                machine, f"{ETCDCTL} get /registry/secrets/default/{name} | tr -d '\\0'"
            )
            assert "k8s:enc:" in stored
            assert secret not in stored
        read = cluster.core.read_namespaced_secret(name, "default")
        assert "password" in read.data
    finally:
        cluster.core.delete_namespaced_secret(name, "default")


def test_every_control_plane_encrypts_with_the_same_keys(rig: Rig) -> None:
    sums = {rig.root(machine, f"sha256sum <{ENCRYPTION}") for machine in rig.control_planes}
    assert len(sums) == 1


def test_the_audit_log_names_user_and_action(rig: Rig, cluster: Cluster) -> None:
    name = f"e2e-{uuid.uuid4().hex[:8]}"
    cluster.core.create_namespaced_config_map("default", {"metadata": {"name": name}})
    cluster.core.delete_namespaced_config_map(name, "default")
    found = [
        rig.root(machine, f"cat {AUDIT_LOGS}/*.log | grep -c {name} || true").strip()
        for machine in rig.control_planes
    ]
    assert any(count not in ("", "0") for count in found), found


def test_the_labs_containerd_has_the_deploys_settings_and_its_own(rig):
    if rig.site.kubernetes.runtime != "containerd":
        pytest.skip("only with containerd")
    running = rig.root(rig.control_planes[0], "crictl info")
    assert '"SystemdCgroup": true' in running
    assert '"statsCollectPeriod": "30s"' in running  # homelab_tools/lab/node/container.sh


def test_jobs_and_logins_lack_the_weight_of_the_machines_services(rig):
    machine = rig.control_planes[0]

    def weight(of_slice):
        files = f"/sys/fs/cgroup/{of_slice}/cpu.weight /sys/fs/cgroup/cpu/{of_slice}/cpu.shares"
        return int(rig.root(machine, f"cat {files} 2>/dev/null || :"))

    rig.root(machine, "systemctl start homelab-renewal")
    job = rig.root(machine, "systemctl show -P Slice homelab-renewal").strip()
    login = rig.root(machine, "grep -o '[a-z]*[.]slice' /proc/self/cgroup").split()[0]
    assert weight(job) == weight("system.slice") / 10
    assert weight(login) == int(weight(job) * 0.4)  # homelab_tools/lab/node/container.sh
    runtime = rig.root(machine, "systemctl show -P Slice kubelet").strip()
    assert weight(runtime) == weight(job)
