"""Shell that compares the kernel's network with the declared one, and shell that activates it."""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Iterator

from deploys.networking.documents import bonds as kernel
from deploys.networking.documents.bonds import legs
from deploys.networking.documents.network_managers import PATTERNS, drop_ins
from homelab import paths, shell
from homelab.documents.document import Rewrite
from homelab.documents.ports import bonds, interface, mtu_of, names, uplinks
from homelab.documents.traits import Traits
from homelab.site import derived
from homelab.site.derived import mac
from homelab.site.model import Machine, Nic, Site

FOLDER = "/etc/systemd/network"
DROP_IN = paths.NETWORKD_DROP_IN
# ethtool -K's short names as ethtool -k shows them (ethtool.c, off_flag_def)
ETHTOOL = {
    "rx": "rx-checksumming",
    "tx": "tx-checksumming",
    "tso": "tcp-segmentation-offload",
    "gso": "generic-segmentation-offload",
    "gro": "generic-receive-offload",
    "lro": "large-receive-offload",
    "rxvlan": "rx-vlan-offload",
    "txvlan": "tx-vlan-offload",
}
_HASHES = "deploys/networking/programs/network_hashes.sh"
TRIAL = "/var/lib/homelab/network/trial"
BEFORE = f"{TRIAL}/old.tar"  # the old files, saved by network_trial.sh


def in_force(site: Site, machine: Machine, traits: Traits) -> str:
    """Shell that succeeds if the kernel's network is as declared, else prints what differs."""
    port, net = interface(site, machine, traits), site.network
    address = f"{machine.address}/{derived.prefix_length(site)}"
    used = bonds(site, machine)
    checks = [
        *(kernel.in_force(bond, legs(machine, bond)) for bond in used),
        *(f"check_mtu {b.name} {mtu_of(site, b)}" for b in used if b.name != port),
        *(f"check_port {name}" for name in names(site, machine)),
        f"check_route {port} {address} {net.gateway}",
        f"check_only {port} {machine.address}",
        f"check_mtu {port} {net.mtu}",
        *(line for nic in machine.nics for line in _port_checks(nic)),
        "as_declared",
    ]
    return kernel.FUNCTIONS + "\n".join(checks)


def _port_checks(nic: Nic) -> Iterator[str]:
    address = mac(nic.mac)
    for name, on in sorted(nic.offloads.items()):
        yield f"check_offload {address} {ETHTOOL[name]} {'on' if on else 'off'}"
    if nic.wake_on_lan is not None:
        yield f"check_wake {address} {'g' if nic.wake_on_lan else 'd'}"


def _port_settings(nic: Nic) -> Iterator[str]:
    address = mac(nic.mac)
    # backwards, so that "tx" is on before "tso", which needs it
    for name, on in sorted(nic.offloads.items(), reverse=True):
        yield f"set_port {address} --offload {name} {'on' if on else 'off'}"
    if nic.wake_on_lan is not None:
        yield f"set_port {address} --change wol {'g' if nic.wake_on_lan else 'd'}"


def take_over(site: Site, machine: Machine) -> str:
    """Shell that defines the function ``take_over``."""
    return shell.script(
        "deploys/networking/programs/network_take_over.sh",
        managers=PATTERNS,
        uplinks=[mac(nic.mac) for nic in uplinks(machine)],
        direct="" if names(site, machine) else "yes",
        own=machine.address,
        subnet=site.network.subnet,
        gateway=site.network.gateway,
        trial=TRIAL,
    )


def activate(site: Site, machine: Machine, paths: Iterable[str]) -> str:
    """Shell that activates the network files, and restarts only what has changed."""
    used = [(bond, legs(machine, bond)) for bond in bonds(site, machine)]
    functions = {
        "delete_outdated_bonds": [
            f"[ ! -e {kernel.SYS}/{bond.name} ] || "
            f"{{ {kernel.has_fixed_options(bond, members)}; }} || delete_bond {bond.name}"
            for bond, members in used
        ],
        "release_legs": [kernel.release_ports(*each) for each in used],
        "change_ports": [line for nic in machine.nics for line in _port_settings(nic)],
        "change_bonds": [
            f"wait_for_bond {each[0].name}\n{kernel.change_options(*each)}" for each in used
        ],
    }
    return (
        kernel.FUNCTIONS
        + shell.script("homelab/documents/sweep.sh")
        + shell.script(_HASHES)
        + take_over(site, machine)
        + "".join(f"{name}() {{\n{_lines(calls)}\n}}\n" for name, calls in functions.items())
        + shell.script(
            "deploys/networking/programs/network_activate.sh",
            etc=FOLDER.rpartition("/")[0],
            declared=[path for path in paths if path.startswith(f"{FOLDER}/")],
            names=names(site, machine),
            before=BEFORE,
        )
    )


def rewrite(site: Site) -> Rewrite:
    """New files without a trial. Another manager that runs needs one: its end may take a leg down,
    or the address of an interface away. During a trial, the record is not confirmed yet.

    networkd takes a file with other comments for a changed one. So until the next boot, the first
    trial that reloads networkd also sets up the bond's members again.
    """
    running = "systemctl list-units --plain --no-legend --state=active,activating,failed"
    top = FOLDER.rpartition("/")[0]
    return Rewrite(
        passive=tuple(document.path for document in drop_ins(site, DROP_IN)),
        when=f'[ ! -e {TRIAL} ] && units=$({running} {shlex.join(PATTERNS)}) && [ -z "$units" ]',
        # else the next activation would restart networkd for the comments
        then=shell.script(_HASHES)
        + shell.fragment("deploys/networking/programs/network_rewrite.sh", "rehash", top=top),
    )


def _lines(calls: list[str]) -> str:
    return "\n".join(calls) or ":"
