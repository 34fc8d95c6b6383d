"""The course of a fault on scripted machines, with a clock that the test moves."""

import sys
from types import SimpleNamespace

import pytest

from deploys.host.operations.power import BOOT_ID
from homelab_tools.drill import course, scripts
from homelab_tools.drill.faults import API, PLUG, REBOOT, StopError
from homelab_tools.drill.record import Record
from homelab_tools.screens.terminal import Terminal
from homelab_tools.ssh import Reply
from tests.unit.drill.drill_sites import site, status

SITE, NEVER = site(), 1e9


class Rack:
    """The clock, SSH and the locks. ``off``: from when to when, by machine."""

    def __init__(self):
        self.now, self.off, self.undone, self.wrong = 1.0, {}, [], []
        self.struck, self.boots, self.ctrl_c = Reply(""), True, NEVER
        self.logins = {machine.name: machine.name for machine in SITE.machines}

    def monotonic(self):
        return self.now

    def sleep(self, seconds):
        self.now += seconds
        if self.now > self.ctrl_c:
            raise KeyboardInterrupt

    @property
    def holds(self):
        return {
            n: SimpleNamespace(heard=self.now if self.has(n) else self.off[n][0])
            for n in self.logins
        }

    def has(self, name):
        start, end = self.off.get(name, (0, 0))
        return not start <= self.now < end

    def silent(self, seconds=5):
        return [name for name, hold in self.holds.items() if self.now - hold.heard > seconds]

    def take_one(self, name):
        """The lock of a machine that is on is always held."""

    def run(self, name, script, seconds):
        if not self.has(name):
            return Reply("", "no answer")
        if script == BOOT_ID:
            return Reply(str(self.boots and self.now > self.off.get(name, [NEVER])[0]))
        if script == scripts.UNDO:
            self.undone.append(name)
            return Reply("")
        return self.struck

    def drill(self, fault, urls=()):
        self.record = Record(fault, "cp1", "cp1", urls=[*urls])
        terminal = Terminal(sys.stdout, sys.stderr)
        course.Course(SITE, SITE.machines[0], self.record, self, terminal, 900).run()
        return self.record


@pytest.fixture
def rack(monkeypatch):
    rack = Rack()
    monkeypatch.setattr(course, "time", rack)
    monkeypatch.setattr(course.ssh, "run", rack.run)
    monkeypatch.setattr(course.health, "unmet", lambda *_: [])
    monkeypatch.setattr(course.health, "read_status", lambda _: (status(SITE, "cp2"), rack.wrong))
    return rack


def test_a_short_fault_is_undone(rack):
    record = rack.drill(API)
    assert record.marks["undone"] - record.marks["fault"] == pytest.approx(10, abs=0.3)
    assert (rack.undone, record.holder_after, record.left) == (["cp1"], "cp2", "")


def test_ctrl_c_undoes_it(rack):
    rack.ctrl_c = 3
    with pytest.raises(KeyboardInterrupt):
        rack.drill(API)
    assert rack.undone == ["cp1"]


@pytest.mark.parametrize("output", ["", "reboots\nrefused\n"])
def test_a_fault_that_does_not_begin_is_undone_and_not_measured(rack, output):
    rack.struck = Reply(output, "the reason")
    with pytest.raises(StopError, match="cp1: the fault did not begin: the reason"):
        rack.drill(REBOOT)
    assert (rack.undone, rack.record.began) == (["cp1"], 0)


def test_a_reboot_is_over_after_a_new_boot(rack):
    rack.struck, rack.off = Reply("reboots\n", "Connection closed"), {"cp1": (60, 200)}
    assert 200 <= rack.drill(REBOOT).marks["back"] < 205


def test_a_machine_that_does_not_reboot_serves_again(rack):
    assert "has not rebooted within 900 s" in rack.drill(REBOOT).left
    assert rack.undone == ["cp1"]


@pytest.mark.parametrize("fault", [REBOOT, PLUG])
def test_a_machine_does_not_come_back(rack, fault):
    rack.off = {"cp1": (30, NEVER)}
    record = rack.drill(fault)
    assert record.left.startswith("cp1 has not come back within 900 s")
    assert "healthy" not in record.marks


def test_a_rack_that_does_not_recover(rack):
    rack.wrong = ["applications: a/b 0/1"]
    assert "not healthy 300 s after the fault" in rack.drill(API).left
    assert "a/b 0/1" in rack.record.left


@pytest.mark.parametrize("boots", [True, False])
def test_the_fault_of_a_plug_begins_at_the_last_heartbeat(rack, boots):
    rack.off, rack.boots = {"cp1": (30, 100)}, boots
    record = rack.drill(PLUG)
    assert (record.began, [*record.marks]) == (30, ["fault", "back", "ready", "healthy"])
    assert ("lost its network" in str(record.notes)) != boots


@pytest.mark.parametrize(("urls", "seconds"), [((), 20), (["a URL"], 50)])
def test_the_plug_stays_out_longer_for_a_url(rack, urls, seconds):
    rack.off = {"cp1": (30, 36)}
    assert rack.drill(PLUG, urls).away == pytest.approx(30 + seconds, abs=1)


def test_the_return_begins_at_the_last_look_that_missed_the_machine(rack):
    rack.off = {"cp1": (30, 100)}
    assert 100 - course.POLL_S <= rack.drill(PLUG).away < 100


def test_no_plug_is_pulled(rack):
    with pytest.raises(StopError, match=r"after 300 s\. Do not pull"):
        rack.drill(PLUG)
    assert (rack.undone, rack.record.began) == (["cp1"], 0)


@pytest.mark.parametrize(
    ("off", "at_once", "words"),
    [
        ({"w1": (30, 90)}, "Pull no other plug", "but w1 went silent"),
        ({"cp1": (30, 90), "cp2": (38, 99)}, "cp2 is silent too", "but cp1, cp2 went"),
        ({"cp2": (30, 90), "cp1": (50, 99)}, "cp1 is silent too", "but cp2, cp1 went"),
        ({m.name: (30, 90) for m in SITE.machines}, "Pull no other plug", "the switch"),
    ],
)
def test_another_plug_is_pulled(rack, capsys, off, at_once, words):
    rack.off = off
    with pytest.raises(StopError, match=words):
        rack.drill(PLUG)
    assert at_once in capsys.readouterr().err
    assert rack.record.marks["healthy"] >= max(end for _, end in off.values())
