"""The named conditions of all gates, each with its probe and a command that shows details."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from homelab import shell
from homelab.documents import kept
from homelab.site import derived
from homelab.site.model import Machine, Site
from operations import manifests
from operations.condition import Condition
from operations.etcd import FRAGMENTS, all_sound, etcdctl
from operations.kubeadm import KUBECTL, NODE_KUBECTL

CURL = "curl -sk --max-time 5 -o /dev/null -w '%{http_code}'"


def own_api() -> Condition:
    return Condition(
        "this machine's API server is ready",
        f"code=$({CURL} https://127.0.0.1:6443/readyz); "
        'echo "/readyz returned $code"; [ "$code" = 200 ]',
        "sudo tail -n 30 /var/log/pods/kube-system_kube-apiserver-*/*/*.log",
    )


def balanced_api(site: Site) -> Condition:
    url = f"{derived.api_url(site)}/readyz"
    return Condition(
        "the API answers on the VIP",
        f'code=$({CURL} {url}); echo "{url} returned $code"; [ "$code" = 200 ]',
        "ip -br addr; sudo systemctl status haproxy keepalived",
    )


def runtime_answers(site: Site) -> Condition:
    service = derived.runtime_service(site)
    return Condition(
        f"{service} runs",
        f"systemctl is-active {service}",
        f"sudo journalctl -u {service} -n 50",
    )


def balancer_works(site: Site) -> list[Condition]:
    port = derived.balanced_port(site)
    return [
        Condition(
            "HAProxy listens",
            f"ss -Hltn 'sport = :{port}' | grep -q . && echo listening "
            f"|| {{ echo 'port {port} is closed'; exit 1; }}",
            "sudo journalctl -u haproxy -n 50",
        ),
        Condition(
            "keepalived runs",
            "systemctl is-active keepalived",
            "sudo journalctl -u keepalived -n 50",
        ),
        Condition(
            "a machine holds the VIP",
            f"ip -4 addr show | grep -q ' {site.api.vip}/' "
            f"|| ping -c 1 -W 1 {site.api.vip} >/dev/null "
            f"|| {{ echo '{site.api.vip} does not answer'; exit 1; }}",
            "sudo journalctl -u keepalived -n 50",
        ),
    ]


def kubelet_healthy() -> Condition:
    return Condition(
        "kubelet is healthy",
        "curl -s --max-time 5 http://127.0.0.1:10248/healthz | grep -x ok",
        "sudo journalctl -u kubelet -n 50",
    )


def node_registered(machine: Machine) -> Condition:
    """For any control plane."""
    return Condition(
        f"node {machine.name} is registered",
        f"{KUBECTL} get node {machine.name} -o name",
        f"{KUBECTL} get nodes; sudo journalctl -u kubelet -n 50",
    )


def node_version(machine: Machine, version: str) -> Condition:
    """For any node, which may read its own object with its kubelet's kubeconfig."""
    ready = '{.status.conditions[?(@.type=="Ready")].status}'
    get = (
        f"{NODE_KUBECTL} get node {machine.name} "
        f"-o jsonpath='{{.status.nodeInfo.kubeletVersion}}, Ready: {ready}'"
    )
    return Condition(
        f"its node is Ready with version {version}",
        f'found=$({get}) || exit 1; echo "$found"; [ "$found" = "v{version}, Ready: True" ]',
        "sudo journalctl -u kubelet -n 50",
    )


def api_version(version: str) -> Condition:
    return Condition(
        f"this machine's API server has version {version}",
        "found=$(curl -sk --max-time 5 https://127.0.0.1:6443/version | grep gitVersion); "
        f'echo "${{found:-no answer}}"; echo "$found" | grep -q \'"v{version}"\'',
        "sudo tail -n 30 /var/log/pods/kube-system_kube-apiserver-*/*/*.log",
    )


def machine_sound(site: Site, machine: Machine) -> list[Condition]:
    """What a machine needs to join. The post-mortem of a failed join checks these conditions."""
    vip, port = site.api.vip, derived.balanced_port(site)
    conditions = [
        runtime_answers(site),
        kubelet_healthy(),
        replace(
            balanced_api(site),
            look=f"ip route get {vip}; ping -c 3 {vip}; sudo nft list table inet homelab",
        ),
        Condition(
            "the API's name resolves to the VIP",
            f"address=$(getent ahostsv4 {site.api.name} | awk '{{print $1; exit}}'); "
            f'echo "it resolves to ${{address:-nothing}}"; [ "$address" = {vip} ]',
            f"getent hosts {site.api.name}; cat /etc/hosts",
        ),
        Condition(
            "its clock differs from the API's by 30 s at most",
            f"date=$(curl -skI --max-time 5 https://{vip}:{port}/healthz "
            "| sed -n 's/^[Dd]ate: //p' | tr -d '\\r'); "
            '[ -n "$date" ] || { echo "the API sent no date"; exit 1; }; '
            'offset=$(( $(date +%s) - $(date -d "$date" +%s) )); echo "by $offset s"; '
            '[ "${offset#-}" -le 30 ]',
            "timedatectl; timedatectl timesync-status",
        ),
        Condition(
            "its disks have free space",
            "full=$(df --output=pcent,target /var/lib/kubelet /var/lib/container[ds] /run "
            "| awk '$1 + 0 > 95 {print $2, \"is full to\", $1}'); "
            'echo "${full:-yes}"; [ -z "$full" ]',
            "df -h; sudo du -xsh /var/lib/*",
        ),
    ]
    if machine in derived.control_planes(site):
        others = [m for m in derived.control_planes(site) if m != machine]
        conditions += [
            Condition(
                f"etcd of {other.name} can be reached",
                f"timeout 3 bash -c 'for p in 2379 2380; do : < /dev/tcp/{other.address}/$p; done'",
                f"ping -c 3 {other.address}; on {other.name}: sudo ss -ltnp 'sport = :2380'",
            )
            for other in others
        ]
    return conditions


def etcd_healthy(members: int, joining: int = 0) -> list[Condition]:
    """etcd has ``members`` voters, all healthy and with the same leader, and no alarm.

    ``joining``: so many more may vote, because a run has ended during their join.
    """
    most = members + joining
    number = f"{members} to {most}" if joining else members
    counted = f"NR >= {members} && NR <= {most}" if joining else f"NR == {members}"
    ctl = f"{etcdctl(['127.0.0.1'])} --command-timeout=8s"
    look = f"sudo {ctl} endpoint status --cluster -w table"
    return [
        Condition(
            f"etcd has {number} members, all voters",
            shell.fragment(FRAGMENTS, "all_vote", ctl=ctl, counted=counted),
            look,
        ),
        Condition(
            "every etcd member is healthy and they agree on one leader",
            shell.fragment(FRAGMENTS, "one_leader", ctl=ctl),
            look,
        ),
        Condition(
            "etcd raises no alarm",
            f'alarms=$({ctl} alarm list) || exit 1; echo "${{alarms:-none}}"; [ -z "$alarms" ]',
            f"sudo {ctl} alarm list",
        ),
    ]


def own_etcd(machine: Machine) -> Condition:
    """A linearizable read by this machine's member, which needs the leader and a majority."""
    ctl = f"{etcdctl([machine.address])} --command-timeout=5s"
    return Condition(
        "this machine's etcd reaches a majority",
        f"{ctl} endpoint health 2>&1 | grep 'is healthy' || {{ echo 'it does not'; exit 1; }}",
        f"sudo {ctl} endpoint status --cluster -w table",
    )


def others_sound(others: Sequence[str], joining: Sequence[str]) -> Condition:
    """Required before a member is added. ``joining`` are the addresses of machines that are no
    members yet: their old entries in etcd's list do not count, and are removed when they join."""
    return Condition(
        "every other etcd member is healthy and votes",
        all_sound(others, joining),
        f"sudo {etcdctl(others)} endpoint status --cluster -w table",
    )


# kubeadm's add-ons, and the pod networks that the deploy installs. Another pod network shows in the
# nodes' readiness and in the test of the traffic.
SYSTEM_ADD_ONS = (
    *("coredns", "kube-proxy", "calico-node", "calico-kube-controllers"),
    *("cilium", "cilium-envoy", "cilium-operator"),
    *("hubble-relay", "hubble-ui", "clustermesh-apiserver"),
)


def system_pods() -> Condition:
    """DNS, proxy and pod network, because a node can be Ready without them."""
    return add_ons_ready("kube-system", SYSTEM_ADD_ONS)


def add_ons_ready(namespace: str, names: Sequence[str] = ()) -> Condition:
    """Return the condition that these Deployments and DaemonSets are ready where they exist.

    Others in the namespace are the owner's, and block nothing; without ``names``, all count. It
    reads no pods: one that was evicted, or ended with its node, stays in the list for days,
    although another one has replaced it.
    """
    counts = f" && $1 ~ /^({'|'.join(names)})$/" if names else ""
    unavailable = "{.status.unavailableReplicas}{.status.numberUnavailable}"
    return Condition(
        f"every add-on of {namespace} is ready",
        f"owners=$({KUBECTL} -n {namespace} get deployments,daemonsets -o jsonpath="
        f"'{{range .items[*]}}{{.metadata.name}} {unavailable}{{\"\\n\"}}{{end}}') || exit 1; "
        f'echo "$owners" | awk \'NF {{n++}} $2 > 0{counts} '
        '{bad = bad " " $1 " (" $2 " not ready)"} '
        'END {print bad ? bad : n ? "all" : "there are no pods"; exit bad != "" || !n}\'',
        f"{KUBECTL} -n {namespace} get pods -o wide; {KUBECTL} -n {namespace} describe pods",
    )


def nodes_ready(site: Site) -> Condition:
    names = sorted(machine.name for machine in derived.nodes(site))
    return Condition(
        "every node is Ready",
        f"{KUBECTL} get nodes --no-headers | awk '$2 ~ /^Ready(,|$)/ {{ready[$1]}} "
        f'END {{n = split("{" ".join(names)}", want, " "); for (i = 1; i <= n; i++) '
        'if (!(want[i] in ready)) missing = missing " " want[i]; '
        'print missing ? "not Ready:" missing : "all Ready"; exit missing != ""}\'',
        f"{KUBECTL} get nodes -o wide; {KUBECTL} describe nodes",
    )


def static_pods_current() -> list[Condition]:
    """After a change of manifests: the running processes are those of the new manifests.

    The old pods stay healthy until kubelet replaces them, so a health check does not prove this.
    """
    return [
        Condition(
            f"{name} runs as its manifest says",
            manifests.as_declared(name),
            "sudo journalctl -u kubelet -n 50; sudo crictl ps -a",
        )
        for name in kept.NAMES
    ]


def manifests_exist() -> Condition:
    """kubeadm moves an old manifest away before the new one comes. If the machine lost power in
    between, the pod does not run. Then a gate restores the old manifest from its copy. That gate
    holds the lock of the steps, because kubeadm of an earlier run may still be at work."""
    parts = {"manifests": " ".join(kept.MANIFESTS), "kept": kept.KEPT}
    return Condition(
        "no static pod's manifest is missing",
        shell.fragment("operations/conditions.sh", "manifests_exist", **parts),
        f"sudo ls {kept.FOLDER} {kept.KEPT}{kept.FOLDER}",
        nudge=shell.fragment("operations/conditions.sh", "restore_manifests", **parts),
    )


def static_pods(site: Site) -> list[Condition]:
    """This control plane's static pods are healthy, by their own ports.

    Their mirror pods in the API are not used: kubelet creates them up to a minute late.
    """
    ports = {"kube-controller-manager": 10257, "kube-scheduler": 10259}
    return [
        own_api(),
        *(
            Condition(
                f"{name} is healthy",
                f"code=$({CURL} https://127.0.0.1:{port}/healthz); "
                'echo "/healthz returned $code"; [ "$code" = 200 ]',
                f"sudo tail -n 30 /var/log/pods/kube-system_{name}-*/*/*.log",
            )
            for name, port in ports.items()
        ),
    ]


# A kubelet misses the deletion of a request that it does not watch yet, so that waits a moment.
DELETE_REFUSED = (
    f"{KUBECTL} get csr --field-selector=spec.signerName=kubernetes.io/kubelet-serving -o "
    """go-template='{{range .items}}{{if not .status.conditions}}{{println .metadata.name}}"""
    f"{{{{end}}}}{{{{end}}}}' | xargs -r -d '\\n' sh -c 'sleep 5; exec \"$@\"' sh "
    f"{KUBECTL} delete csr --ignore-not-found --"
)


def serving_certificates(site: Site, restored: bool = False) -> Condition:
    """Every kubelet serves with a certificate of the cluster, so the API server can use it.

    A ``restored`` Node may have an old address. Its kubelet asks for that, and waits 15 minutes
    unless the request is deleted: certificateWaitTimeout in client-go's util/certificate.
    """
    approve = "timeout 30 systemctl start homelab-serving-csrs.service"
    if restored:
        approve = f"{{ {approve} && {DELETE_REFUSED}; }}"
    names = ",".join(machine.name for machine in derived.nodes(site))
    probe = shell.script("operations/kubelets_serve.sh", api=derived.api_url(site), names=names)
    return Condition(
        "every kubelet's serving certificate is signed",
        probe,
        f"{KUBECTL} get csr; sudo journalctl -u homelab-serving-csrs -n 20",
        # the service may need longer if the API server does not answer, and then goes on by itself
        nudge=f"( {probe}\n) || {approve}",
    )
