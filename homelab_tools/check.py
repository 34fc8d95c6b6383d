"""``python -m homelab_tools.check INVENTORY…``: validate a site, and show it or all its faults.

Exit codes: 0 valid; 2 faults, which are printed to stderr, one line each.
"""

from __future__ import annotations

import json
import sys
from argparse import Namespace
from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from rich.console import Console, Group, RenderableType
from rich.markup import escape
from rich.table import Table

from deploys.backup import credentials
from deploys.backup.programs import Failure
from deploys.host.documents import ANYCAST
from homelab import own_files, versions
from homelab.artefacts import calico, table
from homelab.artefacts.errors import ArtefactError
from homelab.artefacts.manifest import EMPTY
from homelab.documents.text import dump_yaml, merge_tables
from homelab.hints import hint, page, reword, use_inventory
from homelab.site import Fault, Machine, Site, SiteError, derived, doubts, gitops, vpn, wake_on_lan
from homelab.site.early import print_faults
from homelab.site.fault import without_secrets
from homelab.site.inventory import load_inventory
from homelab.site.lock import has_own_lock, missing_lock, used_versions
from homelab.site.ports import NODE_PORTS, needed_ports, node_ports_on_wire, ports
from homelab.site.rules.backup import weaknesses
from homelab.site.rules.cilium import value_at
from homelab.site.rules.own_settings import PARTS
from homelab.site.rules.ranges import is_in_dhcp_range
from homelab.site.slips import unused_parts
from homelab.site.text_file import read_text
from homelab_tools import exits, options
from homelab_tools.site_tables import tables

MOST_MACHINES = 10  # more would not fit on one screen
HINT = "--all shows every machine, bond, port, forward and version."
NODE_PORT_SOURCES = {"nodes": "the machines", "pods": "pods", "subnet": "the node subnet"}

parser = options.check


def main(arguments: Sequence[str]) -> int:
    return start(parser().parse_args(arguments))


def start(given: Namespace) -> int:
    """Check each inventory; return the exit code."""
    console = Console()
    code = 0
    for file in given.inventory:
        use_inventory(file)
        try:
            site = load_inventory(file)
            if faults := own_files.faults(site, file):
                raise SiteError(faults)
        except SiteError as error:
            if given.json:
                print(_as_json(file, None, error.faults))
            else:
                print_faults(error)
            code = 2 if Path(file).is_file() else exits.refused()
            continue
        if given.json:
            print(_as_json(file, site))
            continue
        summary = shown(site) if given.all else Group(overview(site), "", HINT)
        console.print(summary, highlight=False)
        verdict, command = conclusion(site, file)
        console.print(f"\n{verdict}", highlight=False)
        print(f"  {command}")  # not by the console, which would wrap a long line
    return code


def _as_json(file: str, site: Site | None, faults: Sequence[Fault] = ()) -> str:
    verdict, command = conclusion(site, file) if site else (None, None)
    errors = [{"field": f.field, "rule": f.rule, "message": str(f)} for f in faults]
    machines = [
        {"name": machine.name, "address": machine.address, "roles": machine.roles}
        for machine in (site.machines if site else ())
    ]
    return json.dumps({
        "schema": "homelab-check/1", "inventory": file, "valid": site is not None,
        "errors": errors, "machines": machines, "verdict": verdict, "next": command,
    })  # fmt: skip


def conclusion(site: Site, file: str) -> tuple[str, str]:
    """The verdict, and the command to run next."""
    valid = f"{site.name}: valid."
    if untested := versions.warn_if_untested(site.kubernetes.version, used_versions(site)):
        valid += f" Warning: {untested}."
    addresses = {m.name: m.address for m in site.machines}
    addresses |= {f"{m.name}'s power switch": m.power.address for m in site.machines if m.power}
    if leased := [name for name, address in addresses.items() if is_in_dhcp_range(site, address)]:
        valid += (
            f" Warning: network.dhcp_range has the address of {', '.join(leased)}; reserve it in"
            " the router, or another device may get it."
        )
    if left_off := [m.name for m in site.machines if m.power and not m.power.power_on]:
        valid += (
            f" Warning: fencing leaves {', '.join(left_off)} off until you switch it on, also after"
            " a crash that a reboot would heal, or a cable that is out for 20 s; add power_on=True"
            " to its PowerSwitch."
        )
    if site.platform and site.kubernetes.cni == "bridge":
        valid += (
            ' Warning: kubernetes.cni "bridge" ignores NetworkPolicies, so every pod, also a'
            f" tenant's, reaches all applications and your LAN; see {page('docs/network/cni.md')}."
        )
    if site.network.old_cni == "calico" and not site.network.old_pod_cidr:
        valid += " Warning: network.old_cni has no effect without network.old_pod_cidr."
    if 0 < (count := sum(bool(machine.data_disks) for machine in site.machines)) < 3:
        valid += f" Warning: Ceph's three copies need data_disks on three machines, not on {count}."
    if count and gitops.tool(site) != gitops.ARGO_CD:
        valid += (
            " Warning: without Argo CD, you must install Rook yourself: "
            f"{page('docs/applications/storage.md')}."
        )
    tainted = [m for m in site.machines if any(":No" in taint for taint in m.taints)]
    if names := ", ".join(machine.name for machine in tainted if machine.data_disks):
        valid += (
            f" Warning: Ceph gets no disk of {names} unless its pods tolerate the taints there."
        )
    unused = unused_parts(read_text(file)) if Path(file).is_file() else ()
    doubtful = (*vpn.warnings(site), *wake_on_lan.warnings(site), *doubts.warnings(site))
    for text in (*unused, *doubtful, *weaknesses(site), *map(reword, _of_restic_env(site))):
        valid += f" Warning: {text}."
    if problem := versions.too_old(site.kubernetes.version):
        verdict = f"{valid} This version {problem}: {versions.UPGRADE}. Then:"
        return verdict, hint("check", inventory=file)
    if site.lock.kubernetes and not has_own_lock(site):
        valid += " The first deploy writes the lock file."
    elif problem := missing_lock(site):
        return f"{valid} {problem[0].upper()}{problem[1:]}. Next:", hint("lock", inventory=file)
    elif lacking := _missing_in_lock(site):
        return f"{valid} {lacking}. Look them up:", hint("lock", inventory=file)
    dry_run = hint("plan", inventory=file)
    return f"{valid} See what a deploy would change:", dry_run


def _of_restic_env(site: Site) -> list[str]:
    """What the deploy will say about this file."""
    if site.backup is None:
        return []
    file = credentials.password_file(site)
    try:
        text = credentials.read_file(file)
    except Failure as failure:
        return [f"the deploy will refuse {failure}"]
    found = [f"{file}: {warning}" for warning in credentials.warnings(text, site.backup)]
    try:
        whole = credentials.complete(text, credentials.needed(site.backup), file)
        if site.backup.volumes and text:
            credentials.of_volumes(whole, site.backup)
    except Failure as failure:
        found.append(f"unless a control plane has that line, the deploy will stop: {failure}")
    return found


def _missing_in_lock(site: Site) -> str:
    """What the deploy will miss in the lock file; "" if nothing. A bundle or a mirror may have the
    checksums that the lock file lacks."""
    try:
        needed = table.everything(site, EMPTY)
    except ArtefactError:
        return "Versions missing in the lock file"
    missing = [item for item in needed if item.kind != "image" and item.sha256 is None]
    if not missing or site.artefacts.source != "upstream":
        return ""
    return f"Checksums missing in the lock file: {len(missing)}"


def overview(site: Site, most: int = MOST_MACHINES) -> RenderableType:
    """A summary of the site, with its first machines: ``most`` of them at most."""
    table = Table.grid(padding=(0, 2))
    table.add_column(overflow="fold")
    table.add_column(overflow="fold")
    for name, value in _facts(site):
        table.add_row(name, escape(value))
    count = len(site.machines)
    cut = [f"{most} of {count} machines are shown"] if count > most else []
    return Group(_machines(site, most), *cut, "", table)


def shown(site: Site) -> RenderableType:
    """All that ``--all`` prints of the site."""
    return Group(overview(site, len(site.machines)), "", tables(site))


def _machines(site: Site, most: int) -> RenderableType:
    table = Table(box=None, padding=(0, 2, 0, 0), highlight=False)
    for column in ("machine", "address", "roles", "SSH", "network"):
        table.add_column(column, overflow="fold")
    for machine in site.machines[:most]:
        roles = ", ".join([*machine.roles, *_implied_roles(site, machine)])
        ssh = machine.ssh_user + (f", port {machine.ssh_port}" if machine.ssh_port != 22 else "")
        table.add_row(machine.name, machine.address, roles, ssh, _network(site, machine))
    return table


def _implied_roles(site: Site, machine: Machine) -> Iterator[str]:
    if machine in derived.balancers(site) and "balancer" not in machine.roles:
        yield "balancer"
    if derived.is_dmz_host(site, machine):
        yield "dmz"


def _network(site: Site, machine: Machine) -> str:
    modes = {bond.name: bond.mode for bond in site.network.bonds}
    found = ["foreign"] if machine.network == "foreign" else []
    for bond, count in Counter(nic.bond for nic in machine.nics).items():
        legs = f"{count} port{'s' if count > 1 else ''}"
        found.append(f"{bond} ({modes[bond]}, {legs})" if bond else f"{legs} without a bond")
    return ", ".join(found)


def _facts(site: Site) -> Iterator[tuple[str, str]]:
    """Name and value of each line below the machines."""
    kubernetes, network, api = site.kubernetes, site.network, site.api
    holders = " or ".join(machine.name for machine in derived.balancers(site))
    vlan = f", VLAN {network.vlan}" if network.vlan is not None else ""
    base = f", {site.artefacts.base}" if site.artefacts.base else ""
    yield "Kubernetes", f"{kubernetes.version}, {_version(site, kubernetes.runtime)}"
    yield "pod network", _pod_network(site)
    yield "API", f"{derived.endpoint(site)}, VIP {api.vip}"
    yield "VIP held by", f"{holders}; VRRP id {api.vrrp_id}"
    yield "node subnet", f"{network.subnet}{vlan}, MTU {network.mtu}, gateway {network.gateway}"
    yield "DNS", ", ".join(network.dns)
    yield "NTP", ", ".join(network.ntp) or (ANYCAST if derived.has_ceph(site) else "Debian's pool")
    yield "pods, Services", ", ".join((*derived.pod_ranges(site), network.service_cidr))
    announced = ", by BGP" if network.bgp else ""
    ranges = [network.load_balancer_range + announced] if network.load_balancer_range else []
    ranges += [f"{one} (external)" for one in network.external_ranges]
    yield "LoadBalancers", ", ".join(ranges) or "get no address"
    admins = ", ".join(network.admin_cidrs)
    yield "VPN, admins", f"{admins}, for SSH and the API" if admins else "none"
    yield "node ports", f"{NODE_PORTS}, reachable only from {_node_port_sources(site)}"
    yield "from the world", _from_the_world(site)
    if network.ipv6_accept_ra:
        yield "IPv6", _ipv6(site)
    if network.mdns:
        yield "mDNS", "accepted from the same link"
    yield "artefacts", f"{site.artefacts.source}{base}"
    if kubernetes.mirrors or kubernetes.spegel:
        mirrors = (f"{one.url} for {', '.join(one.registries)}" for one in kubernetes.mirrors)
        yield "mirrors", "\n".join(mirrors) or "left to Spegel"
    if kubernetes.runtimes:
        yield "runtimes", ", ".join(one.name for one in kubernetes.runtimes)
    tool = gitops.TITLES.get(gitops.tool(site))
    yield "applications", f"from Git, by {tool}" if tool else "no platform is declared"
    yield "backup", _backup(site)
    if disks := [f"{m.name}: {', '.join(m.data_disks)}" for m in site.machines if m.data_disks]:
        yield "Ceph overwrites", "; ".join(disks)
    if switches := [f"{m.name}: {m.power.address}" for m in site.machines if m.power]:
        yield "power switches", "; ".join(switches)
    if site.deploys:
        yield "own deploys", ", ".join(site.deploys)
    if added := _host_settings(site):
        yield "host settings", added
    yield "own settings", _own_settings(site) or "none"


def _ipv6(site: Site) -> str:
    """IPv6 has no NAT, so these ports need no forwarding on the router."""
    opened = dict.fromkeys(
        f"{port.number}/{port.protocol}"
        for machine in site.machines
        for port in ports(site, machine)
        if port.number and "world" in port.sources
    )
    exposed = f"; open to the internet unless the router blocks it: {', '.join(opened)}"
    return f"from router advertisements{exposed if opened else ''}"


def _host_settings(site: Site) -> str:
    """The names in all ``Host(…)``, without values and contents."""
    hosts = [site.host, *(machine.host for machine in site.machines)]
    kinds = {
        "packages": {name for host in hosts for name in host.packages},
        "sysctls": {name for host in hosts for name in host.sysctls},
        "modules": {name for host in hosts for name in host.modules},
        "files": {file.path for host in hosts for file in host.files},
        "mounts": {mount.path for host in hosts for mount in host.mounts},
    }
    return "\n".join(f"{kind}: {', '.join(sorted(kinds[kind]))}" for kind in kinds if kinds[kind])


def _backup(site: Site) -> str:
    if site.backup is None:
        return "none"
    return "the cluster and its volumes" if site.backup.volumes else "the cluster, but no volumes"


def _version(site: Site, program: str) -> str:
    return f"{program} {site.lock.versions.get(program, '')}".strip()


def _pod_network(site: Site) -> str:
    kubernetes = site.kubernetes
    cni = "cilium" if kubernetes.cni == "cilium" else "cni-plugins"
    proxy = "kube-proxy" if kubernetes.kube_proxy else "no kube-proxy"
    parts = {
        f"replaces {derived.old_cni(site)} in {site.network.old_pod_cidr}": derived.old_cni(site),
        "Hubble": kubernetes.hubble,
        "WireGuard": derived.has_wireguard(site),
        f"mesh with {', '.join(peer.name for peer in site.peers)}": site.peers,
    }
    network = f"calico {calico.VERSION}" if kubernetes.cni == "calico" else _version(site, cni)
    return ", ".join([network, proxy, *(name for name in parts if parts[name])])


def _node_port_sources(site: Site) -> str:
    """The sources that the firewall allows for node ports."""
    (port,) = (
        port
        for port in needed_ports(site, derived.nodes(site)[0])
        if (port.number, port.protocol) == (NODE_PORTS, "tcp")
    )
    sources: set[str] = set(port.sources)
    by_sockets = not site.kubernetes.kube_proxy and not node_ports_on_wire(site)
    only_hosts = value_at(site, "socketLB.hostNamespaceOnly") or value_at(
        site, "gatewayAPI.enabled"
    )
    if by_sockets and only_hosts:  # deploys/cilium/documents/cilium.py
        sources.discard("pods")
    return ", ".join(words for source, words in NODE_PORT_SOURCES.items() if source in sources)


def _from_the_world(site: Site) -> str:
    if site.ingress is None:
        return "nothing (no ingress is declared)"
    http, https = site.ingress.http_node_port, site.ingress.https_node_port
    return (
        f"{'VIP' if derived.dmz_moves(site) else site.ingress.dmz}:80 to node port {http}, "
        f":443 to {https}; VIP:{derived.balanced_port(site)} to the API"
    )


def _own_settings(site: Site) -> str:
    """The site's own settings of Kubernetes, Cilium and ports, as YAML, without secrets."""
    given = {field: getattr(site.kubernetes, field) for field in PARTS}
    own: dict[str, Any] = {
        f"kubernetes.{field}": without_secrets(merge_tables({}, value))
        for field, value in given.items()
        if value
    }
    if site.network.ports:
        own["network.ports"] = [
            f"{port.port} from {', '.join(port.sources)} on "
            f"{', '.join(port.machines) or 'all machines'}"
            for port in site.network.ports
        ]
    return dump_yaml(own).strip() if own else ""


if __name__ == "__main__":
    raise SystemExit(main(sys.argv[1:]))
