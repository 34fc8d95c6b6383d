"""The site: ``inventories/`` declares it, ``rules/`` check it, and all else is derived from it."""

from homelab.site.early import refuse, refuse_faulty_sites
from homelab.site.fault import Fault, SiteError
from homelab.site.groups import bind, hosts
from homelab.site.host import Host, HostFile, HostMount
from homelab.site.load import load_site
from homelab.site.model import (
    Api,
    Artefacts,
    Backup,
    Bgp,
    Bond,
    Ingress,
    Kubernetes,
    Login,
    Machine,
    Mesh,
    Network,
    Nic,
    OpenPort,
    Platform,
    Role,
    Site,
    Switch,
    Timings,
    Vlan,
)
from homelab.site.power import PowerSwitch
from homelab.site.runtimes import Mirror, Runtime
from homelab.site.validate import check

__all__ = [
    "Api",
    "Artefacts",
    "Backup",
    "Bgp",
    "Bond",
    "Fault",
    "Host",
    "HostFile",
    "HostMount",
    "Ingress",
    "Kubernetes",
    "Login",
    "Machine",
    "Mesh",
    "Mirror",
    "Network",
    "Nic",
    "OpenPort",
    "Platform",
    "PowerSwitch",
    "Role",
    "Runtime",
    "Site",
    "SiteError",
    "Switch",
    "Timings",
    "Vlan",
    "bind",
    "check",
    "hosts",
    "load_site",
    "refuse",
    "refuse_faulty_sites",
]
