"""What a wipe must stop first, and what it must leave alone. It runs in a sandbox with processes of
its own; test_operations_kubeadm.py has the list of the deleted files."""

from dataclasses import replace

import pytest

from deploys.fencing.documents import fencing
from deploys.subjects import SUBJECTS
from facts.layer import APPLIED
from facts.preflight.survey import CLAIM, RESTORING, TOKENS
from homelab.documents.job import STAMPS
from homelab.documents.kept import WAY_BACK
from homelab.paths import FAILOVER_MODULES
from homelab.site import Backup
from operations.layer import apply_script, pack_documents
from operations.step import FILE, step_script
from operations.wipe import WIPE, reset_machine, reset_script
from tests.unit.deploys.test_deploys_layers import run_of
from tests.unit.documents.document_sites import lab

ETCD, VOLUME = "/var/lib/etcd/member/snap/db", "/var/lib/kubelet/pods/uid/v"
# It records whether etcd's data was still there.
RECORDS = f'#!/bin/sh\n[ ! -e {ETCD} ] || echo "${{0##*/}} $*" >>/calls\n'
DATA = {
    "/var/lib/local-path/pvc-1_photos_data/a.jpg",
    "/var/lib/rook/mon-a/data/store.db/CURRENT",
    "/var/lib/longhorn/replicas/a/volume.img",
    "/var/lib/kubelet/plugins/kubernetes.io/csi/driver/1/globalmount/a.jpg",
    "/var/lib/containers/storage/overlay-images/images.json",
    "/var/log/journal/system.journal",
}


@pytest.fixture
def member(machine):
    for name in ("systemctl", "crictl", "ctr"):
        machine.program(name, RECORDS)
    for path in (ETCD, CLAIM, *DATA):
        machine.write(path)
    return machine


def mount_a_volume(machine, pods="/var/lib/kubelet/pods"):
    machine.write("/root/volume/data")
    machine.does(f"mkdir -p '{pods}/uid/v'; mount --bind /root/volume {VOLUME}")


def test_a_reset_keeps_volumes_and_deletes_the_records_of_the_cluster(member):
    for path in (TOKENS, RESTORING, "/var/lib/calico/mtu"):
        member.write(path)
    for name in ("iptables-save", "iptables-restore"):
        member.program(name, "#!/bin/sh\n")
    member.does(f"mkdir -p {WAY_BACK}")
    (command,) = reset_machine._inner()
    member.does(command.get_raw_value())
    assert member.files("/var") == DATA
    assert member.sh(f"test -e {WAY_BACK}").code == 1


def test_a_reset_stops_the_services_for_good_before_it_deletes(member):
    member.does(reset_script())
    calls = member.read("/calls").splitlines()
    assert "systemctl disable --now homelab-fencing" in calls
    assert "systemctl disable --now homelab-failover" in calls
    for name in ("keepalived", "haproxy", "homelab-serving-csrs.timer", "kubelet"):
        assert f"systemctl disable --now {name}" in calls


def test_a_reset_leaves_no_file_of_a_control_plane_for_a_later_worker(member):
    backup = Backup(repository="sftp:backup@nas:/cluster", volumes=True)
    site = lab().replace(updates="Sat 02:00-05:00", notify="/notify", backup=backup)
    plane, worker = (SUBJECTS.machine_layers(run_of(site), site.machines[n]) for n in (0, -1))
    managed = {p for one in worker for p in (*one.absent, *(d.path for d in one.documents))}
    own = {document.path for layer in plane for document in layer.documents} - managed
    plane = [*plane, fencing(site, site.machines[0])]
    whole = ("volumes", "fencing", "failover")
    own |= {d.path for one in plane if one.name in whole for d in one.documents}
    for layer in plane:
        if files := tuple(document for document in layer.documents if document.path in own):
            bare = replace(layer, documents=files, check="", activate="", absent=())
            member.does(apply_script(bare), stdin=pack_documents(files))
    edited = "/etc/haproxy/haproxy.cfg"
    enabled = "/etc/systemd/system/timers.target.wants/homelab-backup.timer"
    own.add(failed := f"{STAMPS}/homelab-updates-turns.failed")
    own.add(FAILOVER_MODULES)
    for path in (edited, enabled, failed):
        member.write(path)
    member.program("systemctl", '#!/bin/sh\necho "$*" >>/calls')

    member.does(reset_script())
    assert member.sh(f"ls -d {' '.join(own)} {enabled} {APPLIED}/haproxy").out.split() == [edited]
    assert "stop homelab-renewal.timer homelab-renewal.service" in member.read("/calls")


def test_nothing_can_start_a_pod_again_when_a_wipe_deletes(member):
    member.does(step_script(WIPE))
    order = ["systemctl stop kubelet", "crictl rmp --all --force", "systemctl stop containerd"]
    order.append("systemctl start containerd")
    assert [call for call in member.read("/calls").splitlines() if call in order] == order


def test_a_reset_holds_the_lock_of_the_steps(member):
    member.program("systemctl", f"#!/bin/sh\nflock --nonblock {FILE} touch /unlocked; :")
    member.does(reset_script())
    assert not member.path("/unlocked").exists()


@pytest.mark.parametrize("folder", ["/var/lib/kubelet", "/root/a disk"])
def test_a_volume_that_stays_mounted_stops_the_wipe(member, folder):
    if folder != "/var/lib/kubelet":
        member.does(f"mv /var/lib/kubelet '{folder}'; ln -sT '{folder}' /var/lib/kubelet")
    mount_a_volume(member, f"{folder}/pods")
    member.program("umount", "#!/bin/sh\nexit 32")
    said = member.sh(reset_script())
    assert (said.code, "would delete their data" in said.err) == (1, True)
    assert all(member.path(one).exists() for one in ("/root/volume/data", ETCD, CLAIM))


@pytest.mark.parametrize("shown", ["", "runtime.slice"])
def test_only_the_processes_of_pods_and_their_shims_are_killed(member, shown):
    member.program("systemctl", f'#!/bin/sh\n[ "$1" != show ] || echo {shown}\n')
    runtime = f"{shown or 'system.slice'}/containerd.service"
    processes = {
        "pod": ("kubepods.slice/pod1", "x"),
        "shim": (runtime, "k8s.io"),
        "docker": (runtime, "moby"),
        "sshd": ("system.slice/ssh.service", "k8s.io"),
    }
    for name, (group, argument) in processes.items():
        member.does(
            f"mkdir -p /sys/fs/cgroup/{group}; mkfifo /run/{name}.in\n"
            f"sh -c 'read end' {argument} <>/run/{name}.in >/dev/null 2>&1 &\n"
            f"echo $! | tee /run/{name}.pid >>/sys/fs/cgroup/{group}/cgroup.procs\n"
            f"until grep -qzxF {argument} /proc/$!/cmdline; do sleep 0.05; done"
        )
    member.does(step_script(WIPE))
    runs = "grep -qs '^State:.[^ZX]' /proc/$(cat /run/{}.pid)/status"
    assert [name for name in processes if not member.sh(runs.format(name)).code] == [
        "docker",
        "sshd",
    ]


def test_the_next_pod_network_finds_nothing_of_this_one(member):
    for path in ("/etc/cni/net.d/00-multus.conf", "/run/cilium/state/1", "/sys/fs/bpf/cilium/x"):
        member.write(path)
    member.does(step_script(WIPE))
    assert member.files("/etc/cni", "/run/cilium", "/sys") == set()
