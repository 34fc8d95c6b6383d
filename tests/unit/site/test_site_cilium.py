"""Cilium's values: those that other programs need are served, impossible ones are refused."""

import pytest
from rich.console import Console

from deploys.cilium.documents.cilium import values_tree
from deploys.cilium.documents.cilium_config import config
from homelab.site import check
from homelab_tools.check import overview
from tests.unit.site.example_site import changed

ON = {"enabled": True}
BBR = ON | {"bbr": True}


def with_values(values, **others):
    given = {"cilium_values": values, "kube_proxy": False, **others}
    return changed({f"kubernetes.{name}": value for name, value in given.items()})


def test_the_values_for_tailscale_and_multus_reach_the_chart_and_drift(capsys):
    site = with_values({"socketLB": {"hostNamespaceOnly": True}, "cni": {"exclusive": False}})
    assert check(site, "rack.py") == []
    assert values_tree(site)["socketLB"] == {"enabled": True, "hostNamespaceOnly": True}
    differences = config(site).items() - config(with_values({})).items()
    assert differences == {("bpf-lb-sock-hostns-only", "true"), ("cni-exclusive", "false")}
    Console(width=200).print(overview(site))
    assert "only from the machines " in capsys.readouterr().out


@pytest.mark.parametrize(
    ("values", "others", "cause"),
    [
        ({"autoDirectNodeRoutes": True}, {}, "native routing"),
        ({"installNoConntrackIptablesRules": True}, {}, "native routing"),
        ({"directRoutingSkipUnreachable": True}, {}, "native routing"),
        ({"extraConfig": {"auto-direct-node-routes": "true"}}, {}, "native routing"),
        ({"extraArgs": ["--auto-direct-node-routes"]}, {}, "native routing"),
        ({"extraArgs": ["--bpf-lb-mode=dsr"]}, {}, "Geneve"),
        ({"loadBalancer": {"algorithm": "maglev", "mode": "dsr"}}, {}, "Geneve"),
        ({"loadBalancer": {"mode": "hybrid", "dsrDispatch": "geneve"}}, {}, "Geneve"),
        ({"bpf": {"lbModeAnnotation": True}}, {}, "Geneve"),
        ({"eni": ON}, {}, "cloud"),
        ({"underlayProtocol": "ipv6"}, {}, "IPv6"),
        ({"enableIPv4Masquerade": False}, {}, "BPF masquerading"),
        ({"egressMasqueradeInterfaces": "eth+"}, {}, "BPF masquerading"),
        ({"ipMasqAgent": ON}, {"kube_proxy": True}, "BPF masquerading"),
        ({"gatewayAPI": ON}, {"envoy": False}, "proxy"),
        ({"hostFirewall": ON, "encryption": ON}, {}, "IPsec"),
        ({"bpf": {"datapathMode": "netkit"}}, {"kube_proxy": True}, "BPF host routing"),
        ({"bandwidthManager": BBR}, {"kube_proxy": True}, "BPF host routing"),
        ({"bandwidthManager": BBR, "bpf": {"hostLegacyRouting": True}}, {}, "BPF host routing"),
        ({"bpf": {"datapathMode": "netkit-l2", "hostLegacyRouting": True}}, {}, "BPF host routing"),
        ({"bpf": {"datapathMode": "netkit", "tproxy": True}}, {}, "tproxy"),
        ({"bpf": {"datapathMode": "netkit"}, "cni": {"chainingMode": "portmap"}}, {}, "chaining"),
        ({"extraArgs": ["--debug", "--bpf-lb-mode", "dsr"]}, {}, "Geneve"),
        ({"extraArgs": ["--routing-mode=native"]}, {}, "another routing"),
        ({"extraArgs": ["--kube-proxy-replacement=false"]}, {}, "kube_proxy"),
        ({"extraArgs": ["--kube-proxy-replacement"]}, {"kube_proxy": True}, "kube_proxy"),
        ({"egressGateway": ON, "ciliumEndpointSlice": ON}, {}, "ciliumEndpointSlice"),
        ({"authentication": {"mutual": {"spire": ON}}}, {}, "authentication"),
        ({"encryption": ON | {"type": "WireGuard"}}, {}, "unknown"),
        ({"loadBalancer": {"algorithm": "Maglev"}}, {}, "unknown"),
        ({"maglev": {"tableSize": 65536}}, {}, "unknown"),
        ({"cluster": {"id": 1}}, {}, "needs a name"),
        ({"cluster": {"id": 1, "name": "My_Home"}}, {}, "no name"),
    ],
)
def test_a_value_that_cannot_be_served_is_one_error(values, others, cause):
    (fault,) = check(with_values(values, **others), "rack.py")
    assert fault.field.startswith(f"kubernetes.cilium_values[{next(iter(values))!r}]")
    assert cause in fault.problem


@pytest.mark.parametrize(
    "values",
    [
        {"autoDirectNodeRoutes": False, "ipv4NativeRoutingCIDR": "10.244.0.0/16"},
        {"loadBalancer": {"mode": "snat"}, "extraArgs": ["--auto-direct-node-routes=false"]},
        {"egressGateway": ON, "gatewayAPI": ON, "egressMasqueradeInterfaces": ""},
        {"hostFirewall": ON, "encryption": ON | {"type": "wireguard"}},
        {"cluster": {"id": 1, "name": "home"}, "maglev": {"tableSize": 65521}},
        {"authentication": ON | {"mutual": {"spire": ON}}, "extraArgs": ["--routing-mode=tunnel"]},
        {"bpf": {"datapathMode": "netkit"}, "bandwidthManager": BBR},
        {"bpf": {"datapathMode": "auto", "tproxy": True, "hostLegacyRouting": True}},
        {"bandwidthManager": {"bbr": True}, "bpf": {"hostLegacyRouting": True}},
        {
            "bandwidthManager": BBR | {"bbrHostNamespaceOnly": True},
            "bpf": {"hostLegacyRouting": True},
        },
    ],
)
def test_their_harmless_neighbours_are_accepted(values):
    assert check(with_values(values), "rack.py") == []


def test_single_services_may_use_dsr_with_ipip():
    values = {"bpf": {"lbModeAnnotation": True}, "loadBalancer": {"dsrDispatch": "ipip"}}
    assert not check(with_values(values), "rack.py")


def test_what_needs_bpf_masquerading_waits_for_the_end_of_a_migration():
    site = with_values({"ipMasqAgent": ON})
    assert not check(site, "rack.py")
    site = site.replace(network=site.network.replace(old_pod_cidr="10.200.0.0/16"))
    assert [fault.fix for fault in check(site, "rack.py")] == ["add it after the migration"]


def test_drift_and_check_expect_what_the_chart_forces_for_the_gateway_api(capsys):
    site = with_values({"gatewayAPI": ON})
    assert config(site)["bpf-lb-sock-hostns-only"] == "true"
    Console(width=200).print(overview(site))
    assert "only from the machines " in capsys.readouterr().out
