"""Entries that the lab's Kubernetes 1.36.8 and containerd 2.4.2 have written.

The pods are those of tests/e2e/support/failing_pods.py, one with a command of 52 kB, and one that
an admission policy refuses. Repeated entries are left out, and @@N@@ stands for N times "x ".
"""

import random
import re
from pathlib import Path

import pytest

from homelab_tools.logs import foreign, own_pods
from tests.unit.site.example_site import example

PASSWORD = "plumjam"
OWN = own_pods.pattern(example()).replace("n1", "cp1")
QUOTING = ("kubelet", "containerd", "kube-controller-manager")


def capture(name):
    text = (Path(__file__).parent / "captures" / f"{name}.txt").read_text()
    return re.sub(r"@@(\d+)@@", lambda found: "x " * int(found[1]), text)


def hide(log, lines=1000):
    return foreign.hide(log, OWN, lines)


@pytest.mark.parametrize("name", QUOTING)
def test_no_password_stays_wherever_the_log_is_cut(name):
    """It also ends anywhere, and loses lines, as it does when journald limits the rate."""
    lines = capture(name).splitlines(keepends=True)
    assert PASSWORD in "".join(lines)
    for first in range(len(lines)):
        assert PASSWORD not in hide("".join(lines[first:]), len(lines) - first), first
        draw = random.Random(first)
        some = [line for line in lines[first : first + draw.randint(1, 30)] if draw.random() < 0.8]
        assert PASSWORD not in hide("".join(some), draw.choice((len(some), 1000))), first


@pytest.mark.parametrize(
    ("name", "kept"),
    [
        ("kubelet", '"Failed to execute PostStartHook" .*exited with 1.* pod="default/post-start"'),
        ("kubelet", '"PreStop hook failed" .* pod="default/pre-stop" .* containerName="app"'),
        ("kubelet", 'RunContainerError.*executable file not found.* pod="default/typed"'),
        ("kubelet", 'CreateContainerConfigError.* pod="default/spec"'),
        ("containerd", r'level=error msg="ExecSync for \S+ failed" .*executable file not found'),
        ("containerd", r'RunPodSandbox for name:\\"typed\\".* returns sandbox id \\"\w{64}'),
        ("kube-controller-manager", r"E\d+ .* replica_set.go:\d+\] .*is forbidden"),
    ],
)
def test_the_pod_and_the_reason_stay(name, kept):
    assert re.search(kept, hide(capture(name)))


def test_the_entries_about_the_node_and_its_static_pods_stay_whole():
    log = capture("kubelet-of-control-plane")
    assert hide(log) == log
