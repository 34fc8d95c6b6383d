"""The last gate: pods on all nodes reach each other and a new Service, and resolve names.

/readyz does not prove this: it was "ok" while a controller manager no longer processed events. So
the test creates a Service with an endpoint on every node, and uses it from every node.
"""

from __future__ import annotations

from pyinfra import config

from deploys.balancer import operations as vip
from deploys.health.documents import traffic_script
from deploys.health.operations import dns, health, nodes
from homelab.site import derived
from operations import conditions, gate, objects
from operations.run import Run


def separate_dns(run: Run) -> None:
    """The scheduler may place both pods before it sees a second node as ready. Other pod networks
    than ``bridge`` come later, and the pods wait for them."""
    kubernetes = run.site.kubernetes
    if kubernetes.coredns and kubernetes.cni == "bridge":
        dns.separate_first_pods(name="Workers: CoreDNS may move to them")


def separate_waiting_dns(run: Run) -> None:
    """Both pods of a new cluster have waited for Cilium, and took the first node that had it."""
    kubernetes, is_new = run.site.kubernetes, run.founding and not run.snapshot
    has_choice = len(derived.nodes(run.site)) > 1
    if is_new and has_choice and kubernetes.coredns and kubernetes.cni == "cilium":
        dns.separate_first_pods(name="Pod network: CoreDNS may move to other nodes")


def _seconds_for_pods(run: Run) -> int:
    """A restored cluster has Cilium's release already, so helm has not waited for the images."""
    return max(run.site.timings.gate_s, gate.IMAGES_S if run.snapshot else 0)


def spread_dns(run: Run) -> None:
    """Move one of CoreDNS's pods: at first both run on the first control plane."""
    if run.site.kubernetes.coredns and len(derived.nodes(run.site)) > 1:
        dns.spread_dns(
            name="Health: CoreDNS on more than one machine",
            seconds=_seconds_for_pods(run),
            restored=bool(run.snapshot),
            places=health.read_dns_places,
        )


def repair_addons(run: Run) -> None:
    """Undo changes of CoreDNS and kube-proxy. Called on the anchor only."""
    if run.subjects.sources(run.site, "addons") and not run.founding:
        objects.repair_objects(
            name="Health: the add-ons' objects as applied",
            sources=run.subjects.sources(run.site),
            names=["addons"],
            seconds=run.site.timings.gate_s,
        )


def repair_own_objects(run: Run) -> None:
    """To apply them keeps the fields that somebody has added. Called on the anchor only."""
    if (names := list(run.subjects.sources(run.site, "platform", "updates"))) and not run.founding:
        objects.repair_objects(
            name="Objects: as applied",
            sources=run.subjects.sources(run.site),
            names=names,
            seconds=run.site.timings.gate_s,
            created=True,
        )


def mark_nodes(run: Run) -> None:
    """Set the declared labels and taints. kubelet does this only when it registers the node."""
    nodes.mark_nodes(name="Nodes: labels and taints", site=run.site)


def verify_vip(run: Run, title: str = "Health") -> None:
    """Stop if two machines hold the VIP for longer than a move takes. Called on every machine."""
    address = run.site.api.vip
    holders = sorted(name for name, survey in run.surveys.items() if address in survey.addresses)
    vip.require_one_holder(
        name=f"{title}: VIP health check", vip=address, speaker=run.anchor.name, surveyed=holders
    )


def verify_control_plane(run: Run) -> None:
    """Wait for the static pods, on each control plane."""
    gate.pass_gate(
        name="Health: every control plane's static pods",
        gate="static pods",
        conditions=conditions.static_pods(run.site),
        seconds=run.site.timings.gate_s,
    )


def verify_cluster(run: Run) -> None:
    """Wait until the cluster is healthy, then test its traffic. Called on the anchor only."""
    planes, seconds = len(derived.control_planes(run.site)), _seconds_for_pods(run)
    gate.pass_gate(
        name="Health: health check of the cluster",
        gate="health",
        conditions=[
            conditions.nodes_ready(run.site),
            *conditions.etcd_healthy(planes),
            conditions.balanced_api(run.site),
            conditions.serving_certificates(run.site, restored=bool(run.snapshot)),
            conditions.system_pods(),
        ],
        seconds=seconds,
    )
    health.prove_traffic(
        name="Health: pods of every node reach each other and a new Service",
        script=traffic_test(run),
        declaration=run.subjects.declaration(run),
        repeat=bool(run.unfinished(derived.nodes(run.site))),
    )


def traffic_test(run: Run) -> tuple[str, str]:
    """On machines that share a processor, many new pods starve etcd. --parallel 1 is for these.
    An upgrade takes minutes for each machine, so it can always spend the few seconds more."""
    in_turns = config.PARALLEL == 1 or bool(run.outdated)
    return traffic_script(run.site, in_turns and len(run.members) > 1)


def require_traffic_test(run: Run) -> None:
    """A machine that joins again leaves the declaration as it was, and the run may end before
    its test. Called on the anchor only."""
    if not run.founding and run.unfinished(derived.nodes(run.site)):
        health.forget_proof(name="Health: the traffic test is due")


def save_kubeconfig(run: Run) -> None:
    """Copy the admin kubeconfig to the controller."""
    if run.site.kubernetes.cni != "cilium":  # deploys/cilium/steps/pod_network.py has done it
        health.fetch_kubeconfig(
            name="Summary: admin kubeconfig on this workstation",
            source="/etc/kubernetes/admin.conf",
            target=str(derived.out_folder(run.site) / "admin.conf"),
            server=derived.api_url(run.site),
        )


def print_summary(run: Run) -> None:
    """Print the machines' states, and how to use the cluster."""
    health.print_summary(name="Summary: the cluster", run=run)
