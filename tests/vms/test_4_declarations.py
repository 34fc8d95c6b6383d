"""Random bonds, all at the same time in one VM: networkd accepts each, and the kernel has the
declared options."""

from __future__ import annotations

import base64
import random

import pytest

from deploys.networking.documents.bonds import FUNCTIONS, in_force, netdev, udev_rules
from homelab.site.model import Bond, Nic
from homelab.site.validate import check
from tests.bond_declarations import random_bond
from tests.e2e.support.rig import Rig
from tests.e2e.support.waiting import Condition, wait_for
from tests.vms.twin import MACHINE

HOW_MANY = 40
MADE_S = 300
FOLDERS = "/run/systemd/network", "/run/udev/rules.d"


@pytest.mark.long
def test_accepted_bonds_exist_in_the_kernel(rig: Rig) -> None:
    seed = random.randrange(10**6)
    print(f"seed {seed}")
    # Unique names for each run, because networkd does not create a bond again under an old name.
    bonds = accepted(rig, random.Random(seed), f"d{seed}n")
    members = {
        bond.name: (Nic(mac=f"02:00:00:00:00:{number:02x}", bond=bond.name),)
        for number, bond in enumerate(bonds, start=1)
    }
    files = {f"{FOLDERS[0]}/90-{b.name}.netdev": netdev(b, members[b.name]) for b in bonds}
    files[f"{FOLDERS[1]}/95-bonds.rules"] = udev_rules(bonds)
    names = " ".join(bond.name for bond in bonds)
    before = rig.root(MACHINE, "journalctl -n 0 --show-cursor | sed -n 's/^-- cursor: //p'").strip()
    try:
        rig.root(
            MACHINE,
            f"mkdir -p {' '.join(FOLDERS)}\n" + "\n".join(map(write_command, files.items())),
        )
        rig.root(MACHINE, "udevadm control --reload; networkctl reload", timeout=300)
        made = Condition("networkd has made them", lambda: _missing(rig, names))
        wait_for([made], MADE_S)
        rig.root(MACHINE, "udevadm settle", timeout=300)  # its rules set some options
        asked = "\n".join(in_force(bond, members[bond.name]) for bond in bonds)
        differs = rig.root(MACHINE, FUNCTIONS + asked, timeout=300)
        said = rig.root(
            MACHINE, f"journalctl -q -p warning -u systemd-networkd --after-cursor='{before}'"
        )
    finally:
        rig.root(
            MACHINE,
            f"rm -f {' '.join(files)}; udevadm control --reload; "
            f"for name in {names}; do ip link delete $name 2>/dev/null || :; done; "
            "networkctl reload",
            timeout=300,
        )
    legless = [line for line in differs.splitlines() if ": its legs are " in line]
    assert len(legless) == HOW_MANY, "each was compared, and has no legs here"
    assert sorted(differs.splitlines()) == sorted(legless)
    assert not said


def accepted(rig: Rig, draw: random.Random, prefix: str) -> list[Bond]:
    """Random bonds that the lab's site accepts, each with its own name."""
    found: list[Bond] = []
    network = rig.site.network
    while len(found) < HOW_MANY:
        bond = random_bond(draw, str(network.gateway)).replace(name=network.bonds[0].name)
        if not check(rig.site.replace(network=network.replace(bonds=(bond,))), "lab.py"):
            found.append(bond.replace(name=f"{prefix}{len(found)}"))
    return found


def _missing(rig: Rig, names: str) -> str:
    look = f"for name in {names}; do [ -e /sys/class/net/$name ] || echo $name; done"
    return " ".join(rig.root(MACHINE, look).split())


def write_command(file: tuple[str, str]) -> str:
    path, text = file
    return f"echo {base64.b64encode(text.encode()).decode()} | base64 -d > {path}"
