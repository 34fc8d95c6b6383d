"""The parts of `./nox -s release`: the tests that cover the README's promises.

The tests of a part share one lab with the default settings. Each part should end within 90 minutes
on two cores. Those that destroy or change the cluster for good come last in their part.
"""

from __future__ import annotations

from dataclasses import replace

from homelab_tools.probe.results import MAIN
from tests.suites.table import (
    _SAMPLE,
    CILIUM,
    LONG,
    SUITES,
    Suite,
    _cluster,
    _drifts,
    _failover,
    _faults,
    _tests,
    _vm,
)


def _lab(name: str, about: str, *tests: str, options: tuple[str, ...] = LONG) -> Suite:
    return _cluster(name, about, *tests, options=(*options, CILIUM))


_ALL = (
    _lab("deploy", "deploy and second run, drift, wrong inventories",
         "2_again::the_plan_of_a_second_run_is_empty",
         "2_again::a_second_run_changes_and_restarts_nothing",
         "2_again::a_changed_control_plane_is_restarted_one_machine_at_a_time",
         "2_again::the_corrected_inventory_repairs_an_api_server_that_does_not_start", "3_cluster",
         *_drifts(*_SAMPLE), "8_old_inventory", options=(*LONG, "--wheel")),
    _lab("faults", "five runs of the six main faults, and of none",
         *_faults("nothing", *MAIN), options=("--all", "--repeats=5")),
    _failover("failover", "what an application's users see when a worker loses power",
              "a_worker_loses_power"),
    _lab("lab", "removed machines return; the lab's kubeconfig, page and demo",
         "8_removed", "q_play"),
    _lab("outage", "no quorum; all machines lose power; killed deploys",
         "5_quorum", "6_power_cycle", "7_killed_deploys"),
    _lab("patches", "Debian's updates and reboots; certificates", "8_patch", "8_certificates"),
    _lab("backup", "backup and restore, also on blank machines",
         "8_backup::the_deploy_makes_the_first_backup_and_no_worker_can_open_it",
         "8_backup::one_control_plane_makes_a_backup_that_can_be_restored",
         "8_backup::the_cluster_is_made_again_from_the_backup",
         "8_backup::blank_machines_become_the_cluster_again"),
    _lab("upgrade", "to the next Kubernetes under load", "a_upgrade::an_upgrade_under_load",
         "a_upgrade::a_second_run_changes_nothing_and_drift_is_clean"),
    replace(SUITES["update"], options=(*LONG, CILIUM)),
    _lab("fencing", "`homelab fence`; six power cuts and a cut cable with mock plugs",
         "m_fencing::by_hand", "m_fencing::five_power_cuts",
         "m_fencing::a_cut_cable_while_the_machine_keeps_writing",
         "m_fencing::a_control_plane_that_leads_everything_loses_power"),
    _lab("conformance", "Kubernetes' conformance tests that run in parallel",
         "f_conformance::the_labs_command_passes[parallel]"),
    _lab("conformance-serial", "those that need the cluster alone",
         "f_conformance::the_labs_command_passes[serial]"),
    Suite("first-application", "docs/start/install.md, with a Git server that demands the key",
          _tests("e2e", ["e_first_application"]), (*LONG, CILIUM, "--wheel"),
          {"HOMELAB_CONTROL_PLANES": "1", "HOMELAB_WORKERS": "1"}, ("curl",)),
    _vm("bond", "network changes that are confirmed or rolled back", "1_trial"),
    Suite("cilium-bond", "Cilium on a VM's bond: cables, the switch, a boot, a VLAN; drift there",
          _tests("e2e", ["r_bond"]), (*LONG, CILIUM),
          {"HOMELAB_CONTROL_PLANES": "1", "HOMELAB_WORKERS": "0"}),
    SUITES["metal"],
    Suite("simulation", "500 further seeds each of fencing and of fast failover; no lab",
          ("tests/simulation",)),
)  # fmt: skip
# Otherwise each change of the deploy would void all parts.
PARTS = {
    one.name: replace(one, name=f"release-{one.name}", counts_lab=one.name == "deploy")
    for one in _ALL
}
