"""The firewall: an nftables table of our own, generated from the port table.

The table is ``inet homelab``; tables of kube-proxy, Cilium and Docker are never changed. A reload
replaces the table in one transaction. A new ruleset is on trial (``ARM``) until a new SSH
connection confirms it (``CONFIRM``). Without that the machine rolls it back, also after a reboot.

All sets have IPv4 addresses. So over IPv6, only mDNS and the ports for "world" are open.

The firewall fails closed: if the confirmed rules can't be loaded, ``CLOSED`` accepts only SSH and
the site's own machines. Rules that somebody flushed are loaded again within ``WATCH_S``.
"""

from __future__ import annotations

from collections.abc import Mapping

from homelab.documents.document import Document, Layer, Rewrite
from homelab.documents.text import enable_unit, header, program, unit
from homelab.documents.traits import Traits
from homelab.site import derived
from homelab.site.model import Machine, Site
from homelab.site.ports import (
    MDNS,
    MESH_NODE_PORT,
    NODE_PORTS,
    Port,
    Source,
    addresses,
    forwarded_ports,
    ports,
    site_port,
)

RULES = "/etc/nftables.d/homelab.nft"
CLOSED = "/etc/nftables.d/homelab-closed.nft"
SCRIPT = "/usr/local/lib/homelab/firewall"
PROVEN = "/var/lib/homelab/firewall.proven"  # as in firewall.sh
ARM = f"{SCRIPT} try"
CONFIRM = f"{SCRIPT} confirm"
TRIAL_S = 30
WATCH_S = 5
WATCH = "homelab-firewall-watch.service"

# kube-proxy's default masqueradeBit, 14. It marks each connection from outside to a Service with
# externalTrafficPolicy Cluster: pkg/proxy/iptables/proxier.go, "external traffic handling".
MASQUERADE_MARK = "0x4000"
EXTERNAL_LABEL = 100  # any of conntrack's 128 labels; the pod networks use the marks

PEERS: tuple[Source, ...] = ("peers", "peer_pods")
MATCH = {
    "tcp": "tcp dport {number}",
    "udp": "udp dport {number}",
    "vrrp": "ip protocol vrrp",  # IP protocols without ports
    "esp": "ip protocol esp",
}
ICMP = "echo-request, destination-unreachable, time-exceeded, parameter-problem"
ICMPV6 = (
    "echo-request, destination-unreachable, packet-too-big, time-exceeded, parameter-problem, "
    "nd-router-advert, nd-neighbor-solicit, nd-neighbor-advert"
)
# A snooping switch stops sending a multicast group to a machine that does not answer its queries
# (RFC 4541). IPv6 finds its neighbours by such groups. No router forwards these packets.
QUERIES = (
    "\t\tip daddr 224.0.0.0/4 igmp type membership-query accept\n"
    "\t\tip6 saddr fe80::/10 icmpv6 type mld-listener-query accept\n"
)


def firewall(site: Site, machine: Machine, traits: Traits) -> Layer:
    """The firewall's layer. It starts a trial; the deploy runs ``CONFIRM`` by a new connection."""
    return Layer(
        name="firewall",
        documents=(
            Document(RULES, ruleset(site, machine), mode=0o600),
            Document(CLOSED, closed_ruleset(site, machine), mode=0o600),
            Document(
                SCRIPT,
                program(
                    site,
                    "firewall",
                    "deploys/firewall/programs/firewall.sh",
                    rules=RULES,
                    closed=CLOSED,
                    seconds=TRIAL_S,
                    watch=WATCH_S,
                ),
                mode=0o755,
            ),
            Document("/etc/systemd/system/homelab-firewall.service", unit(site, "firewall", UNIT)),
            Document(f"/etc/systemd/system/{WATCH}", unit(site, "firewall", WATCH_UNIT)),
        ),
        check=f"nft -c -f $STAGE{RULES} && nft -c -f $STAGE{CLOSED}",
        activate=f"set -e\n{enable_unit('homelab-firewall.service')}"
        f"systemctl start homelab-firewall.service\n{ARM}\n"
        f"{enable_unit(WATCH)}systemctl restart {WATCH}",
        units=("homelab-firewall.service", WATCH),
        live=f"nft list table inet homelab >/dev/null 2>&1 && {SCRIPT} proven",
        rewrite=Rewrite(
            passive=(SCRIPT,),  # the watcher starts it anew for each load
            then=f"install -m 600 {RULES} {PROVEN}.new\nsync {PROVEN}.new\n"
            f"mv {PROVEN}.new {PROVEN}",
        ),
    )


def ruleset(site: Site, machine: Machine) -> str:
    """The nftables table, from the port table."""
    table = [port for port in ports(site, machine) if port.protocol in MATCH]
    used = dict.fromkeys(name for port in table for name in sorted(port.sources))
    used |= dict.fromkeys(("nodes", "pods", *PEERS))
    known: dict[Source, tuple[str, ...]] = {
        name: addresses(site, name) for name in used if name not in ("world", "local")
    }
    allowed = "".join(
        _rule(port, source)
        for port in table
        for source in _widest(port)
        if source == "world" or known.get(source)
    )
    node_ports = f"""
	chain node_ports {{
		# Before kube-proxy translates node ports (dstnat, -100): a filter on input is too late.
		type filter hook prerouting priority mangle; policy accept;
		ct state established,related accept
{_node_port_rules(table)}	}}
"""
    accepted = f"{_proxy_rule(site)}{_dhcp_rule(machine)}{_mdns_rules(site, machine)}{allowed}"
    chains = node_ports + _beside_calico(site) + _external_chain(site, machine)
    published = _external_rules(site) + _host_port_rules(site, machine, table)
    return _table(site, machine, known, accepted, chains, published)


def _external_chain(site: Site, machine: Machine) -> str:
    """Labels the connections to ``network.external_ranges`` that can't be meant for a hostPort.

    hostPorts exist on all addresses of a machine. MetalLB adds none to it, but kube-vip does. After
    the translation, nothing tells whether the first destination was such an address.
    """
    if not (site.network.external_ranges and derived.is_node(machine)):
        return ""
    return f"""
{_set("external", site.network.external_ranges)}
	chain external_addresses {{
		type filter hook prerouting priority mangle; policy accept;
		ct state new ip daddr @external fib daddr type != local ct label set {EXTERNAL_LABEL}
	}}
"""


def _external_rules(site: Site) -> str:
    """Forwards what kube-proxy has translated from an address of ``network.external_ranges``. On
    an address of the machine, only kube-proxy's mark tells a Service from a hostPort."""
    if not site.network.external_ranges:
        return ""
    return "".join(
        f"\t\tct status dnat ct original ip daddr @external {proof} accept\n"
        for proof in (f"ct label {EXTERNAL_LABEL}", f"meta mark and {MASQUERADE_MARK} != 0")
    )


def _host_port_rules(site: Site, machine: Machine, table: list[Port]) -> str:
    """Forwards the ports that the site opens to a pod with such a hostPort, whose packets miss the
    input chain. The rules name the machine's addresses, so that ClusterIPs stay closed.

    Without kube-proxy, Cilium handles hostPorts itself (deploys/cilium/documents/cilium.py).
    """
    if not site.kubernetes.kube_proxy:
        return ""
    vip = [site.api.vip] if machine in derived.balancers(site) else []
    own = ", ".join((machine.address, *vip, *site.network.external_ranges))
    return "".join(
        f"\t\t{_from(source)}ct status dnat ct original ip daddr {{ {own} }} "
        f"meta l4proto {port.protocol} ct original proto-dst {port.number} accept\n"
        for port in table
        if port in map(site_port, site.network.ports)
        for source in _widest(port)
        if source not in ("nodes", "pods")  # these reach all pods
    )


def _beside_calico(site: Site) -> str:
    """Cilium's pods keep their addresses towards Calico's, whose policies select them by these.

    Without conntrack there is no NAT. An exception from NAT would not do: the answers come through
    Cilium's tunnel and miss conntrack, and kube-proxy drops what conntrack then finds invalid.
    """
    if derived.old_cni(site) != "calico":
        return ""
    return f"""
	chain beside_calico {{
		type filter hook prerouting priority raw; policy accept;
		iifname "lxc*" ip daddr {site.network.old_pod_cidr} notrack
	}}
"""


def closed_ruleset(site: Site, machine: Machine) -> str:
    """The table for a machine whose rules are damaged: it accepts SSH and the site's machines."""
    names: tuple[Source, ...] = ("admin", "nodes", "pods", "subnet", *PEERS)
    known = {name: addresses(site, name) for name in names}
    ssh = "".join(
        f"\t\tip saddr @{name} tcp dport {machine.ssh_port} accept\n"
        for name in ("admin", "subnet")
        if known[name]
    )
    # firewall.sh finds these rules in the kernel by the comment
    accepted = f'\t\tip saddr @nodes accept comment "CLOSED"\n{_dhcp_rule(machine)}{ssh}'
    return _table(site, machine, known, accepted)


def _table(
    site: Site,
    machine: Machine,
    known: Mapping[Source, tuple[str, ...]],
    accepted: str,
    chains: str = "",
    published: str = "",
) -> str:
    """The text of a table, which replaces the old one in one transaction.

    ``known`` are the address sets; ``accepted`` are rules of the input chain, and ``published``
    those of a node's forward chain.
    """
    sets = "".join(_set(name, members) for name, members in known.items() if members)
    return (
        header(site, "firewall")
        + f"""
table inet homelab
delete table inet homelab
table inet homelab {{
{sets}{chains}
	chain input {{
		type filter hook input priority filter; policy drop;
{_own_refusals_rule(site, machine)}		ct state established,related accept
		iif lo accept
		icmp type {{ {ICMP} }} accept
		icmpv6 type {{ {ICMPV6} }} accept
{QUERIES}{accepted}		counter comment "dropped"
	}}
{_forward_chain(site, machine, published)}}}
"""
    )


def _set(name: str, members: tuple[str, ...]) -> str:
    elements = ", ".join(members)
    return (
        f"\tset {name} {{\n\t\ttype ipv4_addr\n\t\tflags interval\n\t\tauto-merge\n"
        f"\t\telements = {{ {elements} }}\n\t}}\n"
    )


def _widest(port: Port) -> list[Source]:
    """The sources that need a rule: only "world" if it is among them; "local" never needs one."""
    if "world" in port.sources:
        return ["world"]
    return [source for source in sorted(port.sources) if source != "local"]


def _from(source: Source) -> str:
    return "" if source == "world" else f"ip saddr @{source} "


def _rule(port: Port, source: Source) -> str:
    to_port = MATCH[port.protocol].format(number=port.number)
    return f'\t\t{_from(source)}{to_port} accept comment "{port.service}"\n'


def _own_refusals_rule(site: Site, machine: Machine) -> str:
    """Hides from HAProxy that kube-proxy on its own machine refuses a Service without a pod.

    That ICMP error arrives during connect(), so the kernel reports it but goes on connecting, and
    HAProxy 2.6 spins until its time-out: https://github.com/haproxy/haproxy/issues/2491
    """
    numbers: list[int] = []
    if site.ingress is not None and derived.is_dmz_host(site, machine):
        numbers += [site.ingress.http_node_port, site.ingress.https_node_port]
    if derived.has_peers(site) and machine in derived.balancers(site):
        numbers.append(MESH_NODE_PORT)
    if not (numbers and site.kubernetes.kube_proxy and derived.is_node(machine)):
        return ""
    # The port in the packet that the error quotes (RFC 792). With "ct original proto-dst", nft 1.0
    # would list it as an invalid type.
    to_port = f"ct protocol tcp @th,240,16 {{ {', '.join(map(str, numbers))} }}"
    refusal = "icmp type destination-unreachable icmp code port-unreachable"
    return f'\t\tiif lo {refusal} {to_port} drop comment "haproxy"\n'


def _proxy_rule(site: Site) -> str:
    """Accepts packets that Cilium redirects to its own proxy. The proxy's port is in no port table,
    but the packets have the mark MARK_MAGIC_TO_PROXY:
    https://github.com/cilium/cilium/blob/v1.20.5/bpf/lib/common.h"""
    if site.kubernetes.cni != "cilium":
        return ""
    return '\t\tmeta mark and 0xf00 == 0x200 accept comment "cilium proxy"\n'


def _dhcp_rule(machine: Machine) -> str:
    """Accepts DHCP answers: a rebinding client receives broadcasts, which conntrack can't match."""
    if not derived.uses_dhcp(machine):
        return ""
    return '\t\tudp sport 67 udp dport 68 accept comment "dhcp"\n'


def _mdns_rules(site: Site, machine: Machine) -> str:
    """Accepts mDNS from the link, whatever the sender's address is: no router forwards its groups,
    and a forwarded packet has a hop limit below 255 (RFC 6762, section 11). The port table has
    the rule for unicast over IPv4."""
    if not (site.network.mdns and derived.is_node(machine)):
        return ""
    senders = ("ip daddr 224.0.0.251", "ip6 daddr ff02::fb", "ip6 hoplimit 255")
    return "".join(f'\t\t{match} udp dport {MDNS} accept comment "mdns"\n' for match in senders)


def _node_port_rules(table: list[Port]) -> str:
    """Close the node ports to all but their sources; "" if the port table has no node ports."""
    return "".join(
        f"\t\tfib daddr type local {port.protocol} dport {NODE_PORTS} "
        + "".join(f"ip saddr != @{source} " for source in _widest(port))
        + "counter drop\n"
        for port in table
        if port.number == NODE_PORTS
    )


def _forward_chain(site: Site, machine: Machine, published: str) -> str:
    """The chain for forwarded packets. Only nodes and pods, also those of a mesh, can reach pods
    and Services directly; others need a rule in ``published``. A machine without pods routes
    nothing.

    With br_netfilter, the chain also gets the packets between two ports of a bridge, such as those
    of a VM. For these, both interfaces are the bridge.
    """
    bridges = (site.network.bridge, *(vlan.bridge for vlan in site.network.vlans))
    bridged = "".join(f'\t\tiifname "{name}" oifname "{name}" accept\n' for name in bridges if name)
    if not forwarded_ports(machine):
        policy, rule = "drop", bridged
    else:
        policy = "accept"
        inside = ", ".join((*derived.pod_ranges(site), site.network.service_cidr))
        sources = ("nodes", "pods", *(PEERS if site.peers else ()))
        others = "".join(f"ip saddr != @{source} " for source in sources)
        rule = (
            f"\t\tct state established,related accept\n{published}"
            # first, because a packet that is routed to another node's pod also stays on the bridge
            f"\t\t{others}ip daddr {{ {inside} }} counter drop\n"
            f"{bridged}\t\tmeta nfproto ipv6 drop\n"
        )
    return (
        f"\n\tchain forward {{\n\t\ttype filter hook forward priority filter; policy {policy};\n"
        f"{rule}\t}}\n"
    )


# DefaultDependencies=no: the unit runs before any address is up, and is not stopped at shutdown.
UNIT = f"""
[Unit]
Description=Firewall from the port table (table inet homelab)
DefaultDependencies=no
Wants=network-pre.target
Before=network-pre.target
# nftables.service begins with "flush ruleset"
After=local-fs.target systemd-modules-load.service nftables.service

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart={SCRIPT} load
ExecReload={SCRIPT} load

[Install]
WantedBy=multi-user.target
"""

WATCH_UNIT = f"""
[Unit]
Description=Loads the firewall again when its table was flushed
After=homelab-firewall.service

[Service]
ExecStart={SCRIPT} watch
Restart=always
RestartSec={WATCH_S}

[Install]
WantedBy=multi-user.target
"""
