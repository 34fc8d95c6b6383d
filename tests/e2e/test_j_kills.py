"""Updates, a restore and an upgrade are killed at each step, and the same command goes on."""

import signal

import pytest

from deploys.backup.names import PROGRAMS
from homelab_tools.lab.create_containers import wait_for_ssh
from operations.kubeadm import KUBECTL
from tests.e2e.support import maintenance
from tests.e2e.support.health import wait_until_healthy
from tests.e2e.support.power import boots, starting_again
from tests.e2e.support.pyinfra import CLUSTER, Running, changes, deploy
from tests.e2e.support.waiting import Condition, wait_for

pytestmark = [pytest.mark.long, pytest.mark.usefixtures("healthy", "then_clean")]


def killed_runs(rig, name, file, *data):
    """Yields each step in which a run was killed, until a run reaches its end."""
    killed = rig.folder / f"killed-{name}.txt"
    killed.touch()
    flags = [f"--data={item}" for item in (f"deploy={file}", f"killed={killed}", *data)]
    while True:
        done = Running(rig, name, "tests/e2e/support/dying_deploy.py", "-y", *flags).wait()
        steps = killed.read_text().splitlines()
        if done.returncode != -signal.SIGKILL:
            assert done.returncode == 0, f"after {steps[-1:]}: {done.output[-3000:]}"
            return
        print(f"kill {len(steps)}, after {done.seconds:.0f} s: {steps[-1]}")
        yield steps[-1]


def takes_writes(rig):
    def unmet():
        body = {"metadata": {"generateName": "after-a-kill-"}}
        rig.api().request("POST", "/api/v1/namespaces/default/configmaps", body)
        return ""

    wait_for([Condition("the API takes a write", unmet)], 10)


def changes_nothing(rig, file):
    again = Running(rig, "again", file, "-y", "--json").wait()
    assert again.returncode == 0, again.output[-3000:]
    assert not changes(again).made


def wait_for_reboot(rig, name, before):
    """As a person would, before the next run."""
    wait_for([Condition("a reboot", lambda: "no" * (boots(rig)[name] == before[name]))], 180)
    wait_for_ssh(rig.lab, name)


def test_updates(rig):
    """The control plane needs no reboot, which would end its handover by itself."""
    plane, worker, before, steps = rig.control_planes[0], rig.workers[0], boots(rig), []
    with maintenance.own_sources(rig), starting_again(rig):
        maintenance.offer_update(rig, worker)
        maintenance.offer_update(rig, plane, reboot=False)
        for step in killed_runs(rig, "patch", maintenance.PATCH):
            steps.append(step)
            takes_writes(rig)
            if step.startswith("Patch: w…, reboot"):
                wait_for_reboot(rig, worker, before)
        wait_until_healthy(rig, timeout=120)
        assert maintenance.cordoned(rig) == set()
        for name in (plane, worker):
            assert rig.root(name, "dpkg-query -W tea").split() == ["tea", "2"]
        changes_nothing(rig, maintenance.PATCH)
    assert {"Patch: cp… may hold the VIP again", "Patch: w… takes pods again"} <= {*steps}


def test_a_restore(rig):
    first, worker = rig.control_planes[0], rig.workers[-1]
    rig.changes["HOMELAB_BACKUP"] = f"sftp:vagrant@{rig.address(worker)}:/home/vagrant/kills"
    rig.root(first, f"{KUBECTL} create secret generic saved --from-literal=word=before")
    done = deploy(rig, "first-backup")
    assert done.returncode == 0, done.output[-3000:]
    rig.root(first, f"{KUBECTL} delete secret saved")

    data = ("snapshot=latest", f"cluster={rig.site.name}")
    steps, undo = [], ""
    for step in killed_runs(rig, "restore", "deploys/restore.py", *data):
        steps.append(step)
        if step == "Restore: wipe the present cluster":
            undo = pinned(rig)[-1]
    wait_until_healthy(rig)
    assert "YmVmb3Jl" in rig.root(first, f"{KUBECTL} get secret saved -o yaml")  # "before"
    assert undo in pinned(rig), "the backup of the wiped cluster is lost"
    assert {"Workers: join", "Restore: forget the chosen backup"} <= {*steps}
    changes_nothing(rig, CLUSTER)


def pinned(rig):
    listed = rig.root(rig.control_planes[0], f"{PROGRAMS['backup']} --list")
    return [line.split()[0] for line in listed.splitlines() if "pinned" in line]


def test_an_upgrade(rig):
    newer, steps = maintenance.declare_newer(rig), []
    for step in killed_runs(rig, "upgrade", CLUSTER):
        steps.append(step)
        takes_writes(rig)
    wait_until_healthy(rig)
    assert set(maintenance.kubelets(rig).values()) == {newer}
    assert maintenance.cordoned(rig) == set()
    assert {"Upgrade: cp…, control plane", "Upgrade: w…, its old version is deleted"} <= {*steps}
    changes_nothing(rig, CLUSTER)
