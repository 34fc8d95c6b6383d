"""The conditions of gates: etcd's on a real etcd, and all of them as valid shell scripts."""

from __future__ import annotations

import subprocess
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from deploys.host.steps.base import base_conditions
from deploys.networking.steps import network_conditions
from homelab.documents import kept
from homelab.documents.traits import Traits
from homelab.site.model import Site
from operations import conditions, manifests
from operations.condition import Condition
from operations.gate import wait_script
from tests.unit.documents.document_sites import lab, rack
from tests.unit.facts.fact_captures import FOLDER
from tests.unit.operations.etcd_cluster import EtcdCluster
from tests.unit.operations.sandbox import Machine, Sandbox
from tests.unit.operations.static_pods import CRICTL


@pytest.fixture
def sandbox(tmp_path: Path) -> Iterator[Sandbox]:
    with Sandbox(tmp_path / "sandbox") as sandbox:
        yield sandbox


def gate_output(machine: Machine, *asked: Condition) -> str:
    """The output of a gate with a time-out of 0; "" if it is passed."""
    return machine.sh(wait_script("test", asked, 0)).err


def test_a_missing_or_non_voting_etcd_member_is_reported(sandbox: Sandbox) -> None:
    cluster = EtcdCluster(sandbox, 2)
    first, second = cluster.machines
    cluster.found(first)
    assert gate_output(first, *conditions.etcd_healthy(1)) == ""
    assert "etcd has 2 members, all voters: 1 members, all vote" in gate_output(
        first, *conditions.etcd_healthy(2)
    )
    cluster.announce(second)
    said = gate_output(first, *conditions.etcd_healthy(2))
    assert "etcd has 2 members, all voters: 2 members, not voting: (unstarted, learner)" in said


def test_several_members_agree_on_one_leader_and_need_a_majority(sandbox: Sandbox) -> None:
    cluster = EtcdCluster(sandbox, 3)
    cluster.found(*cluster.machines)
    assert gate_output(cluster.machines[0], *conditions.etcd_healthy(3)) == ""
    first, second, third = cluster.machines
    assert gate_output(first, *conditions.etcd_healthy(2, joining=2)) == ""
    assert "1 to 2 members" in gate_output(first, *conditions.etcd_healthy(1, joining=1))
    assert "4 to 5 members" in gate_output(first, *conditions.etcd_healthy(4, joining=1))
    own = conditions.own_etcd(lab().machines[0].replace(address=first.address))
    assert gate_output(first, own) == ""
    cluster.stop(second)
    cluster.stop(third)
    assert "etcd reaches a majority: it does not" in gate_output(first, own)


def all_conditions(site: Site) -> list[Condition]:
    machine = site.machines[0]
    return [
        conditions.balanced_api(site),
        conditions.runtime_answers(site),
        *conditions.balancer_works(site),
        conditions.kubelet_healthy(),
        conditions.node_registered(machine),
        *conditions.etcd_healthy(3),
        conditions.others_sound(["10.99.0.11"], ["10.99.0.12"]),
        *conditions.static_pods_current(),
        conditions.manifests_exist(),
        conditions.nodes_ready(site),
        *conditions.static_pods(site),
        conditions.serving_certificates(site),
        conditions.system_pods(),
        *conditions.machine_sound(site, machine)[3:],  # the first three are listed above
        *base_conditions(site, machine, Traits(container=False)),
        *network_conditions(site, machine),
    ]


@pytest.mark.parametrize("site", [lab(), rack()], ids=["lab", "rack"])
def test_every_condition_is_valid_shell_with_a_unique_name(site: Site) -> None:
    found = all_conditions(site)
    assert len({condition.name for condition in found}) == len(found)
    for condition in found:
        for shell in (condition.probe, condition.look):
            assert subprocess.run(["sh", "-n", "-c", shell]).returncode == 0, shell


@pytest.mark.parametrize("site", [lab(), rack()], ids=["lab", "rack"])
def test_no_condition_is_met_on_an_empty_machine(site: Site, sandbox: Sandbox) -> None:
    """A condition that is met on an empty machine would let its gate pass too early."""
    machine = sandbox.machine("bare")
    machine.does("mount -t tmpfs none /usr/local")  # hides the kubectl of the real machine
    passed = [c.name for c in all_conditions(site) if machine.sh(c.probe).code == 0]
    # In a chroot, systemctl succeeds for every question; and a disk can have free space without a
    # cluster.
    runs = {name for name in passed if name.endswith(" runs")}
    assert set(passed) - runs <= {"its disks have free space", "there is no swap"}


@pytest.mark.parametrize(
    ("day", "said"), [("three-legs", ""), ("leg-down", "2 of 3 are up"), ("no-legs", "0 of 3")]
)
def test_a_bond_without_all_its_legs_is_reported(sandbox: Sandbox, day: str, said: str) -> None:
    site, machine = rack(), sandbox.machine("x1")
    declared = site.machines[0]
    three = declared.replace(nics=(*declared.nics, declared.nics[0])[:3])
    (bond,) = [c for c in network_conditions(site, three) if "members" in c.name]
    machine.write("/run/bond0", (FOLDER / f"bonds-{day}.txt").read_text())
    told_of = replace(bond, probe=bond.probe.replace("/proc/net/bonding/", "/run/"))
    assert said in gate_output(machine, told_of)
    assert bool(said) == bool(gate_output(machine, told_of))


# The Deployments and DaemonSets with the number of their pods that are not ready. A fake, because a
# cluster is too much for a unit test. The list of pods has an evicted one.
KUBECTL = """#!/bin/sh
case "$*" in
    *"get deployments,daemonsets"*) printf 'coredns %s\\nkube-proxy 0\\n' "{}" ;;
    *"get pods"*) echo 'coredns-1  0/1  Evicted  0  9m' ;;
esac
"""


@pytest.mark.parametrize(("unready", "said"), [("", ""), ("1", "coredns (1 not ready)")])
def test_only_pods_that_were_not_replaced_hold_the_deploy_up(
    sandbox: Sandbox, unready: str, said: str
) -> None:
    machine = sandbox.machine("x1")
    machine.program("kubectl", KUBECTL.replace("{}", unready))
    found = gate_output(machine, conditions.system_pods())
    assert bool(found) == bool(said)
    assert said in found


@pytest.mark.parametrize("name", ["nvidia-device-plugin", "cilium-exporter", "my-coredns"])
def test_the_owners_unready_software_holds_no_deploy_up(sandbox: Sandbox, name: str) -> None:
    machine = sandbox.machine("x1")
    machine.program("kubectl", f"#!/bin/sh\nprintf 'coredns \\n{name} 2\\n'\n")
    assert not gate_output(machine, conditions.system_pods())
    assert name in gate_output(machine, conditions.add_ons_ready("kube-system"))


def test_without_system_pods_the_condition_is_not_met(sandbox: Sandbox) -> None:
    machine = sandbox.machine("x1")
    machine.program("kubectl", "#!/bin/sh\necho 'No resources found' >&2\n")
    assert "there are no pods" in gate_output(machine, conditions.system_pods())


@pytest.mark.parametrize(
    ("last", "said"),
    [
        ("w1 Ready,SchedulingDisabled", ""),
        ("w1 NotReady", "not Ready: w1"),
        ("w2 Ready", "not Ready: w1"),
    ],
)
def test_every_declared_node_must_be_ready(sandbox: Sandbox, last: str, said: str) -> None:
    machine = sandbox.machine("cp1")
    machine.program("kubectl", f"#!/bin/sh\nprintf 'cp%s Ready\\n' 1 2 3\necho {last}\n")
    found = gate_output(machine, conditions.nodes_ready(lab()))
    assert bool(found) == bool(said)
    assert said in found


def test_an_upgraded_machine_has_the_new_version(sandbox: Sandbox) -> None:
    """The old kubelet and the old API server answer until the new ones have started."""
    machine = sandbox.machine("cp1")
    node = conditions.node_version(lab().machines[0], "1.37.2")
    for found in ("v1.37.2, Ready: True", "v1.37.2, Ready: False", "v1.36.4, Ready: True"):
        machine.program("kubectl", f"#!/bin/sh\necho '{found}'\n")
        assert (gate_output(machine, node) == "") is (found == "v1.37.2, Ready: True")
    for version in ("1.37.2", "1.37.20", "1.36.4"):
        machine.program("curl", f'#!/bin/sh\necho \'  "gitVersion": "v{version}",\'\n')
        passed = gate_output(machine, conditions.api_version("1.37.2")) == ""
        assert passed is (version == "1.37.2")


@pytest.mark.parametrize(
    ("swapon", "said"),
    [
        ("exit 0", ""),
        ("echo /dev/sda2; echo /swap", "/dev/sda2 /swap"),
        ("echo 'swapon: /proc/swaps: denied' >&2; exit 1", "/proc/swaps: denied"),
    ],
)
def test_swap_counts_as_off_only_if_swapon_succeeds(
    sandbox: Sandbox, swapon: str, said: str
) -> None:
    site, traits = lab(), Traits(container=False)
    machine = sandbox.machine("x1")
    machine.program("swapon", f"#!/bin/sh\n{swapon}\n")
    (swap,) = [c for c in base_conditions(site, site.machines[0], traits) if "swap" in c.name]
    found = gate_output(machine, swap)
    assert bool(found) == bool(said)
    assert said in found


ENDLESS = "#!/bin/sh\nwhile :; do sleep 1; done\n"
MANIFEST = """spec:
  containers:
  - command:
    - etcd
    - --data-dir=/var/lib/etcd
    - --heartbeat-interval={heartbeat}
    livenessProbe: {{failureThreshold: {patience}}}
"""


class StaticPod:
    """etcd on a machine whose kubelet acts only when the test says so."""

    def __init__(self, sandbox):
        self.machine = sandbox.machine("cp1")
        self.machine.program("crictl", CRICTL)
        self.machine.program("etcd", ENDLESS)

    def write(self, heartbeat, patience, end="\n"):
        text = MANIFEST.format(heartbeat=heartbeat, patience=patience)
        self.machine.write(f"{kept.FOLDER}/etcd.yaml", text.rstrip() + end)

    def declare(self, heartbeat, patience):
        """Writes the files as a change of the control plane's layer does."""
        self.machine.does(manifests.remember_manifests())
        self.write(heartbeat, patience)

    def start(self, heartbeat):
        self.machine.does(
            "setsid /usr/local/bin/etcd --data-dir=/var/lib/etcd "
            f"--heartbeat-interval={heartbeat} >/dev/null 2>&1 </dev/null & "
            "until pgrep -r RS -x etcd | grep -qx $!; do sleep 0.1; done"
        )

    def restart(self, heartbeat):
        self.machine.does("pkill -x etcd; while pgrep -r RS -x etcd; do sleep 0.1; done")
        self.start(heartbeat)

    def gate(self):
        return gate_output(self.machine, conditions.static_pods_current()[0])


@pytest.fixture
def etcd(sandbox):
    pod = StaticPod(sandbox)
    pod.declare(100, 8)
    assert "etcd runs as its manifest says: it does not run" in pod.gate()
    pod.restart(100)
    assert pod.gate() == ""
    return pod


def test_an_old_static_pod_does_not_count_as_restarted(etcd):
    """Until then, the old API server and the old etcd are still healthy."""
    etcd.declare(250, 8)
    assert "it runs without --heartbeat-interval=250" in etcd.gate()
    etcd.restart(250)
    assert etcd.gate() == ""
    etcd.declare(250, 8)  # written again with the same text, so kubelet does not restart the pod
    assert etcd.gate() == ""
    etcd.declare(250, 60)
    assert "it has not been restarted yet" in etcd.gate()
    etcd.restart(250)
    assert etcd.gate() == ""


def test_a_new_process_does_not_count_while_the_old_one_holds_the_port(etcd):
    etcd.declare(250, 8)
    etcd.start(250)
    assert "it runs without --heartbeat-interval=250" in etcd.gate()


def test_a_pod_that_has_outlived_a_change_counts_when_the_change_is_undone(etcd):
    etcd.declare(100, 60)
    etcd.declare(100, 8)
    assert etcd.gate() == ""


def test_a_manifest_of_an_earlier_process_does_not_count_for_the_present_one(etcd):
    etcd.declare(100, 60)
    etcd.restart(100)
    etcd.declare(100, 8)
    assert "it has not been restarted yet" in etcd.gate()


def test_a_manifest_that_was_only_formatted_by_hand_counts_at_the_next_change(etcd):
    etcd.declare(100, 8)
    etcd.write(100, " 8")
    etcd.machine.does(manifests.remember_manifests())
    assert etcd.gate() == ""


def test_the_files_of_release_0_5_0_suffice(etcd):
    etcd.declare(100, 8)
    etcd.machine.does(f"rm {manifests.BEFORE}/etcd.seen")
    assert etcd.gate() == ""


@pytest.mark.parametrize("end", ["\n    # - --log-level=debug\n", " # a note\n", "\r\n  \n"])
def test_removing_a_comment_from_a_manifest_needs_no_restart(etcd, end):
    etcd.write(100, 8, end)
    etcd.declare(100, 8)
    assert etcd.gate() == ""


def test_a_restart_is_demanded_by_deleting_the_copy_until_the_next_change(etcd):
    etcd.declare(100, 8)
    etcd.machine.does(f"rm {manifests.BEFORE}/etcd.yaml")
    assert "it has not been restarted yet" in etcd.gate()
    etcd.declare(100, 8)
    assert etcd.gate() == ""


def test_a_gate_restores_a_manifest_that_got_lost_in_a_power_cut(sandbox: Sandbox) -> None:
    machine = sandbox.machine("cp1", "10.0.0.1")
    *rest, lost = kept.MANIFESTS
    for path in rest:
        machine.write(path, "now\n")
    missing = gate_output(machine, conditions.manifests_exist())
    assert f"no static pod's manifest is missing: {lost} is missing" in missing
    machine.write(f"{kept.KEPT}{lost}", "before\n")
    assert gate_output(machine, conditions.manifests_exist()) == ""
    assert [machine.read(path) for path in kept.MANIFESTS] == ["now\n"] * len(rest) + ["before\n"]


def test_each_static_pod_is_found(sandbox: Sandbox) -> None:
    machine = sandbox.machine("cp1")
    machine.program("crictl", CRICTL)
    for name in kept.NAMES:
        machine.program(name, ENDLESS)
        text = f"  - command:\n    - {name}\n    - --v=1\n"
        machine.write(f"{kept.FOLDER}/{name}.yaml", text)
        machine.does(f"setsid {name} --v=1 >/dev/null 2>&1 </dev/null &"
                     f"until pgrep -r RS -x {name[:15]}; do sleep 0.1; done")  # fmt: skip
    assert gate_output(machine, *conditions.static_pods_current()) == ""
