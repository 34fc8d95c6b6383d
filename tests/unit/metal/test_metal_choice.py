"""Which disk gets Debian, when none does, and what the owner has to confirm."""

import json
import random
import socket
from dataclasses import asdict, replace
from io import BytesIO
from ipaddress import IPv4Interface

import pytest

from deploys.provisioning import choice, documents
from deploys.provisioning.operations import pin
from deploys.provisioning.programs import disks as reading
from deploys.provisioning.programs.disks import Disk, identifier, matching
from deploys.provisioning.programs.survey import Hardware, Link
from homelab.site import Backup, Nic, groups
from homelab_tools import ssh
from homelab_tools.metal import MetalError, find, install, interface, kexec
from tests.unit.documents.document_sites import READER, lab

GB = 10**9
MACS = ("52:54:00:00:00:01", "52:54:00:00:00:02")
SSD = Disk("/dev/sda", 250 * GB, serial="S1", path="pci-ata-1", transport="sata")
USED = replace(SSD, holds=("ext4 (250.0 GB)",), host_name="old")
BOX = Hardware((Link(MACS[0], "eno1", 0), Link(MACS[1], "eno2", 1000)), (SSD,))
MACHINE = lab().machines[-1].replace(disk="s1", nics=tuple(Nic(mac=mac) for mac in MACS))
SITE = lab().replace(machines=(*lab().machines[:-1], MACHINE))


@pytest.mark.parametrize("seed", range(50))
def test_an_identifier_never_matches_another_disk(seed):
    pick = random.Random(seed).choice
    names = ("", "", "a", "A", "b", "c", "d")
    disks = [Disk(f"/dev/sd{n}", GB, "", pick(names), pick(names), pick(names)) for n in "abc"]
    for disk in disks:
        assert matching(disks, identifier(disk, disks)) in ([], [disk])
        assert bool(identifier(disk, disks)) == any(
            name and all(name.lower() not in f"{d.serial} {d.wwn} {d.path}".lower().split()
                         for d in disks if d != disk)
            for name in (disk.serial, disk.wwn, disk.path)
        )  # fmt: skip


def test_the_order_in_which_disks_are_proposed():
    kinds = [{}, {"size": 999 * GB}, {"holds": ("ntfs",)}, {"rotates": True}, {"transport": "usb"}]
    disks = [replace(SSD, serial=f"S{number}", **kind) for number, kind in enumerate(kinds)]
    for first in range(len(disks)):
        assert choice.propose(disks[first:][::-1]) == disks[first]
    assert choice.propose([replace(SSD, size=8 * GB)]) is None


def test_a_survey_survives_json():
    found = replace(BOX, disks=(replace(USED, apis=("a:1",)),), dns=("1.2.3.4",))
    assert Hardware.of(json.loads(json.dumps(asdict(found)))) == found


def test_the_address_is_on_a_declared_port_that_has_a_cable():
    job = documents.job(SITE, MACHINE, SSD, documents.first_port(MACHINE, BOX.links), "key")
    (text,) = job.network.values()
    assert f"PermanentMACAddress={MACS[1]}\n" in text
    assert f"Address={MACHINE.address}/24\n" in text


def test_a_port_beside_the_bond_does_not_get_the_address():
    """It may lead to another network."""
    cabled = [Link(mac, "", 1000) for mac in MACS]
    alone, leg = Nic(mac=MACS[0], bond=None), Nic(mac=MACS[1])
    assert documents.first_port(MACHINE.replace(nics=(alone, leg)), cabled).mac == leg.mac
    assert documents.first_port(MACHINE.replace(nics=(alone, leg)), cabled[:1]) is None
    assert documents.first_port(MACHINE.replace(nics=(alone,)), cabled).mac == alone.mac


def test_the_size_of_a_sector_is_read(monkeypatch):
    def lsblk(*words):
        known = {"path": "/dev/none", "type": "disk", "size": GB, "log-sec": 4096}
        columns = words[-1].lower().split(",")
        return json.dumps({"blockdevices": [{name: known.get(name) for name in columns}]})

    monkeypatch.setattr(reading, "run", lsblk)
    assert [disk.sector for disk in reading.list_all()] == [4096]


@pytest.fixture
def listening(monkeypatch):
    """The addresses that accept a connection from the controller."""
    addresses = []

    def connect(address, _):
        if address[0] not in addresses:
            raise TimeoutError
        return BytesIO()

    monkeypatch.setattr(socket, "create_connection", connect)
    return addresses


@pytest.fixture
def run(monkeypatch, listening):
    """Returns the installed jobs. ``planes``: what each control plane answers."""

    def run(box=BOX, erase=(), yes=True, planes=None, listens=(), site=SITE):
        installed = {}
        logins = {MACHINE.name: ssh.Login("live")}
        monkeypatch.setattr(find, "live_systems", lambda *_, **__: (logins, []))
        monkeypatch.setattr(install.read, "hardware", lambda *_: box)
        monkeypatch.setattr(install.live, "public_key", lambda _: "key")
        monkeypatch.setattr(ssh, "run", lambda *_: planes or ssh.Reply("", "no answer"))
        listening[:] = listens
        monkeypatch.setattr(install, "_deploy", lambda _, jobs, *__: installed.update(jobs))
        monkeypatch.setattr(install, "_wait_for_boots", lambda *_: None)
        install.install(site, (), find.Boot(), erase, yes, dry=False)
        return installed

    return run


ERASE = {"box": replace(BOX, disks=(USED,)), "erase": ["w1"]}
VIP, API = SITE.api.vip, f"{SITE.api.vip}:8443"
# No host name can be read in a logical volume.
BESIDE_LVM = replace(BOX, disks=(SSD, Disk("/dev/sdb", GB, holds=("LVM2_member (1.0 GB)",))))
KEEPERS = [
    SITE.replace(backup=Backup(repository="sftp:b@w1:/srv")),
    SITE.replace(backup=Backup(repository=f"sftp://b@{MACHINE.address}:2222//srv")),
    SITE.replace(backup=Backup(repository="sftp:b@nas:/srv", volumes_repository="sftp:v@w1:/srv")),
]


@pytest.mark.parametrize(
    ("case", "message"),
    [
        ({"box": ERASE["box"]}, "holds data; no disk was changed. To erase: .* --erase w1"),
        ({"yes": False}, "Without a terminal, add -y"),
        ({"erase": ["w2"]}, "--erase w2: this run has only w1"),
        ({"box": replace(BOX, disks=())}, "0 disks are 's1'"),
        ({"box": replace(BOX, disks=(SSD, replace(SSD, path="p2")))}, '(?s)2 disks.*disk="p2"'),
        ({"box": replace(BOX, disks=(replace(SSD, size=GB),))}, "has only 1 GB"),
        ({"box": replace(BOX, links=BOX.links[:1])}, "none of its declared ports has a cable"),
        ({"box": replace(BOX, address_taken=True)}, "another device has its address"),
        ({"box": replace(BOX, running=("10.9.9.9:6443",))}, "another cluster"),
        (ERASE | {"planes": ssh.Reply("cluster\nnode/w1\n")}, "its member w1"),
        (ERASE | {"planes": ssh.Reply("cluster\nnode/old\n")}, "its member old"),
        (ERASE | {"planes": ssh.Reply("cluster\n", "timeout")}, "does not tell its members"),
        (ERASE | {"listens": [VIP]}, "does not tell its members"),
        (ERASE | {"listens": [SITE.machines[1].address]}, "does not tell its members"),
        (ERASE | {"box": replace(ERASE["box"], running=(API,))}, "does not tell its members"),
        ({"box": BESIDE_LVM, "planes": ssh.Reply("cluster\nnode/w1\n")}, "its member w1"),
        *[(ERASE | {"site": site}, "backups are on this machine") for site in KEEPERS],
    ],
)
def test_no_disk_is_changed(run, case, message):
    with pytest.raises(MetalError, match=message):
        run(**case)


@pytest.mark.parametrize("planes", [None, ssh.Reply(""), ssh.Reply("cluster\nnode/cp1\n")])
def test_a_disk_is_erased_as_it_was_shown(run, planes, capsys):
    assert run(**ERASE, planes=planes)["w1"].holds == [*USED.holds]
    assert "holds ext4 (250.0 GB); a Linux called old" in capsys.readouterr().out


@pytest.mark.parametrize("box", [BOX, BESIDE_LVM])
def test_a_blank_disk_needs_no_answer_of_the_cluster(run, box):
    assert run(box, listens=[VIP])["w1"].holds == []


def test_a_blank_disk_has_no_backups(run):
    assert run(site=KEEPERS[0])["w1"].holds == []


@pytest.mark.parametrize("apis", [(), (API,), ("10.9.9.9:6443",)])
def test_a_node_that_was_not_taken_out_gets_a_warning(run, apis, capsys):
    """Its cluster is off, so nobody can say that it is a member."""
    run(replace(BOX, disks=(replace(USED, apis=apis),)), erase=["w1"])
    assert ("w1: WAS NOT RESET" in capsys.readouterr().out) == (API in apis)


def test_sectors_of_4096_bytes_need_uefi(run):
    box = replace(BOX, disks=(replace(SSD, sector=4096),))
    with pytest.raises(MetalError, match=r"4096 bytes.*UEFI"):
        run(box)
    assert [*run(replace(box, uefi=True))] == ["w1"]


@pytest.mark.parametrize(
    ("site", "controller", "message"),
    [
        (SITE.replace(network=SITE.network.replace(vlan=7)), "192.168.0.2/24", "network.vlan is 7"),
        (SITE, "10.8.0.2/24", "no connected interface in 192.168.0.0/24"),
        (KEEPERS[0], "192.168.0.2/24", "backups are on this machine"),
    ],
)
def test_no_machine_is_stopped_that_could_not_be_installed(
    monkeypatch, listening, site, controller, message
):
    asked = []
    monkeypatch.setattr(ssh, "run", lambda *words: asked.append(words) or ssh.Reply(""))
    port = interface.Interface("lan", IPv4Interface(controller))
    monkeypatch.setattr(interface, "present", lambda: [port])
    with pytest.raises(MetalError, match=message):
        kexec.prepare(site, MACHINE)
    assert not asked


def test_a_machine_outside_of_the_cluster_may_be_stopped(monkeypatch, listening):
    monkeypatch.setattr(ssh, "run", lambda *_: ssh.Reply("file a.network eA==\n"))
    port = interface.Interface("lan", IPv4Interface("192.168.0.2/24"))
    monkeypatch.setattr(interface, "present", lambda: [port])
    assert kexec.prepare(SITE, MACHINE) == {"a.network": b"x"}


def test_the_deploy_does_not_go_back_to_the_first_address(run, monkeypatch, listening, tmp_path):
    machine = MACHINE.replace(first_address="192.168.0.157")
    monkeypatch.setenv("HOME", str(tmp_path))
    (tmp_path / ".ssh").mkdir()
    old = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl"
    (tmp_path / ".ssh/known_hosts").write_text(f"{machine.first_address} {old}\n")
    job = run(site=SITE.replace(machines=(*SITE.machines[:-1], machine)))["w1"]
    pin(job, 22, READER)
    listening.append(machine.address)
    known = groups._host_keys
    monkeypatch.setattr(
        groups, "_host_keys", lambda *words: set() if words[0] == "ssh-keyscan" else known(*words)
    )
    assert groups.ssh_address(machine) == machine.address
