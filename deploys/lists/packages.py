"""The Debian packages that a machine needs for its roles."""

from __future__ import annotations

from homelab.site import derived
from homelab.site.model import Machine, Site

EVERYWHERE = (
    "ca-certificates",
    "curl",
    "ethtool",
    "iproute2",
    "nftables",
    "openssl",
    "procps",
    "python3-minimal",
)
TIME = ("systemd-timesyncd",)
NODE = ("conntrack", "ebtables", "iptables", "kmod", "socat", "util-linux")
CONTROL_PLANE = ("fio",)
BALANCER = ("haproxy", "iputils-ping", "keepalived")


def needed_packages(site: Site, machine: Machine, container: bool) -> tuple[str, ...]:
    """Names of the packages, sorted. A container has no clock of its own to sync."""
    names = {*EVERYWHERE, *(() if container else TIME)}
    if machine in derived.balancers(site):
        names |= {*BALANCER}
    if machine in derived.nodes(site):
        names |= {*NODE}
        if site.kubernetes.runtime == "cri-o" and site.artefacts.source == "bundle":
            names |= {"skopeo"}  # copies a bundle's images into CRI-O's store
    if machine in derived.control_planes(site):
        names |= {*CONTROL_PLANE}
    if site.backup is not None:
        backs_up = derived.nodes if site.backup.volumes else derived.control_planes
        if machine in backs_up(site):
            names |= {"openssh-client", "python3", "restic"}  # python3-minimal has no json
    if site.updates is not None or (derived.has_ceph(site) and derived.is_node(machine)):
        names |= {"python3"}
    if site.switch is not None:  # LLDP shows the cabling: homelab/switch/cabling.py
        names |= {"lldpd"}
    if site.reader is not None:  # the reader's account: deploys/access/documents.py
        names |= {"sudo"}
    return tuple(sorted(names))
