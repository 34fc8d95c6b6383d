"""The phases that prove that the cluster works, and say so. They use subjects that use
``health``, so they are not in its folder."""

from __future__ import annotations

from deploys.cilium.steps import migration
from deploys.health import steps
from deploys.kubeadm.steps import join, rolling
from operations import targets
from operations.phase import Part, phase_of
from operations.run import Run


def _verify_vip_before_turns(run: Run) -> None:
    turns = rolling.to_roll(run)
    if run.outdated or turns or migration.with_bridge(run) or migration.with_kube_proxy(run):
        steps.verify_vip(run, "Other members")


check_before_turns = phase_of(
    "Checks", Part(_verify_vip_before_turns), Part(steps.require_traffic_test, on=targets.anchor)
)
separate_dns = phase_of("Pod network", Part(steps.separate_waiting_dns, on=targets.anchor))
verify = phase_of(
    "Health",
    Part(steps.verify_vip, after="health"),
    Part(migration.remove_rules, on=targets.nodes, only=migration.with_rules),
    Part(steps.verify_control_plane, on=targets.control_planes),
    Part(steps.mark_nodes, on=targets.anchor),
    Part(steps.repair_addons, on=targets.anchor),
    Part(steps.spread_dns, on=targets.anchor),
    Part(steps.verify_cluster, on=targets.anchor),
    Part(join.withdraw_tokens, only=join.with_tokens),
)
repair_objects = phase_of("Objects", Part(steps.repair_own_objects, on=targets.anchor))
summarise = phase_of("Summary", Part(steps.print_summary, on=targets.anchor))
