"""After a failed step, the conditions that its machine does not meet are printed."""

from __future__ import annotations

import re

import pytest

from operations.condition import Condition
from operations.post_mortem import post_mortem_script, with_post_mortem
from operations.step import step_script
from tests.unit.logs.test_logs_captures import PASSWORD, capture
from tests.unit.operations.sandbox import Machine

HOLDS = Condition("the sun shines", "true", "look up")
BROKEN = Condition("it's quiet", "echo first; echo 'loud: \"$x\" 100 %s'; exit 3", "cat '/x y'")


def test_a_successful_step_prints_no_post_mortem(machine: Machine) -> None:
    said = machine.sh(
        with_post_mortem(step_script("cat", "echo done"), [HOLDS, BROKEN]), stdin="given\n"
    )
    assert (said.code, said.out, said.err) == (0, "given\ndone\n", "")


def test_a_failed_step_prints_the_conditions_that_are_not_met(machine: Machine) -> None:
    machine.write("/var/log/pods/kube-system_etcd-x_1/etcd/0.log", "a\nb\nc\nno space left\n")
    failed = step_script("echo begun", "echo 'did not join' >&2", "(exit 7)", "echo never")
    said = machine.sh(with_post_mortem(failed, [HOLDS, BROKEN]))
    assert said.code == 7
    assert said.out == "begun\n"
    lines = said.err.splitlines()
    assert lines[0] == "did not join"
    assert lines[1].startswith("post-mortem of ")
    assert lines[2:] == [
        '  not met: it\'s quiet: loud: "$x" 100 %s',
        "    look: cat '/x y'",
        "  last log lines of etcd:",
        "    b",
        "    c",
        "    no space left",
    ]


def test_a_failed_step_says_if_all_conditions_are_met(machine: Machine) -> None:
    said = machine.sh(with_post_mortem(step_script("exit 1"), [HOLDS]))
    assert said.err.splitlines()[1:] == ["  all conditions are met: the sun shines"]


def test_without_conditions_a_step_is_not_changed() -> None:
    assert with_post_mortem("true", []) == "true"


def logged(machine, program, *logs):
    """The log lines of one post-mortem after each log. A log's lines have no stamps."""
    machine.program("hostname", "#!/bin/sh\necho cp1\n")
    machine.program("journalctl", f'#!/bin/sh\n[ "$2" != {program} ] || cat /log\n')
    folder = "/var/log/pods/kube-system_kube-apiserver-cp1_1/kube-apiserver"
    stamp, file = "", "/log"
    if program == "kube-apiserver":
        stamp, file = "2027-01-04T11:33:49.708127394Z stderr F ", f"{folder}/0.log"
    for number, log in enumerate(logs):
        machine.write(f"/logs/{number:03}", "".join(f"{stamp}{line}\n" for line in log))
    machine.write(file, "")
    machine.write("/post-mortem", post_mortem_script([HOLDS]))
    said = machine.does(f"for log in /logs/*; do cp $log {file}; sh /post-mortem; done")
    return [line[4:] for line in said.splitlines() if line.startswith("    ")]


def captured(name):
    """As `journalctl -o cat` prints it."""
    text = re.sub(r"(?m)^\S+ (stderr F|\S+:) ", "", capture(name))
    return re.sub(r"(?m)^ {8}", "\t", text).splitlines()


@pytest.mark.parametrize(
    ("program", "name"),
    [
        ("kubelet", "kubelet"),
        ("containerd", "containerd"),
        ("kube-apiserver", "kube-controller-manager"),  # which quotes the API server's refusals
    ],
)
def test_no_entry_about_an_application_is_printed(machine, program, name):
    """Not even its beginning: whether a password is within the cut line is a matter of luck."""
    lines = captured(name)
    assert PASSWORD in "".join(lines)
    said = logged(machine, program, lines, *([line] for line in lines))
    assert set(said) == {line for line in lines if "container_manager_linux.go" in line}


def test_errors_about_applications_do_not_displace_why_a_node_cannot_join(machine):
    own = captured("kubelet-of-control-plane")
    others = [line for line in captured("kubelet") if "container_manager_linux.go" not in line]
    assert logged(machine, "kubelet", own[:5] + others) == [own[0], own[1], own[3]]


KLOG = "0104 11:29:50.500671    1253 "
LOGRUS = 'time="2027-01-04T11:33:51.180765783Z" level='
SYNC = (
    f'E{KLOG}pod_workers.go:1338] "Error syncing pod, skipping" err="failed to '
    r'\"StartContainer\" for \"{}\" with ErrImagePull" pod="kube-system/{}" podUID="4c93"'
)


@pytest.mark.parametrize(
    ("program", "log"),
    [
        ("kubelet", f'E{KLOG}run.go:72] "command failed" err="unknown flag: --no-such-flag"'),
        ("kubelet", f'E{KLOG}run.go:72] "command failed" err=<\n\tyaml: line 3: no key\n >'),
        ("kubelet", SYNC.format("etcd", "etcd-cp1")),
        ("containerd", "containerd: failed to load TOML: /etc/containerd/config.toml"),
        ("containerd", f'{LOGRUS}warning msg="failed to load plugin" error="invalid config"'),
        ("containerd", f'{LOGRUS}fatal msg="validating runtime config: no crun"'),
        ("kube-apiserver", "Error: unknown flag: --no-such-flag"),
        ("kube-apiserver", f"F{KLOG}instance.go:232] Error creating leases: deadline exceeded"),
        ("kube-apiserver", "panic: runtime error"),
    ],
)
def test_the_reason_why_a_program_does_not_start_is_printed(machine, program, log):
    assert logged(machine, program, log.split("\n")) == log.split("\n")


def test_what_only_resembles_an_entry_about_the_node_is_not_printed(machine):
    log = [
        SYNC.format("etcd", "etcd-cp1-tools"),
        SYNC.format("etcd-sidecar", "etcd-cp1"),
        f'E{KLOG}eviction_manager.go:1] "Eviction failed" err="{PASSWORD}" pod="default/app"',
    ]
    assert logged(machine, "kubelet", log) == []
