"""A machine's own program: it interrupts the machine only in its turn, and converges."""

import json
import signal
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

import pytest

from deploys.unattended.programs import (
    ASKS,
    GO,
    IDLE,
    NO_RETRY,
    REFUSED,
    Failure,
    deploy_lock,
    updates,
)
from tests.unit.unattended.unattended_world import DISRUPTIVE, Killed, World


def make(folder, monkeypatch, name="x2"):
    """The machine has an update that needs a reboot, and gets each turn that it asks for."""
    world = World(folder, monkeypatch)
    world.pending.add(name)
    world.meanwhile = lambda: world.state(name) == ASKS and world.write(name, state=GO)
    return world


@pytest.fixture
def world(tmp_path, monkeypatch):
    return make(tmp_path, monkeypatch)


def failure(world, name="x2"):
    with pytest.raises(Failure) as raised:
        updates.main(world.settings[name])
    return raised.value


def until_reboot(world):
    with pytest.raises(Killed):
        updates.main(world.settings["x2"])


def test_without_updates_it_asks_for_nothing(world):
    world.is_open = False
    updates.main(world.settings["x1"])
    assert world.state("x1") == IDLE
    assert all(step.startswith(("list", "reasons")) for step in world.log)


def test_the_turn_lasts_across_the_reboot(world):
    until_reboot(world)
    assert [step for step in world.log if step in DISRUPTIVE] == [
        "hand over", "install updates", "hand over", "reboot",
    ]  # fmt: skip
    assert world.state("x2") == GO
    world.is_open = False
    world.log.clear()
    updates.main(world.settings["x2"])
    assert world.log[:4] == ["serve again", "resume backups", "finish dpkg", "gate"]
    assert world.state("x2") == IDLE


@pytest.mark.parametrize("power_cut", [False, True])
def test_a_kill_at_each_command_converges(tmp_path, monkeypatch, power_cut):
    for point in range(1, 100):
        world = make(tmp_path / str(point), monkeypatch)
        world.left, own = point, world.settings["x2"]
        for _ in range(4):  # by systemd's retry, or after the boot if the turn has begun
            try:
                updates.main(own)
            except Failure as error:  # killed between its decision to reboot and the reboot
                assert "a reboot is still due" in str(error)  # noqa: PT017
            except Killed:
                assert Path(own.begun).exists() or world.state("x2") == IDLE
                if power_cut:
                    world.boot("x2")
        assert (world.pending, world.needs_reboot, world.unproven) == (set(), set(), set())
        assert (world.state("x2"), Path(own.begun).exists()) == (IDLE, False)
        if world.left > 0:
            break
    assert 30 < point < 99


@pytest.mark.parametrize("step", ["gate", "finish dpkg"])
def test_a_machine_that_does_not_work_keeps_the_turn(world, step):
    until_reboot(world)
    world.failing = {step}
    assert failure(world).code == 1
    assert world.state("x2") == GO
    world.failing = set()
    updates.main(world.settings["x2"])
    assert world.state("x2") == IDLE


@pytest.mark.parametrize(("step", "code"), [("install updates", NO_RETRY), ("hand over", 1)])
def test_after_a_failed_step_a_machine_that_works_ends_its_turn(world, step, code):
    world.failing = {step}
    assert failure(world).code == code
    assert world.state("x2") == IDLE
    assert "reboot" not in world.log


def test_a_kernel_that_does_not_boot_causes_one_reboot_only(world):
    until_reboot(world)
    world.needs_reboot.add("x2")
    assert failure(world).code == NO_RETRY
    assert (world.log.count("reboot"), world.state("x2")) == (1, IDLE)


def test_a_second_run_waits_for_the_reboot_before_it_ends_the_turn(world):
    until_reboot(world)
    Path(world.settings["x2"].rebooting).touch()

    def go_down():
        raise Killed

    world.meanwhile = go_down
    until_reboot(world)
    assert world.state("x2") == GO


def test_nothing_is_changed_while_a_deploy_runs(world):
    with deploy_lock(world.settings["x2"], 0):
        assert "a deploy" in str(failure(world))
    assert not {*DISRUPTIVE} & {*world.log}
    assert world.state("x2") == IDLE


def test_at_the_end_of_the_window_it_gives_up_with_the_reason(world):
    def close():
        world.write("x2", reason="x3 is not Ready")
        world.is_open = False

    world.meanwhile = close
    error = failure(world)
    assert str(error).startswith("not updated in the window Sat 02:00-05:00: x3 is not Ready")
    assert (error.code, world.state("x2")) == (NO_RETRY, IDLE)
    assert "outside" in str(failure(world))


def test_pods_that_can_not_move_are_the_reason(world):
    world.meanwhile = lambda: world.write("x2", state=REFUSED, reason="the budget a/b")
    assert str(failure(world)) == "the budget a/b"
    assert world.state("x2") == IDLE


def test_a_turn_that_a_restore_has_brought_back_is_ended(world):
    world.write("x1", state=GO)
    updates.main(world.settings["x1"])
    assert world.state("x1") == IDLE


def test_a_balancer_leaves_its_failure_in_its_request_until_a_success(tmp_path, monkeypatch):
    world = make(tmp_path, monkeypatch, "b1")
    world.failing = {"list updates"}
    failure(world, "b1")
    failure(world, "x1")
    assert json.dumps(world.requests).count("list updates failed") == 1
    world.failing = set()
    for _ in range(2):
        with suppress(Killed):
            updates.main(world.settings["b1"])
    assert world.requests["b1"]["failure"] == ""


def test_programs_of_the_deploy_are_not_replaced(world, monkeypatch):
    monkeypatch.setattr(updates, "step", lambda *_: "Inst kubelet:amd64 [1] (2)\n")
    assert "apt would change kubelet" in str(failure(world))


def test_it_asks_for_no_drain_while_its_backup_runs(world):
    """The backup begins before the request, during it, and just after the turn was given."""
    states, script = [], iter([True, False, True, False, GO, False, GO])

    def meanwhile():
        states.append(world.state("x2"))
        event = next(script)
        if event == GO:
            world.write("x2", state=GO)
        world.backing_up = {"x2"} if event and len(states) < 7 else set()

    world.backing_up, world.meanwhile = {"x2"}, meanwhile
    until_reboot(world)
    assert states == [IDLE, IDLE, ASKS, IDLE, ASKS, IDLE, ASKS]


def test_a_backup_that_outlasts_the_window_is_the_reason(world):
    world.backing_up, world.meanwhile = {"x2"}, lambda: setattr(world, "is_open", False)
    assert "05:00: its backup homelab-volumes runs\n" in str(failure(world))


def test_a_service_that_is_stopped_takes_its_request_back(world):
    def terminate():
        if not callable(handler := world.handlers.get(signal.SIGTERM)):
            raise Killed
        handler(signal.SIGTERM, None)

    world.meanwhile = terminate
    with pytest.raises((SystemExit, Killed)):
        updates.main(world.settings["x2"])
    assert world.state("x2") == IDLE
    assert Path(world.settings["x2"].begun).exists()  # after a reboot it asks again


def test_a_service_that_is_stopped_in_its_turn_keeps_it(world, monkeypatch):
    def use_turn(_):
        assert world.handlers[signal.SIGTERM] == signal.SIG_DFL
        raise Killed

    monkeypatch.setattr(updates, "use_turn", use_turn)
    until_reboot(world)
    assert world.state("x2") == GO


@pytest.mark.parametrize("state", [ASKS, IDLE])
def test_a_machine_that_only_waited_needs_no_lock_after_its_boot(world, state):
    """`homelab patch` has updated and rebooted it, and takes its lock again."""
    own = world.settings["x1"]
    Path(own.begun).touch()
    world.write("x1", state=state)
    with deploy_lock(own, 0):
        updates.main(own)
    assert "gate" not in world.log
    assert (world.state("x1"), Path(own.begun).exists()) == (IDLE, False)


def test_an_interrupted_machine_passes_its_gate_whatever_its_request_says(world):
    until_reboot(world)
    world.write("x2", state=IDLE)  # by a restore of the cluster
    updates.main(world.settings["x2"])
    assert world.unproven == set()


def test_dpkg_is_finished_also_if_keepalived_needs_that_to_start(world, monkeypatch):
    until_reboot(world)
    world.failing, real = {"serve again"}, world.sh

    def sh(*words, stdin):
        if words[-1] == "x2:finish dpkg":
            world.failing = set()
        return real(*words, stdin=stdin)

    monkeypatch.setattr(world, "sh", sh)
    updates.main(world.settings["x2"])
    assert (world.log[-4:-1], world.state("x2")) == (["finish dpkg", "serve again", "gate"], IDLE)


def test_a_balancer_also_reports_a_file_that_it_can_not_write(tmp_path, monkeypatch):
    world = make(tmp_path, monkeypatch, "b1")
    with pytest.raises(FileNotFoundError):
        updates.main(replace(world.settings["b1"], begun=str(tmp_path / "no/begun")))
    assert "no/begun" in world.requests["b1"].get("failure", "")
