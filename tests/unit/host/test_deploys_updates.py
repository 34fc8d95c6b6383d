"""What is due on a machine, and when its updates are refused."""

from __future__ import annotations

from dataclasses import replace

from deploys.patching.steps import describe, fault
from facts.host import apt, updates
from facts.host.apt import Apt
from facts.host.updates import Updates
from tests.unit.facts.fact_captures import capture

CURRENT = Updates({}, ())


def state() -> Apt:
    return apt.parse(capture("apt-lab"))


def test_a_current_machine_has_nothing_to_do() -> None:
    assert (describe(CURRENT, state()), fault(CURRENT, state())) == ("", "")


def test_updates_a_new_kernel_and_services() -> None:
    text = describe(updates.parse(capture("updates-many")), state())
    assert text.startswith("10 updates: base-files 12.4+deb12u15, ")
    assert "linux-image-6.1.0-" in text
    assert text.endswith("; to restart: init.scope, ssh.service")


def test_a_killed_dpkg_is_repaired_though_there_is_no_update() -> None:
    assert describe(CURRENT, replace(state(), broken={"tea": "iF"})) == "to repair: tea"


def test_unknown_is_not_taken_for_current() -> None:
    silent = updates.parse(capture("updates-no-mirror"))
    assert "apt: packages: exit code 100: E: Failed to fetch http" in fault(silent, state())
    assert "no answer" in fault(CURRENT, apt.AptState.default())
