"""The faults' scripts in a sandbox. systemd's programs only record their calls."""

import re

import pytest

from homelab.site import Backup, derived
from homelab_tools.drill import health, scripts
from homelab_tools.drill.faults import API, PLUG, REBOOT, VIP
from homelab_tools.ssh import Reply
from operations import step
from operations.condition import Condition
from operations.gate import wait_script
from tests.unit.drill.drill_sites import site
from tests.unit.operations.sandbox import Sandbox, wait_until
from tests.unit.operations.static_pods import CRICTL, FROM_THE_API

RACK = site(balancers=2).replace(backup=Backup(repository="s3:x"))
RECORD = '#!/bin/sh\necho "${0##*/} $*" >>/calls\n[ ! -e "/fails-${0##*/}-$1" ]\n'


@pytest.fixture
def machine(tmp_path):
    with Sandbox(tmp_path / "sandbox") as sandbox:
        machine = sandbox.machine("cp1")
        for name in ("systemctl", "systemd-run", "socat"):
            machine.program(name, RECORD)
        machine.program("crictl", CRICTL)
        machine.program("etcdctl", "#!/bin/sh\necho 'no leader' >&2; exit 1\n")
        machine.write("/calls", "")
        yield machine


def strike(machine, fault, name):
    return machine.sh(scripts.strike(RACK, fault, derived.machine(RACK, name)))


def start_api_server(machine, environment=""):
    start = f"cp /usr/bin/sleep /tmp/kube-apiserver; {environment} /tmp/kube-apiserver 999"
    pid = machine.does(f"{start} >/dev/null 2>&1 & echo $!").strip()
    wait_until(lambda: "kube-api" in machine.does(f"cat /proc/{pid}/comm"), "it runs")
    return lambda: machine.does(f"cut -d ' ' -f 3 /proc/{pid}/stat") == "T\n"


@pytest.mark.parametrize("by", ["timer", "controller"])
def test_an_api_server_stands_still_until_the_fault_is_undone(machine, by):
    is_stopped = start_api_server(machine)
    assert strike(machine, API, "cp1").code == 0
    wait_until(is_stopped, "it stands still")
    armed = machine.read("/calls").splitlines()[-1]
    assert "--on-active=30 --timer-property=AccuracySec=1s " in armed
    machine.does(armed.partition("=1s ")[2] if by == "timer" else scripts.UNDO)
    assert not is_stopped()


@pytest.mark.parametrize("reason", ["no timer", "a pod's process", "another step"])
def test_nothing_is_stopped_if_that_is_not_safe(machine, reason):
    is_stopped = start_api_server(machine, FROM_THE_API * (reason == "a pod's process"))
    if reason == "no timer":
        machine.write("/fails-systemd-run---quiet")
    if reason == "another step":
        machine.does(f"exec 9>{step.FILE}; flock 9; sleep 999 >/dev/null 2>&1 &")
    assert strike(machine, API, "cp1").code
    assert not is_stopped()


def test_the_timer_gives_a_balancer_back(machine):
    assert strike(machine, VIP, "lb1").code == 0
    calls = machine.read("/calls")
    assert "systemctl stop keepalived" in calls
    assert "systemctl start keepalived" not in calls.splitlines()
    machine.does(calls.splitlines()[-1].partition("=1s ")[2])
    assert "systemctl start keepalived" in machine.read("/calls").splitlines()


def test_the_guard_keeps_a_control_plane_from_rebooting(machine):
    said = strike(machine, REBOOT, "cp1")
    assert (said.code, said.out) == (1, "")
    assert "not every etcd member is healthy" in said.err
    assert "reboot" not in machine.read("/calls")


def test_a_reboot_follows_the_hand_over_and_says_if_it_is_refused(machine):
    assert strike(machine, REBOOT, "lb1").out == "reboots\n"
    calls = machine.read("/calls").splitlines()
    assert calls.index("systemctl stop keepalived") < calls.index("systemctl reboot")
    machine.write("/fails-systemctl-reboot")
    assert strike(machine, REBOOT, "lb1").out == "reboots\nrefused\n"


def test_backups_pause_for_a_plug(machine):
    assert strike(machine, PLUG, "cp1").code == 0
    assert "systemctl stop homelab-backup.timer" in machine.read("/calls")
    machine.write("/calls", "")
    machine.does(scripts.UNDO)
    assert "systemctl start homelab-backup.timer" in machine.read("/calls")
    assert not machine.path(scripts.FILE).exists()


def test_each_unmet_condition_is_one_line(machine):
    asked = [Condition(n, f"echo it is {n}; [ {n} = b ]", f"look {n}") for n in "abc"]
    said = machine.sh(wait_script("drill", asked, 0))
    assert health.parse("cp1", Reply(said.err, "exit code 1")) == [
        f"cp1: not met: {n}: it is {n}. Look there: look {n}" for n in "ac"
    ]
    assert health.parse("cp1", Reply("", "no answer")) == ["cp1: no answer"]


def test_ctrl_c_while_a_backup_ends_prevents_the_hand_over_and_the_reboot(machine):
    """The script goes on without its controller, and holds no lock for which UNDO would wait."""
    machine.write("/undo", scripts.UNDO)
    machine.program("systemctl", RECORD + '[ "$1" != show ] || sh /undo\n')
    machine.program("etcdctl", RECORD)
    said = strike(machine, REBOOT, "cp1")
    assert (said.code, said.out) == (1, "")
    assert not re.search("etcdctl|stop keepalived|reboot", machine.read("/calls"))
