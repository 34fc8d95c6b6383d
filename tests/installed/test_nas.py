"""docs/operate/hosts.md on a VM with Debian's standard kernel. The tests build on each other."""

import shutil
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from homelab.artefacts.images import HEALTH, locked_image
from homelab.site import Host, HostFile
from homelab_tools.lab.plan import GATEWAY
from tests.e2e.support import sites
from tests.e2e.support.cluster import Cluster, ready
from tests.e2e.support.drift import drift, until_clean
from tests.e2e.support.health import wait_until_healthy
from tests.e2e.support.pyinfra import changes, deploy
from tests.e2e.support.waiting import Condition, wait_for
from tests.host_page import INITIATOR, LONGHORN, VOLUME
from tests.installed import nas
from tests.installed.machine import reboot
from tests.installed.test_rack import HEALTHY_S, SETTLED_S
from tests.vms.twin import MACHINE, settle, vms

SECRET, SECRET_PATH = "correct horse", "/etc/nas/password"
UNTOUCHED = "/etc/untouched/password"  # no test changes it by hand
(NAME_FILE,) = INITIATOR.files
IQN = NAME_FILE.content.strip().partition("=")[2]
READ = f"sysctl -n vm.swappiness vm.dirty_ratio; cat {NAME_FILE.path}"


@pytest.fixture(scope="module")
def more_time():
    return True


@pytest.fixture(scope="module")
def more_packages():
    return LONGHORN.packages


def inventory_with(rig, name, common, own):
    machine = f"_lab.machines[0].replace(first_address=None, host={own!r})"
    file = sites.changed(rig, name, f"host={common!r}, machines=({machine},)")
    file.write_text(f"from homelab.site import Host, HostFile\n{file.read_text()}")
    return file


@pytest.fixture(scope="module")
def inventory(rig, tmp_path_factory):
    secret = tmp_path_factory.mktemp("secret") / "password"
    secret.touch(0o600)
    secret.write_text(SECRET)
    common = LONGHORN.replace(sysctls={"vm.swappiness": "7", "vm.dirty_bytes": "100000000"})
    secrets = (HostFile(path=path, secret_file=str(secret)) for path in (SECRET_PATH, UNTOUCHED))
    files = (NAME_FILE, *secrets)
    return inventory_with(rig, "nas", common, Host(sysctls={}, files=files))


@pytest.fixture(scope="module")
def served(rig):
    # Not in the run's folder: the path of a socket has 107 bytes at most.
    with TemporaryDirectory(dir="/var/tmp") as top:
        try:
            with nas.serving(Path(top), str(GATEWAY), IQN):
                yield Path(top)
        finally:
            shutil.copy(Path(top, "log"), rig.folder / "nas.log")


def assert_clean(rig, inventory):
    seen = until_clean(rig, SETTLED_S, inventory=str(inventory))
    assert (seen.findings, seen.code) == ((), 0)


@pytest.mark.foundation
def test_the_first_deploy_applies_all_of_it(rig, inventory):
    run = deploy(rig, "first", inventory=inventory)
    assert run.returncode == 0, run.output[-5000:]
    assert SECRET not in run.output
    assert rig.root(MACHINE, f"cat {SECRET_PATH}") == SECRET
    assert rig.root(MACHINE, READ) == f"7\n0\n{NAME_FILE.content}"
    vms(rig).switch.bundle(rig.lab.machine(MACHINE), "lacp")
    settle(rig)
    wait_until_healthy(rig, HEALTHY_S)


def test_a_pod_writes_to_nfs_and_iscsi_with_clean_drift(rig, inventory, served):
    spec = VOLUME["spec"]
    volume = VOLUME | {"spec": spec | {"nfs": spec["nfs"] | {"server": str(GATEWAY)}}}
    claim = {key: spec[key] for key in ("accessModes", "storageClassName")}
    claim["resources"] = {"requests": spec["capacity"]}
    disk = {"targetPortal": f"{GATEWAY}:3260", "iqn": nas.TARGET, "lun": 1, "fsType": "ext4"}
    write = "echo by NFS >/nfs/note && echo by iSCSI >/disk/note && sync && touch /disk/done"
    container = {
        "name": "writer",
        "image": locked_image(rig.site, HEALTH).reference,
        "imagePullPolicy": "IfNotPresent",
        "command": ["/bin/sh", "-c", f"{write} && exec sleep 86400"],
        "securityContext": {"runAsUser": 0},
        "volumeMounts": [{"name": name, "mountPath": f"/{name}"} for name in ("nfs", "disk")],
    }
    pod = {
        "containers": [container],
        "tolerations": [{"operator": "Exists"}],
        "terminationGracePeriodSeconds": 1,
        "volumes": [
            {"name": "nfs", "persistentVolumeClaim": {"claimName": "media"}},
            {"name": "disk", "iscsi": disk},
        ],
    }

    labels = {"app": "media"}  # drift would report a pod without a controller
    template = {"metadata": {"labels": labels}, "spec": pod}
    daemons = {"selector": {"matchLabels": labels}, "template": template}

    def unwritten():
        if not all(map(ready, cluster.pods("default"))):
            events = cluster.core.list_namespaced_event("default").items
            return f"not ready: {[event.message for event in events if event.type != 'Normal']}"
        if (served / "media/note").read_text() != "by NFS\n":
            return "not by NFS"
        return "" if b"by iSCSI\n" in (served / "disk").read_bytes() else "not by iSCSI"

    def attached():
        return rig.root(MACHINE, "grep ' nfs4 ' /proc/mounts; ls /sys/class/iscsi_session")

    with Cluster(rig) as cluster:
        core = cluster.core
        core.create_persistent_volume(volume)
        named = {"metadata": {"name": "media"}}
        core.create_namespaced_persistent_volume_claim("default", named | {"spec": claim})
        cluster.apps.create_namespaced_daemon_set("default", named | {"spec": daemons})
        try:
            wait_for([Condition("the pod has written", unwritten)], HEALTHY_S)
            assert rig.root(MACHINE, "ss -Hltn 'sport = 111'")
            assert_clean(rig, inventory)
        finally:  # a mount without its server would hang the reboot
            cluster.apps.delete_namespaced_daemon_set("media", "default")
            wait_for([Condition("both volumes are detached", attached)], HEALTHY_S)


def test_after_a_boot_a_deploy_changes_nothing(rig, inventory):
    reboot(rig)
    settle(rig)
    wait_until_healthy(rig, HEALTHY_S)
    rig.root(MACHINE, "ls -d /sys/module/iscsi_tcp /sys/module/dm_crypt")
    assert_clean(rig, inventory)
    run = deploy(rig, "again", "--json", inventory=inventory)
    assert run.returncode == 0, run.output[-3000:]
    assert not changes(run).made


def test_drift_names_what_was_changed_but_no_secret(rig, inventory):
    rig.root(MACHINE, f"sysctl vm.swappiness=8; modprobe -r dm_crypt; echo >>{SECRET_PATH}")
    seen = drift(rig, inventory=str(inventory))
    (found,) = (one for one in seen.findings if one["id"].startswith("host-settings.live/"))
    assert all(word in found["actual"] for word in ("vm.swappiness is 8", "dm_crypt", SECRET_PATH))
    assert SECRET not in str(seen)


def test_without_the_lines_only_packages_and_changes_by_hand_stay(rig):
    empty = Host(sysctls={})
    run = deploy(rig, "without", inventory=inventory_with(rig, "without", empty, empty))
    assert run.returncode == 0, run.output[-3000:]
    assert f"{SECRET_PATH} is no longer declared: the deploy leaves it" in run.output
    assert rig.root(MACHINE, f"cat {SECRET_PATH}") == f"{SECRET}\n"
    rig.root(MACHINE, f"test ! -e {Path(UNTOUCHED).parent} && test -e /sbin/mount.nfs")
    now = rig.root(MACHINE, READ)
    assert now.split()[:2] == ["8", "20"]  # set by hand, and the kernel's default
    assert "InitiatorName=iqn.1993-08.org.debian" in now
