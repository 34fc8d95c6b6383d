"""A site with data disks: the preflight, and where each deploy asks Ceph."""

import json
import re
from dataclasses import asdict

import pytest

from deploys.provisioning.programs.contents import Found
from deploys.provisioning.programs.disks import Disk
from deploys.storage.documents import RULES, udev_rules
from deploys.storage.operations import rest_script
from deploys.storage.phases import HAS_PYTHON, MOUNTS
from facts.host.apt import AptState
from facts.host.updates import PendingUpdates
from homelab.site import load_site
from tests.plan import answers, plans
from tests.plan.cli import pyinfra, save_kubeconfig
from tests.plan.test_plan_backup import shown
from tests.plan.test_plan_patch import APT, OPENSSL

SITE = """
from homelab.site import Platform, hosts, load_site

_site = load_site({file!r})
_machines = [
    m.replace(data_disks=(f"SN-{{m.name}}",)) if "worker" in m.roles else m for m in _site.machines
]
_site = _site.replace(machines=tuple(_machines), platform=Platform())

control_plane = hosts(_site, __file__, "control_plane")
worker = hosts(_site, __file__, "worker")
balancer = hosts(_site, __file__, "balancer")
"""
LAYER, ASKS = "Ceph: links to the data disks, kernel modules", "ok-to-stop"
FAILS = {"success": False, "stderr": ["no"]}


@pytest.fixture
def site(tmp_path):
    file = tmp_path / "site.py"
    file.write_text(SITE.format(file=str(plans.FILES["rack"])))
    save_kubeconfig(tmp_path, "homelab")
    return file


def answered(site, is_new=False, dead=(), **holds):
    site = load_site(site)
    found = answers.bare(site) if is_new else answers.declared(site, dead=dead)
    for machine in site.machines:
        disk = Disk("/dev/sdb", 10**12, serial=f"SN-{machine.name}")
        if machine.name == "x99-4":
            disk = Disk(**{**asdict(disk), **holds})
        found[machine.name][:0] = [
            (HAS_PYTHON, "yes\n" + ("" if is_new else udev_rules(site, machine))),
            ("programs.contents", json.dumps([asdict(Found(disk, "/dev/sdb"))])),
        ]
    return found


def test_a_first_deploy_links_the_disks_before_argo_cd_runs(tmp_path, site):
    ran = pyinfra(tmp_path, site, answered(site, is_new=True), *plans.DRY)
    assert ran.code == 0, ran.err
    steps = dict(ran.changes)
    assert steps[LAYER] == ["x99-1", "x99-2", "x99-3", "x99-4"]
    assert [*steps].index(LAYER) < [*steps].index("Platform: Argo CD")


def test_a_disk_with_data_stops_the_deploy_before_any_change(tmp_path, site):
    ran = pyinfra(tmp_path, site, answered(site, is_new=True, holds=("ext4 (1.0 GB)",)), "-y")
    assert ran.code == 1
    assert "x99-4: data disk SN-x99-4: /dev/sdb holds ext4 (1.0 GB)" in ran.err
    assert "homelab-step.lock" not in str(ran.executed)


def test_a_second_run_has_no_step_for_ceph_and_reads_no_disk(tmp_path, site):
    ran = pyinfra(tmp_path, site, answered(site), *plans.DRY)
    assert ran.code == 0, ran.err
    assert [name for name, _ in ran.changes if "Ceph" in name] == []
    assert [one for one in ran.executed["x99-4"] if one.endswith("programs.contents'")]


def test_a_change_of_the_network_asks_ceph_first(tmp_path, site):
    found = answered(site)
    found["x99-4"] = [
        (part, re.sub(r"(?m)^H \w+  \S+bond0.netdev\n", "", str(said)))
        for part, said in found["x99-4"]
    ]
    names = [name for name, _ in pyinfra(tmp_path, site, found, *plans.DRY).changes]
    trial = names.index("Network: x99-4, bond and address, with rollback")
    assert names[trial - 1] == "Network: Ceph can spare x99-4"


@pytest.mark.parametrize("ignored", ["", "x99-1", "x99-1,x99-4", "homelab", "x99-4,x99"])
def test_no_update_begins_while_ceph_refuses(tmp_path, site, ignored):
    found = answered(site)
    for name, own in found.items():
        offered = OPENSSL * (name == "x99-4")
        said = f"@@ask packages\n{offered}\n@@answer 0 \n@@ask replaced\n@@answer 0 "
        own[:0] = [(AptState().command(), APT), (PendingUpdates().command(), said), (ASKS, FAILS)]
    data = ("--data", f"ignore_ceph={ignored}") if ignored else ()
    ran = pyinfra(tmp_path, site, found, "-y", *data, deploy="patch")
    goes_on = ignored in ("x99-1,x99-4", "homelab")
    assert ("give any of homelab, x99-1" in ran.err) == ignored.endswith("x99")
    assert (ran.code == 0, " drain " in str(ran.executed)) == (goes_on, goes_on), ran.err


def test_a_reset_asks_ceph_unless_the_machine_is_dead(tmp_path, site):
    found, data = answered(site), ("--data", "machine=x99-4")
    ran = pyinfra(tmp_path, site, found, *plans.DRY, *data, deploy="reset")
    assert ran.changes[0] == ("Leave: Ceph can spare x99-4", ["x99-1"])
    found = answered(site, dead=("x99-4",))
    del found["x99-4"]
    ran = pyinfra(tmp_path, site, found, *plans.DRY, *data, deploy="reset")
    assert ran.changes[0][0] == "Leave: node x99-4"


def test_the_end_of_the_cluster_needs_its_own_consent(tmp_path, site):
    data = (*plans.DRY, "--data", "cluster=homelab")
    ran = pyinfra(tmp_path, site, answered(site), *data, deploy="reset")
    assert (ran.code, "no last backup of Ceph" in ran.err) == (1, True)
    data += ("--data", "ignore_ceph=homelab")
    assert pyinfra(tmp_path, site, answered(site), *data, deploy="reset").code == 0
    found = answered(site)
    found["x99-4"].insert(0, (MOUNTS, "0"))
    ran = pyinfra(tmp_path, site, found, *data, deploy="reset")
    assert (ran.code, "x99-4: volumes of Ceph are mounted" in ran.err) == (1, True)


def test_no_restore_begins_while_a_volume_is_mounted(tmp_path, site):
    backup = 'Platform(), backup=Backup(repository="s3:https://nas.home.arpa/homelab")'
    text = site.read_text().replace("Platform()", backup)
    site.write_text(text.replace("import Platform", "import Backup, Platform"))
    found = answered(site)
    for own in found.values():
        own[:0] = [shown(), *answers.NO_FILES]
    found["x99-4"].insert(0, (MOUNTS, "0"))
    data = ("--data", "cluster=homelab", "--data", "snapshot=latest")
    (tmp_path / ".homelab/homelab/restic.env").write_text("RESTIC_PASSWORD=a\n")
    ran = pyinfra(tmp_path, site, found, *plans.DRY, *data, deploy="restore")
    assert (ran.code, "x99-4: volumes of Ceph are mounted" in ran.err) == (1, True), ran.err


def test_cephs_clients_stop_before_any_machine_and_their_failure_is_a_warning(tmp_path, site):
    data = ("--data", "cluster=homelab")
    ran = pyinfra(tmp_path, site, answered(site), *plans.DRY, *data, deploy="off")
    assert ran.changes[0] == ("Off: Ceph's clients stop, and its OSDs stay in", ["x99-1"])
    found = answered(site)
    found["x99-1"].insert(0, (rest_script(), FAILS))
    found["x99-4"].insert(0, ("systemctl poweroff", FAILS))  # a scripted machine never goes off
    ran = pyinfra(tmp_path, site, found, "-y", *data, deploy="off")
    assert "switched off all the same" in ran.err
    assert "systemctl poweroff" in ran.executed["x99-4"][-1]


@pytest.mark.parametrize(
    ("osds", "code", "refused"),
    [("deployment/rook-ceph-osd-0", 0, True), ("", 1, True), ("", 0, False)],
)
def test_the_last_disk_leaves_the_inventory_only_after_ceph(tmp_path, osds, code, refused):
    save_kubeconfig(tmp_path, "lab")
    found = answers.declared(plans.site("lab"))
    found["w1"] = [
        (part, re.sub("^L ceph$", rf"\g<0>\nU {RULES}", str(said), flags=re.M))
        for part, said in found["w1"]
    ]
    found["w1"][0] = (answers.SURVEY, f"{found['w1'][0][1]}\n@path {RULES}")
    found["cp1"].insert(0, ("app=rook-ceph-osd", f"@@ask osds\n{osds}\n@@answer {code} no"))
    ran = pyinfra(tmp_path, plans.FILES["lab"], found, *plans.DRY)
    assert ("would close its ports" in ran.err) == refused
    assert refused or ran.changes == [("Ceph: no links to data disks", ["w1"])]
