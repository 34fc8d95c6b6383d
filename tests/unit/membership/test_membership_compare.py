"""Which differences between inventory and cluster stop which command, and the ways on."""

import json
import random

import pytest
from pyinfra.api.exceptions import DeployError

from deploys.membership.protections import PROTECTIONS
from deploys.membership.request import read_request
from facts.kubernetes.etcd import Etcd
from facts.kubernetes.nodes import Nodes
from homelab.site import Machine, PowerSwitch, derived
from tests.unit.documents.document_sites import READER
from tests.unit.membership.worlds import (
    BACKUP,
    LAB,
    RACK,
    World,
    changed,
    edited,
    protected,
    shape,
    swapped,
    without,
    without_ceph,
)  # fmt: skip

COMMANDS = ("deploy", "restore", "reset", "other")
each_command = pytest.mark.parametrize("command", COMMANDS)
with_and_without_records = pytest.mark.parametrize("released", [False, True])


def conditions(problems):
    return [(one.machine, one.condition) for one in problems]


@each_command
@with_and_without_records
@pytest.mark.parametrize("silent", [False, True])
@pytest.mark.parametrize("site", [LAB, protected(RACK)], ids=["lab", "rack"])
def test_the_inventory_that_made_the_cluster_has_no_difference(site, silent, released, command):
    assert World(site, released=released, silent=silent).problems(site, command) == []


@each_command
@with_and_without_records
@pytest.mark.parametrize("silent", [False, True])
def test_swapped_addresses_stop_each_command(silent, released, command):
    world = World(LAB, released=released, silent=silent)
    found = world.problems(swapped(LAB, "cp3", "w2", "address"), command, "w2")
    assert conditions(found) == [("cp3", "another name"), ("w2", "another name")]
    assert "192.168.0.13 is the control plane cp3, but the inventory declares w2" in str(found[1])
    assert "swapped? The inventory has cp3 at 192.168.0.22;" in str(found[1])
    assert str(found[1]).endswith("deploys/reset.py --data machine=cp3") == (not silent)


@each_command
@with_and_without_records
def test_a_renamed_machine_is_one_problem(released, command):
    found = World(LAB, released=released).problems(changed(LAB, "w2", name="w9"), command, "w9")
    assert conditions(found) == [("w9", "another name")]
    assert "To rename w2, first" in str(found[0])


@each_command
@with_and_without_records
def test_an_inventory_from_before_two_control_planes_stops_each_command(released, command):
    world = World(LAB, released=released)
    found = world.problems(without(LAB, "cp2", "cp3"), command, "w1")
    assert conditions(found) == [("cp2", "not declared"), ("cp3", "not declared")]
    as_workers = changed(changed(LAB, "cp2", roles=("worker",)), "cp3", roles=("worker",))
    found = world.problems(as_workers, command, "cp3")
    assert conditions(found) == [("cp2", "another role"), ("cp3", "another role")]


def test_a_dead_control_plane_is_not_removed_as_a_worker():
    found = World(LAB, dead=("cp3",)).problems(swapped(LAB, "cp3", "w2", "roles"), "reset", "cp3")
    assert conditions(found) == [("cp3", "another role"), ("w2", "another role")]


def test_a_control_plane_may_become_a_worker_too_and_machines_may_be_added():
    new = Machine(name="w3", address="192.168.0.23", roles=("worker",), network="foreign")
    site = changed(LAB, "cp1", roles=("control_plane", "worker"))
    assert World(LAB).problems(site.replace(machines=(*site.machines, new))) == []


@pytest.mark.parametrize("name", ["cp3", "w2"])
def test_a_dropped_machine_that_is_off_stops_only_a_deploy(name):
    world, site = World(LAB, dead=(name,)), without(LAB, name)
    (problem,) = world.problems(site)
    assert str(problem).endswith(f"deploys/reset.py --data machine={name}")
    assert [world.problems(site, command, name) for command in COMMANDS[1:]] == [[], [], []]
    assert bool(world.problems(site, without_backup=name)) == (name == "cp3")
    assert World(LAB, dead=(name,), left=(name,)).problems(site) == []


def test_no_flag_drops_a_machine_that_runs_or_that_has_a_part_of_ceph():
    assert World(LAB).problems(without(LAB, "w2"), without_backup="w2")
    site = protected(LAB)
    (problem,) = World(site, dead=("w2",)).problems(without(site, "w2"), without_backup="w2")
    assert "with a part of Ceph" in problem.value


def test_a_cluster_that_does_not_answer_has_not_said_that_a_machine_has_left():
    site = without(LAB, "cp2", "cp3")
    off = World(LAB, silent=True, dead=("cp2", "cp3"))
    assert ["does not say whether" in one.value for one in off.problems(site)] == [True, True]
    assert off.problems(site, "restore") == []
    found = World(LAB, silent=True).problems(site, "restore")
    assert ["answers the other machines" in one.value for one in found] == [True, True]


def without_answer(world, fact):
    said = world.says() | {fact().command(): ""}
    world.says = lambda: said
    return world


@pytest.mark.parametrize("silent", [Etcd, Nodes])
@pytest.mark.parametrize("name", ["cp3", "w2"])
def test_one_list_alone_does_not_let_a_machine_be_wiped_under_another_name(name, silent):
    world, site = World(LAB, left=(name,)), changed(LAB, name, name="w3", roles=("worker",))
    assert world.problems(site, "reset", "w3") == []
    found = without_answer(world, silent).problems(site, "reset", "w3")
    assert conditions(found) == [("w3", "another name")]


@pytest.mark.parametrize(("name", "silent"), [("w2", Nodes), ("cp3", Etcd)])
def test_a_dropped_machine_is_missed_also_if_only_one_list_answers(name, silent):
    found = without_answer(World(LAB), silent).problems(without(LAB, name))
    assert conditions(found) == [(name, "not declared")]


def test_a_control_plane_without_a_node_may_still_be_in_etcd():
    running = without_answer(World(LAB, left=("cp3",)), Etcd).problems(without(LAB, "cp3"))
    assert ["answers the other machines" in one.value for one in running] == [True]
    world = World(LAB, left=("cp3",), dead=("cp3",))
    assert world.problems(without(LAB, "cp3")) == []
    (unknown,) = without_answer(world, Etcd).problems(without(LAB, "cp3"))
    assert "again when etcd answers" in unknown.fix


def test_without_etcds_list_a_dead_control_plane_is_known_by_its_label():
    world = without_answer(World(LAB, dead=("cp3",)), Etcd)
    found = world.problems(changed(LAB, "cp3", roles=("worker",)), "reset", "cp3")
    assert conditions(found) == [("cp3", "another role")]


def test_a_balancer_that_runs_is_neither_dropped_nor_made_a_worker():
    assert conditions(World(RACK).problems(without(RACK, "b2"))) == [("b2", "not declared")]
    assert World(RACK, blank=("b2",)).problems(without(RACK, "b2")) == []
    found = World(RACK).problems(changed(RACK, "b2", roles=("worker",)))
    assert conditions(found) == [("b2", "another role")]


@pytest.mark.parametrize("target", ["w2", ""])
@pytest.mark.parametrize("silent", [False, True])
def test_a_machine_without_ssh_is_not_dead(silent, target):
    found = World(LAB, without_ssh=("w2",), silent=silent).problems(LAB, "reset", target)
    assert conditions(found) == [("w2", "not dead")]
    assert World(LAB, dead=("w2",), silent=silent).problems(LAB, "reset", target) == []
    assert World(LAB, without_ssh=("w2",), silent=silent).problems(LAB, "reset", "w1") == []


def test_a_node_that_is_ready_is_not_dead_although_no_port_answers(monkeypatch):
    monkeypatch.setattr(World, "answering", lambda _: "")
    (problem,) = World(LAB, without_ssh=("w2",)).problems(LAB, "reset", "w2")
    assert "its node is Ready" in problem.value


@each_command
@pytest.mark.parametrize("name", ["cp3", "w2"])
def test_a_new_address_does_not_make_a_machine_dead(name, command):
    found = World(LAB).problems(changed(LAB, name, address="192.168.0.99"), command, name)
    assert conditions(found) == [(name, "another address")]


@with_and_without_records
@pytest.mark.parametrize("name", ["cp3", "w2"])
def test_a_machine_that_has_got_another_address_can_be_reset_there(name, released):
    moved = changed(LAB, name, address="192.168.0.99")
    world = World(LAB, released=released)
    world.at = lambda address: next(
        old for old, new in zip(LAB.machines, moved.machines, strict=True) if new.address == address
    )
    assert conditions(world.problems(moved)) == [(name, "another address")]
    assert world.problems(moved, "reset", name) == []


def test_a_reset_does_not_remove_the_member_that_has_the_declared_address():
    world = World(LAB, dead=("cp3",))
    found = world.problems(changed(LAB, "cp3", name="cp9"), "reset", "cp9")
    assert conditions(found) == [("cp9", "another name")]


def test_a_removed_machine_that_comes_back_is_wiped_under_its_new_name():
    world, site = World(LAB, left=("cp3",)), changed(LAB, "cp3", name="w3", roles=("worker",))
    (problem,) = world.problems(site)
    assert str(problem).endswith("deploys/reset.py --data machine=w3")
    assert world.problems(site, "reset", "w3") == []
    assert world.problems(LAB) == []  # it joins again
    assert world.problems(swapped(LAB, "cp3", "w2", "address"), "reset", "w2")


CARD = {"ifname": "e", "address": "0c:00:00:00:00:01", "link_type": "ether", "parentbus": "pci"}


@each_command
def test_a_new_mainboard_must_be_named(command):
    world = World(RACK, lines={"x4": ["@product-uuid 0000-ABCD"]})
    (problem,) = world.problems(RACK, command)
    assert str(problem).endswith("--data new_hardware=x4")
    (still,) = world.problems(RACK, command, new_hardware="x1")
    assert str(still).endswith("--data new_hardware=x1,x4")
    assert world.problems(RACK, command, new_hardware="x4") == []
    assert World(RACK, lines={"x4": [f"@links {json.dumps([CARD])}"]}).problems(RACK, command) == []


@with_and_without_records
def test_a_reset_does_not_overlook_the_macs_of_another_box(released):
    site = swapped(RACK, "x3", "x4", "nics")
    found = World(RACK, released=released).problems(site, "reset", "x4", new_hardware="x4")
    assert conditions(found) == [("x3", "other hardware"), ("x4", "other hardware")]


GUARDED = RACK.replace(
    backup=BACKUP.replace(volumes=True), notify="notify", reader=READER, updates="Sat 02:00-05:00",
    kubernetes=RACK.kubernetes.replace(wireguard=True), health_check="./check.sh",
    machines=changed(RACK, "x4", power=PowerSwitch(agent="shelly", address="192.168.0.9")).machines,
)  # fmt: skip
LOST = {
    "backup": {"backup": None},
    "volumes": {"backup": BACKUP},
    "notify": {"notify": None},
    "reader": {"reader": None},
    "updates": {"updates": None},
    "audit_log": {"kubernetes": GUARDED.kubernetes.replace(audit_log=False)},
    "health_check": {"health_check": None},
    "wireguard": {"kubernetes": RACK.kubernetes},
    "fencing": {"machines": RACK.machines},
}


@pytest.mark.parametrize("name", [one.name for one in PROTECTIONS])
def test_a_protection_ends_only_by_its_flag(name):
    released = name != "health_check"  # a release has left no trace of that one
    paths = ("/sys/class/net/cilium_wg0", "/usr/local/lib/homelab/homelab_fencing")
    world = World(GUARDED, released=released, lines={"x1": [f"@path {one}" for one in paths]})
    site = GUARDED.replace(**LOST[name])
    assert world.problems(GUARDED) == []
    for command in ("deploy", "restore"):
        (problem,) = world.problems(site, command)
        assert str(problem).endswith(f"--data disable={name}")
        assert world.problems(site, command, disable=name) == []
    assert world.problems(site, disable=",".join(LOST.keys() - {name}))
    assert bool(world.problems(site, "reset", "x4")) == (name in ("backup", "volumes"))
    assert world.problems(site, "other") == []


@pytest.mark.parametrize("command", ["deploy", "restore"])
@pytest.mark.parametrize("silent", [False, True])
def test_cephs_ports_are_closed_only_by_its_flag(silent, command):
    site = protected(RACK)
    world, no_worker = World(site, silent=silent), changed(site, "x1", roles=("control_plane",))
    for declared, name in ((without_ceph(site), site.name), (no_worker, "x1")):
        (problem,) = world.problems(declared, command)
        assert str(problem).endswith(f"--data ignore_ceph={name}")
        assert world.problems(declared, command, ignore_ceph=name) == []
    assert world.problems(changed(site, "x1", data_disks=()), command) == []  # as its page says


@pytest.mark.parametrize("data", [{"disable": "backups"}, {"new_hardware": "w1,w9"}])
def test_a_misspelt_flag_is_refused(data):
    with pytest.raises(DeployError, match="give any of"):
        read_request(LAB, "deploy", data.get)


@pytest.mark.parametrize("seed", range(100))
def test_no_edit_that_is_accepted_loses_a_member_or_a_protection(seed):
    chance = random.Random(seed)
    old = protected(chance.choice([LAB, RACK]))
    # No list of the cluster has the balancers of their own; only the records do.
    world, new = World(old, released=old.name == "lab" and seed % 2), edited(old, chance)
    if world.released and not any(world.at(m.address) for m in derived.control_planes(new)):
        world.released = False  # nobody could tell; the run stops, because it reaches none
    for command in COMMANDS:
        if not world.problems(new, command, chance.choice(new.machines).name):
            assert shape(new) == shape(old), command
            assert new.backup or command == "other"
            if command in ("deploy", "restore"):
                assert new.updates
                assert derived.has_ceph(new)
                hosts = (derived.machine(new, m.name) for m in old.machines if m.data_disks)
                assert all("worker" in one.roles for one in hosts)
