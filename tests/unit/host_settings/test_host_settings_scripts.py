"""The scripts really run, with the sysctls of the sandbox's own network. systemctl only logs."""

import os
import shutil
from pathlib import Path

import pytest
from pyinfra.operations.apt import APT_UPDATE_FILENAME

from deploys.host_settings import documents, preflight, undoing
from facts.host.hardware import Sensors
from facts.layer import Layers, differences, parse
from homelab.site import Host, HostFile
from operations.layer import apply_script, pack_documents
from tests.unit.documents.document_sites import lab

RELEASE = Path(__file__).parents[1] / "released/30a72dd1/host-settings.tar.gz"
SECRET = "correct horse\r\n"
TTL, PORTS, MEMORY = (
    f"net.ipv4.{n}" for n in ("ip_default_ttl", "ip_local_reserved_ports", "tcp_rmem")
)
STATE = f"""sysctl {TTL} {PORTS} {MEMORY}
find /etc /var -path '/etc/alternatives' -prune -o -printf '%p %y %m %u %l\\n' | sort
cat /etc/old.conf /etc/link /etc/target"""
WITHOUT_MODPROBE = "mount -t tmpfs none /usr/sbin; ! command -v modprobe"


@pytest.fixture
def machine(machine):
    machine.program("systemctl", '#!/bin/sh\necho "$@" >>/tmp/calls\n[ ! -e "/tmp/fails-$2" ]\n')
    machine.write("/etc/old.conf", "Debian's\n", 0o640)
    machine.write("/etc/target", "target\n")
    machine.does("ln -s target /etc/link; mkdir -p /etc/sysctl.d /var/lib/homelab/applied")
    return machine


@pytest.fixture
def host(tmp_path):
    (tmp_path / "secret").write_bytes(SECRET.encode())
    return Host(
        sysctls={TTL: "77", PORTS: "100-101", MEMORY: "4096 100000 200000"},
        files=(
            HostFile(path="/etc/link", content="no link\n"),
            HostFile(path="/etc/new/deep/key", secret_file=str(tmp_path / "secret")),
            HostFile(path="/etc/new/run", content="", mode="755"),
            HostFile(path="/etc/old.conf", content="mine\n", restart="old"),
        ),
    )


def prepare(machine, host):
    both = documents.layer(lab(), host).documents + documents.secret_documents(host)
    machine.does(documents.prepare_script(host), pack_documents(both))


def apply(machine, host):
    prepare(machine, host)
    layer = documents.layer(lab(), host)
    return machine.sh(apply_script(layer), pack_documents(layer.documents))


def wrong(machine, layer):
    state = parse(machine.does(Layers().command([layer])).splitlines())[layer.name]
    return " ".join(differences(layer, state))


def restarts(machine):
    return [line for line in machine.read("/tmp/calls").splitlines() if "restart" in line]


def test_all_is_applied_and_then_put_back(machine, host):
    before = machine.does(STATE)
    assert not wrong(machine, documents.REMAINS)
    prepare(machine, host)  # a run that is killed here
    for _ in range(2):
        said = apply(machine, host)
        assert said.code == 0, said
    assert not wrong(machine, documents.layer(lab(), host))
    assert machine.does(f"sysctl -n {TTL}; cat /etc/link /etc/target") == "77\nno link\ntarget\n"
    assert machine.path("/etc/new/deep/key").read_bytes() == SECRET.encode()
    modes = machine.does(f"stat -c %a /etc/new /etc/new/run /etc/new/deep/key {documents.STATE}")
    assert modes.split() == ["755", "755", "600", "700"]
    assert wrong(machine, documents.REMAINS)
    machine.does(documents.remove_script())
    assert machine.does(STATE) == before
    assert restarts(machine) == ["restart old", "try-restart old"]


def test_only_the_removed_lines_are_undone_to_their_first_state(machine, host):
    ttl = machine.does(f"sysctl -n {TTL}")
    *kept, old = host.files
    assert apply(machine, host).code == 0
    edited = (*kept, old.replace(content="edited\n"))
    assert apply(machine, host.replace(sysctls={TTL: "78"}, files=edited)).code == 0
    assert apply(machine, host.replace(sysctls={PORTS: "5"}, files=tuple(kept))).code == 0
    now = machine.does(f"sysctl -n {TTL} {PORTS}; cat /etc/old.conf /etc/link")
    assert now == f"{ttl}5\nDebian's\nno link\n"
    assert restarts(machine) == ["restart old", "restart old", "try-restart old"]


def test_a_package_that_came_after_the_file_gets_its_own_back(machine):
    assert apply(machine, Host(files=(HostFile(path="/etc/a.conf", content="mine\n"),))).code == 0
    control = "Package: aa\nVersion: 1\nArchitecture: all\nMaintainer: a\nDescription: a\n"
    machine.write("/tmp/aa/DEBIAN/control", control)
    machine.write("/tmp/aa/DEBIAN/conffiles", "/etc/a.conf\n")
    machine.write("/tmp/aa/etc/a.conf", "Debian's\n")
    machine.write("/var/lib/dpkg/status", "")
    machine.does(
        "chmod 755 /tmp/aa/DEBIAN; mkdir /var/lib/dpkg/info /var/lib/dpkg/updates\n"
        "dpkg-deb -Znone --build /tmp/aa && dpkg --force-confdef --force-confold -i /tmp/aa.deb"
    )
    assert machine.read("/etc/a.conf") == "mine\n"
    machine.does(documents.remove_script())
    assert machine.read("/etc/a.conf") == "Debian's\n"


def test_after_a_change_of_apts_files_its_lists_count_as_old(machine):
    for path, is_fresh in (("/etc/a", True), ("/etc/apt/sources.list", False), ("/etc/a", False)):
        machine.write(APT_UPDATE_FILENAME)
        assert apply(machine, Host(files=(HostFile(path=path, content="x\n"),))).code == 0
        assert machine.path(APT_UPDATE_FILENAME).exists() == is_fresh


def test_a_folder_that_a_new_package_has_made_is_left_alone(machine):
    machine.write("/etc/iscsi/iscsid.conf")
    before = machine.does(STATE)
    host = Host(files=(HostFile(path="/etc/iscsi", content="x\n"),))
    layer = documents.layer(lab(), host)
    said = machine.sh(documents.prepare_script(host), pack_documents(layer.documents))
    assert (said.code, "/etc/iscsi is a folder" in said.err) == (1, True)
    machine.does(documents.remove_script())
    assert machine.does(STATE) == before


def test_changes_on_the_machine_are_named_and_repaired(machine, host):
    layer = documents.layer(lab(), host)
    apply(machine, host)
    for change, words in (
        (f"sysctl {TTL}=9", f"{TTL} is 9, not 77"),
        ("echo >>/etc/new/deep/key", "/etc/new/deep/key is missing or differs"),
        ("chmod 644 /etc/new/deep/key", "/etc/new/deep/key is not 600"),
    ):
        machine.does(change)
        assert words in wrong(machine, layer)
        assert apply(machine, host).code == 0
    assert not wrong(machine, layer)


def test_a_failed_restart_is_repeated_until_the_unit_is_corrected(machine):
    file = HostFile(path="/etc/old.conf", content="mine\n", restart="odl")
    machine.write("/tmp/fails-odl")
    assert [apply(machine, Host(files=(file,))).code for _ in range(2)] == [1, 1]
    assert apply(machine, Host(files=(file.replace(restart="old"),))).code == 0
    assert restarts(machine)[-1] == "restart old"


def test_a_value_that_the_kernel_refuses_or_respells_fails_the_step(machine):
    assert apply(machine, Host(sysctls={TTL: "999"})).code
    said = apply(machine, Host(sysctls={PORTS: "1,2,3"}))
    assert (said.code, said.out) == (1, f"{PORTS} is 1-3, not 1,2,3\n")


def test_preflight_names_what_the_machine_does_not_have(machine):
    host = Host(
        sysctls={TTL: "1", "vm.swapiness": "1", "net.ipv4.conf.bond0/5.proxy_arp": "1"},
        modules=("no_such",),
        files=(HostFile(path="/etc/sysctl.d", content="x"),),
    )
    said = machine.does(preflight.look_script(host))
    module, sysctl, folder = preflight.problems(said, installs=False)
    assert ("no_such" in module, "vm.swapiness" in sysctl, "sysctl.d" in folder) == (True,) * 3
    assert [*preflight.problems(said, installs=True)] == [folder]
    assert "no_such is not loaded" in wrong(machine, documents.layer(lab(), host))


def test_a_module_that_an_install_line_keeps_out_is_not_loaded(machine):
    """The second line makes modprobe print a warning, which says nothing about the module."""
    machine.write("/etc/modprobe.d/cis.conf", "install kept_out /bin/true\nnonsense here\n")
    host = Host(modules=("kept_out",))
    assert apply(machine, host).code != 0
    assert "kept_out is not loaded" in machine.sh(documents.layer(lab(), host).live).out

    machine.write("/sys/module/kept_out/initstate", "live\n")
    assert apply(machine, host).code == 0


def test_a_module_is_not_taken_for_loaded_without_modprobe(machine):
    machine.does(WITHOUT_MODPROBE)
    live = documents.layer(lab(), Host(modules=("nfs",))).live
    assert "nfs is not loaded" in machine.sh(live).out


def test_the_preflight_names_a_missing_modprobe_once(machine):
    machine.does(WITHOUT_MODPROBE)
    host = Host(modules=("nfs", "iscsi_tcp"), sysctls={"fs.nfs.nlm_timeout": "10"})
    said = machine.does(preflight.look_script(host))
    (problem,) = preflight.problems(said, installs=False)
    assert "kmod" in problem
    assert not [*preflight.problems(said, installs=True)]
    assert machine.does(preflight.look_script(Host())) == ""


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can create device files")
def test_iscsi_disks_are_no_hardware_of_the_machine(machine):
    machine.does(
        "mkdir -p /sys/block; mknod /dev/sda b 0 0; mknod /dev/sdb b 0 0\n"
        "ln -s ../devices/pci0000:00/ata1/host0/target0:0:0/0:0:0:0/block/sda /sys/block\n"
        "ln -s ../devices/platform/host2/session1/target2:0:0/2:0:0:1/block/sdb /sys/block\n"
        "[ ! -e /usr/sbin/smartctl ] || mount -t tmpfs none /usr/sbin"
    )
    for iscsi, disks in ((False, ["sda", "sdb"]), (True, ["sda"])):
        read = Sensors().process(machine.does(Sensors().command(iscsi)).splitlines())
        assert [name.removeprefix("/dev/") for name in read.unmonitored] == disks


OURS = ("/etc/link", "/etc/new/deep/key", "/etc/new/run", "/etc/old.conf")
both_releases = pytest.mark.parametrize("released", [False, True])


def applied(machine, host, released):
    """Release 0.4.0 left the same records, without the hashes of what it wrote."""
    assert apply(machine, host).code == 0
    if released:
        machine.does(f"rm -f {documents.STATE}/files/*/written")


def preview(machine, host=None):
    return [*undoing.warnings(machine.does(documents.preview_script(host)))]


@both_releases
def test_the_preview_names_each_path_and_changes_nothing(machine, host, released):
    assert preview(machine) == []
    before = machine.does(STATE)
    applied(machine, host, released)
    during = machine.does(STATE)
    assert preview(machine, host) == []
    said = preview(machine)
    assert [line.split()[0] for line in said] == [*OURS]
    assert ["deletes it" in line for line in said] == [False, True, True, False]
    assert machine.does(STATE) == during
    machine.does(documents.remove_script())
    assert machine.does(STATE) == before


@both_releases
@pytest.mark.parametrize("path", OURS)
@pytest.mark.parametrize(
    "change", ["echo edit >>{0}", "cp {0} /tmp/same; ln -sf /tmp/same {0}", "rm {0}; mkdir {0}"]
)
def test_a_file_that_the_owner_has_changed_stays(machine, host, change, path, released):
    applied(machine, host, released)
    machine.does(change.format(path))
    look = f"stat -c '%F %a' {path}; [ -d {path} ] || cat {path}"
    edited = machine.does(look)
    said = preview(machine)
    machine.does(documents.remove_script())
    assert machine.does(look) == edited
    (line,) = (one for one in said if "leaves it" in one)
    assert line.startswith(f"{path} ")
    assert ("try-restart old" in restarts(machine)) == (path != "/etc/old.conf")
    if path == "/etc/old.conf":
        assert machine.read(line.split()[-1]) == "Debian's\n"
    assert not wrong(machine, documents.REMAINS)


@both_releases
def test_another_file_on_a_disk_that_was_mounted_later_stays(machine, host, released):
    applied(machine, host, released)
    machine.does("mount -t tmpfs none /etc/new; echo photos >/etc/new/run")
    assert apply(machine, host.replace(files=())).code == 0
    assert machine.does("stat -f -c %T /etc/new") == "tmpfs\n"
    assert machine.does("cat /etc/new/run") == "photos\n"


@both_releases
@pytest.mark.parametrize("installed", [False, True])
def test_either_text_of_an_unfinished_change_is_ours(machine, host, installed, released):
    before = machine.does(STATE)
    applied(machine, host, released)
    for text in ("second\n", "third\n"):
        files = (one.replace(content=text, secret_file=None) for one in host.files)
        new = Host(sysctls={TTL: "999"}, files=tuple(files))  # the kernel refuses that
        if installed and text == "second\n":
            assert apply(machine, new).code
        else:
            prepare(machine, new)
    machine.does(documents.remove_script())
    assert machine.does(STATE) == before


def test_a_removal_that_was_killed_takes_the_original_for_no_edit(machine, host):
    applied(machine, host, False)
    machine.does(f"cp -a --remove-destination {documents.STATE}/files/%etc%link/before /etc/link")
    machine.write("/etc/old.conf", "Debian's\n", 0o640)
    assert not [line for line in preview(machine) if "leaves it" in line]


@both_releases
def test_a_sysctl_that_the_owner_has_set_since_stays(machine, host, released):
    memory = machine.does(f"sysctl {MEMORY}")
    applied(machine, host, released)
    machine.does(f"sysctl {TTL}=99")
    assert [line.split()[0] for line in preview(machine) if "leaves it" in line] == [TTL]
    machine.does(documents.remove_script())
    assert machine.does(f"sysctl {TTL} {MEMORY}") == f"{TTL} = 99\n{memory}"


@pytest.mark.parametrize("deploys_first", [False, True])
def test_the_records_that_0_4_0_wrote_put_all_back(machine, host, deploys_first):
    machine.does(f"sysctl {TTL}=61 {MEMORY}='4096 90000 150000'")  # as before that deploy
    before = machine.does(STATE)
    shutil.copy(RELEASE, machine.path("/tmp/released.tar.gz"))
    machine.does(f"tar -C / -xpf /tmp/released.tar.gz; sysctl -p {documents.SYSCTL_CONF}")
    assert machine.does(f"sysctl -n {TTL}; cat /etc/old.conf") == "77\nmine\n"
    assert preview(machine, host) == []
    if deploys_first:
        assert apply(machine, host).code == 0
    assert [line.split()[0] for line in preview(machine)] == [*OURS]
    machine.does(documents.remove_script())
    assert machine.does(STATE) == before
    assert restarts(machine) == ["try-restart old"]
