"""Gates: they need one round trip, pass as soon as all conditions are met, and explain a
failure."""

from __future__ import annotations

import time

import pytest
from pyinfra.api.exceptions import FactProcessError

from operations.condition import Condition
from operations.gate import Met, wait_script
from tests.unit.operations.sandbox import Machine

THERE = Condition("the file is there", "cat /run/file", "ls -l /run")
TRUE = Condition("always", "echo yes", "true")


def met(machine: Machine, *conditions: Condition) -> bool:
    return Met().process(machine.does(Met().command(list(conditions))).splitlines())


def test_a_condition_is_met_or_not(machine: Machine) -> None:
    assert met(machine, TRUE)
    assert not met(machine, TRUE, THERE)
    machine.write("/run/file")
    assert met(machine, TRUE, THERE)


def test_a_gate_passes_at_once(machine: Machine) -> None:
    begin = time.monotonic()
    assert machine.does(wait_script("first", [TRUE], 60)) == ""
    assert time.monotonic() - begin < 30


def test_a_gate_passes_as_soon_as_its_conditions_are_met(machine: Machine) -> None:
    machine.does("(sleep 1; touch /run/file) >/dev/null 2>&1 &")
    assert machine.sh(wait_script("first", [TRUE, THERE], 60)).code == 0


def test_a_waiting_gate_repeats_one_probe_and_passes_only_with_all(machine: Machine) -> None:
    """``a`` holds at first, but not in the round after ``b`` has come."""
    a = Condition("a", "printf a >> /run/asked; ! grep -qx abbba /run/asked", "true")
    b = Condition("b", "printf b >> /run/asked; grep -q bbb /run/asked", "true")
    machine.does(wait_script("first", [a, b], 60))
    assert machine.read("/run/asked") == "".join(("ab", "b", "b", "a", "a", "ab"))


@pytest.mark.parametrize("nudge", [":", "true"])
def test_the_pauses_grow_with_the_wait(machine, nudge):
    machine.write("/run/clock", "1000\n1000\n900\n1029\n1090\n1900\n3000\n3000\n")
    machine.program("date", "#!/bin/sh\nhead -n 1 /run/clock; sed -i 1d /run/clock")
    machine.program("sleep", '#!/bin/sh\necho "${1%.*}" >> /run/pauses')
    assert machine.sh(wait_script("first", [Condition("no", "false", "", nudge)], 1800)).code == 1
    assert machine.read("/run/pauses").split() == ["0", "0", "0", "3", "10"]


def test_a_later_nudge_is_repeated_for_an_earlier_condition(machine: Machine) -> None:
    nudge = "[ ! -e /run/once ] || touch /run/file; touch /run/once"
    machine.does(wait_script("first", [THERE, Condition("later", "true", "true", nudge)], 20))


def test_a_failed_gate_prints_condition_value_and_command(machine: Machine) -> None:
    loud = Condition("it's quiet", "echo first; echo 'loud: \"$x\" 100 %s'; exit 3", "cat '/x y'")
    said = machine.sh(wait_script("the others'", [TRUE, THERE, loud], 0))
    assert said.code == 1
    lines = said.err.splitlines()
    assert lines[0].startswith('health check "the others\'" on ')
    assert lines[0].endswith(": not passed within 0 s")
    assert lines[1:] == [
        "  not met: the file is there: cat: /run/file: No such file or directory",
        "    look: ls -l /run",
        '  not met: it\'s quiet: loud: "$x" 100 %s',
        "    look: cat '/x y'",
    ]
    assert "always" not in said.err


def test_the_printed_value_is_the_last_one(machine: Machine) -> None:
    machine.write("/run/count", "")
    count = Condition("count", "echo x >> /run/count; wc -l < /run/count; exit 1", "true")
    said = machine.sh(wait_script("counting", [count], 4))
    value = int(said.err.split("not met: count: ")[1].split()[0])
    assert value == machine.read("/run/count").count("x") > 1


@pytest.mark.parametrize("output", [[], ["bash: timeout: not found"], ["met", "met"], ["MET"]])
def test_another_answer_is_refused(output: list[str]) -> None:
    with pytest.raises(FactProcessError, match="expected met or open"):
        Met().process(output)
    assert Met.default() is False


def test_a_nudge_comes_before_all_probes_and_may_fail(machine):
    later = Condition("later", "true", "true", "touch /run/file; false")
    machine.does(wait_script("first", [THERE, later], 0))
