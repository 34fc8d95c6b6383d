"""docs/start/debian.md on two VMs: one with BIOS and SATA, one with UEFI and NVMe."""

import time

import pytest

from homelab.site import load_site
from homelab_tools.lab.plan import GATEWAY
from homelab_tools.lab.shell import run
from tests.e2e.support import slow_clock
from tests.metal import cluster
from tests.metal.rack import DHCP, PORT, end

CEPH_LABEL, GIB, MIB = b"bluestore block device\n", 2**30, 2**20
INSTALL = ("install", "--erase", "x99-1", "-y")


@pytest.fixture(scope="module")
def boxes(rack):
    """The disks of the first one have the same serial, and Ceph has used its larger one."""
    old, new = rack.add(False, ("0000", "0000")), rack.add(True, ("DATA", "SYSTEM"))
    run(["sfdisk", "--quiet", old.target], stdin="label: dos\nstart=2048, bootable\n")
    with old.target.open("r+b") as disk:
        disk.write(b"\xcd\x18")  # no system on it
        for offset in (0, GIB, 10 * GIB):
            disk.seek(MIB + offset)
            disk.write(CEPH_LABEL)
    return old, new


def machines(rack):
    return load_site(rack.site / "inventory.py").machines


def written(boxes):
    return [box.target.stat().st_mtime_ns for box in boxes]


def test_discover_writes_the_inventory_and_no_disk(rack, boxes):
    before = written(boxes)
    terminal = rack.metal("discover", "rack")
    terminal.expect_exact(f"Interface to the boxes [{PORT}]")
    terminal.sendline()
    terminal.expect_exact("Switch the boxes on")
    for box in boxes:
        box.on()
    terminal.expect(r"(BIOS|UEFI), cables 3 of 3, disks 2[^\n]*\n[^\n]*cables 3 of 3, disks 2")
    terminal.sendline()
    questions = {
        "Boxes for the": "",
        "DHCP range": DHCP,
        "Control planes": "",
        "Bond": "active-backup",
    }
    for question, answer in (questions | {"VIP": "", "LoadBalancer range": ""}).items():
        terminal.expect(rf"{question}[^\n]*\]: ")
        terminal.sendline(answer)
    code, screen = end(terminal)
    assert code == 0, screen
    assert "homelab metal install" in screen
    old, new = machines(rack)
    assert [sorted(nic.mac for nic in one.nics) for one in (old, new)] == [b.macs for b in boxes]
    assert (old.disk, new.disk) == ("pci-0000:00:1f.2-ata-2", "SYSTEM")
    assert load_site(rack.site / "inventory.py").network.dns == (str(GATEWAY),)
    assert written(boxes) == before


def test_the_burn_in_passes_and_says_what_it_could_not_test(rack, boxes):
    before = written(boxes)
    code, screen = end(rack.metal("burn-in", "--minutes", "0.05"))
    assert code == 0, screen
    assert all(f"x99-{number}: passed; not tested: ECC" in screen for number in (1, 2))
    assert written(boxes) == before


def test_neither_a_plan_nor_y_erases_data(rack, boxes):
    before = written(boxes)
    code, screen = end(rack.metal("install", "--dry"))
    assert code == 0, screen
    assert "holds ceph_bluestore" in screen
    assert "x99-2: Debian 13 on SYSTEM, 34 GB nvme SSD, QEMU NVMe Ctrl: no data found" in screen
    assert "would: Erase and partition the disk" in screen
    code, screen = end(rack.metal("install", "-y"))
    assert code == 1
    assert "To erase: homelab metal install --erase x99-1 x99-1 x99-2 -y" in screen
    assert written(boxes) == before


def test_after_a_power_cut_the_same_command_finishes_both(rack, boxes):
    """Meanwhile a laptop boots from the network."""
    terminal = rack.metal(*INSTALL)
    terminal.expect_exact("Unpack Debian")
    time.sleep(10)
    boxes[0].off()
    code, screen = end(terminal)
    assert code == 1
    assert "x99-1: lost the SSH connection" in screen
    assert "Run the same command again" in screen
    laptop = rack.add(False, ("A", "B"))
    terminal = rack.metal(*INSTALL)
    terminal.expect_exact("Switch on x99-1.")
    boxes[0].on()
    laptop.on()
    terminal.expect_exact("x99-1: Debian 13 on")
    laptop.off()
    assert laptop.macs[0] not in terminal.before
    code, screen = end(terminal)
    assert code == 0, screen
    assert "Debian runs on x99-1, x99-2. Next: homelab deploy" in screen
    assert (laptop.digest(), laptop.target.stat().st_blocks) == (laptop.before, 0)


def test_each_is_an_ordinary_debian_of_its_own(rack, boxes):
    script = """set -e; hostname; sudo -n id -u; date +%Y; sudo dpkg --audit
    sudo find /etc /opt /homelab* -name '*homelab-[lu]*' 2>/dev/null || :
    systemctl is-system-running --wait"""
    for machine in machines(rack):
        assert rack.ssh(machine, script).split() == [
            machine.name,
            "0",
            time.strftime("%Y"),
            "running",
        ]
    assert len({rack.ssh(machine, "cat /etc/machine-id") for machine in machines(rack)}) == 2
    assert [box.digest() for box in boxes] == [box.before for box in boxes]
    with boxes[0].target.open("rb") as disk:
        disk.seek(MIB + 10 * GIB)
        assert disk.read(len(CEPH_LABEL)) != CEPH_LABEL


def test_an_update_of_grub_renews_both_loaders(rack):
    said = rack.ssh(machines(rack)[1], "sudo dpkg-reconfigure grub-cloud-amd64 2>&1")
    assert said.count("No error reported") == 2


def test_no_box_is_installed_twice(rack):
    code, screen = end(rack.metal(*INSTALL))
    assert (code, screen.splitlines()[-1]) == (0, "Nothing to install.")


def test_the_deploy_follows(rack, boxes):
    """Two cores emulate one node only."""
    boxes[0].off()
    cluster.declare_only_the_last_machine(rack)
    code, screen = end(rack.homelab("deploy", "-y"))
    assert code == 0, screen
    (node,) = machines(rack)
    nodes = rack.ssh(node, "sudo kubectl --kubeconfig /etc/kubernetes/admin.conf get nodes")
    assert nodes.splitlines()[1].split()[:2] == [node.name, "Ready"]
    assert "first" not in rack.ssh(node, "ls /etc/systemd/network")


@pytest.mark.usefixtures("boxes")
def test_drift_is_clean(rack):
    # At first, an emulated API server answers too slowly.
    settled = time.monotonic() + 600 * slow_clock.FACTOR
    while (drift := end(rack.homelab("drift")))[0] and time.monotonic() < settled:
        time.sleep(20)
    assert drift[0] == 0, drift[1]


def test_a_node_is_taken_out_and_installed_again_with_its_bond(rack, boxes):
    (node,) = machines(rack)
    before = rack.ssh(node, "cat /etc/machine-id")
    code, screen = end(rack.metal("kexec", node.name, "-y"))
    assert code == 1
    assert "Take it out first: homelab reset --machine x99-2" in screen
    code, screen = end(rack.homelab("reset", "--cluster", "homelab", "-y"))
    assert code == 0, screen
    console = (boxes[1].folder / "console").stat().st_size
    code, screen = end(rack.metal("kexec", node.name, "-y"))
    assert code == 0, screen
    terminal = rack.metal("install", node.name)
    terminal.expect(r"a Linux called x99-2.*To erase it for ever, type x99-2")
    assert b"BdsDxe" not in (boxes[1].folder / "console").read_bytes()[console:]
    terminal.sendline(node.name)
    terminal.expect_exact("Install Debian on x99-2?")
    terminal.sendline("y")
    code, screen = end(terminal)
    assert code == 0, screen
    assert rack.ssh(node, "cat /etc/machine-id") != before
    assert node.address in rack.ssh(node, "ip -brief address show bond0")
    assert boxes[1].digest() == boxes[1].before
