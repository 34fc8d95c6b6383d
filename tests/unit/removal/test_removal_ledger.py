"""Whose secrets the control planes disclose, and the files in which the machines keep them."""

import itertools
import random
import shutil
from pathlib import Path

import pytest

from deploys.removal import operations
from deploys.removal.ledger import FILES, Ledger, Stored, after_deploy, hash_of, merge, parse
from deploys.removal.reading import READ
from homelab.paths import REMOVAL, REMOVED

RELEASE = Path(__file__).parents[1] / "released/1a4a0dfd/removal.tar.gz"
A, B, C = "a" * 64, "b" * 64, "c" * 64
KNOWN = Ledger({A: "cp1", B: "w1"})
NUMBERS = itertools.count()


def deployed(known, machines):
    return after_deploy(known, machines, lambda: f"{next(NUMBERS):064}")


def test_an_unchanged_cluster_keeps_its_secrets():
    assert deployed(KNOWN, {"cp1": Stored(A), "w1": Stored(B)}) == KNOWN


@pytest.mark.parametrize("workers", [{}, {"w1": Stored()}, {"w1": Stored(C)}])
def test_a_deploy_discloses_the_hash_for_a_deleted_or_replaced_machine(workers):
    assert deployed(KNOWN, {"cp1": Stored(A), **workers}).disclosed == {B: "w1"}


def test_the_copy_of_a_disk_gets_its_own_secret():
    after = deployed(KNOWN, {"copy": Stored(B), "cp1": Stored(A), "w1": Stored(B)})
    assert after.hash_for("w1") == B != after.hash_for("copy")
    assert not after.without("copy").disclosed.keys() & {A, B}


@pytest.mark.parametrize("seed", range(200))
def test_exactly_the_removed_machines_are_disclosed(seed):
    """Deploys, some of them killed, and resets, some of which a control plane misses."""
    draw, names = random.Random(seed), ["cp1", "cp2", "cp3", "w1", "w2"]
    own, lists, removed = dict.fromkeys(names, ""), {name: Ledger() for name in names[:3]}, set()
    for _ in range(20):
        name = draw.choice(names)
        reached = draw.sample([one for one in lists if one != name], draw.randint(1, 2))
        after = merge(lists[one] for one in reached).without(name)
        lists |= dict.fromkeys(reached, after)
        if draw.random() < 0.5:  # a successor, and otherwise the machine itself joins again
            removed |= {own[name]} & merge(lists.values()).members.keys()
            own[name] = ""
        removed |= after.disclosed.keys()
        wanted = deployed(merge(lists.values()), {n: Stored(own[n]) for n in names})
        own = {one: wanted.hash_for(one) for one in names}
        written = draw.sample(sorted(lists), draw.randint(0, 3))
        lists |= dict.fromkeys(written, wanted)
        assert len({*own.values()} - {""}) == len(names)
        assert not merge(lists.values()).disclosed.keys() & own.values()
        assert removed <= wanted.disclosed.keys()


def run(machine, commands):
    (command,) = commands
    assert A not in command.get_raw_value()
    machine.does(command.get_raw_value(), stdin=command.connector_arguments["_stdin"])


def stored(machine):
    return parse(machine.does(f"echo {FILES}").split())


def test_a_machine_stores_secrets_for_root_only(machine):
    machine.program("systemctl", "#!/bin/sh\n")
    assert (stored(machine), machine.does(READ)) == (Stored(), "")
    machine.write(REMOVED)
    machine.write(f"{REMOVAL}/own.{C}")
    assert stored(machine) == Stored(C, is_marked=True)
    run(machine, operations.set_secret._inner(lambda: A))
    before = Ledger({hash_of(B): "w1"})
    for ledger, delete in ((before, []), (before.without("w1"), [*before.files])):
        add = dict.fromkeys(ledger.files, B)
        run(machine, operations.change_lists._inner(add.copy, delete))
        assert stored(machine) == Stored(hash_of(A), ledger)
    assert sorted(machine.does(READ).split()) == [A, B]
    assert machine.does(f"stat -c %a {REMOVAL} {FILES}").split() == ["700", "600", "600"]


def test_other_files_are_no_secrets():
    names = (f"own.{A[1:]}", f"member.{A}", f"disclosed.{B}b.w1", "*")
    assert parse([f"{REMOVAL}/{name}" for name in names]) == Stored()


def test_the_secrets_that_0_5_0_wrote_keep_a_member_and_tell_a_removed_machine(machine):
    shutil.copy(RELEASE, machine.path("/tmp/released.tar.gz"))
    machine.does("tar -C / -xpf /tmp/released.tar.gz")
    own, removed = map(hash_of, sorted({*machine.does(READ).split()}))
    cp1 = stored(machine)
    assert cp1 == Stored(own, Ledger({own: "cp1"}, {removed: "w1"}))
    assert deployed(cp1.ledger, {"cp1": cp1}) == cp1.ledger
    assert Stored(removed).is_removed(cp1.ledger)
