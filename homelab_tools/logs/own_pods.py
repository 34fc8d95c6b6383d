"""Recognize the toolkit's own pods by their names, because the API may be down."""

from __future__ import annotations

from deploys.health.documents import NAMESPACE as HEALTH
from homelab.documents.kept import NAMES
from homelab.site import Site, derived

# The patterns are for both Python and `find -regextype posix-extended`.
# Generated names have no vowels: k8s.io/apimachinery/pkg/util/rand.
RANDOM = "[bcdfghjklmnpqrstvwxz2456789]"
OF_DAEMON_SET = f"-{RANDOM}{{5}}"
OF_DEPLOYMENT = f"-{RANDOM}{{6,10}}{OF_DAEMON_SET}"
# Any other container in such a pod is the owner's: a sidecar, or one of `kubectl debug`.
CONTAINERS = "|".join((
    *NAMES, "kube-proxy", "coredns", "web", "cilium-(agent|envoy|operator)", "config",
    "mount-(cgroup|bpf-fs|bpffs)", "apply-sysctl-overwrites", "clean-cilium-state",
    "install-cni(-binaries)?", "calico-(node|kube-controllers)", "upgrade-ipam", "ebpf-bootstrap",
))  # fmt: skip


def in_kube_system(site: Site) -> dict[str, str]:
    """A pattern for the names of each program's pods, if the toolkit installs that program."""
    planes = "|".join(one.name.replace(".", "[.]") for one in derived.control_planes(site))
    found = {name: f"{name}-({planes})" for name in NAMES}
    if site.kubernetes.kube_proxy:
        found["kube-proxy"] = f"kube-proxy{OF_DAEMON_SET}"
    if site.kubernetes.coredns:
        found["coredns"] = f"coredns{OF_DEPLOYMENT}"
    if site.kubernetes.cni == "cilium":
        found["cilium"] = f"cilium(-envoy)?{OF_DAEMON_SET}|cilium-operator{OF_DEPLOYMENT}"
    if derived.has_calico(site):
        found["calico"] = f"calico-node{OF_DAEMON_SET}|calico-kube-controllers{OF_DEPLOYMENT}"
    return found


def pattern(site: Site) -> str:
    """A pattern for NAMESPACE/NAME of all of them, and of the health check's pods."""
    return f"kube-system/({'|'.join(in_kube_system(site).values())})|{HEALTH}/health{OF_DAEMON_SET}"
