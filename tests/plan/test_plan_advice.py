"""The real commands give, and accept, the advice for a new router and for a cloned disk."""

import json
import re

import pytest

from facts.kubernetes.etcd import Etcd
from homelab.site import derived
from tests.plan import plans
from tests.plan.test_plan_old_inventory import run
from tests.unit.membership.worlds import BACKUP, World, changed, without


@pytest.fixture
def lab():
    return plans.site("lab").replace(backup=BACKUP)


def only_address(world, box, address):
    """The box's survey, and its SSH server, have this address instead of the recorded one."""
    survey, at = world.survey, world.at
    old, new = (f'"local": {json.dumps(one)}' for one in (box.address, address))
    world.survey = lambda m: [line.replace(old, new) if m is box else line for line in survey(m)]
    world.at = lambda asked: box if asked == address else at(asked)


def printed_flags(error):
    return re.findall(r"--data (\S+)", error)


def test_after_a_new_router_the_deploy_names_the_old_addresses_and_the_restore(tmp_path, lab):
    world, new = World(lab, silent=True), lab
    world.answering = lambda: ""
    for number, box in enumerate(lab.machines, 31):
        only_address(world, box, f"10.77.0.{number}")
        new = changed(new, box.name, address=f"10.77.0.{number}")
    ran = run(tmp_path, world, new, "cluster")
    assert "reset.py" not in ran.err
    for box, error in zip(lab.machines, ran.errors, strict=False):
        assert f"Give the machine its address {box.address} again" in error
        assert error.endswith("docs/recover/restore.md#change-the-vip-or-the-subnet")
    assert ran.err.count(": another address: ") == len(lab.machines)
    restore = run(tmp_path, world, new, "restore", "cluster=lab", "snapshot=latest")
    assert restore.code == 0, restore.err


@pytest.mark.parametrize("name", ["cp3", "w2"])
def test_the_printed_reset_wipes_only_the_clone(tmp_path, lab, name):
    world, clone = World(lab), derived.machine(lab, name).replace()
    only_address(world, clone, "10.77.0.29")
    entry = clone.replace(name="w9", address="10.77.0.29", roles=("worker",))
    new = lab.replace(machines=(*lab.machines, entry))
    error = run(tmp_path, world, new, "cluster").errors[0]
    assert printed_flags(error) == ["machine=w9", "without_backup=w9"]
    assert run(tmp_path, world, new, "reset", *printed_flags(error)).changes == [
        ("Leave: pods of w9 move away", ["cp1"]),
        ("Leave: node w9", ["cp1"]),
        ("Leave: wipe the machine", ["w9"]),
    ]


def test_a_removed_control_plane_that_has_registered_again_is_reset_as_a_worker(tmp_path, lab):
    """w2 has taken its place in etcd."""
    now = changed(without(lab, "cp3"), "w2", roles=("control_plane",))
    cp3 = derived.machine(lab, "cp3")
    declared = lab.replace(machines=(*now.machines, cp3.replace(roles=("worker",))))
    world = World(now)
    said = World(declared).says() | {Etcd().command(): world.says()[Etcd().command()]}
    world.says = lambda: said
    world.at = lambda address: cp3 if address == cp3.address else World.at(world, address)
    world.survey = lambda box: World(lab if box is cp3 else now).survey(box)
    error = run(tmp_path, world, declared, "cluster").errors[0]
    assert error.startswith("cp3: not wiped: ")
    for flags in (printed_flags(error), ["machine=cp3"]):
        ran = run(tmp_path, world, declared, "reset", *flags)
        assert ran.changes[-1] == ("Leave: wipe the machine", ["cp3"])
