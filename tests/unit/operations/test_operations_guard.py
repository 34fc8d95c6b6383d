"""A machine serves no clients only for a while. Fake programs record their calls."""

from __future__ import annotations

from pathlib import Path

import pytest

from operations import guard
from operations.condition import Condition
from tests.unit.documents.document_sites import shell
from tests.unit.operations.sandbox import Machine


@pytest.fixture
def systemctl_calls(tmp_path: Path) -> Path:
    for name in ("systemctl", "systemd-run"):
        program = tmp_path / name
        program.write_text(f'#!/bin/sh\necho {name} "$@" >> {tmp_path}/calls\n')
        program.chmod(0o755)
    return tmp_path / "calls"


def test_after_a_killed_run_a_timer_starts_keepalived_again(systemctl_calls: Path) -> None:
    shell(f"PATH={systemctl_calls.parent}:$PATH\n" + "\n".join(guard.stop_serving()))
    lines = systemctl_calls.read_text().splitlines()
    (armed,) = [line for line in lines if line.startswith("systemd-run")]
    assert f"--on-active={guard.ALONE_S} sh -c " in armed
    assert armed.endswith("&& systemctl start keepalived")
    assert lines.index(armed) < lines.index("systemctl stop keepalived")


def test_the_timer_starts_keepalived_even_if_haproxy_does_not_answer(systemctl_calls):
    path = f"PATH={systemctl_calls.parent}:$PATH\n"
    socat = systemctl_calls.with_name("socat")
    socat.write_text("#!/bin/sh\nexit 1\n")
    socat.chmod(0o755)
    shell(path + "\n".join(guard.stop_serving()))
    later = systemctl_calls.read_text().partition(" sh -c ")[2].splitlines()[0]
    shell(path + later.replace(";", r"\;"))  # as systemd 252 reads its transient unit again
    assert systemctl_calls.read_text().splitlines()[-1] == "systemctl start keepalived"


def test_starting_keepalived_removes_the_timer(systemctl_calls: Path) -> None:
    shell(f"PATH={systemctl_calls.parent}:$PATH\n" + "\n".join(guard.serve_again()))
    lines = systemctl_calls.read_text().splitlines()
    assert lines[-2:] == ["systemctl start keepalived", f"systemctl stop {guard.TIMER}.timer"]


def test_a_timer_of_an_earlier_run_is_replaced(systemctl_calls: Path) -> None:
    shell(f"PATH={systemctl_calls.parent}:$PATH\n" + "\n".join(guard.stop_serving()))
    lines = systemctl_calls.read_text().splitlines()
    disarmed = f"systemctl stop {guard.TIMER}.timer"
    assert lines.index(disarmed) < next(n for n, line in enumerate(lines) if "--on-active" in line)


@pytest.mark.parametrize(("working", "leaves"), [(2, True), (1, False)])
def test_balancers_leave_an_api_server_only_if_another_one_works(
    systemctl_calls: Path, working: int, leaves: bool
) -> None:
    folder = systemctl_calls.parent
    rows = "".join(f"api,{name},0,UP\n" for name in ("cp1", "cp2")[:working])
    (folder / "statistics").write_text(f"{rows}api,BACKEND,0,UP\nself-alive,self,0,UP\n")
    socat = folder / "socat"
    socat.write_text(
        f"#!/bin/sh\ntee -a {folder}/asked | grep -q 'show stat' && cat {folder}/statistics\n"
    )
    socat.chmod(0o755)
    shell(f"PATH={folder}:$PATH\n" + "\n".join(guard.stop_serving()))
    assert ("disable server self-alive/self" in (folder / "asked").read_text()) is leaves
    shell(f"PATH={folder}:$PATH\n" + "\n".join(guard.serve_again()))
    assert "enable server self-alive/self" in (folder / "asked").read_text()


def test_the_api_server_is_disabled_just_before_the_vip_moves(machine):
    for name in ("systemctl", "systemd-run", "sleep"):
        machine.program(name, f'#!/bin/sh\necho {name} "$@" >> /calls\n')
    machine.program("socat", "#!/bin/sh\ncat >> /calls; printf 'api,%s,UP\\n' cp1 cp2 BACKEND\n")
    machine.does("\n".join(guard.stop_serving()))
    calls = machine.read("/calls").splitlines()
    assert calls[-3:] == ["disable server self-alive/self", "systemctl stop keepalived", "sleep 1"]


def test_a_machine_without_etcd_hands_over_the_vip_and_takes_it_back(machine: Machine) -> None:
    for name in ("systemctl", "systemd-run"):
        machine.program(name, f'#!/bin/sh\necho {name} "$@" >> /calls\n')
    for step, call in ((guard.step_aside, "stop"), (guard.come_back, "start")):
        (command,) = step._inner()
        machine.does(command.get_raw_value())
        assert f"systemctl {call} keepalived" in machine.read("/calls").splitlines()


@pytest.mark.parametrize("keep_vip", [False, True])
def test_the_clients_are_handed_over_with_or_without_the_vip(keep_vip):
    (command,) = guard.give_leadership_away._inner("10.0.0.1", ["10.0.0.2"], keep_vip)
    assert "disable server" in command.get_raw_value()
    assert ("systemctl stop keepalived" in command.get_raw_value()) != keep_vip


def test_clients_come_back_after_the_restart(machine):
    machine.program("systemctl", '#!/bin/sh\necho systemctl "$@" >> /calls\n')
    late = Condition("late", "echo asked >> /calls; [ $(grep -c asked /calls) -gt 2 ]", ":")
    (command,) = guard.take_clients._inner([late])
    machine.does(command.get_raw_value())
    calls = machine.read("/calls").splitlines()
    assert calls[:3] == ["asked"] * 3
    assert "systemctl start keepalived" in calls


def test_a_pod_that_never_restarts_is_left_to_the_gate(machine, monkeypatch):
    machine.program("systemctl", '#!/bin/sh\necho systemctl "$@" >> /calls\n')
    monkeypatch.setattr(guard, "RESTART_S", 0)
    (command,) = guard.take_clients._inner([Condition("never", "false", ":")])
    machine.does(command.get_raw_value())
    assert "systemctl start keepalived" in machine.read("/calls")
