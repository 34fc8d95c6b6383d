"""`drill plug --switch` on scripted machines: only the right plug counts, and the power returns."""

import sys

import pytest

from deploys.fencing.by_hand import reach_script
from deploys.fencing.documents import PROGRAM
from homelab.site import PowerSwitch
from homelab_tools.drill import course, power_switch
from homelab_tools.drill.faults import PLUG, StopError
from homelab_tools.drill.record import Record
from homelab_tools.fence import verified
from homelab_tools.screens.terminal import Terminal
from homelab_tools.ssh import Reply
from operations import drain
from tests.unit.drill.drill_sites import status
from tests.unit.drill.test_drill_course import NEVER, SITE, Rack

W1 = SITE.machines[3].replace(power=PowerSwitch(agent="shelly", address="10.77.0.51"))
DECLARED = SITE.replace(machines=(*SITE.machines[:3], W1))


class Wired(Rack):
    """``behind``: the machines at the plug. ``fails``: the step that fails."""

    behind, fails, interrupts = ("w1",), "", False
    probe = Reply("answering:\n")

    def run(self, name, script, seconds):
        if script == reach_script([W1.address], 1):
            return Reply(f"answering: {W1.address}\n") if self.has("w1") else self.probe
        step = (
            script.rpartition("\n")[2].removeprefix(PROGRAM).split()[0] if PROGRAM in script else ""
        )
        step = "drain" if " drain " in script else step
        step = "uncordon" if script == drain.uncordon_script("w1") else step
        if not step or not self.has(name):
            return super().run(name, script, seconds)
        self.steps.append(step)
        if step == "off":
            self.off = dict.fromkeys(self.behind, (self.now, NEVER))
            self.ctrl_c = self.now if self.interrupts else NEVER
        if step == "on":
            self.off = {one: (start, self.now + 30) for one, (start, _) in self.off.items()}
        return Reply("", "it fails") if step == self.fails else Reply("MAC\n")


@pytest.fixture
def drill(tmp_path, monkeypatch):
    """Returns the steps, and why it has stopped."""
    monkeypatch.chdir(tmp_path)

    def start(**given):
        rack = Wired()
        vars(rack).update(given, steps=[])
        monkeypatch.setattr(course, "time", rack)
        monkeypatch.setattr(course.ssh, "run", rack.run)
        monkeypatch.setattr(course.health, "unmet", lambda *_: [])
        monkeypatch.setattr(course.health, "read_status", lambda _: (status(SITE, "cp1"), []))
        terminal, record = Terminal(sys.stdout, sys.stderr), Record(PLUG, "w1", "cp1")
        try:
            power_switch.SwitchCourse(DECLARED, W1, record, rack, terminal, 900).run()
        except (StopError, KeyboardInterrupt) as error:
            return rack.steps, repr(error)
        return rack.steps, ""

    return start


def test_the_right_plug_is_verified(drill):
    steps, stopped = drill()
    before = [*["read"] * 3, "drain", *["systemd-run"] * 3]
    assert (steps[:11], stopped) == ([*before, "off", "on", "verified", "uncordon"], "")
    assert verified.device(DECLARED, W1) == "MAC"


@pytest.mark.parametrize(
    ("given", "words"),
    [
        ({"behind": ()}, "All machines still answer"),
        ({"behind": ("cp1",)}, "cp1 went silent"),  # the one that has switched
        ({"behind": ("cp2", "w1")}, "cp2, w1 went silent"),
        ({"boots": False}, "has not booted"),
        ({"fails": "off"}, "it fails"),
        ({"probe": Reply(f"answering: {W1.address}\n")}, "answers cp1 while w1 is off"),
        ({"probe": Reply("", "no route")}, "cp1: no route"),
        ({"interrupts": True}, "KeyboardInterrupt"),
    ],
)
def test_any_other_plug_loses_its_proof_and_gets_its_power_back(drill, given, words):
    verified.record(DECLARED, W1, "MAC")
    steps, stopped = drill(**given)
    assert (steps[-3:], words in stopped) == (["off", "on", "uncordon"], True), stopped
    assert verified.device(DECLARED, W1) is None


@pytest.mark.parametrize("step", ["read", "drain", "systemd-run"])
def test_nothing_goes_off_unless_all_is_prepared(drill, step):
    steps, stopped = drill(fails=step)
    assert ("off" in steps, "it fails" in stopped) == (False, True)


@pytest.mark.parametrize(
    ("site", "faults", "name"),
    [(SITE, ["plug"], "w1"), (DECLARED, [], "w1"), (DECLARED, ["plug"], None)],
)
def test_wrong_input(site, faults, name):
    with pytest.raises(StopError, match="--switch"):
        power_switch.require_switch(site, faults, name)
