"""Upstream's manifests with the site's settings.

https://docs.tigera.io/calico/latest/reference/configure-calico-node
https://docs.tigera.io/calico/latest/reference/felix/configuration
"""

from __future__ import annotations

import base64
import json
import zlib
from typing import Any

import yaml

from facts.kubernetes import object_diff
from homelab.artefacts import calico
from homelab.site import derived
from homelab.site.model import Site

LABEL = "homelab/pod-network"  # by which the objects are deleted, without the manifests
AGENT = "daemonset/calico-node"
WORKLOADS = {AGENT: calico.NODE, "deployment/calico-kube-controllers": calico.CONTROLLERS}
RECORD = "homelab-calico"  # a ConfigMap
VXLAN_BYTES = 50


def manifests(site: Site, upstream: str) -> str:
    """One List for kubectl."""
    loader = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
    items = [_api(site), *filter(None, yaml.load_all(upstream, loader))]
    named = {f"{item['kind'].lower()}/{item['metadata']['name']}": item for item in items}
    named["configmap/calico-config"]["data"]["veth_mtu"] = str(site.network.mtu - VXLAN_BYTES)
    _adapt_agent(site, named[AGENT]["spec"]["template"])
    for item in items:
        item["metadata"].setdefault("labels", {})[LABEL] = "calico"
    return json.dumps({"apiVersion": "v1", "kind": "List", "items": items})


def with_record(text: str) -> str:
    """The List with a copy of itself, for drift, which has no manifests. The copy comes last."""
    # gzip's format. The module gzip writes other bytes with each Python, which would be a change.
    packed = base64.b64encode(zlib.compress(text.encode(), 9, wbits=31)).decode()
    found = json.loads(text)
    found["items"].append(
        {
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": {"name": RECORD, "namespace": "kube-system", "labels": {LABEL: "calico"}},
            "binaryData": {object_diff.RECORD: packed},
        }
    )
    return json.dumps(found)


def _api(site: Site) -> dict[str, Any]:
    """The VIP, because the API's Service leads to a dead control plane for some time."""
    return {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": "kubernetes-services-endpoint", "namespace": "kube-system"},
        "data": {
            "KUBERNETES_SERVICE_HOST": site.api.vip,
            "KUBERNETES_SERVICE_PORT": str(derived.balanced_port(site)),
        },
    }


def _adapt_agent(site: Site, template: dict[str, Any]) -> None:
    # The pods read their ConfigMap only when they start.
    template["metadata"]["annotations"] = {"homelab/mtu": str(site.network.mtu)}
    pod = template["spec"]
    # The others are for eBPF, and for clusters that had another IPAM.
    (install,) = (one for one in pod["initContainers"] if one["name"] == "install-cni")
    pod["initContainers"] = [install]
    # The deploy installs these, and drift checks them.
    _set(install, SKIP_CNI_BINARIES="flannel,host-local,loopback,portmap,tuning")
    (node,) = pod["containers"]
    del node["lifecycle"]  # it marks the node NetworkUnavailable, also when Cilium has taken over
    _set(
        node,
        CALICO_IPV4POOL_CIDR=site.network.pod_cidr,
        IP_AUTODETECTION_METHOD="kubernetes-internal-ip",  # the default may find the VIP
        FELIX_IPTABLESBACKEND="NFT",  # as kube-proxy
        FELIX_NFTABLESMODE="Disabled",
        FELIX_XDPENABLED="false",
        # With their node's address, pods would pass the firewall of other nodes.
        FELIX_NATOUTGOINGEXCLUSIONS="IPPoolsAndHostIPs",
        FELIX_USAGEREPORTINGENABLED="false",
    )


def _set(container: dict[str, Any], **variables: str) -> None:
    kept = [one for one in container["env"] if one["name"] not in variables]
    container["env"] = kept + [{"name": name, "value": text} for name, text in variables.items()]
