"""A cluster with Ceph begins with the previous Kubernetes, is switched off and upgraded, and gets
two VMs that mount an RBD image. The tests build on each other."""

import json
import re
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from functools import partial

import pytest

from deploys.fencing.programs.by_hand import RENEW_S
from deploys.fencing.programs.taint import KEY
from homelab.versions import parse
from homelab_tools.lab import plan
from homelab_tools.lab.newer import newer_bundle
from homelab_tools.lab.paths import REPO
from homelab_tools.lab.shell import run
from tests.e2e.support import guests, looking, maintenance, rbd
from tests.e2e.support.fencing import until
from tests.e2e.support.power import wait_until_off
from tests.e2e.support.rig import INVENTORY, OUTSIDE, in_network
from tests.e2e.support.rook import LINKS, SERIAL, assert_has, disks

pytestmark = [rbd.NEEDS.mark, pytest.mark.long]

OLD_PATCH = 8
SITE = """
from homelab.site import hosts, load_site
from homelab_tools.lab.slow import SLOW

_lab = load_site({lab!r})
_site = _lab.replace(
    machines=(
        *(
            one.replace(roles=tuple(sorted({{*one.roles, "worker"}})), data_disks=({serial!r},))
            for one in _lab.machines
        ),
        *(_lab.machines[-1].replace(name=name, address=at) for name, at in {vms!r}),
    ),
    network=_lab.network.replace(ntp=({ntp!r},)),
    timings=SLOW,
)
control_plane = hosts(_site, __file__, "control_plane")
worker = hosts(_site, __file__, "worker")
"""
# What kubelet reports for a PVC of the class ceph-block. The lab has no ceph-csi.
AS_WITH_CSI = "kubernetes.io/csi/rook-ceph.rbd.csi.ceph.com^0001-0009-rook-ceph"
CHECKSUM = "rbd export --no-progress block/noise - | sha256sum"


def declare(rig, vms=()):
    values = {"lab": str(REPO / INVENTORY), "serial": SERIAL, "ntp": str(plan.GATEWAY)}
    file = rig.folder / "ceph.py"
    file.write_text(SITE.format(vms=[(one.name, one.address) for one in vms], **values))
    return file


@pytest.fixture(scope="module")
def homelab(rig):
    return partial(looking.homelab, rig, inventory=declare(rig), timeout=3600)


@pytest.fixture(scope="module")
def previous(rig):
    _, minor, _ = parse(rig.site.kubernetes.version)
    with in_network(OUTSIDE):
        bundle = newer_bundle(rig.site, f"1.{minor - 1}.{OLD_PATCH}")
    rig.changes["HOMELAB_BUNDLE"] = str(bundle.folder)
    return str(rig.site.kubernetes.version)


@pytest.fixture(scope="module")
def lab(rig, homelab, previous):
    with disks(rig):
        homelab("deploy", "-y")
        for name in rig.nodes:
            rig.root(name, f"systemctl start lab-disk && test -b {LINKS}/{SERIAL}")
        lab = rbd.Block(rig)
        lab.install()
        lab.write_by_library()
        yield lab


@pytest.fixture(scope="module")
def assert_data_is_whole(lab):
    lab.add_image("noise", "head --bytes=16M /dev/urandom >/tmp/image")
    checksum = lab.in_toolbox("sha256sum </tmp/image")

    def check():
        lab.wait_until_whole()
        lab.next_record()
        confirmed = lab.confirmed()
        assert_has(lab.records(), confirmed)
        assert lab.in_toolbox(CHECKSUM) == checksum

    return check


def test_a_new_cluster_has_the_previous_kubernetes(rig, homelab, previous, assert_data_is_whole):
    assert maintenance.kubelets(rig) == dict.fromkeys(rig.nodes, previous)
    assert_data_is_whole()
    homelab("status", "--wait", 60)


def test_off_and_wake_keep_the_data(rig, lab, homelab, assert_data_is_whole):
    homelab("off", "--cluster", rig.site.name, "-y")
    assert wait_until_off(rig) == []
    with ThreadPoolExecutor(len(rig.nodes)) as at_once:
        list(at_once.map(rig.lab.start, rig.nodes))
    assert "all nodes are ready" in homelab("wake")
    osds = lab.ceph("osd dump")
    assert ([one["up"] for one in osds["osds"]], "noout" in osds["flags"]) == ([1, 1, 1], False)
    assert maintenance.cordoned(rig) == set()
    assert_data_is_whole()


def test_an_upgrade_keeps_the_data(rig, lab, homelab, previous, assert_data_is_whole):
    del rig.changes["HOMELAB_BUNDLE"]
    homelab("deploy", "-y")
    assert set(maintenance.kubelets(rig).values()) == {rig.site.kubernetes.version} != {previous}
    assert maintenance.cordoned(rig) == set()
    assert_data_is_whole()


@pytest.fixture(scope="module")
def vms(rig, lab, homelab):
    lab.kubectl("-n rook-ceph delete statefulset library")
    with guests.running(rig, 2, after=len(rig.workers)) as found:
        declare(rig, found)
        homelab("deploy", "-y")
        yield {one.name: one for one in found}


@pytest.fixture(scope="module")
def mounted(rig, vms):
    mounted = rbd.Mounted(rig)
    mounted.write_by_kernel(vms)
    return mounted


def fence(homelab, mounted, name):
    """Waits until the pod writes on the other VM. The command refuses while the Lease is new."""
    began = time.time()
    until("it is fenced", lambda: "is fenced." in homelab("fence", name, "-y", code=None), 300)
    print(f"\nthe next record was synced after {mounted.next_record(name).at - began:.0f} s")


def test_a_fenced_node_that_still_runs_is_kept_out_until_it_restarts(homelab, vms, mounted):
    cut = vms[mounted.next_record().node]
    cut.root("systemctl stop kubelet")  # it would end the old writer when the cable is back
    in_use = json.dumps({"status": {"volumesInUse": [AS_WITH_CSI]}})
    mounted.kubectl(f"patch node {cut.name} --subresource=status -p '{in_use}'")
    run(["ip", "link", "set", cut.tap, "down"])
    try:
        fence(homelab, mounted, cut.name)
    finally:
        run(["ip", "link", "set", cut.tap, "up"])
    until("its write fails", lambda: f"refused on {cut.name}" in mounted.consoles(), 300)
    (line,) = re.findall(rf"{cut.address}:\S+ (\S+)", mounted.in_toolbox("ceph osd blocklist ls"))
    assert datetime.fromisoformat(line) > datetime.now(UTC) + timedelta(days=29)
    confirmed = mounted.confirmed()
    assert_has(mounted.records(), confirmed)

    cut.root("systemctl start kubelet")
    ready = f"get node {cut.name} -o 'jsonpath={{.status.conditions[?(@.type==\"Ready\")].status}}'"
    until("it is Ready", lambda: mounted.kubectl(ready) == "True", 300)
    time.sleep(4 * RENEW_S)  # a node without such a volume has lost the taint by then
    taints = f"get node {cut.name} -o jsonpath={{.spec.taints}}"
    assert KEY in mounted.kubectl(taints)
    assert "off and on" in homelab("status", code=None)
    cut.root("systemd-run --on-active=1 systemctl reboot --force --force")
    mounted.until("its taints are gone", lambda: mounted.kubectl(taints), 600)


def test_the_pod_goes_on_after_a_power_cut_with_every_synced_record(homelab, vms, mounted):
    dead = vms[mounted.next_record().node]
    dead.qemu.kill()
    fence(homelab, mounted, dead.name)
    confirmed = mounted.confirmed()
    assert_has(mounted.records(), confirmed)
