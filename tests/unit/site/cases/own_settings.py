"""Errors in upstream settings that a site sets itself."""

from __future__ import annotations

from typing import Any

from tests.unit.site.cases.case import Case

API = "kubernetes.api_server_args"
MANAGER = "kubernetes.controller_manager_args"
SCHEDULER = "kubernetes.scheduler_args"
KUBELET = "kubernetes.kubelet_settings"
CILIUM = "kubernetes.cilium_values"


def given(rule: str, field: str, *keys: str, value: Any = "1", **more: Any) -> Case:
    """``value`` is nested below ``keys``; the last key has the error."""
    at = field + "".join(f"[{key!r}]" for key in keys)
    for key in reversed(keys):
        value = {key: value}
    return (rule, at, {field: value, **more})


CASES: list[Case] = [
    given("cilium-routing", CILIUM, "autoDirectNodeRoutes", value=True),
    given("cilium-needs", CILIUM, "egressGateway", "enabled", value=True),
    given("cilium-choice", CILIUM, "encryption", "type", value="WireGuard"),
    given("flag-name", API, "--v"),
    given("flag-name", MANAGER, "terminated_pod_gc_threshold"),
    given("flag-name", SCHEDULER, "--v=2"),
    given("setting-owned", API, "etcd-servers"),
    given("setting-owned", API, "audit-log-maxage"),
    given("setting-owned", API, "anonymous-auth", value="false"),
    given("setting-owned", MANAGER, "node-monitor-grace-period", value="1m"),
    given("setting-owned", SCHEDULER, "leader-elect-lease-duration", value="60s"),
    given("setting-owned", KUBELET, "clusterDNS", value=["10.96.0.10"]),
    given("setting-owned", KUBELET, "authentication", "anonymous", "enabled", value=True),
    given("setting-owned", KUBELET, "kind", value="KubeletConfiguration"),
    given("setting-owned", CILIUM, "MTU", value=9000),
    # only one error for this mistake
    given("setting-owned", CILIUM, "MTU", value={"of": "another type"}),
    given("setting-owned", CILIUM, "bpf", "masquerade", value=True),
    given("setting-owned", CILIUM, "updateStrategy", "rollingUpdate", "maxUnavailable", value=2),
    given("setting-owned", CILIUM, "hubble", value=None),  # in helm, this removes the default
    given("setting-owned", CILIUM, "extraConfig", "routing-mode", value="native"),
    given("setting-unknown", API, "oidc-issuer"),
    # with this flag, the API server prints its help and exits
    given("setting-unknown", API, "help"),
    given("setting-unknown", KUBELET, "maxPod", value=200),
    given("setting-unknown", KUBELET, "memorySwap", "behavior"),
    given("setting-unknown", CILIUM, "bandwidthManger", value={"enabled": True}),
    given("setting-unknown", CILIUM, "bandwidthManager.enabled", value=True),
    given("setting-type", API, "event-ttl", value="1d"),
    given("setting-type", MANAGER, "terminated-pod-gc-threshold", value="many"),
    given("setting-type", KUBELET, "maxPods", value="200"),
    given("setting-type", KUBELET, "maxPods", value=True),
    given("setting-type", KUBELET, "maxPods", value=None),
    given("setting-type", KUBELET, "imageMaximumGCAge", value="7d"),
    given("setting-type", KUBELET, "evictionHard", value="memory.available<5%"),
    given("setting-type", KUBELET, "evictionHard", "memory.available", value=500),
    given("setting-type", KUBELET, "allowedUnsafeSysctls", value="net.*"),
    given("setting-type", CILIUM, "debug", "enabled", value="yes"),
    given("setting-type", CILIUM, "bandwidthManager", value=True),
    given("setting-type", CILIUM, "identityManagementMode", value="nobody"),
    given("setting-owned", API, "bind-address", value="127.0.0.1"),
    # the firewall would leave node ports of another range open
    given("setting-owned", API, "service-node-port-range", value="20000-22767"),
    given("setting-owned", CILIUM, "nodePort", "range", value="20000,22767"),
    given("setting-owned", MANAGER, "secure-port", value="0"),
    given("setting-owned", SCHEDULER, "secure-port", value="1"),
    given("setting-owned", KUBELET, "port", value=1),
    given("setting-owned", KUBELET, "registerNode", value=False),
    given("setting-owned", KUBELET, "containerRuntimeEndpoint", value="unix:///x"),
    given("setting-owned", CILIUM, "operator", "enabled", value=False),
    given("admission-plugins", API, "enable-admission-plugins", value="PodNodeSelector"),
    given("admission-plugins", API, "enable-admission-plugins", value="NodeRestriction, Other"),
    given("admission-plugins", API, "disable-admission-plugins", value="NodeRestriction"),
    *(
        given(
            "admission-configuration",
            API,
            "enable-admission-plugins",
            value=f"{one},NodeRestriction",
        )
        for one in ("EventRateLimit", "ImagePolicyWebhook")
    ),
    given("bind-address", MANAGER, "bind-address", value="192.168.10.11"),
    given("bind-address", SCHEDULER, "bind-address", value="odd"),
    given("flag-file", API, "oidc-ca-file", value="/home/ann/ca.crt"),
    given("flag-file", SCHEDULER, "config", value="/etc/kubernetes/pki/scheduler.yaml"),
    given("amount-of-nothing", KUBELET, "evictionHard", "memory.availible", value="5%"),
    given("amount-of-nothing", KUBELET, "evictionSoftGracePeriod", "memory", value="1m"),
    given("amount-of-nothing", KUBELET, "systemReserved", "disk", value="1Gi"),
    given("amount", KUBELET, "evictionHard", "memory.available", value="500Mb"),
    given("amount", KUBELET, "evictionSoft", "nodefs.available", value="5 %"),
    given("amount", KUBELET, "kubeReserved", "memory", value="5%"),
    given("amount", KUBELET, "containerLogMaxSize", value="50MB"),
    given("amount", KUBELET, "evictionHard", "memory.available", value="150%"),
    given("amount", KUBELET, "evictionHard", "memory.available", value="0"),
    given("soft-eviction", KUBELET, "evictionSoft", "memory.available", value="1Gi"),
    given("soft-eviction", KUBELET, "evictionSoftGracePeriod", "memory.available", value="90"),
    given("image-limits", KUBELET, "imageGCHighThresholdPercent", value=80),
    given("image-limits", KUBELET, "imageGCLowThresholdPercent", value=90),
    given("kubelet-choice", KUBELET, "cpuManagerPolicy", value="Static"),
    given("kubelet-choice", KUBELET, "topologyManagerPolicy", value="single-numa"),
    given("static-policy", KUBELET, "cpuManagerPolicy", value="static"),
    given("static-policy", KUBELET, "memoryManagerPolicy", value="Static"),
]
