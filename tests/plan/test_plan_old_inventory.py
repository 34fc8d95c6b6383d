"""Each changing command with an edited inventory, on the machines that the old one has made."""

import json
import random
import re
from dataclasses import asdict
from functools import partial

import pytest

from deploys.backup import timers
from deploys.provisioning.programs.contents import Found
from deploys.provisioning.programs.disks import Disk
from deploys.removal.reading import READ
from deploys.storage.documents import udev_rules
from deploys.storage.phases import HAS_PYTHON
from facts.host.apt import AptState
from facts.host.updates import PendingUpdates
from facts.kubernetes.etcd import Etcd
from facts.kubernetes.nodes import Nodes
from homelab.site import Nic, derived
from tests.plan import answers, plans
from tests.plan.cli import pyinfra, save_kubeconfig
from tests.plan.test_plan_backup import shown
from tests.plan.test_plan_patch import APT, OPENSSL
from tests.unit.membership.worlds import (
    World,
    changed,
    edited,
    protected,
    shape,
    swapped,
    without,
    without_ceph,
)  # fmt: skip

INVENTORY = """
from homelab.site import Backup, Host, Machine, Nic, Platform, hosts, load_site

_site = load_site({file!r}).replace({changes})

control_plane = hosts(_site, __file__, "control_plane")
worker = hosts(_site, __file__, "worker")
balancer = hosts(_site, __file__, "balancer")
"""
UPDATES = f"@@ask packages\n{OPENSSL}\n@@answer 0 \n@@ask replaced\n@@answer 0 "
REFUSALS = (
    r": (another (name|role|address)|other hardware|not declared|Ceph|lost protection): ",
    "Over 0% of hosts failed",  # no machine has the new address
)
RECORD = "Host: record of its name, roles and hardware"


def rack(with_macs=True):
    """With five machines; those without MACs are like the lab's."""
    site = plans.site("rack")
    fifth = site.machines[-1].replace(
        name="x99-5", address="192.168.10.15", nics=(Nic(mac="0c:c4:7a:10:00:51", bond=None),)
    )
    plain = {} if with_macs else {"nics": (), "network": "foreign"}
    return site.replace(machines=tuple(m.replace(**plain) for m in (*site.machines, fifth)))


def write_inventory(folder, site):
    def source(value):
        """Python for the value; repr() leaves that for a mapping."""
        return repr(value).replace("mappingproxy", "dict")

    names = ("machines", "backup", "platform", "updates", "allow_no_ha")
    changes = ", ".join(f"{name}={source(getattr(site, name))}" for name in names)
    base = plans.FILES["lab" if site.name == "lab" else "rack"]
    file = folder / "site.py"
    file.write_text(INVENTORY.format(file=str(base), changes=changes))
    return file


def run(folder, world, site, deploy, *data):
    """The plan for the inventory ``site``. Each box answers at its address, and as it is."""
    folder = folder / f"{deploy}-{len([*folder.iterdir()])}"
    save_kubeconfig(folder, site.name)
    (folder / f".homelab/{site.name}/restic.env").write_text(
        "RESTIC_PASSWORD=a\nAWS_ACCESS_KEY_ID=a\nAWS_SECRET_ACCESS_KEY=b\n"
    )
    usual, found = answers.declared(site), {}
    for machine in site.machines:
        if box := world.at(machine.address):
            disks = [Disk("/dev/sdb", 10**12, serial=serial) for serial in box.data_disks]
            own = {
                answers.SURVEY: "\n".join(world.survey(box)),
                READ: "\n".join(answers.removal_secret(one.name) for one in world.site.machines),
                **world.says(),
                "ask alarms": world.says()[Etcd().command()],
                "/dev/tcp/$0/$1": world.answering(),
                HAS_PYTHON: f"yes\n{udev_rules(world.site, box)}",
                "programs.contents": json.dumps([asdict(Found(d, d.device)) for d in disks]),
                AptState().command(): APT,
                PendingUpdates().command(): UPDATES,
                **dict([shown(), *answers.NO_FILES]),
            }
            found[machine.name] = [
                *own.items(),
                *(a for a in usual[machine.name] if a[0] not in own),
            ]
    flags = [word for item in data for word in ("--data", item)]
    return pyinfra(folder, write_inventory(folder, site), found, *plans.DRY, *flags, deploy=deploy)


def is_refused(ran):
    """By the comparison, and before any step."""
    assert "Traceback" not in ran.err
    if ran.code:
        assert re.search("|".join(REFUSALS), ran.err), ran.err
        assert (ran.out, "homelab-step.lock" in str(ran.executed)) == ("", False)
    return bool(ran.code)


def leaving(old, name, anchor):
    """All steps of a reset that has each of its guards."""
    of_plane = "control_plane" in derived.machine(old, name).roles
    return [
        (f"Leave: Ceph can spare {name}", [anchor]),
        (f"Leave: pods of {name} move away", [anchor]),
        *[("Leave: VIP and etcd's leadership", [name])] * of_plane,
        *[(f"Leave: etcd member {name}", [anchor])] * of_plane,
        (f"Leave: node {name}", [anchor]),
        ("Leave: wipe the machine", [name]),
    ]


@pytest.mark.parametrize("seed", range(10))
def test_an_edited_inventory_is_refused_or_does_no_harm(tmp_path, seed):
    chance = random.Random(seed)
    old = protected(rack(with_macs=seed % 3 == 0))
    world, new = World(old, released=chance.random() < 0.5), edited(old, chance)
    target = chance.choice([m for m in new.machines if m not in old.machines] or new.machines).name
    cluster = f"cluster={old.name}"
    commands = {
        "deploy": ("cluster",),
        "network": ("network",),
        "patch": ("patch",),
        "off": ("off", cluster),
        "restore": ("restore", cluster, "snapshot=latest"),
        "reset": ("reset", f"machine={target}"),
    }
    for command, words in commands.items():
        if is_refused(ran := run(tmp_path, world, new, *words)):
            continue
        assert shape(new) == shape(old), command
        steps = [name for name, _ in ran.changes]
        if command in ("deploy", "restore"):
            assert all((new.backup, new.updates, derived.has_ceph(new))), command
        elif command == "patch":
            assert {f"Patch: Ceph can spare {m.name}" for m in old.machines} <= {*steps}
        elif command == "off":
            assert steps[0] == "Off: Ceph's clients stop, and its OSDs stay in"
        elif command == "reset":
            anchor = next(m.name for m in derived.control_planes(new) if m.name != target)
            assert [step for step in ran.changes if "update lock" not in step[0]] == leaving(
                old, target, anchor
            )


def test_an_inventory_from_before_ceph_keeps_cephs_guards(tmp_path):
    old, cluster = protected(rack()), "cluster=homelab"
    ran = partial(run, tmp_path, World(old), without_ceph(old))
    assert ran("reset", "machine=x99-4").changes[:4] == leaving(old, "x99-4", "x99-1")
    assert "Patch: Ceph can spare x99-4" in dict(ran("patch").changes)
    assert "Ceph's clients stop" in ran("off", cluster).changes[0][0]
    assert "--data ignore_ceph=homelab" in ran("reset", cluster).err
    assert "would close its ports" in ran("restore", cluster, "snapshot=latest").errors[0]


def test_the_machines_of_a_release_get_their_records_only_from_the_right_inventory(tmp_path):
    lab = plans.site("lab")
    world, wrong = World(lab, released=True), swapped(lab, "cp3", "w2", "address")
    assert is_refused(run(tmp_path, world, wrong, "cluster"))
    assert is_refused(run(tmp_path, world, wrong, "reset", "machine=w2"))
    assert run(tmp_path, world, lab, "cluster").changes == [
        (RECORD, [m.name for m in lab.machines])
    ]


def test_a_dead_machine_that_is_no_longer_declared_is_removed_by_its_name(tmp_path):
    lab = plans.site("lab")
    world, new = World(lab, dead=("cp3",)), changed(lab, "cp3", name="cp4", address="10.77.0.14")
    assert run(tmp_path, world, new, "reset", "machine=cp3").changes == [
        ("Leave: etcd member cp3", ["cp1"]),
        ("Leave: node cp3", ["cp1"]),
        ("Leave: cp3 stops itself if it returns", ["cp1", "cp2"]),
    ]
    assert is_refused(run(tmp_path, World(lab), without(lab, "w2"), "reset", "machine=w2"))


@pytest.mark.parametrize(
    ("edit", "taken_out", "joins"),
    [
        (lambda lab: changed(lab, "w2", name="w9"), ["w2"], "w9"),
        (lambda lab: changed(lab, "w2", address="10.77.0.29"), ["w2"], "w2"),
        (lambda lab: swapped(lab, "cp3", "w2", "roles"), ["cp3", "w2"], "cp3"),
    ],
    ids=["a rename", "a new address", "a demotion"],
)
def test_the_way_that_a_refusal_names_leads_to_the_change(tmp_path, edit, taken_out, joins):
    old = plans.site("lab")
    new, world = edit(old), World(old)
    moved = {m.address: box for m, box in zip(new.machines, old.machines, strict=True)}
    world.at = lambda address: moved.get(address) or World.at(world, address)
    named = [
        error.rpartition(" --data ")[2] for error in run(tmp_path, world, new, "cluster").errors
    ]
    assert [one for one in named if one.startswith("machine=")] == [
        f"machine={n}" for n in taken_out
    ]
    for name in taken_out:
        ran = run(tmp_path, world, old, "reset", f"machine={name}")
        assert ran.changes[-1] == ("Leave: wipe the machine", [name])
        world.blank = world.left = (*world.left, name)
    world.site, world.blank = new, tuple(moved_name(old, new, name) for name in taken_out)
    world.left = world.blank
    del world.at
    assert dict(run(tmp_path, world, new, "cluster").changes)["Workers: join"] == [joins]


def moved_name(old, new, name):
    return new.machines[old.machines.index(derived.machine(old, name))].name


def test_a_new_mainboard_is_recorded_by_its_flag(tmp_path):
    site = plans.site("rack")
    ran = partial(run, tmp_path, World(site, lines={"x99-4": ["@product-uuid 0000-abcd"]}), site)
    flag = ran("cluster").errors[0].rpartition(" --data ")[2]
    assert ran("cluster", flag).changes[0] == (RECORD, ["x99-4"])


def test_a_backup_that_is_disabled_keeps_its_passwords():
    lab = plans.site("lab")
    for layer in (timers.cluster(lab, lab.machines[0]), timers.volumes(lab, lab.machines[0])):
        assert layer.absent
        assert not [path for path in layer.absent if path.startswith("/etc/kubernetes")]


@pytest.mark.parametrize("name", ["cp2", "w2"])
def test_a_deploy_lets_a_deleted_node_register_again(tmp_path, monkeypatch, name):
    lab = plans.site("lab")
    world = World(lab)
    said = world.says() | {Nodes().command(): answers.nodes(without(lab, name))}
    monkeypatch.setattr(world, "says", lambda: said)
    assert run(tmp_path, world, lab, "cluster").changes == [
        ("Nodes: kubelet restarts, to register its deleted node", [name]),
        *[("Nodes: the labels of a control plane", [name])] * (name == "cp2"),
    ]
