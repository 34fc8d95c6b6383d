"""The clients of a lab's cluster: probes that show what an interruption means for each kind."""

from collections.abc import Sequence

from deploys.kubeadm.documents.components import DNS_NUMBER
from homelab import shell
from homelab.site import derived
from homelab.site.model import Site
from homelab_tools.lab.daemon import weigh_cgroup
from homelab_tools.lab.faults import Lab
from homelab_tools.lab.paths import working_folder
from homelab_tools.lab.vms.faults import Vms
from homelab_tools.probe.clients import KINDS as KINDS
from homelab_tools.probe.clients import WRITERS as WRITERS
from homelab_tools.probe.clients import by_kind as by_kind
from homelab_tools.probe.clients import of_api
from homelab_tools.probe.running import command

# On an emulated machine, a TLS handshake takes a third of a second.
EMULATED_PACE = {
    "vip": ["--every", "0.25", "--timeout", "3"],
    "reads": ["--every", "2", "--timeout", "10"],
    "writes": ["--every", "1", "--timeout", "10"],
    "holders": ["--every", "0.25"],
}
ON_NODES = ("service", "dns")  # probes in the network of a machine: they end with its power
WEIGHT = 4  # of all probes, compared with one machine


def probes(
    lab: Lab, site: Site, run: str, service: str, victim: str = "", lan: str = ""
) -> dict[str, list[str]]:
    """The command line of every probe. The namespace of :mod:`homelab_tools.probe.writes` must
    exist.

    ``run`` labels what this run writes; ``service`` is the address of the Service of
    :mod:`.workload` in the cluster, ``lan`` that in the node subnet, if it has one. The API clients
    run next to the machines. The clients of the Service and of the cluster's DNS run in the network
    of a machine that is not the ``victim``, like a node that uses a Service of its cluster. The
    network of a VM cannot be entered from the host, so with VMs there are none.
    """
    emulated, on_vms = bool(lab.settings and lab.settings.accel == "tcg"), isinstance(lab, Vms)
    through = ["--address", site.api.vip]
    kubeconfig = working_folder() / derived.out_folder(site) / "admin.conf"
    pace = EMULATED_PACE if emulated else {}
    beside = {
        **of_api(site, kubeconfig, run, pace),
        "holders": command("holders", *through, *pace.get("holders", ())),
    }
    if site.ingress and not on_vms:  # as a client in the internet, through a node port
        beside["ingress"] = command("service", f"http://{derived.dmz_address(site)}/")
    if lan and not on_vms:
        beside["lan"] = command("service", f"http://{lan}/")
    entered = {name: lab.nsenter(argv) for name, argv in beside.items()}
    if on_vms:
        return entered
    on_node = {"service": command("service", f"http://{service}/")}
    if site.kubernetes.coredns:
        name = f"kubernetes.default.svc.{site.kubernetes.dns_domain}"
        on_node["dns"] = command("dns", derived.service_address(site, DNS_NUMBER), name)
    user = next(m.name for m in reversed(derived.nodes(site)) if m.name != victim)
    entered |= {name: on_network_of(lab, user, argv) for name, argv in on_node.items()}
    return {name: with_own_share(lab, argv) for name, argv in entered.items()}


def with_own_share(lab: Lab, argv: Sequence[str]) -> list[str]:
    """The command line of a probe that gets processor time as a computer of its own would.

    The lab's machines outweigh the host's programs. Among those, a probe would wait for a core
    while the machines are busy, and report that as an outage.
    """
    if lab.machines_own:
        return [*argv]
    members = weigh_cgroup(f"{lab.paths.cgroup}/probes", WEIGHT) / "cgroup.procs"
    return ["sh", "-c", '[ ! -w "$0" ] || echo $$ >"$0"; exec "$@"', str(members), *argv]


def on_network_of(lab: Lab, name: str, argv: Sequence[str]) -> list[str]:
    """The command line that runs ``argv`` on this computer, but in a machine's network."""
    return ["sh", "-c", shell.script("homelab_tools/lab/on_network.sh", *argv, pid=lab.pid(name))]
