"""The lab's example application: a web page with two replicas, which name their nodes."""

import json
from pathlib import Path
from typing import Any

from homelab.artefacts.images import HEALTH, locked_image
from homelab.site import derived
from homelab.site.model import Site
from homelab_tools.lab import deploy
from homelab_tools.lab.faults import Lab
from homelab_tools.lab.ports import Address

NAME = "hello"
NAMESPACE = "lab-hello"
PORT = 8080
START_S = 300
COMMAND = (
    'mkdir -p /tmp/www && cd /tmp/www && printf %s "$PAGE" >index.html && printf %s "$NODE" >node'
    f" && exec httpd -f -p {PORT}"
)


def address(site: Site) -> Address:
    """Return where the lab's network reaches the page.

    That is the last LoadBalancer address or, in a cluster without those, the VIP's port 443, with
    plain HTTP. Both leave port 80 and the first addresses to the user's own applications.
    """
    if addresses := site.network.load_balancer_range:
        return addresses.partition("-")[2].strip(), 80
    return derived.dmz_address(site), 443


def manifests(site: Site) -> list[dict[str, Any]]:
    """Return the Namespace, the Deployment and the Service."""
    labels = {"app": NAME}
    container = {
        "name": NAME,
        "image": locked_image(site, HEALTH).reference,
        "imagePullPolicy": "IfNotPresent",
        "command": ["/bin/sh", "-c", COMMAND],
        "env": [
            {"name": "NODE", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}},
            {"name": "PAGE", "value": Path(__file__).with_suffix(".html").read_text("utf-8")},
        ],
        "readinessProbe": {"httpGet": {"path": "/node", "port": PORT}, "periodSeconds": 2},
        "resources": {"requests": {"cpu": "100m"}},  # or it starves while the lab is busy
    }
    apart = {"labelSelector": {"matchLabels": labels}, "topologyKey": "kubernetes.io/hostname"}
    pod = {
        "containers": [container],
        "terminationGracePeriodSeconds": 1,
        "affinity": {
            "podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [apart]}
        },
    }
    deployment = {
        "replicas": min(2, sum("worker" in machine.roles for machine in site.machines)),
        "selector": {"matchLabels": labels},
        "strategy": {"rollingUpdate": {"maxSurge": 0, "maxUnavailable": 1}},  # no node is free
        "template": {"metadata": {"labels": labels}, "spec": pod},
    }
    metadata = {"name": NAME, "namespace": NAMESPACE}
    return [
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}},
        {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": deployment},
        {"apiVersion": "v1", "kind": "Service", **_service(site, metadata, labels)},
    ]


def _service(site: Site, metadata: dict[str, str], labels: dict[str, str]) -> dict[str, Any]:
    port = {"port": 80, "targetPort": PORT}
    if not site.network.load_balancer_range:
        assert site.ingress
        ports = [port | {"nodePort": site.ingress.https_node_port}]
        return {
            "metadata": metadata,
            "spec": {"type": "NodePort", "selector": labels, "ports": ports},
        }
    return {
        # https://docs.cilium.io/en/stable/network/lb-ipam/#requesting-ips
        "metadata": {**metadata, "annotations": {"lbipam.cilium.io/ips": address(site)[0]}},
        "spec": {
            "type": "LoadBalancer",
            "allocateLoadBalancerNodePorts": False,  # a random one might be the ingress's
            "selector": labels,
            "ports": [port],
        },
    }


def start(lab: Lab, site: Site) -> None:
    """Create what is missing, and wait until each replica is ready."""
    wanted = {"apiVersion": "v1", "kind": "List", "items": manifests(site)}
    deploy.kubectl(lab, "apply -f -", "the example page can't be created", json.dumps(wanted))
    if site.network.load_balancer_range:
        has_address = "--for='jsonpath={.status.loadBalancer.ingress[0].ip}' --timeout=50s"
        failure = f"the example page does not get the address {address(site)[0]}"
        deploy.kubectl(lab, f"-n {NAMESPACE} wait service/{NAME} {has_address}", failure)
    wait_until_ready(lab)


def wait_until_ready(lab: Lab) -> None:
    """Wait until each replica is ready."""
    words = f"-n {NAMESPACE} rollout status deployment/{NAME} --timeout={START_S}s"
    deploy.kubectl(lab, words, "the example page does not start", timeout=START_S + 30)


def exists(lab: Lab) -> bool:
    """Whether the application's namespace exists."""
    words = f"get namespace {NAMESPACE} --ignore-not-found -o name"
    return bool(deploy.kubectl(lab, words, "the cluster does not answer").strip())


def remove(lab: Lab) -> None:
    """Delete the application."""
    words = f"delete namespace {NAMESPACE} --ignore-not-found"
    deploy.kubectl(lab, words, "the example page can't be deleted", timeout=START_S)
