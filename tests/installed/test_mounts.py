"""The mounts of docs/operate/hosts.md on a VM without a cluster. The tests build on each other.

The disk is a loop device, which a unit attaches at each boot. Another unit stands for kubelet.
"""

from contextlib import ExitStack
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from homelab.site import Host
from homelab_tools.lab.plan import GATEWAY
from tests.e2e.support import sites
from tests.e2e.support.drift import drift
from tests.e2e.support.fencing import until
from tests.e2e.support.pyinfra import Running, changes
from tests.host_page import MOUNTS
from tests.installed import nas
from tests.installed.machine import reboot
from tests.vms.twin import MACHINE

pytestmark = pytest.mark.foundation  # each test starts where the one before has ended
DISK, SHARE = MOUNTS.mounts
SHARE = SHARE.replace(source=f"{GATEWAY}:/media")
IMAGE, SEEN = "/var/disk.img", "/run/kubelet-saw"
PREPARE = f"""
set -e
truncate -s 64M {IMAGE}
mkdir /tmp/files; echo sunset >/tmp/files/photo
mkfs.ext4 -q -L photos -d /tmp/files {IMAGE}
cat >/etc/systemd/system/disk.service <<END
[Unit]
DefaultDependencies=no
After=systemd-remount-fs.service systemd-udevd.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=sh -c 'modprobe loop; losetup --find {IMAGE}'
[Install]
WantedBy=sysinit.target
END
systemctl enable --now disk; udevadm settle
"""
KUBELET = f"""
cat >/etc/systemd/system/kubelet.service <<END
[Service]
Type=oneshot
ExecStart=cp /proc/self/mounts {SEEN}
[Install]
WantedBy=multi-user.target
END
systemctl enable kubelet
"""


@pytest.fixture(scope="module")
def more_packages():
    return ("nfs-common",)


@pytest.fixture(scope="module")
def folder(rig):
    rig.root(MACHINE, PREPARE)
    with TemporaryDirectory(dir="/var/tmp") as top:  # the path of a socket has 107 bytes at most
        yield Path(top)


@pytest.fixture
def start_nas(folder):
    with ExitStack() as stack:
        own = Path(stack.enter_context(TemporaryDirectory(dir=folder)))
        yield lambda: stack.enter_context(nas.serving(own, str(GATEWAY), "iqn.2026-01.a.b:c"))


def inventory(rig, *mounts):
    machine = "_lab.machines[0].replace(first_address=None)"
    file = sites.changed(
        rig, "mounts", f"host={Host(sysctls={}, mounts=mounts)!r}, machines=({machine},)"
    )
    file.write_text(f"from homelab.site import Host, HostMount\n{file.read_text()}")
    return file


def deploy(rig, *mounts, code=0, flags=("-y",)):
    site = inventory(rig, *mounts)
    file = "tests/installed/host_deploy.py"
    run = Running(rig, rig.unique("mounts"), file, *flags, inventory=site).wait()
    assert run.returncode == code, run.output[-3000:]
    return run


def mounted(rig, file="/proc/mounts"):
    return rig.root(MACHINE, f"awk '$2 ~ /^.mnt/ {{ print $2 }}' {file} | sort").split()


def writes_as_a_pod(rig, path):
    """As root, through a bind mount in a namespace of its own."""
    script = f"mount --bind {path} /opt && touch /opt/note && echo yes"
    return rig.root(MACHINE, f"unshare --mount sh -c '{script}' || :") == "yes\n"


def test_a_wrong_label_and_a_folder_with_data_change_nothing(rig, folder):
    rig.root(MACHINE, f"mkdir {SHARE.path}; touch {SHARE.path}/film")
    said = deploy(rig, DISK.replace(source="LABEL=fotos"), SHARE, code=1).output
    assert "no disk has LABEL=fotos" in said
    assert f"{SHARE.path}: it is no empty folder" in said
    assert rig.root(MACHINE, f"ls /mnt; rm {SHARE.path}/film") == "media\n"


def test_a_disk_that_was_mounted_by_hand_is_taken_over_and_a_dead_nas_is_not(rig, folder):
    rig.root(MACHINE, f"mkdir {DISK.path}; mount {DISK.source} {DISK.path}")
    assert f"host.mounts: {SHARE.path}: mount.nfs" in deploy(rig, DISK, SHARE, code=1).output
    fstab = rig.root(MACHINE, "cat /etc/fstab")
    assert (DISK.path in fstab, SHARE.path in fstab) == (True, False)
    assert writes_as_a_pod(rig, DISK.path)


def test_a_boot_mounts_both_before_kubelet_and_a_deploy_then_changes_nothing(rig, start_nas):
    start_nas()
    deploy(rig, DISK, SHARE)
    rig.root(MACHINE, KUBELET)
    reboot(rig)
    assert mounted(rig, SEEN) == [SHARE.path, DISK.path]
    rig.root(MACHINE, "systemctl disable kubelet; mv /etc/systemd/system/kubelet.service /root")
    assert writes_as_a_pod(rig, SHARE.path)
    assert not changes(deploy(rig, DISK, SHARE, flags=("-y", "--json"))).made
    rig.root(MACHINE, f"umount {SHARE.path}")  # before its server ends


def test_without_them_it_boots_takes_no_writes_and_mounts_them_later(rig, start_nas):
    rig.root(MACHINE, f"systemctl disable disk; {KUBELET}")
    reboot(rig)
    assert mounted(rig, SEEN) == []
    rig.root(MACHINE, "systemctl disable kubelet; rm /etc/systemd/system/kubelet.service")
    assert [path for path in (DISK.path, SHARE.path) if writes_as_a_pod(rig, path)] == []
    found = drift(rig, inventory=str(inventory(rig, DISK, SHARE))).findings
    (own,) = (one for one in found if one["id"].startswith("host-mounts."))
    assert f"{DISK.path} is not mounted" in own["actual"]
    assert f"{SHARE.path} is not mounted" in deploy(rig, DISK, SHARE).output
    start_nas()
    rig.root(MACHINE, "systemctl start disk")
    until("both are mounted", lambda: len(mounted(rig)) == 2, 180)
    rig.root(MACHINE, f"umount {SHARE.path}")


def test_a_busy_disk_stays_and_a_removed_one_keeps_its_data(rig):
    deploy(rig, DISK.replace(options=("ro",)))
    assert (mounted(rig), writes_as_a_pod(rig, DISK.path)) == ([DISK.path], False)
    assert "mount:" in deploy(rig, DISK.replace(options=("noatiem",)), code=1).output
    assert mounted(rig) == [DISK.path]
    pod = f"unshare --mount sh -c 'mount --bind {DISK.path} /opt; sleep 900'"
    rig.root(MACHINE, f"systemd-run --unit=user {pod}")
    assert "uses it. Stop" in deploy(rig, code=1).output
    rig.root(MACHINE, "systemctl stop user")
    assert f"{DISK.path} is no longer declared" in deploy(rig).output
    left = "ls /mnt; grep mnt /etc/fstab; find /etc/systemd /usr/local -name '*mounts*'"
    assert rig.root(MACHINE, left) == ""
    assert rig.root(MACHINE, f"debugfs -R 'cat photo' {IMAGE} 2>/dev/null") == "sunset\n"
