"""The settings of Kubernetes' components, which are part of kubeadm's configuration."""

from __future__ import annotations

from typing import Any

from deploys.host.documents import SHUTDOWN_GRACE_S
from homelab.documents.text import merge_tables
from homelab.documents.traits import Traits
from homelab.site import derived
from homelab.site.model import Site, Timings

SHUTDOWN_CRITICAL_S = 20
DNS_NUMBER = 10  # kubeadm gives DNS the tenth address of the service CIDR
# For TLS 1.2; those of TLS 1.3 can't be chosen. HTTP/2 needs AES_128_GCM (RFC 9113, 9.2.2).
CIPHERS = tuple(
    f"TLS_ECDHE_{key}_WITH_{cipher}"
    for cipher in ("AES_128_GCM_SHA256", "AES_256_GCM_SHA384")
    for key in ("ECDSA", "RSA")
)
POD_PIDS = 16384  # threads count too
# kubelet's default is 85, where it also evicts pods. Ceph's monitors warn at 70:
# https://github.com/rook/rook/issues/13212
IMAGE_LIMITS = {"imageGCHighThresholdPercent": 65, "imageGCLowThresholdPercent": 60}


def etcd(site: Site) -> dict[str, str]:
    """etcd's flags for its timings; etcd.io/docs, tuning, explains how to choose them."""
    return {
        "heartbeat-interval": str(site.timings.etcd_heartbeat_ms),
        "election-timeout": str(site.timings.etcd_election_ms),
    }


def leader_election(site: Site) -> dict[str, str]:
    """The flags whose values differ from Kubernetes' defaults, which are also ours."""
    names = {
        "leader-elect-lease-duration": "lease_s",
        "leader-elect-renew-deadline": "lease_renew_s",
        "leader-elect-retry-period": "lease_retry_s",
    }
    return {
        flag: f"{getattr(site.timings, name)}s"
        for flag, name in names.items()
        if getattr(site.timings, name) != getattr(Timings(), name)
    }


def controller_manager(site: Site) -> dict[str, str]:
    """Flags of kube-controller-manager in addition to kubeadm's."""
    flags = leader_election(site)
    flags["node-monitor-grace-period"] = f"{site.timings.node_grace_s}s"
    flags["profiling"] = "false"
    flags["terminated-pod-gc-threshold"] = "1000"  # the default keeps 12500, each with its logs
    if not derived.assigns_node_cidrs(site):
        # Cilium's operator assigns them, or each machine's pod subnet is derived from its address
        # (derived.pod_subnet). The controller manager would assign other subnets.
        flags["allocate-node-cidrs"] = "false"
        flags["cluster-cidr"] = site.network.pod_cidr
    return flags


def scheduler(site: Site) -> dict[str, str]:
    """Flags of kube-scheduler in addition to kubeadm's."""
    return leader_election(site) | {"profiling": "false"}


def kubelet(site: Site, traits: Traits) -> dict[str, Any]:
    """KubeletConfiguration of all nodes, k8s.io/kubelet/config/v1beta1/types.go."""
    document: dict[str, Any] = {
        "apiVersion": "kubelet.config.k8s.io/v1beta1",
        "kind": "KubeletConfiguration",
        "cgroupDriver": "systemd",
        "clusterDNS": [derived.service_address(site, DNS_NUMBER)],
        "clusterDomain": site.kubernetes.dns_domain,
        "rotateCertificates": True,
        # the cluster signs kubelet's serving certificate; deploys/certificates/documents/serving.py
        # approves it
        "serverTLSBootstrap": True,
        "nodeStatusUpdateFrequency": f"{site.timings.node_status_s}s",
        "failSwapOn": not traits.swap_on,
        "protectKernelDefaults": False,
        "containerLogMaxSize": "10Mi",
        "containerLogMaxFiles": 5,
        "tlsCipherSuites": list(CIPHERS),
        "podPidsLimit": POD_PIDS,
    }
    # A site that sets only one of the limits has chosen it to fit kubelet's default of the other.
    if IMAGE_LIMITS.keys().isdisjoint(site.kubernetes.kubelet_settings):
        document |= IMAGE_LIMITS
    if traits.container and not traits.cgroup2:
        # From 1.35 on, kubelet refuses cgroup v1 (KEP-5573). A container has to use its host's
        # version; on all other machines the preflight requires cgroup v2.
        document["failCgroupV1"] = False
    if not traits.container:
        document["shutdownGracePeriod"] = f"{SHUTDOWN_GRACE_S}s"
        document["shutdownGracePeriodCriticalPods"] = f"{SHUTDOWN_CRITICAL_S}s"
    return merge_tables(document, site.kubernetes.kubelet_settings)


def kube_proxy(site: Site, traits: Traits) -> dict[str, Any]:
    """KubeProxyConfiguration, k8s.io/kube-proxy/config/v1alpha1/types.go."""
    document: dict[str, Any] = {
        "apiVersion": "kubeproxy.config.k8s.io/v1alpha1",
        "kind": "KubeProxyConfiguration",
        "mode": "iptables",
        "clusterCIDR": site.network.pod_cidr,
    }
    if traits.container:  # these three sysctls belong to the host; 0 does not change them
        document["conntrack"] = {
            "maxPerCore": 0,
            "tcpEstablishedTimeout": "0s",
            "tcpCloseWaitTimeout": "0s",
        }
    return document
