"""Cilium: its settings and images in the cluster, and whether it runs on every node."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from datetime import timedelta

from cryptography import x509

from deploys.cilium.documents.cilium_config import AGENT, CONFIG, compare, images
from deploys.kubeadm.drift.objects import WHOLE, changed
from facts.kubernetes.addons import MESH_CA
from facts.view import View
from homelab.documents import load_balancer
from homelab.drift.finding import CLUSTER, Finding
from homelab.site import derived


def cluster_findings(view: View) -> Iterator[Finding]:
    yield from _of_site(view)
    yield from _of_objects(view)


def _of_site(view: View) -> Iterator[Finding]:
    """Findings of the first control plane whose API answered, if the site declares Cilium."""
    read = view.cluster_fact(lambda facts: facts.addons)
    if view.site.kubernetes.cni != "cilium" or read is None or read.cilium is None:
        return
    for kind, subject, expected, actual in compare(view.site, read):
        yield Finding(f"cilium.{kind}", CLUSTER, subject, expected, actual)
    if read.load_balancer is not None:
        for subject, expected, actual in load_balancer.compare(view.site, read.load_balancer):
            yield Finding("cilium.config", CLUSTER, subject, expected, actual)
    yield from _of_mesh_ca(view, (read.settings or {}).get(MESH_CA))
    workloads = read.workloads or {}
    for workload in (workloads[name] for name in images(view.site) if name in workloads):
        if workload.ready < workload.wanted:
            actual = f"{workload.ready} of {workload.wanted} ready"
            yield Finding("cilium.not-ready", CLUSTER, workload.name, "ready on every node", actual)
        elif not workload.settled:
            yield Finding("cilium.not-ready", CLUSTER, workload.name, "all pods are up to date",
                          "some pods are outdated")  # fmt: skip


def _of_objects(view: View) -> Iterator[Finding]:
    """Changes of the release's objects, except the differences from the site that are reported."""
    reported: set[tuple[str, str]] = set()
    for found in _of_site(view):
        resource, _, name = found.subject.partition("/")
        if found.rule == "cilium.missing" or (found.rule, found.subject) == (
            "cilium.config",
            MESH_CA,
        ):
            reported.add((found.subject, WHOLE))
        elif found.rule == "cilium.image":
            reported.add((found.subject, "image"))
        elif resource in load_balancer.KINDS:
            reported.add((f"{load_balancer.KINDS[resource][0].lower()}/{name}", WHOLE))
        elif found.rule == "cilium.config":  # a key of the ConfigMap, or a variable
            reported |= {(f"configmap/{CONFIG}", found.subject), (AGENT, found.subject)}
    for source in ("cilium", "addresses"):
        yield from changed(view, source, "cilium.object", reported)


def _of_mesh_ca(view: View, stored: Mapping[str, str] | None) -> Iterator[Finding]:
    """Only a deploy renews it. ``stored``: the data of its ConfigMap, None if that is unread."""
    if stored is None or not derived.has_peers(view.site):
        return
    try:
        end = x509.load_pem_x509_certificate(stored["ca.crt"].encode()).not_valid_after_utc
    except KeyError, ValueError:
        yield Finding("cilium.config", CLUSTER, MESH_CA, "the mesh's CA", "no certificate")
        return
    if end - view.now < timedelta(days=365):
        yield Finding("cilium.mesh-ca", CLUSTER, MESH_CA, "valid for a year", f"ends on {end:%F}")


OF_MACHINE = ()
OF_CLUSTER = (cluster_findings,)
