"""Chapter 8: a control plane and a worker that were removed while they were dead boot again."""

import re
import subprocess

import pytest

from homelab.paths import REMOVED
from tests.e2e.support import balancers, sites
from tests.e2e.support.cluster import Cluster
from tests.e2e.support.health import wait_until_healthy
from tests.e2e.support.pyinfra import RESET, Running, deploy
from tests.e2e.support.rig import INVENTORY
from tests.e2e.support.waiting import Condition, wait_for

pytestmark = [pytest.mark.usefixtures("healthy", "then_clean"), pytest.mark.long]
DEAD = ("cp3", "w2")


def remove(rig, name, inventory=INVENTORY):
    words = (RESET, "-y", "--data", f"machine={name}", "--data", f"without_backup={name}")
    left = Running(rig, f"reset-{name}", *words, inventory=inventory).wait()
    # pyinfra also exits with 1 for the machines that it could not reach.
    assert "--> Results:" in left.output, left.output[-3000:]
    return left.output


def deployed(rig, name, inventory=INVENTORY):
    done = deploy(rig, name, inventory=inventory)
    assert done.returncode == 0, done.output[-3000:]


def until(name, met):
    wait_for([Condition(name, lambda: "" if met() else "not yet")], 180)


def die_and_leave(rig):
    """Returns the command that each reset has printed."""
    for name in DEAD:
        rig.lab.kill(name)

    def are_dead():
        with Cluster(rig) as cluster:
            return {*DEAD} <= {*cluster.not_ready()}

    until("both are NotReady", are_dead)
    return {name: re.search(r"wipe it: (ssh .*)", remove(rig, name))[1] for name in DEAD}


def wait_for_mark(rig, name):
    marked = f"systemctl is-system-running --wait; ls {REMOVED}"
    until(f"{name} has booted, and knows of its removal", lambda: rig.root(name, marked))


def boot_harmlessly(rig):
    for name in DEAD:
        rig.lab.start(name)
    for name in DEAD:
        wait_for_mark(rig, name)
        jobs = "$(cd /etc/systemd/system; ls homelab-*.timer | sed s/timer$/service/)"
        units = f"kubelet keepalived haproxy {jobs}"
        tries = f"for unit in {units}; do systemctl start $unit; done 2>/dev/null || :"
        rig.root(name, tries)
        started = rig.root(name, f"systemctl show -P ExecMainStartTimestampMonotonic {units}")
        assert {*started.split()} == {"0"}, f"{name} has started a unit since its boot"
    assert balancers.holders(rig) in (["cp1"], ["cp2"], ["w1"])
    with Cluster(rig) as cluster:
        assert not {*DEAD} & {*cluster.nodes()}


def test_machines_that_were_deleted_from_the_inventory_are_harmless_and_can_be_wiped(rig):
    """The manual's way without a spare machine, after which the firewalls shut both out."""
    wipes = die_and_leave(rig)
    remove(rig, "w1")
    change = sites.machines(rig, cp3=None, w2=None, w1={"roles": ("control_plane", "worker")})
    smaller = sites.changed(rig, "smaller", change)
    deployed(rig, "smaller", smaller)
    boot_harmlessly(rig)

    successor = f"{rig.address('w2')}/32 dev eth0 scope link"
    rig.root("w1", f"ip address add {successor}")
    until("w2 switches itself off", lambda: rig.lab.state("w2") != "up")
    rig.root("w1", f"ip address delete {successor}")
    rig.lab.start("w2")
    wait_for_mark(rig, "w2")

    for name, command in wipes.items():
        pasted = subprocess.run(command, shell=True, capture_output=True, text=True, timeout=300)
        assert f"{name} is wiped" in pasted.stdout, pasted.stderr
        assert rig.root(name, "find /etc/kubernetes /var/lib/homelab/removal -type f || :") == ""
    remove(rig, "w1", smaller)
    deployed(rig, "whole")
    wait_until_healthy(rig)
    refused = subprocess.run(wipes["w2"], shell=True, capture_output=True, text=True, timeout=60)
    assert "nothing was wiped" in refused.stderr


def test_machines_that_are_still_declared_join_again_only_by_a_deploy(rig):
    die_and_leave(rig)
    boot_harmlessly(rig)
    deployed(rig, "returned")
    wait_until_healthy(rig)
