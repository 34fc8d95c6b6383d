"""Taking ports over from another network manager, with real interfaces in a network namespace.

tests/installed does it with the real managers.
"""

from __future__ import annotations

from pathlib import Path

import pytest

from deploys.networking.documents.bonds import FUNCTIONS
from deploys.networking.documents.network import network
from deploys.networking.documents.network_activate import DROP_IN, FOLDER, TRIAL, take_over
from deploys.networking.documents.probes import OTHERS
from homelab.documents.traits import Traits
from homelab.site.derived import mac
from homelab.site.model import Machine
from tests.unit.documents.document_sites import BARE, document, rack, shell, tool

SITE = rack()
BONDED = SITE.machines[0]
SINGLE = BONDED.replace(nics=(BONDED.nics[0].replace(bond=None),))
OWN = f"{BONDED.address}/24"
DEPLOYED = f"install -D /dev/null {DROP_IN[1:]}; tar -cf old.tar etc"
HELD = "ip -4 -o addr | awk '{ print $2 }'; echo taken=$taken"


def after(folder: Path, machine: Machine, before: str, then: str, running: str = "") -> list[str]:
    """The machine has the declared port eno1, and eno2. ``running``: the unit of a manager."""
    for name, address in (("eno1", mac(machine.nics[0].mac)), ("eno2", "")):
        (folder / name / "device").mkdir(parents=True)
        (folder / name / "address").write_text(address)
    script = f"""set -e
    {FUNCTIONS}{take_over(SITE, machine)}
    sys={folder}
    systemctl() {{ case $1 in list-units) printf '%s\\n' {running} ;; stop) echo "$@" ;; esac; }}
    ifdown() {{ :; }}
    networkctl() {{ echo unmanaged; }}
    cd {folder}
    ip link add eno1 type veth peer eno2; ip link set eno1 up; ip link set eno2 up
    {before}
    take_over {folder} bond0
    {then}"""
    return shell(script.replace(TRIAL, str(folder)), namespace=True).splitlines()


@pytest.mark.parametrize(
    ("machine", "running", "result"),
    [
        (BONDED, "", ["taken=1"]),
        (SINGLE, "", ["eno1", "taken="]),
        (SINGLE, "dhcpcd.service", ["stop dhcpcd.service", "taken=1"]),
    ],
    ids=["leg", "own-port", "port-of-dhcpcd"],
)
def test_only_networkds_address_stays(tmp_path, machine, running, result) -> None:
    assert after(tmp_path, machine, f"ip addr add {OWN} dev eno1", HELD, running) == result


@pytest.mark.parametrize(
    "before",
    [
        f"ip addr add {OWN} dev eno2",
        f"ip addr add 10.9.9.9/24 dev eno2; ip route add default via {SITE.network.gateway} "
        "dev eno2 onlink",
    ],
    ids=["address", "route"],
)
def test_an_undeclared_uplink_loses_its_address_for_good(tmp_path: Path, before: str) -> None:
    assert after(tmp_path, BONDED, before, HELD) == ["taken=1"]
    assert "Name=eno2\n[Link]\nUnmanaged=yes" in (tmp_path / "08-homelab-eno2.network").read_text()


def test_a_bond_that_loses_its_legs_is_not_awaited(tmp_path: Path) -> None:
    before = "ip link add lan type bridge; mkdir lan eno1/upper_lan"
    after(tmp_path, BONDED, before, "")
    assert "Name=lan\n[Link]\nUnmanaged=yes" in (tmp_path / "08-homelab-lan.network").read_text()


@pytest.mark.parametrize(
    ("before", "name", "below", "stays"),
    [(":", "old", "eno1", False), (":", "old", "bond0", False), (":", "old", "eno2", True),
     (":", "bond0", "eno1", True), (DEPLOYED, "old", "eno1", True)],
    ids=["on-a-leg", "on-the-bond", "on-another-port", "declared", "added-after-the-deploy"],
)  # fmt: skip
def test_another_managers_vlan_is_deleted(tmp_path, before, name, below, stays) -> None:
    """Not each kernel has VLANs. A macvlan names its port in the same way."""
    made = f"ip link add {name} link eno1 type macvlan; mkdir -p {name} {below}/upper_{name}"
    left = after(tmp_path, BONDED, f"{before}; {made}", "ip -o link show type macvlan")
    assert any(f" {name}@" in line for line in left) == stays


@pytest.mark.parametrize(("before", "held"), [(":", ["taken=1"]), (DEPLOYED, ["bond0", "taken="])])
def test_another_managers_bond_of_the_declared_name_loses_its_lease(tmp_path, before, held) -> None:
    bond = "ip link add bond0 type bridge; mkdir bond0; ip addr add 192.168.10.157/24 dev bond0"
    assert after(tmp_path, BONDED, f"{before}; {bond}", HELD) == held
    assert not list(tmp_path.glob("08-*"))


def test_a_rescue_port_of_a_deployed_machine_stays(tmp_path: Path) -> None:
    route = f"ip route add default via {SITE.network.gateway} dev eno2 onlink metric 1024"
    before = f"{DEPLOYED}; ip addr add 10.9.9.9/24 dev eno2; {route}"
    assert after(tmp_path, BONDED, before, HELD) == ["eno2", "taken="]


@pytest.mark.parametrize(("before", "ports"), [("", "12"), (DEPLOYED, "2")])
def test_a_rollback_starts_ifup_again_but_not_on_a_leg(tmp_path, before, ports) -> None:
    after(tmp_path, BONDED, before, "", "ifup@eno1.service ifup@eno2.service")
    assert (tmp_path / "active").read_text().split() == [f"ifup@eno{n}.service" for n in ports]


@pytest.mark.parametrize(
    ("address", "kind", "removed", "passes"),
    [
        ("10.9.9.9/24", "device", False, True),
        ("10.9.9.9/24", "device", True, False),
        ("10.9.9.9/24", "lower_eno3/device", True, False),
        ("10.9.9.9/24", "lower_veth1", True, True),
        ("10.9.9.9/24 noprefixroute", "device", False, False),
        ("169.254.7.7/16", "device", True, True),
    ],
    ids=["kept", "lost", "vlan", "of-pods", "left-by-NetworkManager", "link-local"],
)
def test_another_network_must_keep_its_address(tmp_path, address, kind, removed, passes) -> None:
    before = f"rmdir eno2/device; mkdir -p eno2/{kind}; ip addr add {address} dev eno2"
    then = "ip addr flush dev eno2; " * removed + f"({OTHERS}) && echo passed || :"
    said = after(tmp_path, BONDED, before, then, "networking.service")[-1]
    assert said.startswith("passed" if passes else "eno2 needs the old network manager")


@pytest.mark.parametrize(("state", "ended"), [("true", True), ("false", False)])
def test_ifupdown_is_ended_also_if_its_unit_has_failed(tmp_path, state: str, ended: bool) -> None:
    """systemd runs no ExecStop for a failed unit, so the ports that did come up would stay."""
    before = f"""systemctl() {{
        case $1 in list-units) echo networking.service ;; is-failed) {state} ;; esac
    }}
    ifdown() {{ echo ifdown "$@"; }}"""
    assert after(tmp_path, BONDED, before, "") == ["ifdown -a --exclude=lo"] * ended


def test_the_address_on_a_leg_is_a_difference(tmp_path: Path) -> None:
    then = f"ip addr add {OWN} dev eno1; ({network(SITE, BONDED, BARE).live}) || :"
    said = after(tmp_path, BONDED, "", then)
    assert f"eno1 has the address {BONDED.address}, which belongs to bond0" in said


@pytest.mark.parametrize(
    "unit",
    [
        *("ifup@", "networking", "NetworkManager", "dhcpcd"),
        *("NetworkManager-wait-online", "connman-wait-online", "ifupdown-wait-online"),
    ],
)
def test_no_other_manager_starts_beside_the_layer(unit: str) -> None:
    layer = network(SITE, BONDED, BARE)
    text = document(layer, f"/etc/systemd/system/{unit}.service.d/homelab.conf").text
    assert f"ConditionPathExists=!{document(layer, DROP_IN).path}\n" in text


def test_a_boot_does_not_wait_for_the_interfaces_of_netplan(tmp_path: Path) -> None:
    unit = "systemd/system/systemd-networkd-wait-online.service"
    files = {
        f"/etc/{unit}": "[Service]\nExecStart=wait-online\n",
        f"/run/{unit}.d/10-netplan.conf": "[Service]\nExecStart=\nExecStart=wait-online -i br0\n",
        **{each.path: each.text for each in network(SITE, BONDED, BARE).documents},
    }
    for path, text in files.items():
        (tmp_path / path[1:]).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / path[1:]).write_text(text)
    read = shell(f"{tool('systemd-analyze')} --root={tmp_path} cat-config {unit} | grep ^Exec")
    assert read.splitlines() == ["ExecStart=wait-online"]


def test_a_single_port_gets_its_settings_now_and_at_each_boot(tmp_path: Path) -> None:
    tool("ethtool")
    nic = SINGLE.nics[0].replace(wake_on_lan=True, offloads={"tso": False, "gso": False})
    layer = network(SITE, SINGLE.replace(nics=(nic,)), Traits(interface="eno1"))
    assert {
        *("Name=eno1", "WakeOnLan=magic", "GenericSegmentationOffload=no"),
        *("TCPSegmentationOffload=no", "TCP6SegmentationOffload=no"),
    } <= {*document(layer, f"{FOLDER}/05-homelab-port1.link").text.splitlines()}
    calls = [line for line in layer.activate.splitlines() if line.startswith("set_port ")]
    shown = after(tmp_path, SINGLE, "", "\n".join([*calls, "ethtool -k eno1"]))
    assert {"tcp-segmentation-offload: off", "generic-segmentation-offload: off"} <= {*shown}
