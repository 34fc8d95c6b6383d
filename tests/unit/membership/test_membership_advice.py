"""The advice of each refusal is followed in a model: its command passes, and loses nothing that
another way would keep."""

import ast
import inspect
import random
import re
from collections import Counter
from dataclasses import replace
from itertools import count

import pytest
from hypothesis import HealthCheck, example, given, note, settings
from hypothesis import strategies as st

from deploys.membership import compare
from deploys.preflight.view import Problem
from homelab.site import derived
from tests.unit.membership.homes import (
    PLANE,
    REMOVALS,
    SITES,
    WORKER,
    Box,
    Home,
    other_hardware,
    with_machines,
)
from tests.unit.membership.worlds import changed, swapped, without, without_ceph

# Flags with which the owner confirms another difference. None lets a reset break the quorum.
CONFIRMATIONS = ("new_hardware", "disable")


def has_valid_machines(site):
    names, addresses = ({getattr(m, key) for m in site.machines} for key in ("name", "address"))
    is_unique = len(names) == len(addresses) == len(site.machines)
    return is_unique and len(derived.control_planes(site)) % 2 == 1


class Story:
    """What happens to a cluster and to its inventory. Each public method is one event."""

    def __init__(self, chance):
        self.chance, self.numbers = chance, count(50)
        if chance.random() < 0.2:
            self._removal(*chance.choice(REMOVALS))
        else:
            self.home = Home.deployed(chance.choice(["lab", "rack", "ceph", "one", "five"]))
            self.declared = self.home.site

    def _removal(self, before, name, after):
        was, home = derived.machine(SITES[before], name), Home.deployed(after)
        self.declared = with_machines(home.site, *(m for m in home.members if m.name != name))
        others = tuple(box for box in home.boxes if box.was.name != name)
        self.home = replace(home, members=self.declared.machines, boxes=others)
        self.home = replace(self.home, registered=self.chance.random() < 0.5)
        self.home = self.home.add(Box(was, before, was.address, was.nics, "removed"))
        entries = [was, was.replace(roles=WORKER), was.replace(name="back", roles=WORKER), None]
        self.chance.shuffle(entries)
        sites = (self._with(entry) if entry else self.declared for entry in entries)
        self.declared = next(filter(has_valid_machines, sites))

    def _with(self, machine):
        return with_machines(self.declared, *self.declared.machines, machine)

    def _address(self):
        return f"192.168.0.{next(self.numbers)}"

    def _box(self):
        return self.chance.choice([box for box in self.home.boxes if box.kind == "member"])

    def _name(self):
        return self.chance.choice(self.declared.machines).name

    def _edit(self, site):
        self.declared = site if has_valid_machines(site) else self.declared

    def _declare_address(self, old, new):
        entries = (
            m.replace(address=new) if m.address == old else m for m in self.declared.machines
        )
        self._edit(with_machines(self.declared, *entries))

    def _further_box(self, kind, was):
        new = other_hardware(was, next(self.numbers))
        new = new.replace(name=f"new{next(self.numbers)}", address=self._address(), roles=WORKER)
        self.home = self.home.add(Box(was, self.home.made, new.address, new.nics, kind, new.name))
        return new

    def rename(self):
        self._edit(changed(self.declared, self._name(), name=f"n{next(self.numbers)}"))

    def mistype_address(self):
        self._edit(changed(self.declared, self._name(), address=self._address()))

    def swap_in_inventory(self):
        what = self.chance.choice(["address", "name", "roles", "nics"])
        self._edit(swapped(self.declared, self._name(), self._name(), what))

    def change_roles(self):
        roles = self.chance.choice([WORKER, PLANE, PLANE + WORKER])
        self._edit(changed(self.declared, self._name(), roles=roles))

    def drop_entries(self):
        gone = {self._name(), self._name()}
        kept = (m for m in self.declared.machines if m.name not in gone)
        self._edit(with_machines(self.declared, *kept))

    def lose_a_line(self):
        self._edit(
            self.chance.choice([without_ceph(self.declared), self.declared.replace(backup=None)])
        )

    def die_and_drop(self):
        """The owner deletes the entries without a reset, and declares a successor if needed."""
        gone = {self._box().was.name for _ in range(self.chance.choice([1, 1, 2]))}
        for name in sorted(gone):
            self.home = self.home.change(self.home.original(name), on=False)
        site = with_machines(
            self.declared, *(m for m in self.declared.machines if m.name not in gone)
        )
        if not has_valid_machines(site):
            new = self._further_box("blank", self._box().was).replace(roles=PLANE)
            site = with_machines(site, *site.machines, new)
        self._edit(site)

    def move(self, box=None):
        box, address = box or self._box(), self._address()
        self.home = self.home.change(box, address=address)
        self._declare_address(box.address, address)

    def new_router(self):
        for box in self.home.boxes:
            self.move(box)

    def swap_addresses(self):
        one, other = self._box(), self._box()
        if one is not other:
            self.home = self.home.change(one, address=other.address).change(
                other, address=one.address
            )
            names = {m.address: m.name for m in self.declared.machines}
            if self.chance.random() < 0.5 and {one.address, other.address} <= names.keys():
                self._edit(
                    swapped(self.declared, names[one.address], names[other.address], "address")
                )

    def declare_a_second_address(self):
        box, address = self._box(), self._address()
        self.home = self.home.change(box, second_address=address)
        name = f"n{next(self.numbers)}"
        self._edit(self._with(box.was.replace(name=name, address=address, roles=WORKER)))

    def clone_to_a_new_box(self):
        box = self._box()
        new = self._further_box("copy", box.was)
        if self.chance.random() < 0.8:
            self._edit(self._with(new))
        else:  # in place of the original
            self._declare_address(box.address, new.address)

    def clone_over_a_member(self):
        box, source = self._box(), self._box()
        if box is not source:
            self.home = self.home.change(box, was=source.was, kind="copy", board="other")

    def predecessor_returns(self):
        """The member has taken over its name and address."""
        self._edit(self._with(self._further_box("removed", self._box().was)))

    def reinstall(self):
        self.home = self.home.change(self._box(), kind=self.chance.choice(["blank", "foreign"]))

    def die(self):
        self.home = self.home.change(self._box(), on=False)

    def lose_ssh(self):
        self.home = self.home.change(self._box(), ssh=False)

    def new_mainboards(self):
        for _ in range(2):
            self.home = self.home.change(self._box(), board=f"board-{next(self.numbers)}")

    def break_etcd(self):
        names = {self.chance.choice(sorted(self.home.voters)) for _ in range(2)}
        self.home = replace(
            self.home, broken_etcd=frozenset(names), lists_alone=self.chance.random() < 0.5
        )

    def stop_api(self):
        self.home = replace(self.home, api_down=True)

    def have_no_records(self):
        self.home = replace(self.home, released=True)


EVENTS = [name for name in vars(Story) if not name.startswith("_")]
# Seeds and events of the rarest refusals, so that meeting them does not depend on the draw.
RARE = [
    (9, ["change_roles"]),
    (5, ["lose_a_line"]),
    (4, ["lose_ssh"]),
    (12, ["swap_in_inventory"]),
    (8, ["die_and_drop"]),
    (0, ["stop_api", "die_and_drop"]),
    (0, ["clone_over_a_member"]),
]


def flags_of(fix):
    return dict(re.findall(r"--data (\w+)=([\w,-]+)", fix))


def corrected(home, declared, problem):
    """The machines and the inventory after the owner has followed all other refusals: each member
    is declared as it is, SSH reaches it, and the other machines are off."""
    target, own = flags_of(problem.fix)["machine"], None
    running = [box for box in home.boxes if box.kind == "member" and box.on]
    entries = {m.name: m for m in home.members if all(b.address != m.address for b in running)}
    for box in running:
        entries[box.was.name] = box.was.replace(address=box.address) if box.has_moved else box.was
    if "first declare" not in problem.fix:  # the target's entry stays as it is, or stays away
        entries.pop(target, None)
        entries |= {m.name: m for m in declared.machines if m.name == target}
        own = home.reached(declared).get(target)
    elif all(m.name != target for m in home.members):
        own = next(b for b in home.boxes if b.kind == "removed" and b.was.name == target)
        entries[target] = own.was.replace(address=own.address, roles=WORKER)
    seen = [*home.reached(declared).values()]
    for box in home.boxes:
        stays = box is own or box.kind == "member" or (not box.has_files and box in seen)
        home = home.change(box, ssh=True, on=box.on and stays)
    return home, with_machines(home.site, *entries.values())


def with_flags(data, offered, problem):
    """Of an option that is given twice, only the last value counts."""
    assert data | offered != data, f"still refused: {problem}"
    for key in data.keys() & offered.keys():
        assert {*data[key].split(",")} <= {*offered[key].split(",")}, f"it undoes {key}"
    return data | offered


def assert_reset_passes(home, declared, data):
    while found := home.problems(declared, "reset", **data):
        offered = {k: v for k, v in flags_of(found[0].fix).items() if k in CONFIRMATIONS}
        data = with_flags(data, offered, found[0])
    assert home.reset_refusal(declared, **data) == ""


def check_reset(home, declared, problem, all_problems):
    data = flags_of(problem.fix)
    assert data.keys() <= {"machine", "without_backup"}
    after, inventory = corrected(home, declared, problem)
    wiped, removed = after.reached(inventory).get(data["machine"]), home.original(data["machine"])
    if "it answers the other machines" in problem.value and removed and not removed.on:
        return  # an undeclared machine answers at its address, which no reached machine can tell
    assert_reset_passes(after, inventory, data)
    if all("reset.py" in one.fix and "first declare" not in one.fix for one in all_problems):
        assert_reset_passes(home, declared, data)
    if all(derived.is_node(m) for m in inventory.machines if m.name == data["machine"]):
        assert home.has_api, "the reset can't drain or delete the node"
    if wiped and wiped.kind == "member":
        assert wiped.was.name == data["machine"], "it wipes another member"
    if removed and removed.on:
        about = (
            home.reached(declared).get(problem.machine)
            if problem.condition != "not declared"
            else None
        )
        # Nothing tells a container's copy from an original that has moved out of sight.
        is_hidden = removed.has_moved and removed not in home.reached(declared).values()
        if about and about.has_files and not (is_hidden and not (about.nics and not home.released)):
            assert about is removed, "it wipes the original"
        assert "without_backup" not in data
        assert re.match(
            r"(Are they swapped|Correct|Declare|Give|If it comes back).*[.?] (To|If) ", problem.fix
        )


def check_restore(home, declared, problem):
    """Only if etcd has no quorum without the machines or addresses that the advice gives up."""
    if gone := re.search(r"If (.*) (?:is|are) gone for good", problem.fix):
        left = home.voters - {problem.machine, *re.findall(r"\w+", gone[1])}
        assert 2 * len(left) <= len(home.voters), "the others can have a quorum"
    else:
        assert not home.healthy, "etcd has a quorum"
        assert declared.backup
        assert not derived.has_ceph(home.site), "Ceph's monitors can't change their addresses"
    refused = home.problems(declared, "restore")
    assert (problem.machine, problem.condition) not in {(p.machine, p.condition) for p in refused}


def check_flags(home, declared, command, data):
    """Each flag ends its refusal, unless that also asks for an edit."""
    while offers := [
        one
        for one in home.problems(declared, command, **data)
        if flags_of(one.fix) and "reset.py" not in one.fix and "also add" not in one.fix
    ]:
        data = with_flags(data, flags_of(offers[0].fix), offers[0])


def check_advice(home, declared, command="deploy", **data):
    """Follow the advice of each refusal, and return the ways that were followed."""
    found, ways = home.problems(declared, command, **data), []
    for problem in found:
        box = home.reached(declared).get(problem.machine)
        if "reset.py" in problem.fix:
            check_reset(home, declared, problem, found)
            ways.append((problem.condition, "reset"))
        if "restore the cluster" in problem.fix:
            check_restore(home, declared, problem)
            ways.append((problem.condition, "restore"))
        if (
            problem.condition == "another address"
            and box
            and box.kind == "member"
            and box.has_moved
        ):
            assert box.was.address in problem.fix.partition(". ")[0], "it omits the old address"
        if re.search(r"\b(or|Or) install Debian", problem.fix):
            assert box.kind != "member", "it erases a member"
            ways.append((problem.condition, "install"))
        ways += [(problem.condition, key) for key in flags_of(problem.fix) if key != "machine"]
    check_flags(home, declared, command, data)
    return ways


def refusals_in_the_source():
    calls = (n for n in ast.walk(ast.parse(inspect.getsource(compare))) if isinstance(n, ast.Call))
    return {call.lineno for call in calls if getattr(call.func, "id", "") == "Problem"}


def test_the_advice_of_each_refusal_passes_and_loses_nothing(monkeypatch):
    lines, ways = set(), Counter()

    def recorded_problem(*fields):
        lines.add(inspect.currentframe().f_back.f_lineno)
        return Problem(*fields)

    @settings(max_examples=650, derandomize=True, suppress_health_check=[*HealthCheck])
    @given(st.integers(0, 2**32), st.lists(st.sampled_from(EVENTS), min_size=1, max_size=3))
    def follow(seed, events):
        chance = random.Random(seed)
        story = Story(chance)
        for event in events:
            getattr(story, event)()
        note(
            f"{story.home.made}: {[(m.name, m.address, m.roles) for m in story.declared.machines]}"
        )
        for box in story.home.boxes:
            note(f"{box.kind} {box.was.name} at {box.address}, on={box.on}, ssh={box.ssh}")
        target = chance.choice(story.declared.machines).name
        others = [("reset", {"machine": target}), ("reset", {}), ("restore", {}), ("other", {})]
        for command, data in (("deploy", {}), chance.choice(others)):
            note(
                "\n".join(
                    [command, *map(str, story.home.problems(story.declared, command, **data))]
                )
            )
            ways.update(check_advice(story.home, story.declared, command, **data))

    monkeypatch.setattr(compare, "Problem", recorded_problem)
    for seed, events in RARE:
        follow = example(seed, events)(follow)
    follow()
    assert lines == refusals_in_the_source()
    assert ways.keys() >= {
        *((f"another {what}", "reset") for what in ("name", "address", "role")),
        *(("another address", "restore"), ("other hardware", "new_hardware")),
        *(("not wiped", way) for way in ("reset", "without_backup")),
        *(("two machines", way) for way in ("reset", "without_backup", "install")),
        *(("not declared", way) for way in ("reset", "restore", "without_backup")),
        *(("Ceph", "ignore_ceph"), ("lost protection", "disable")),
    }  # fmt: skip


def story(made, *events):
    found = Story(random.Random(0))
    found.home, found.declared = Home.deployed(made), SITES[made]
    for event in events:
        getattr(found, event)()
    return found


@pytest.mark.parametrize("made", ["lab", "rack", "ceph", "one", "five"])
def test_after_a_new_router_no_reset_is_advised(made):
    told = story(made, "new_router")
    ways = check_advice(told.home, told.declared)
    restores = bool(SITES[made].backup) and made != "ceph"
    assert ways == [("another address", "restore")] * restores * len(told.home.boxes)
    assert told.home.problems(told.declared, "restore") == []


def test_a_machine_that_is_declared_at_two_addresses_is_not_wiped_as_a_copy():
    told = story("lab", "declare_a_second_address")
    name = told.declared.machines[-1].name
    found = told.home.problems(told.declared, "reset", machine=name, without_backup=name)
    assert [one.fix.startswith("Do not reset either") for one in found] == [True, True]


@pytest.mark.parametrize("event", ["clone_to_a_new_box", "predecessor_returns"])
def test_a_copy_is_reset_only_without_a_backup_and_its_original_not_at_all(event):
    told = story("rack", event)
    (problem,) = told.home.problems(told.declared)
    copy, original = problem.machine, told.home.boxes[-1].was.name
    assert flags_of(problem.fix) == {"machine": copy, "without_backup": copy}
    for name in (copy, original):
        assert told.home.problems(told.declared, "reset", machine=name) == [problem]


@pytest.mark.parametrize("registered", [False, True])
@pytest.mark.parametrize(("before", "name", "after"), REMOVALS)
def test_a_removed_machine_that_returns_can_be_reset(before, name, after, registered):
    """Also if its kubelet has registered a Node again, and another machine has its roles."""
    was, home = derived.machine(SITES[before], name), Home.deployed(after)
    others = tuple(box for box in home.boxes if box.was.name != name)
    members = without(home.site, name).machines
    home = replace(home, members=members, boxes=others, registered=registered)
    home = home.add(Box(was, before, was.address, was.nics, "removed"))
    entry = was if before == after else was.replace(roles=WORKER)
    declared = with_machines(home.site, *members, entry)
    assert_reset_passes(home, declared, {"machine": name})
    # A worker that has registered again can't be told from one that was only off.
    is_stale = before != after and not (registered and was.roles == WORKER)
    wipe = {"machine": name, "without_backup": name}
    assert [flags_of(one.fix) for one in home.problems(declared)] == [wipe] * is_stale


def test_a_removed_control_plane_does_not_get_its_old_place_without_a_reset():
    told = story("lab")
    cp3, w2 = (derived.machine(told.declared, name) for name in ("cp3", "w2"))
    home = Home.deployed("lab with w2 for cp3").add(Box(cp3, "lab", cp3.address, (), "removed"))
    home = home.change(home.original("w2"), kind="blank")
    home = replace(home, members=tuple(m for m in home.members if m.name != w2.name))
    (problem,) = home.problems(told.declared)
    assert (problem.machine, problem.condition) == ("cp3", "not wiped")
    assert_reset_passes(home, told.declared, flags_of(problem.fix))
