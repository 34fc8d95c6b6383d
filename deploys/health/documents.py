"""The traffic test creates a DaemonSet and a Service, and uses both from every node."""

from __future__ import annotations

from deploys.health.operations.health import UNRESOLVED
from homelab import shell
from homelab.artefacts.images import HEALTH, locked_image
from homelab.documents.text import dump_yaml
from homelab.site.model import Site
from operations.kubeadm import OWN_KUBECTL

NAMESPACE = "homelab-health"
OUTSIDE = "deb.debian.org"  # pods must resolve it if the machine itself can, as for apt


def traffic_manifests(site: Site, in_turns: bool = False) -> str:
    """Namespace, DaemonSet on every node (whatever its taints), Service."""
    labels = {"app": "health"}
    container = {
        "name": "web",
        "image": locked_image(site, HEALTH).reference,
        "imagePullPolicy": "IfNotPresent",
        "command": ["sh", "-c", "echo ok > /tmp/index.html && exec httpd -f -p 8080 -h /tmp"],
        "readinessProbe": {"tcpSocket": {"port": 8080}, "periodSeconds": 1},
    }
    # https://kubernetes.io/docs/concepts/scheduling-eviction/pod-scheduling-readiness/
    held = {"schedulingGates": [{"name": "homelab/turn"}]} if in_turns else {}
    daemon_set = {
        "apiVersion": "apps/v1",
        "kind": "DaemonSet",
        "metadata": {"name": "health", "namespace": NAMESPACE},
        "spec": {
            "selector": {"matchLabels": labels},
            "template": {
                "metadata": {"labels": labels},
                "spec": {
                    "tolerations": [{"operator": "Exists"}],
                    "terminationGracePeriodSeconds": 0,
                    "automountServiceAccountToken": False,
                    "containers": [container],
                    **held,
                },
            },
        },
    }
    service = {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": "health", "namespace": NAMESPACE},
        "spec": {"selector": labels, "ports": [{"port": 80, "targetPort": 8080}]},
    }
    namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}}
    return dump_yaml(namespace, daemon_set, service)


def _names_to_resolve(site: Site) -> str:
    """A Service's name, if the cluster has DNS. The dot at the end prevents more than one query."""
    kubernetes = site.kubernetes
    return f"kubernetes.default.svc.{kubernetes.dns_domain}." if kubernetes.coredns else ""


def traffic_script(site: Site, in_turns: bool = False) -> tuple[str, str]:
    """The script and its standard input. ``in_turns``: one pod at a time starts, asks and ends."""
    script = shell.script(
        "deploys/health/programs/traffic.sh",
        kubectl=OWN_KUBECTL,
        namespace=NAMESPACE,
        seconds=site.timings.gate_s,
        names=_names_to_resolve(site),
        in_turns="yes" if in_turns else "",
        outside=OUTSIDE,
        unresolved=UNRESOLVED,
        inside=shell.script("deploys/health/programs/traffic_inside.sh"),
    )
    return script, traffic_manifests(site, in_turns)
