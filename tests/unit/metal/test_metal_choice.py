"""Which disk gets Debian, when none does, and what the owner has to confirm."""

import json
import random
import re
import socket
from contextlib import nullcontext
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
from homelab_tools import membership, ssh
from homelab_tools.metal import MetalError, find, install, interface, kexec, members
from operations.running import Running
from tests.unit.documents.document_sites import READER, lab

GB = 10**9
MACS = ("52:54:00:00:00:01", "52:54:00:00:00:02")
SSD = Disk("/dev/sda", 250 * GB, serial="S1", path="pci-ata-1", transport="sata")
USED = replace(SSD, holds=("ext4 (250.0 GB)",), host_name="old")
OSD = ("ceph_bluestore (250.0 GB)",)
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
    kinds[2:2] = [{"size": 50 * GB}, {"size": 32 * GB}]
    kinds.append({"holds": OSD})
    disks = [replace(SSD, serial=f"S{number}", **kind) for number, kind in enumerate(kinds)]
    for first in range(len(disks)):
        assert choice.propose(disks[first:][::-1]) == disks[first]
    assert choice.propose([replace(SSD, size=16 * GB)]) is None
    assert choice.propose([SSD, replace(SSD, device="/dev/sdb")]) is None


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


@pytest.fixture(autouse=True)
def as_declared(monkeypatch):
    """tests/unit/membership has the clusters that differ from their inventory."""
    monkeypatch.setattr(membership, "read", lambda site: Running(site, {}))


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
        monkeypatch.setattr(install.live, "public_key", lambda *_: "key")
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
REFUSED = ssh.Reply("", "homelab@cp1: Permission denied (publickey).")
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
        (ERASE | {"planes": REFUSED}, "(?s)may still run.*cp1: .*Permission denied"),
        (ERASE | {"planes": ssh.Reply("", "sudo: a password is required")}, "may still run"),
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


def test_a_live_system_at_a_control_planes_address_is_no_cluster(monkeypatch, listening):
    monkeypatch.setattr(
        ssh, "run", lambda login, *_: ssh.Reply("") if login.user == "root" else REFUSED
    )
    assert members.nodes(SITE) == set()


def test_a_refusal_at_the_first_boot_is_named_although_sshd_then_drops_logins(monkeypatch):
    whys = iter([REFUSED.failure])
    monkeypatch.setattr(install, "PACE_S", 0.01)
    monkeypatch.setattr(find, "without_login", lambda _: {MACHINE: next(whys, "Connection reset")})
    with pytest.raises(MetalError, match="Permission denied"):
        install._wait_for_boots([MACHINE], 0.005)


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


def site_with(**fields):
    return SITE.replace(machines=(*SITE.machines[:-1], MACHINE.replace(**fields)))


def box_with(*disks):
    return replace(BOX, disks=disks)


WWN = "0x5002538e40a1b2c3"
SECOND = Disk("/dev/sdb", 500 * GB, serial="S2", path="pci-ata-2")


@pytest.mark.parametrize("holds", [(), OSD, ("crypto_LUKS (250.0 GB)",)])
@pytest.mark.parametrize(("disk", "data"), [(SSD.path, "s1"), ("S1", f"wwn-{WWN}"), (WWN, "S1")])
def test_a_data_disk_is_not_erased_under_another_name(run, disk, data, holds):
    box = box_with(replace(SSD, wwn=WWN, holds=holds), SECOND)
    with pytest.raises(MetalError, match="in data_disks of w1") as refusal:
        run(box, erase=["w1"], site=site_with(disk=disk, data_disks=(data,)))
    assert re.findall(r'disk="(.*)",', str(refusal.value)) == ["S2"]
    assert run(box, site=site_with(disk="S2", data_disks=(data,)))["w1"].disk == "S2"


def test_the_data_disk_of_another_machine_is_not_erased(run):
    first, *others = SITE.machines
    site = SITE.replace(machines=(first.replace(data_disks=("S1",)), *others))
    with pytest.raises(MetalError, match=f"in data_disks of {first.name}"):
        run(box_with(replace(SSD, holds=OSD)), erase=["w1"], site=site)
    for namesake in (SSD, USED):  # as in VMs, whose serials are those of their slots
        assert [*run(box_with(namesake), erase=["w1"], site=site)] == ["w1"]


@pytest.mark.parametrize(
    "disks",
    [(replace(SSD, holds=OSD),), (USED, replace(SECOND, holds=USED.holds, host_name="w1"))],
    ids=["an OSD", "the machine is on the other disk"],
)
def test_a_port_does_not_erase_what_looks_like_a_swapped_cable(run, disks):
    with pytest.raises(MetalError, match=r'(?s)cables swapped.*disk="S1"'):
        run(box_with(*disks), erase=["w1"], site=site_with(disk=SSD.path))
    assert [*run(box_with(*disks), erase=["w1"])] == ["w1"]


@pytest.mark.parametrize(
    "disks",
    [
        (replace(USED, host_name="w1"), replace(SECOND, holds=OSD)),
        (USED,),
        (SSD, replace(SECOND, holds=USED.holds, host_name="w1")),
        (replace(SSD, serial="", holds=OSD),),
    ],
    ids=["its own Debian", "an old Linux", "a new disk", "it has no other name"],
)
def test_a_port_names_a_disk(run, disks):
    assert [*run(box_with(*disks), erase=["w1"], site=site_with(disk=SSD.path))] == ["w1"]


@pytest.mark.parametrize(
    ("disks", "fix"),
    [
        ([replace(SSD, size=GB), SECOND], r'Machine:\n +disk="S2".*$'),
        ([replace(SSD, size=GB)], "Add a disk of 32 GB"),
        ([Disk("/dev/vda", 64 * GB)], "serial in the hypervisor"),
    ],
)
def test_only_disks_that_fit_are_offered(run, disks, fix):
    with pytest.raises(MetalError, match=fix):
        run(box_with(*disks))


@pytest.mark.parametrize(("size", "warns"), [(16, True), (32, False)])
def test_a_small_disk_that_is_declared_is_installed_with_a_warning(run, capsys, size, warns):
    assert [*run(box_with(replace(SSD, size=size * GB)))] == ["w1"]
    assert ("A node needs 32 GB" in capsys.readouterr().out) == warns


def test_the_job_is_for_the_declared_disk_only(run):
    job = run(box_with(replace(SECOND, holds=OSD), USED), erase=["w1"])["w1"]
    assert (job.disk, job.holds, job.identity) == ("s1", [*USED.holds], reading.identity(USED))


@pytest.mark.parametrize(
    ("typed", "agrees", "installs"),
    [("w1", True, True), ("w1", False, False), ("y", True, False), ("", True, False)],
)
def test_in_a_terminal_data_needs_the_machines_name(run, monkeypatch, typed, agrees, installs):
    monkeypatch.setattr(install.sys.stdin, "isatty", lambda: True, raising=False)
    monkeypatch.setattr(install.click, "prompt", lambda *_, **__: typed)
    monkeypatch.setattr(install.click, "confirm", lambda *_: agrees)
    with nullcontext() if installs else pytest.raises(MetalError, match="no disk was changed"):
        assert [*run(ERASE["box"], yes=False)] == ["w1"]
    with pytest.raises(MetalError, match="To erase"):
        run(ERASE["box"], yes=True)


def test_consent_for_one_machine_is_none_for_another():
    job = documents.job(SITE, MACHINE, USED, BOX.links[1], "key")
    with pytest.raises(MetalError, match="w2: its disk holds data"):
        install._confirm({"w1": job, "w2": job}, ["w1"], yes=True)


def test_a_cluster_that_does_not_answer_protects_any_disk_that_may_be_a_node(run):
    nameless = box_with(replace(SSD, holds=("LVM2_member (250.0 GB)",)))
    beside = box_with(SSD, replace(SECOND, holds=USED.holds, host_name="old"))
    for box in (nameless, beside):
        with pytest.raises(MetalError, match="does not tell its members"):
            run(box, erase=["w1"], listens=[VIP])
    with pytest.raises(MetalError, match="its member old"):
        run(beside, planes=ssh.Reply("cluster\nnode/old\n"))


def test_a_box_that_cannot_be_read_stops_all(monkeypatch):
    def hardware(login, _):
        if login == "lost":
            raise MetalError("no answer")
        return BOX

    monkeypatch.setattr(install.read, "hardware", hardware)
    monkeypatch.setattr(install.live, "public_key", lambda *_: "key")
    with pytest.raises(MetalError, match="w2: no answer"):
        install._plan(SITE, [MACHINE, MACHINE.replace(name="w2")], {"w1": "live", "w2": "lost"})


@pytest.mark.parametrize(("dry", "flag"), [(True, "--dry"), (False, "-y")])
def test_a_dry_run_stays_dry_and_a_failed_one_fails(monkeypatch, tmp_path, dry, flag):
    def pyinfra(_, deploy, *flags):
        return ["sh", "-c", f"echo {deploy} {' '.join(flags)}; exit 1"]

    monkeypatch.setattr(find, "live_systems", lambda *_, **__: ({"w1": ssh.Login("live")}, []))
    monkeypatch.setattr(install.read, "hardware", lambda *_: BOX)
    monkeypatch.setattr(install.live, "public_key", lambda *_: "key")
    monkeypatch.setattr(install.derived, "out_folder", lambda _: tmp_path)
    monkeypatch.setattr(install.pyinfra_process, "command", pyinfra)
    monkeypatch.setattr(install, "_wait_for_boots", lambda *_: None)
    with pytest.raises(MetalError, match=f"deploys/metal.py {flag}\n"):
        install.install(SITE, (), find.Boot(), (), yes=True, dry=dry)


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


@pytest.mark.parametrize(
    ("own", "planes", "message"),
    [
        (ssh.Reply("member\n"), ssh.Reply(""), "its member w1"),
        (ssh.Reply(""), ssh.Reply("cluster\nnode/w1\n"), "its member w1"),
        (ssh.Reply(""), ssh.Reply("cluster\n", "timeout"), "does not tell its members"),
        (ssh.Reply("", "no login"), ssh.Reply(""), "no login"),
    ],
)
def test_no_machine_is_stopped_that_may_be_a_member(monkeypatch, listening, own, planes, message):
    monkeypatch.setattr(
        ssh, "run", lambda login, *_: own if login.host == MACHINE.address else planes
    )
    port = interface.Interface("lan", IPv4Interface("192.168.0.2/24"))
    monkeypatch.setattr(interface, "present", lambda: [port])
    with pytest.raises(MetalError, match=message):
        kexec.prepare(SITE, MACHINE)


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
