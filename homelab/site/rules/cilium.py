"""Values with which Cilium does not start in this site. The preflight checks the kernel's part.

Sources, in https://github.com/cilium/cilium: daemon/cmd/daemon_main.go, daemon/cmd/daemon.go,
pkg/kpr/initializer/kube_proxy_replacement.go, pkg/egressgateway/manager.go, and the chart's
templates/validate.yaml.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from homelab.site import derived
from homelab.site.fault import Fault
from homelab.site.model import Site
from homelab.site.rules.rule import rule, suggest_name
from homelab.site.upstream import is_complete

FIELD = "kubernetes.cilium_values"
ON, OFF, ANY = "true|t|1", "false|f|0", ".+"
OUT = "leave it out"
# The chart's value, the agent's option ("" if there is none), and a pattern of the refused values.
Option = tuple[str, str, str]

NATIVE: tuple[Option, ...] = (
    ("autoDirectNodeRoutes", "auto-direct-node-routes", ON),
    ("directRoutingSkipUnreachable", "direct-routing-skip-unreachable", ON),
    ("installNoConntrackIptablesRules", "install-no-conntrack-iptables-rules", ON),
    ("", "local-router-ipv4", ANY),
    ("", "local-router-ipv6", ANY),
)
DSR: tuple[Option, ...] = (
    ("loadBalancer.mode", "bpf-lb-mode", "dsr|hybrid"),
    ("bpf.lbModeAnnotation", "bpf-lb-mode-annotation", ON),
)
CLOUDS = tuple((f"{name}.enabled", "", ON) for name in ("eni", "gke", "azure", "alibabacloud"))
IPV6: tuple[Option, ...] = (
    ("underlayProtocol", "underlay-protocol", "ipv6"),
    ("k8s.requireIPv6PodCIDR", "k8s-require-ipv6-pod-cidr", ON),
    ("nat46x64Gateway.enabled", "enable-nat46x64-gateway", ON),
    ("", "enable-srv6", ON),
)
WITH_BPF_MASQUERADE: tuple[Option, ...] = (
    ("egressGateway.enabled", "enable-egress-gateway", ON),
    ("ipMasqAgent.enabled", "enable-ip-masq-agent", ON),
    ("", "enable-remote-node-masquerade", ON),
)
WITHOUT_BPF_MASQUERADE: tuple[Option, ...] = (
    ("egressMasqueradeInterfaces", "egress-masquerade-interfaces", ANY),
    ("enableMasqueradeRouteSource", "enable-masquerade-to-route-source", ON),
    ("enableIPv4Masquerade", "enable-ipv4-masquerade", OFF),
)
ENVOY = tuple((f"{name}.enabled", "", ON) for name in ("ingressController", "gatewayAPI"))
WITHOUT_IPSEC: tuple[Option, ...] = (
    ("hostFirewall.enabled", "enable-host-firewall", ON),
    ("encryption.strictMode.ingress.enabled", "enable-encryption-strict-mode-ingress", ON),
)
NETKIT: tuple[Option, ...] = (("bpf.datapathMode", "datapath-mode", "netkit|netkit-l2"),)
BBR: tuple[Option, ...] = (("bandwidthManager.bbr", "enable-bbr", ON),)
NOT_VXLAN: tuple[Option, ...] = (("", "routing-mode", "native"), ("", "tunnel-protocol", "geneve"))
# The chart ignores another type of encryption, and the agent refuses other values of the rest.
CHOICES = {
    "encryption.type": "ipsec wireguard ztunnel",
    "loadBalancer.algorithm": "random maglev",
    "bpf.datapathMode": "auto veth netkit netkit-l2",
    "maglev.tableSize": "251 509 1021 2039 4093 8191 16381 32749 65521 131071",
}
CLUSTER_NAME = re.compile("([a-z0-9][-a-z0-9]{0,30})?[a-z0-9]")


@rule
def cilium_routing(site: Site) -> Iterator[Fault]:
    """Cilium's values go with the toolkit's routing: a VXLAN tunnel over IPv4."""
    tunnel = "but the toolkit's routing is a VXLAN tunnel"
    yield from _refuse(site, NATIVE, f"needs native routing, {tunnel}", OUT)
    yield from _refuse(site, CLOUDS, f"needs that cloud's network, {tunnel}", OUT)
    yield from _refuse(site, IPV6, "needs IPv6, but the toolkit supports only IPv4", OUT)
    yield from _refuse_flags(site, NOT_VXLAN, f"sets another routing, {tunnel}", OUT)
    if not site.kubernetes.kube_proxy:  # else the agent ignores them
        # single Services may use IPIP: https://github.com/cilium/cilium/pull/45600
        dsr = DSR[:1] if value_at(site, "loadBalancer.dsrDispatch") == "ipip" else DSR
        yield from _refuse(site, dsr, f"needs native routing or Geneve, {tunnel}", OUT)


@rule
def cilium_needs(site: Site) -> Iterator[Fault]:
    """Cilium's values go with the site's masquerading, proxy and encryption."""
    bpf = "BPF masquerading, which Cilium uses in place of kube-proxy"
    if site.kubernetes.kube_proxy:
        fix = f"write kube_proxy=False, or {OUT}"
        yield from _refuse(site, WITH_BPF_MASQUERADE, f"needs {bpf}", fix)
    else:
        yield from _refuse(site, WITHOUT_BPF_MASQUERADE, f"does not go with {bpf}", OUT)
        if site.network.old_pod_cidr:
            problem = "needs BPF masquerading, which is off while there are two pod networks"
            yield from _refuse(site, WITH_BPF_MASQUERADE, problem, "add it after the migration")
    if not site.kubernetes.envoy:
        yield from _refuse(site, ENVOY, "needs Cilium's proxy", f"write envoy=True, or {OUT}")
    is_ipsec = value_at(site, "encryption.type") in (None, "ipsec")
    if value_at(site, "encryption.enabled") is True and is_ipsec:
        fix = f'write "type": "wireguard" in "encryption", or {OUT}'
        yield from _refuse(site, WITHOUT_IPSEC, "does not go with IPsec", fix)
    yield from _host_routing(site)
    other = (("", "kube-proxy-replacement", ON if site.kubernetes.kube_proxy else OFF),)
    yield from _refuse_flags(site, other, "contradicts kubernetes.kube_proxy", OUT)
    if value_at(site, "ciliumEndpointSlice.enabled") is True and not site.kubernetes.kube_proxy:
        problem = "does not go with ciliumEndpointSlice"
        yield from _refuse(site, WITH_BPF_MASQUERADE[:1], problem, "leave one out")
    if value_at(site, "authentication.enabled") is not True and is_complete(site, "cilium"):
        spire = (("authentication.mutual.spire.enabled", "", ON),)
        yield from _refuse(site, spire, "needs authentication", 'add "enabled": True to that')


@rule
def cilium_choice(site: Site) -> Iterator[Fault]:
    """A value of Cilium is one that it knows, and a cluster with an id has a valid name."""
    for path, listed in CHOICES.items() if is_complete(site, "cilium") else ():
        value, choices = value_at(site, path), listed.split()
        if value and isinstance(value, str | int) and str(value) not in choices:
            fix = f"write one of {', '.join(choices)}"
            fix = suggest_name(value.lower(), choices, fix) if isinstance(value, str) else fix
            yield Fault(_field(path), value, "is unknown to Cilium", fix)
    name, number = value_at(site, "cluster.name"), value_at(site, "cluster.id")
    if isinstance(name, str) and not CLUSTER_NAME.fullmatch(name):
        fix = "use up to 32 lowercase letters, digits and inner dashes"
        yield Fault(_field("cluster.name"), name, "is no name for Cilium", fix)
    elif number and name in (None, "default"):
        yield Fault(_field("cluster.id"), number, "needs a name", 'add a "name" beside it')


def _host_routing(site: Site) -> Iterator[Fault]:
    """netkit and BBR need BPF host routing: cilium #44713, #46032, #44048, and bandwidth.go."""
    options = NETKIT
    has_manager = value_at(site, "bandwidthManager.enabled") is True
    if has_manager and not value_at(site, "bandwidthManager.bbrHostNamespaceOnly"):
        options += BBR
    needs = "needs BPF host routing, which is off"
    is_chained = value_at(site, "cni.chainingMode") not in (None, "", "none")
    if site.kubernetes.kube_proxy:
        fix = f"write kube_proxy=False, or {OUT}"
        yield from _refuse(site, options, f"{needs} with kube-proxy", fix)
    elif site.network.old_pod_cidr:
        problem = f"{needs} while there are two pod networks"
        yield from _refuse(site, options, problem, "add it after the migration")
    elif value_at(site, "bpf.hostLegacyRouting") is True:
        yield from _refuse(site, options, f"{needs} with hostLegacyRouting", "leave one out")
    elif value_at(site, "bpf.hostLegacyRouting") is None and is_chained:
        yield from _refuse(site, options, f"{needs} with chainingMode", "leave one out")
    elif value_at(site, "bpf.tproxy") is True:
        yield from _refuse(site, NETKIT, "does not go with tproxy", "leave one out")


def value_at(site: Site, path: str) -> Any:
    """The site's own value for a path of the chart, ``"cni.exclusive"``; None if it has none."""
    found: Any = derived.own_cilium_values(site) if site.kubernetes.cni == "cilium" else None
    for key in path.split("."):
        found = found.get(key) if isinstance(found, Mapping) else None
    return found


def _refuse(site: Site, options: tuple[Option, ...], problem: str, fix: str) -> Iterator[Fault]:
    """A fault for each place that sets one of the options: its value, extraConfig or extraArgs."""
    for path, option, pattern in options:
        for place in (path, f"extraConfig.{option}"):
            value = value_at(site, place)
            if value is not None and re.fullmatch(pattern, str(value).lower()):
                yield Fault(_field(place), value, problem, fix)
    yield from _refuse_flags(site, options, problem, fix)


def _refuse_flags(
    site: Site, options: tuple[Option, ...], problem: str, fix: str
) -> Iterator[Fault]:
    """Only in extraArgs: ``--name=value``, ``--name`` and ``value``, or a lone ``--name``."""
    given = value_at(site, "extraArgs")
    flags = [str(flag).lower() for flag in given] if isinstance(given, list | tuple) else []
    for number, flag in enumerate(flags):
        name, equals, value = flag.partition("=")
        if not equals:
            after = flags[number + 1 : number + 2]
            value = after[0] if after and not after[0].startswith("-") else "true"
        for _, option, pattern in options:
            if option and name == f"--{option}" and re.fullmatch(pattern, value):
                yield Fault(f"{FIELD}['extraArgs'][{number}]", given[number], problem, fix)


def _field(path: str) -> str:
    return FIELD + "".join(f"[{key!r}]" for key in path.split("."))
