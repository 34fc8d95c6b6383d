"""Values that are derived from a site: roles, endpoints, ports, addresses inside the cluster."""

from __future__ import annotations

import ipaddress
import re
import socket
from collections.abc import Collection, Iterable, Mapping
from pathlib import Path
from typing import Any

from homelab.site.model import Architecture, Backup, Machine, Role, Site

API_PORT = 6443  # kubeadm's bindPort
BALANCED_PORT = 8443  # HAProxy's port on a machine with an API server
# On loopback only: HAProxy answers here as long as it works (deploys/balancer/documents/vip.py
# checks it).
ALIVE_PORT = 8404
READER = "homelab-reader"  # the account that can only read machines for drift
BY_UNAME: Mapping[str, Architecture] = {"x86_64": "amd64", "aarch64": "arm64"}  # `uname -m`


def with_role(site: Site, role: Role) -> tuple[Machine, ...]:
    """The machines that have ``role``, in the order of declaration."""
    return tuple(machine for machine in site.machines if role in machine.roles)


def control_planes(site: Site) -> tuple[Machine, ...]:
    return with_role(site, "control_plane")


def workers(site: Site) -> tuple[Machine, ...]:
    """Machines that run a kubelet and no control plane."""
    return tuple(m for m in with_role(site, "worker") if "control_plane" not in m.roles)


def nodes(site: Site) -> tuple[Machine, ...]:
    """Machines that run a kubelet."""
    return control_planes(site) + workers(site)


def is_node(item: Machine) -> bool:
    """Whether the machine runs a kubelet."""
    return "control_plane" in item.roles or "worker" in item.roles


def architectures(machines: Iterable[Machine]) -> tuple[Architecture, ...]:
    """Those of the machines, each once; amd64 comes first."""
    return tuple(sorted({machine.architecture for machine in machines}))


def balancers(site: Site) -> tuple[Machine, ...]:
    """The machines that run HAProxy and keepalived."""
    return with_role(site, balancing_role(site))


def balancing_role(site: Site) -> Role:
    """The role whose machines run HAProxy and keepalived."""
    return "control_plane" if site.api.balancers == "control_planes" else "balancer"


def dmz_moves(site: Site) -> bool:
    """Whether the router forwards to the VIP, and not to one machine."""
    return site.ingress is not None and site.ingress.dmz in (None, site.api.vip)


def dmz_hosts(site: Site) -> tuple[Machine, ...]:
    """The machines that can get connections from the internet; none without an ingress."""
    return tuple(item for item in site.machines if is_dmz_host(site, item))


def dmz_address(site: Site) -> str:
    """The address to which the router forwards. The site must have an ingress."""
    return site.api.vip if dmz_moves(site) else dmz_hosts(site)[0].address


def is_dmz_host(site: Site, item: Machine) -> bool:
    """Whether the machine is one of :func:`dmz_hosts`."""
    if dmz_moves(site):
        return balancing_role(site) in item.roles
    return site.ingress is not None and site.ingress.dmz == item.name


def has_ceph(site: Site) -> bool:
    return any(item.data_disks for item in site.machines)


def has_peers(site: Site) -> bool:
    """Whether the site names other clusters of a mesh."""
    return bool(site.mesh and site.mesh.peers)


def own_cilium_values(site: Site) -> Mapping[str, Any]:
    """``kubernetes.cilium_values``, with the values for which ``kubernetes.wireguard`` stands."""
    values = site.kubernetes.cilium_values
    given = values.get("encryption")
    if not site.kubernetes.wireguard:
        return values
    own = given if isinstance(given, Mapping) else {}
    return {**values, "encryption": {**own, "enabled": True, "type": "wireguard"}}


def has_wireguard(site: Site) -> bool:
    given = own_cilium_values(site).get("encryption")
    is_on = isinstance(given, Mapping) and given.get("enabled") is True
    return is_on and own_cilium_values(site)["encryption"].get("type") == "wireguard"


def disk_key(name: str) -> str:
    """A disk's serial or WWN as lsblk prints it, in small letters. udev writes "_" for spaces."""
    key = "_".join(name.lower().split())
    if found := re.fullmatch(r"(\w)_([0-9a-f]{6})_([0-9a-f]{9})", key):  # smartctl's WWN
        return "0x" + "".join(found.groups())
    key = re.sub(r"^(/dev/disk/by-id/)?(wwn-|nvme-(?=eui\.))", "", key)
    return re.sub(r"^naa\.", "0x", key)


def runtime_service(site: Site) -> str:
    """The name of the container runtime's systemd unit, without ``.service``."""
    return "crio" if site.kubernetes.runtime == "cri-o" else "containerd"


def machine(site: Site, name: str) -> Machine:
    """The machine called ``name``; KeyError if there is none."""
    for candidate in site.machines:
        if candidate.name == name:
            return candidate
    raise KeyError(f"no machine {name!r} in site {site.name!r}")


def balanced_port(site: Site) -> int:
    """The API's port on the VIP."""
    return BALANCED_PORT if site.api.balancers == "control_planes" else API_PORT


def endpoint(site: Site) -> str:
    """kubeadm's controlPlaneEndpoint, ``name:port``."""
    return f"{site.api.name}:{balanced_port(site)}"


def api_url(site: Site) -> str:
    """The API's URL for a computer that can't resolve the API's name."""
    return f"https://{site.api.vip}:{balanced_port(site)}"


def version(site: Site) -> tuple[int, int, int]:
    """The Kubernetes version as numbers."""
    major, minor, patch = (int(part) for part in site.kubernetes.version.split("."))
    return major, minor, patch


def host_part(site: Site, item: Machine) -> int:
    """The machine's number in the node subnet: 11 for 192.168.0.11 in 192.168.0.0/24."""
    subnet = ipaddress.ip_network(site.network.subnet)
    return int(ipaddress.ip_address(item.address)) - int(subnet.network_address)


def pod_ranges(site: Site) -> tuple[str, ...]:
    """The networks of all pods: two while Cilium replaces another pod network."""
    new, old = site.network.pod_cidr, site.network.old_pod_cidr
    return (new, old) if old else (new,)


def has_bridge(site: Site) -> bool:
    """Whether the CNI ``bridge`` connects pods, on all nodes or on those that are left."""
    return "bridge" in (site.kubernetes.cni, old_cni(site))


def has_calico(site: Site) -> bool:
    """The same for Calico."""
    return "calico" in (site.kubernetes.cni, old_cni(site))


def old_cni(site: Site) -> str | None:
    """The pod network that Cilium replaces."""
    return None if site.network.old_pod_cidr is None else site.network.old_cni


def pod_subnet(site: Site, item: Machine) -> str:
    """The /24 of the machine's pods with the CNI ``bridge``.

    It depends on the machine's address and not on its place in the list, so that it stays the same
    when another machine is removed.
    """
    pods = ipaddress.ip_network(pod_ranges(site)[-1])
    start = int(pods.network_address) + host_part(site, item) * 256
    return f"{ipaddress.ip_address(start)}/24"


def cert_sans(site: Site) -> list[str]:
    """The names and addresses that are in the certificates of all API servers.

    kubeadm adds those of the machine itself. Those of the other machines are left out, because each
    new machine would change every certificate.
    """
    names = ["localhost", "127.0.0.1", site.api.name, site.api.vip]
    if site.ingress and site.ingress.router:  # it forwards one port to the endpoint
        names.append(site.ingress.router)
    return list(dict.fromkeys(names))


def assigns_node_cidrs(site: Site) -> bool:
    """Whether the controller manager assigns each node a /24: only in clusters that were made with
    Cilium's IPAM mode ``kubernetes`` (operations/ipam.py)."""
    ipam = site.kubernetes.cilium_values.get("ipam", {})
    return site.kubernetes.cni == "cilium" and ipam.get("mode") == "kubernetes"


def service_address(site: Site, number: int) -> str:
    """The nth address of the service CIDR: 1 is the API's, 10 is DNS's (kubeadm's rule)."""
    return str(ipaddress.ip_network(site.network.service_cidr)[number])


def prefix_length(site: Site) -> int:
    return ipaddress.ip_network(site.network.subnet).prefixlen


def command_limit(site: Site) -> int:
    """Seconds after which a deploy gives up a command on a machine.

    A command may first wait ten minutes for the script of an earlier run (operations/step.py), and
    then as long as the site allows for each of two phases of kubeadm.
    """
    return 1200 + 2 * max(site.timings.gate_s, site.timings.network_trial_s)


def sftp_server(repository: str) -> re.Match[str] | None:
    """The parts ``login``, ``host`` and ``port`` of restic's ``sftp:USER@HOST:/PATH`` or
    ``sftp://USER@HOST:PORT//PATH``; None for any other repository."""
    return _SFTP.fullmatch(repository)


_SFTP = re.compile(
    r"sftp:(?P<url>//)?(?P<login>(\w[\w.-]*@)?(?P<host>\w[\w.-]*))"
    r"(?(url)(:(?P<port>\d{1,5}))?/|:)[\w./+-]+"
)


def volumes_address(backup: Backup) -> str:
    """The repository of the applications' volumes."""
    return backup.volumes_repository or volumes_repository(backup.repository)


def repositories(site: Site) -> tuple[str, ...]:
    return (site.backup.repository, volumes_address(site.backup)) if site.backup else ()


def repository_server(repository: str) -> str:
    """The server's name in lower case, or its IPv4 address; "" for a cloud that names none."""
    found = sftp_server(repository) or _HTTP.match(repository)
    host = found["host"].lower().rstrip(".") if found else ""
    try:  # ssh also takes 0xc0a80a0e and 192.168.2574: inet_aton(3)
        return socket.inet_ntoa(socket.inet_aton(host))
    except OSError, ValueError:
        return host


# ParseConfig in restic's internal/backend/s3/config.go and rest/config.go
_HTTP = re.compile(r"(s3|rest):((?i:https?):)?(//)?([^/]*@)?(?P<host>[^:/]+)")


def is_server(site: Site, item: Machine, repository: str) -> bool:
    """Whether the repository's address means this machine, as far as the inventory tells."""
    host = repository_server(repository)
    if host in (item.address, item.first_address, "0.0.0.0") or re.fullmatch(r"127\.[\d.]+", host):
        return True
    if host in (site.api.vip, site.api.name.lower().rstrip(".")):
        return balancing_role(site) in item.roles
    name, _, domain = host.partition(".")
    if name == "s3" and domain not in ("", "lan", "local", "home.arpa", "internal"):
        return name == item.name and site.api.name.endswith(f".{domain}")  # else it is a cloud
    return name in (item.name, "localhost") and not re.fullmatch(r"[\d.]+", host)


def repository_on(site: Site, machine: Machine, aliases: Collection[str] = ()) -> str:
    """The first repository of the backups whose server is this machine; "" if there is none.

    ``aliases``: more names and addresses of the machine.
    """
    for address in repositories(site):
        if is_server(site, machine, address) or repository_server(address) in aliases:
            return address
    return ""


def volumes_key(backup: Backup) -> str | None:
    """The SSH key that every node gets for it."""
    return backup.volumes_ssh_key if backup.volumes_repository else backup.ssh_key


def volumes_repository(repository: str) -> str:
    """The repository for the applications' volumes: a folder in that of the cluster's backup.

    In some clouds a colon follows the bucket's name ("Preparing a new repository" of restic).
    """
    bucket = re.fullmatch(r"(b2|azure|gs|swift):[^:]+", repository)
    return f"{repository.rstrip('/')}{':' if bucket else '/'}volumes"


def mac(text: str) -> str:
    """The MAC address as the kernel writes it, ``02:00:00:00:00:0a``, from any usual spelling."""
    digits = "".join(character for character in text.lower() if character in "0123456789abcdef")
    return ":".join(digits[at : at + 2] for at in range(0, 12, 2))


def uses_dhcp(item: Machine) -> bool:
    """Whether the machine may have its address from DHCP."""
    return item.network == "foreign" or item.first_address is not None


def out_folder(site: Site) -> Path:
    """The controller's folder for the results of a deploy, such as the admin kubeconfig (0600)."""
    return Path(".homelab") / site.name


# Released names, which programs of users may import.
leased = uses_dhcp
