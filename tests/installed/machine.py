"""Reboot the VM, and read who has its addresses."""

from __future__ import annotations

from homelab_tools.lab.plan import GATEWAY, SUBNET
from tests.e2e.support.rig import Rig
from tests.e2e.support.waiting import Condition, wait_for
from tests.vms.twin import MACHINE

BOOT_ID = "cat /proc/sys/kernel/random/boot_id"
REBOOT_S = 900  # a unit of the boot waits for the API server, which is slow if emulated


def reboot(rig: Rig) -> None:
    """Returns when systemd has started all units."""
    before = rig.root(MACHINE, f"{BOOT_ID}; sync")
    rig.lab.run_on(MACHINE, "systemctl reboot")  # may end the connection
    booted = Condition("it has booted", lambda: "no" * (rig.root(MACHINE, BOOT_ID) == before))
    wait_for([booted], REBOOT_S)
    rig.lab.run_on(MACHINE, "systemctl is-system-running --wait", REBOOT_S)


def connection(rig: Rig) -> list[str]:
    """Addresses in the node subnet without the VIP, default routes and name servers."""
    script = f"""
    ip -4 -o addr show scope global to {SUBNET} | awk '{{ print $4, "on", $2 }}'
    ip -4 route show default | cut -d' ' -f1-5
    grep ^nameserver /etc/resolv.conf || :
    """
    return rig.root(MACHINE, script).splitlines()


def only_on(interface: str, address: str) -> list[str]:
    """The result of ``connection`` for a machine that uses one interface."""
    return [
        f"{address}/{SUBNET.prefixlen} on {interface}",
        f"default via {GATEWAY} dev {interface}",
        f"nameserver {GATEWAY}",
    ]


def wait_until_on(rig: Rig, interface: str, address: str) -> None:
    """A DHCP client needs some seconds."""

    def differs() -> str:
        found = connection(rig)
        return "" if found == only_on(interface, address) else str(found)

    wait_for([Condition(f"it is connected by {interface}", differs)], 120)
