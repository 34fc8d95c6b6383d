"""Chapter 8: an inventory that was reverted or mistyped does no harm."""

from contextlib import ExitStack

import pytest

from deploys.storage.documents import RULES
from facts.preflight.survey import IDENTITY
from homelab.paths import CEPH_NAMESPACE
from homelab_tools.probe.clients import WRITERS
from homelab_tools.probe.running import Running as Probes
from tests.e2e.support import sites
from tests.e2e.support.drift import SETTLED_S, until_clean
from tests.e2e.support.health import wait_until_healthy
from tests.e2e.support.measuring import judge_writers, probes
from tests.e2e.support.pyinfra import CLUSTER, RESET, Running, changes, deploy
from tests.e2e.support.rig import INVENTORY
from tests.e2e.support.sites import machines

pytestmark = [pytest.mark.usefixtures("healthy"), pytest.mark.long]

KUBECTL = "kubectl --kubeconfig=/etc/kubernetes/admin.conf"
RESTORE = ("deploys/restore.py", "--data", "snapshot=latest")


@pytest.fixture(scope="module", autouse=True)
def backup(rig):
    with rig.setting(HOMELAB_BACKUP=f"sftp:vagrant@{rig.address('w1')}:/home/vagrant/old"):
        done = deploy(rig, "backup-declared")
        assert done.returncode == 0, done.output[-3000:]
        yield
    done = deploy(rig, "backup-removed", "--data", "disable=backup")
    assert done.returncode == 0, done.output[-3000:]
    rig.root("w1", "rm -r /home/vagrant/old")


@pytest.fixture(scope="module", autouse=True)
def writers(rig, backup):
    """They write during all tests, and the last test looks for what they have written."""
    run = rig.unique("old-inventory")
    chosen = {
        name: [*words, "--every=1"] for name, words in probes(rig, run).items() if name in WRITERS
    }
    with ExitStack() as stack:
        running = stack.enter_context(Probes(chosen, rig.folder / "probes" / run))

        def verdicts():
            running.check()
            stack.close()
            return judge_writers(rig, run, running.all_attempts())

        yield verdicts


def edits(rig):
    """Each edit, the machine of its reset, and what the refusal says."""
    address, worker = rig.address, {"roles": ("worker",)}
    swapped = machines(rig, cp3={"address": address("w2")}, w2={"address": address("cp3")})
    alone = ", allow_no_ha=True"
    return [
        (swapped, "w2", "is the control plane cp3"),
        (machines(rig, w2={"name": "w9"}), "w9", "is the worker w2"),
        (machines(rig, cp2=None, cp3=None) + alone, "w2", "cp3: not declared"),
        (machines(rig, cp2=worker, cp3=worker) + alone, "cp3", "cp3: another role"),
        (machines(rig, w2=None), "cp3", "w2: not declared"),
        ("backup=None", "w2", "lost protection"),
    ]


def refuse(rig, inventory, refusal, *words):
    run = Running(rig, "refused", *words, "-y", inventory=inventory).wait()
    assert (run.returncode, refusal in run.output) == (1, True), run.output[-3000:]
    assert "Starting operation" not in run.output


def test_each_edit_is_refused_with_and_without_records(rig):
    for number, (change, machine, refusal) in enumerate(edits(rig)):
        inventory = sites.changed(rig, f"edit-{number}", change)
        refuse(rig, inventory, refusal, CLUSTER)
        refuse(rig, inventory, refusal, RESET, "--data", f"machine={machine}")
        refuse(rig, inventory, refusal, *RESTORE)
    for name in rig.nodes:  # as a release has left them
        rig.root(name, f"mv {IDENTITY} /root/record")
    for number, (_, machine, refusal) in enumerate(edits(rig)):
        words = (RESET, "--data", f"machine={machine}")
        refuse(rig, rig.folder / f"edit-{number}.py", refusal, *words)
    made = changes(deploy(rig, "first-records", "--json")).made
    assert {step for step, _ in made} == {"Host: record of its name, roles and hardware"}
    for name in rig.nodes:
        rig.root(name, f"cmp {IDENTITY} /root/record && rm /root/record")


def test_a_new_address_is_refused(rig):
    unused = rig.address("w2").rpartition(".")[0] + ".39"
    inventory = sites.changed(rig, "new-address", machines(rig, w2={"address": unused}))
    refuse(rig, inventory, "w2: another address", RESET, "--data", "machine=w2")
    refuse(rig, inventory, unused, CLUSTER)
    refuse(rig, inventory, unused, *RESTORE)


def test_an_inventory_from_before_ceph_is_refused(rig):
    """No Ceph runs here. The guards read these two signs of one, and get no answer from it."""
    osd = f"--namespace={CEPH_NAMESPACE} create deployment rook-ceph-osd --image=none --replicas=0"
    rig.root("cp1", f"{KUBECTL} create namespace {CEPH_NAMESPACE} && {KUBECTL} {osd}")
    rig.root("w2", f"mkdir -p $(dirname {RULES}) && touch {RULES}")
    whole = ("--data", f"cluster={rig.site.name}")
    try:
        for words in ((CLUSTER,), (*RESTORE, *whole), (RESET, *whole)):
            refuse(rig, INVENTORY, "Ceph", *words)
    finally:
        rig.root("w2", f"rm {RULES}")
        rig.root("cp1", f"{KUBECTL} delete namespace {CEPH_NAMESPACE}", timeout=120)


def test_a_machine_without_ssh_is_not_removed_as_dead(rig):
    inventory = sites.changed(rig, "no-ssh", machines(rig, w2={"ssh_port": 2222}))
    refuse(rig, inventory, "w2: not dead", RESET, "--data", "machine=w2")


def test_a_deploy_brings_deleted_nodes_back(rig):
    rig.root("cp1", f"{KUBECTL} delete node cp3 w2")
    done = deploy(rig, "nodes-back")
    assert done.returncode == 0, done.output[-3000:]
    wait_until_healthy(rig)


def test_the_right_inventory_changes_nothing_and_drift_is_clean(rig):
    assert not changes(deploy(rig, "right-inventory", "--json")).made
    assert until_clean(rig, SETTLED_S).ids == set()


def test_no_write_is_lost(writers):
    verdicts = writers()
    assert [(one.acknowledged > 100, one.faults) for one in verdicts] == [(True, {})] * len(WRITERS)
