"""Change bonds, addresses and routes, one machine at a time. A mistake is rolled back."""

from __future__ import annotations

from dataclasses import replace

from pyinfra import host

from deploys.balancer.documents.vip import keepalived
from deploys.failover.conditions import pods_serve_again
from deploys.networking.documents.network import network
from deploys.networking.documents.network_activate import DROP_IN, FOLDER
from deploys.networking.documents.network_managers import drop_ins
from deploys.networking.documents.probes import Probe, partner, probes
from deploys.networking.documents.trial import network_trial
from deploys.networking.operations import Trial, try_out
from facts.layer import differences
from homelab.documents.document import Layer
from homelab.documents.ports import bonds, names
from homelab.site import derived
from homelab.site.model import Machine, Site
from operations import conditions, layer
from operations.condition import Condition
from operations.effects import Downtime
from operations.run import Run
from operations.turn import is_balancer, turn

NO_GROUP = (
    "uses one NIC, because its switch ports are in no LACP group. Make the group after this "
    "deploy (docs/network/switch.md)"
)
RETIRED = (
    f"! ls -m -w0 {FOLDER}/08-homelab-*.network 2>/dev/null",
    "an undeclared interface used the machine's address or port, and is no longer configured. To "
    "use it again, give it another address or port, and delete its file: {}",
)
DOWNTIME = Downtime("the network is set up again", "changes#anew", "network of")


def to_change(run: Run) -> list[Machine]:
    """The machines whose network this project manages and that is not as declared."""
    return [machine for machine in run.site.machines if _network_differs(run, machine)]


def before_repairs(run: Run) -> list[Machine]:
    """Those of :func:`to_change` on whose new network the rest of the deploy depends."""
    return [machine for machine in to_change(run) if not _stays_the_same(run, machine)]


def after_repairs(run: Run) -> list[Machine]:
    """The others: their trial needs a working cluster, so it must not hold up a repair."""
    return [] if run.snapshot else [m for m in to_change(run) if _stays_the_same(run, m)]


def prepare_trial(run: Run, machine: Machine) -> None:
    """Install the script by which the machine rolls a change back, if we manage its network."""
    script = network_trial(run.site, machine)
    if machine.network == "networkd" and run.differs(machine, script):
        layer.apply_layer(name="Network: script that rolls a change back", layer=script)


def change_network(run: Run, machine: Machine) -> None:
    """Change the network on trial. If it fails, the machine rolls back and the run ends here."""
    is_member, balances = run.phase(machine) == "ours", is_balancer(run, machine)
    same = _stays_the_same(run, machine)
    warnings = [
        (partner(bond), f"{bond.name} {NO_GROUP}")
        for bond in bonds(run.site, machine)
        if bond.mode == "802.3ad"
    ]
    more = [
        *(() if same else network_conditions(run.site, machine)),
        *(conditions.balancer_works(run.site) if balances else ()),
    ]
    if is_member and derived.is_node(machine) and run.site.kubernetes.fast_failover:
        more.append(pods_serve_again(machine))  # the next node may have their only replacements
    with turn(run, machine, "Network", more, cuts=True, downtime=DOWNTIME):
        try_out(
            name=f"Network: {machine.name}, bond and address, with rollback",
            trial=Trial(
                layer=_network(run, machine),
                names=tuple(names(run.site, machine)),
                probes=(
                    *probes(run.site, machine, run.traits(machine), same),
                    *(
                        Probe(condition.name, "always", condition.probe)
                        for condition in _cluster_conditions(run, machine)
                        if is_member
                    ),
                ),
                seconds=run.site.timings.network_trial_s,
                addresses=tuple(dict.fromkeys([machine.address, host.data.ssh_hostname])),
                warnings=(*warnings, RETIRED),
            ),
        )
        if balances:
            # the address may be on another interface now, such as a VLAN or a bridge
            layer.apply_layer(
                name=f"Network: {machine.name}, the VIP's port",
                layer=keepalived(run.site, machine, run.traits(machine)),
            )


def _cluster_conditions(run: Run, machine: Machine) -> list[Condition]:
    """What a member must reach over its new network: the API, and a majority of etcd's members."""
    found = [conditions.balanced_api(run.site), conditions.kubelet_healthy()]
    if machine in derived.control_planes(run.site):
        found.append(conditions.own_etcd(machine))
    return found


def _stays_the_same(run: Run, machine: Machine) -> bool:
    """Whether a member's network runs as declared, and only files for its next boot differ."""
    state = run.layers.get((machine.name, "network"))
    if state is None or run.phase(machine) != "ours":
        return False
    whole, for_boot = _network(run, machine), drop_ins(run.site, DROP_IN)
    read = tuple(d for d in whole.documents if d not in for_boot and not d.path.endswith(".link"))
    rest = replace(whole, documents=read)
    return not differences(rest, replace(state, applied=rest.digest))


def _network_differs(run: Run, machine: Machine) -> bool:
    return machine.network == "networkd" and run.differs(machine, _network(run, machine))


def _network(run: Run, machine: Machine) -> Layer:
    """Built once, because each host's plan asks for the network of every machine."""
    if machine.name not in run.networks:
        run.networks[machine.name] = network(run.site, machine, run.traits(machine))
    return run.networks[machine.name]


def network_conditions(site: Site, machine: Machine) -> list[Condition]:
    """Address, default gateway and all bond legs, of a machine whose network we manage."""
    gateway = site.network.gateway
    found = [
        Condition(
            f"it has the address {machine.address}",
            "ip -4 -br addr show scope global | paste -sd';'; "
            f"ip -4 addr show | grep -q ' {machine.address}/'",
            "networkctl status --all",
        ),
        Condition(
            f"its default gateway is {gateway}",
            "ip -4 route show default | paste -sd';'; "
            f"ip -4 route show default | grep -q 'via {gateway} '",
            "ip route; networkctl status --all",
        ),
    ]
    for bond in site.network.bonds:
        legs = sum(nic.bond == bond.name for nic in machine.nics)
        if legs:
            found.append(
                Condition(
                    f"{bond.name} has its {legs} members, all with a link",
                    "up=$(awk '/^Slave Interface/ {leg = 1} leg && /^MII Status: up/ "
                    f"{{n++; leg = 0}} END {{print n + 0}}' /proc/net/bonding/{bond.name}); "
                    f'echo "$up of {legs} are up"; [ "$up" = {legs} ]',
                    f"cat /proc/net/bonding/{bond.name}; networkctl status {bond.name}",
                )
            )
    return found
