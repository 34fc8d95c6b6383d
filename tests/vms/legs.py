"""Which interface of a VM belongs to which cable."""

from tests.e2e.support.rig import Rig
from tests.vms.bond import bond


def leg_names(rig: Rig, machine: str) -> list[str]:
    """The names of the bond's legs on the machine, leg 1 first."""
    there = bond(rig, machine)
    assert there is not None
    order = rig.lab.machine(machine).leg_macs
    assert len(there.legs) == len(order)
    return [leg.name for leg in sorted(there.legs, key=lambda leg: order.index(leg.permanent_mac))]
