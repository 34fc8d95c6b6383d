"""Which disk of a box gets Debian, and when it must not."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from deploys.provisioning.documents import first_port
from deploys.provisioning.programs.disks import SECTOR, Disk, identifier, matching
from deploys.provisioning.programs.survey import Hardware
from homelab.site import derived
from homelab.site.model import Machine, Site

SMALLEST = 15 * 10**9  # bytes: a "16 GB" disk


def propose(disks: Sequence[Disk]) -> Disk | None:
    """No USB stick; an SSD, for etcd; a blank one; and the smallest, to leave room for data."""
    fit = [disk for disk in disks if disk.size >= SMALLEST and identifier(disk, disks)]
    return min(
        fit, key=lambda d: (d.transport == "usb", d.rotates, bool(d.holds), d.size), default=None
    )


def describe(disk: Disk) -> str:
    kind = f"{disk.size / 1e9:.0f} GB {disk.transport} {'HDD' if disk.rotates else 'SSD'}"
    system = f"; a Linux called {disk.host_name}" if disk.host_name else ""
    node = ", a node of Kubernetes" if disk.apis else ""
    holds = f"holds {', '.join(disk.holds)}{system}{node}" if disk.holds else "no data found"
    return f"{' '.join(kind.split())}{f', {disk.model}' if disk.model else ''}: {holds}"


def declared(machine: Machine, hardware: Hardware) -> Disk | None:
    """None unless exactly one disk matches."""
    found = matching(hardware.disks, machine.disk or "")
    return found[0] if len(found) == 1 else None


def refusals(site: Site, machine: Machine, hardware: Hardware) -> Iterator[str]:
    """Why this box must not become ``machine``, each with its fix."""
    disk = declared(machine, hardware)
    if disk is None:
        count = len(matching(hardware.disks, machine.disk or ""))
        problem = f"{count} disks are {machine.disk!r}" if machine.disk else "no disk is declared"
        named = ((identifier(one, hardware.disks), one) for one in hardware.disks)
        choices = "".join(f'\n    disk="{name}",  # {describe(d)}' for name, d in named if name)
        fix = f"Write one of these into its Machine:{choices}" if choices else "Give it a disk"
        yield f"{problem}. {fix}"
    elif disk.size < SMALLEST:
        yield f"its disk has only {disk.size / 1e9:.0f} GB. Declare one with 16 GB or more"
    elif disk.sector != SECTOR and not hardware.uefi:
        yield (
            f"its disk has sectors of {disk.sector} bytes, from which a BIOS can't boot. "
            "Let the firmware boot by UEFI, or declare another disk"
        )
    if first_port(machine, hardware.links) is None:
        yield "none of its declared ports has a cable, or no leg of its bond. Connect one"
    if hardware.address_taken:
        yield f"another device has its address {machine.address}. Declare a free one"
    # Of its own cluster, the controller can ask whether the machine is still a member.
    if others := sorted({*hardware.running} - own_apis(site)):
        yield f"it is a node of another cluster, which runs at {others[0]}. Reset it there"


def own_apis(site: Site) -> set[str]:
    """Each ADDRESS:PORT of the site's cluster."""
    planes = {f"{plane.address}:{derived.API_PORT}" for plane in derived.control_planes(site)}
    return planes | {f"{site.api.vip}:{derived.balanced_port(site)}"}
