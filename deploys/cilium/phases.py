"""The phases that install Cilium, or replace another pod network by it."""

from __future__ import annotations

from pyinfra import host

from deploys.cilium.steps import migration, pod_network
from homelab.site.model import Machine
from operations import stage, targets
from operations.phase import Part, phase, phase_of
from operations.run import Run


@phase("Change to Cilium")
def migrate_one_by_one(run: Run, machine: Machine) -> None:
    if migration.with_bridge(run) or migration.with_kube_proxy(run):
        stage.note_stage(name="Stage: prepare the change to Cilium")
        if machine == run.anchor:
            migration.begin(run)
    elif machine == run.anchor:
        migration.test_last_node(run)
    for target in host.loop(migration.with_bridge(run)):
        stage.note_stage(name=f"Stage: Cilium connects the pods of {target.name}")
        if machine == target:
            migration.change_pods(run, machine)
        stage.note_stage(name=f"Stage: traffic with Cilium on {target.name}")
        if machine == run.anchor:
            migration.accept_pods(run, target)


@phase("Change to Cilium")
def replace_kube_proxy(run: Run, machine: Machine) -> None:
    for target in host.loop(migration.with_kube_proxy(run)):
        stage.note_stage(name=f"Stage: Cilium replaces kube-proxy on {target.name}")
        if machine == target:
            migration.replace_proxy(run, machine)
        stage.note_stage(name=f"Stage: traffic without kube-proxy on {target.name}")
        if machine == run.anchor:
            migration.test_traffic(run, f"after {target.name} lost kube-proxy")


install = phase_of(
    "Pod network",
    Part(pod_network.install_cilium, on=targets.anchor, after="pod network"),
    Part(migration.remove_kube_proxy, on=targets.anchor, when=migration.with_rules),
)
