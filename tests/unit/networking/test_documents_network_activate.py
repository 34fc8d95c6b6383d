"""Activating a changed network: nothing happens without a difference, and a new bond is created
only if necessary."""

from __future__ import annotations

import os
import shutil
import subprocess
import time
from pathlib import Path

import pytest

from deploys.networking.documents.bonds import FUNCTIONS, legs
from deploys.networking.documents.network import network
from deploys.networking.documents.network_activate import BEFORE, DROP_IN, ETHTOOL, FOLDER
from homelab.site import bonding
from homelab.site.derived import mac
from homelab.site.model import Bond, Machine, Site
from homelab.site.rules.nics import OFFLOADS
from tests.unit.documents.document_sites import BARE, rack, shell, stage, tool

RESTART, RELOAD = "systemctl restart systemd-networkd.service", "networkctl reload"
DELETE = "ip link delete bond0"


class Box:
    """A machine's files below a folder, including /sys; the calls of systemctl are recorded."""

    def __init__(self, root: Path, bond: Bond) -> None:
        self.root = root
        self.site: Site = rack(network=rack().network.replace(bonds=(bond,)))
        self.machine: Machine = self.site.machines[0]
        for name in ("systemctl", "networkctl", "udevadm", "ip"):
            (root / name).write_text(f'#!/bin/sh\necho {name} "$@" >> {root}/calls\n')
            (root / name).chmod(0o755)
        # the machine is not a node yet, so this unit does not exist
        with (root / "systemctl").open("a") as systemctl:
            systemctl.write(
                'case "$*" in *try-restart*) exit 5 ;; *Timestamp*) date +@%s ;; esac\n'
            )
        stage(network(self.site, self.machine, BARE), root)
        self.live(bond)

    def live(self, bond: Bond) -> None:
        """Writes the bond's declared options to the fake /sys."""
        members = legs(self.machine, bond)
        folder = self.root / "sys/class/net/bond0"
        (folder / "bonding").mkdir(parents=True)
        (folder / "address").write_text(mac(members[0].mac) + "\n")
        (folder / "mtu").write_text("1500\n")
        for option in bonding.OPTIONS:
            number = "" if option.kernel == "arp_ip_target" or option.unit else " 0"
            self.option(option.kernel).write_text(f"{bonding.value(bond, option)}{number}\n")
        self.option("primary").write_text("\n")
        names = [f"enp{number}s0" for number, _ in enumerate(members)]
        self.option("slaves").write_text(" ".join(names) + "\n")
        for name, nic in zip(names, members, strict=True):
            leg = self.root / "sys/class/net" / name
            (leg / "bonding_slave").mkdir(parents=True)
            (leg / "device").mkdir()
            (leg / "bonding_slave/perm_hwaddr").write_text(mac(nic.mac) + "\n")

    def option(self, name: str) -> Path:
        return self.root / "sys/class/net/bond0/bonding" / name

    def moved(self, script: str) -> str:
        for folder in ("/etc/", "/run/", "/sys/", "/var/"):
            script = script.replace(folder, f"{self.root}{folder}")
        return script

    def activate(self, **changes: object) -> list[str]:
        """Activates the declaration with these changes; returns the calls of systemctl and the
        options written to the kernel."""
        net = self.site.network
        bond = net.bonds[0].replace(**changes) if changes else net.bonds[0]
        layer = network(self.site.replace(network=net.replace(bonds=(bond,))), self.machine, BARE)
        stage(layer, self.root)
        (self.root / "calls").write_text("")
        shell(f"PATH={self.root}:$PATH; {self.moved(layer.activate)}")
        calls = (self.root / "calls").read_text().splitlines()
        return [line for line in calls if line in (RESTART, RELOAD, DELETE)]

    @property
    def calls(self) -> list[str]:
        return (self.root / "calls").read_text().splitlines()

    def differs(self) -> list[str]:
        """The output of the layer's check of the running kernel."""
        live = self.moved(network(self.site, self.machine, BARE).live)
        return shell(f"PATH={self.root}:$PATH; ( {live} ) || true").splitlines()


@pytest.fixture
def box(tmp_path: Path) -> Box:
    made = Box(tmp_path, Bond())
    assert made.activate() == [RESTART]  # at first networkd has not been started with these files
    return made


def test_without_a_difference_nothing_is_reloaded(box: Box) -> None:
    assert box.activate() == []


@pytest.mark.parametrize("edited", [False, True])
def test_after_a_boot_networkd_has_read_the_existing_files(box: Box, edited: bool) -> None:
    """Except if somebody has edited it since then."""
    shutil.rmtree(box.root / "run/homelab")
    if edited:
        (path,) = (box.root / FOLDER.lstrip("/")).glob("*-bond0.network")
        later = time.time() + 60
        os.utime(path, (later, later))
    old = box.root / BEFORE.lstrip("/")
    old.parent.mkdir(parents=True, exist_ok=True)
    folders = (DROP_IN.rpartition("/")[0].lstrip("/"), FOLDER.lstrip("/"))
    subprocess.run(["tar", "-C", box.root, "-cpf", old, *folders], check=True)
    assert box.activate(xmit_hash_policy="layer2+3") == ([RESTART] if edited else [])


def test_options_that_can_change_at_run_time_are_written_to_the_bond(box: Box) -> None:
    assert box.activate(xmit_hash_policy="layer2+3", miimon_ms=50, up_delay_ms=100) == []
    assert box.option("xmit_hash_policy").read_text() == "layer2+3\n"
    assert box.option("miimon").read_text() == "50\n"
    assert box.option("updelay").read_text() == "100\n"


@pytest.mark.parametrize(
    "changes",
    [{"mode": "active-backup"}, {"lacp_rate": "slow"}, {"ad_select": "bandwidth"}],
    ids=str,
)
def test_other_options_need_a_new_bond(box: Box, changes: dict[str, object]) -> None:
    assert box.activate(**changes) == [DELETE, RESTART]


def test_a_change_of_networkds_own_configuration_restarts_it(box: Box) -> None:
    """Before systemd 253, a reload does not read this file."""
    drop_in = box.root / DROP_IN.lstrip("/")
    script = network(box.site, box.machine, BARE).activate
    drop_in.write_text(drop_in.read_text() + "# more\n")
    (box.root / "calls").write_text("")
    shell(f"PATH={box.root}:$PATH; {box.moved(script)}")
    assert RESTART in (box.root / "calls").read_text()


def test_another_mtu_only_needs_a_reload(box: Box) -> None:
    box.site = box.site.replace(network=box.site.network.replace(mtu=1400))
    assert box.activate() == [RELOAD]


def test_the_current_options_are_read_from_the_kernel(box: Box) -> None:
    box.option("mode").write_text("active-backup 1\n")
    box.option("lacp_rate").write_text("slow 0\n")
    said = box.differs()
    assert "bond0: mode is active-backup, not 802.3ad" in said
    assert "bond0: lacp_rate is slow, not fast" in said
    assert not [line for line in said if "miimon" in line]


def test_the_bond_below_a_vlan_has_an_mtu_of_its_own(tmp_path: Path) -> None:
    box = Box(tmp_path, Bond(mtu=9000))
    box.site = box.site.replace(network=box.site.network.replace(vlan=20))
    assert "the MTU of bond0 is 1500, not 9000" in box.differs()
    (box.root / "sys/class/net/bond0/mtu").write_text("9000\n")
    assert not [line for line in box.differs() if "MTU of bond0 is" in line]


def test_a_missing_leg_is_reported(box: Box) -> None:
    box.option("slaves").write_text("enp0s0\n")
    assert [line for line in box.differs() if "its legs are 02:00:00:00:01:0a, not" in line]


def test_the_file_of_a_removed_bond_is_deleted(tmp_path: Path) -> None:
    site, machine = rack(), rack().machines[0]
    tagged = rack(network=site.network.replace(vlan=20))
    box = Box(tmp_path, Bond())
    stage(network(tagged, machine, BARE), box.root)
    theirs = box.root / "etc/systemd/network/40-theirs.network"
    theirs.write_text("[Match]\nName=eth7\n")
    box.activate()
    left = {f"/{p.relative_to(box.root)}" for p in (box.root / "etc/systemd/network").iterdir()}
    layer = network(site, machine, BARE)
    declared = {d.path for d in layer.documents if d.path.startswith(f"{FOLDER}/")}
    assert left == declared | {f"{FOLDER}/40-theirs.network"}


def test_a_removed_leg_leaves_the_bond(box: Box) -> None:
    first, second, *_ = box.machine.nics
    assert second.bond == "bond0"
    box.machine = box.machine.replace(nics=(first,))
    box.activate()
    assert "ip link set enp1s0 nomaster" in box.calls
    assert "ip link set enp0s0 nomaster" not in box.calls


def test_another_primary_leg_is_reported_and_set(tmp_path: Path) -> None:
    box = Box(tmp_path, Bond(mode="active-backup"))
    first, second, *others = box.machine.nics
    box.machine = box.machine.replace(nics=(first, second.replace(primary=True), *others))
    assert box.differs()[0] == "bond0: primary is not set, not enp1s0"
    box.activate()
    assert box.option("primary").read_text() == "enp1s0\n"


def test_the_mac_address_of_the_active_leg_is_accepted(tmp_path: Path) -> None:
    """With fail_over_mac=active, the bond has the address of its active leg."""
    box = Box(tmp_path, Bond(mode="active-backup", fail_over_mac="active"))
    box.activate()  # at first networkd has not been started with these files
    (box.root / "sys/class/net/bond0/address").write_text("02:00:00:00:00:99\n")
    assert not [line for line in box.differs() if "MAC" in line]
    assert box.activate() == []


def test_the_order_of_arp_targets_does_not_matter(tmp_path: Path) -> None:
    targets = ("192.168.10.9", "192.168.10.1", "192.168.10.12")
    bond = Bond(mode="active-backup", miimon_ms=0, arp_interval_ms=500, arp_targets=targets)
    box = Box(tmp_path, bond)
    assert not [line for line in box.differs() if "arp" in line]
    box.option("arp_ip_target").write_text("192.168.10.9 192.168.10.1\n")
    (said,) = [line for line in box.differs() if "arp" in line]
    assert said.startswith("bond0: arp_ip_target is 192.168.10.1 192.168.10.9, not 192.168.10.")


def test_after_a_reload_the_routes_to_pods_are_set_again(box: Box) -> None:
    box.site = box.site.replace(network=box.site.network.replace(mtu=1400))
    box.activate()
    calls = "systemctl --no-block try-restart homelab-pod-routes.service"
    assert calls in box.calls
    box.activate()
    assert calls not in box.calls


def test_a_removed_interface_is_deleted(box: Box) -> None:
    """The interface is known by its old file, because the records in /run are lost after a
    reboot."""
    box.site = box.site.replace(network=box.site.network.replace(bridge="br0"))
    box.activate()
    for noted in (box.root / "run/homelab").iterdir():
        noted.unlink()
    box.site = box.site.replace(network=box.site.network.replace(bridge=None))
    box.activate()
    assert "ip link delete br0" in box.calls


@pytest.mark.parametrize(
    ("declared", "folder", "call"),
    [({"bridge": "br0"}, "br0/bridge", RESTART), ({"vlan": 20}, "bond0.20", RELOAD)],
)
def test_networkd_restarts_if_a_removed_interface_had_ports(box, declared, folder, call):
    plain = box.site
    box.site = plain.replace(network=plain.network.replace(**declared))
    box.activate()
    (box.root / "sys/class/net" / folder).mkdir(parents=True)
    box.site = plain
    assert box.activate() == [call]


def test_an_offload_that_was_changed_by_hand_is_named() -> None:
    """By the real ethtool, on a port of the kernel's own."""
    tool("ethtool")
    said = shell(
        f"""{FUNCTIONS}
        port_of() {{ echo veth0; }}
        ip link add veth0 type veth peer veth1
        check_offload 02:00:00:00:00:01 {ETHTOOL["tso"]} on; as_declared && echo as declared
        ethtool -K veth0 tso off >/dev/null
        check_offload 02:00:00:00:00:01 {ETHTOOL["tso"]} on; as_declared || echo differs""",
        namespace=True,
    )
    assert said.splitlines() == [
        "as declared", "veth0: tcp-segmentation-offload is off, not on", "differs"
    ]  # fmt: skip


def test_every_offload_has_the_name_that_ethtool_shows() -> None:
    assert ETHTOOL.keys() == OFFLOADS.keys()
    tool("ethtool")
    shown = shell("ethtool -k lo", namespace=True)
    assert all(f"\n{name}: " in shown for name in ETHTOOL.values())
