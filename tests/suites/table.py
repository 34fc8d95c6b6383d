"""Every suite. Each gets a lab of its own, and should end within 90 minutes on two cores.

A suite's files run in the given order. Each leaves a healthy cluster, and one that changes it for
good comes last. Tests that a part of release.py runs with the same settings need no suite.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field

from homelab_tools.probe.results import MAIN
from tests.e2e.support import drifts
from tests.e2e.support.faults import FAULTS

LONG = ("--all", "--repeats=1")
BRIDGE, CILIUM = "--cni=bridge", "--cni=cilium"
_REGISTRY = ("docker-registry", "skopeo", "openssl")


@dataclass(frozen=True)
class Suite:
    """``tests`` and ``options`` are pytest's; ``packages`` are those of Debian that the lab does
    not install. Without ``counts_lab``, its record leaves out how the lab was built."""

    name: str
    about: str
    tests: tuple[str, ...]
    options: tuple[str, ...] = ()
    environment: Mapping[str, str] = field(default_factory=dict)
    packages: tuple[str, ...] = ()
    counts_lab: bool = True


def _tests(folder: str, names: Iterable[str]) -> tuple[str, ...]:
    """From FILE or FILE::TEST, both without ``test_``."""
    parts = (name.partition("::") for name in names)
    return tuple(
        f"tests/{folder}/test_{file}.py" + (f"::test_{test}" if test else "")
        for file, _, test in parts
    )


def _cluster(name, about, *tests, options=(*LONG, CILIUM), **environment) -> Suite:
    packages = _REGISTRY if {"3_runtime", "m_registries", "q_play"} & {*tests} else ()
    named = _tests("e2e", ("1_deploy", *tests))
    return Suite(name, about, named, options, environment, packages)


def _application(name, about, *tests) -> Suite:
    """Two cores run applications beside one control plane only."""
    return _cluster(name, about, *tests, HOMELAB_CONTROL_PLANES="1")


def _failover(name, about, *tests, **environment) -> Suite:
    return _cluster(
        name, about, *(f"o_failover::{test}" for test in tests),
        options=("--all", "--repeats=5", CILIUM), **environment,
    )  # fmt: skip


def _arm64(name, about, *tests) -> Suite:
    named = _tests("e2e", (f"g_arm64::{test}" for test in tests))
    lab = {"HOMELAB_CONTROL_PLANES": "1", "HOMELAB_WORKERS": "2", "HOMELAB_BUILD": "1"}
    return Suite(name, about, named, (*LONG, BRIDGE), lab)


def _vm(name, about, *tests) -> Suite:
    return Suite(name, about, _tests("vms", tests), LONG)


def _installed(name, about, release, *tests) -> Suite:
    return Suite(name, about, _tests("installed", tests), (f"--suite={release}",))


def _metal(name, about, *tests) -> Suite:
    return Suite(name, about, _tests("metal", tests))


def _faults(*names: str) -> list[str]:
    return [f"4_faults::a_fault[{name}]" for name in names]


def _drifts(*names: str) -> list[str]:
    each = [f"4_drift::each_drift_has_its_finding[{name}]" for name in names]
    return ["4_drift::a_cluster_as_declared_has_no_finding", *each]


_OF_MACHINES = [
    drift.name
    for area in (drifts.HOST, drifts.PACKAGES, drifts.ACCESS, drifts.NETWORK, drifts.BALANCER,
                 drifts.RUNTIME, drifts.STATIC_PODS, drifts.CERTIFICATES)
    for drift in area
]  # fmt: skip
# `drift-cluster` has Cilium, and would skip these.
_OF_MACHINES += [d.name for d in drifts.DRIFTS if d.cni == "bridge" and d.name not in _OF_MACHINES]
_OF_CLUSTER = [drift.name for drift in drifts.DRIFTS if drift.name not in _OF_MACHINES]
_SAMPLE = ("ca-key-copied", "firewall-gone", "haproxy-edited", "one-byte-of-a-program",
           "manifest-edited", "one-more-admin")  # fmt: skip
_BOND = "1_trial::the_first_change_from_a_single_port_to_the_bond"
_NETWORK = "f_conformance::the_network_tests_pass"  # after a restore, an upgrade or a migration

QUICK = _cluster(
    "quick", "in `./nox`: deploy, second run, two power cuts, six drifts, backup, restore",
    "2_again::the_plan_of_a_second_run_is_empty",
    "2_again::a_second_run_changes_and_restarts_nothing",
    "3_cluster", "3_commands", "3_impostors",
    *_drifts(*_SAMPLE), *_faults("vip-holder-and-leader-off", "worker-off"),
    "8_backup", options=(BRIDGE, "--wheel"),
)  # fmt: skip

_ALL = (
    QUICK,
    # `upstream` is last, because pytest stays in its network.
    Suite("built", "real programs: etcd, kubeadm, API server, restic, Ceph, NUT, ACME; downloads",
          tuple(f"tests/{folder}" for folder in
                ("built", "mirrors", "rook", "ceph", "ups", "repositories", "acme", "upstream")),
          packages=(*_REGISTRY, "restic", "haproxy", "curl", "fence-agents", "ipmitool", "openipmi",
                    "fdisk", "e2fsprogs", "nut-server", "nut-client", "openssh-client")),
    Suite("preflight", "logins, `prepare` and preflight's fixes on a real Debian root; no lab",
          ("tests/debian",), packages=("restic",)),
    _cluster("machines", "settings, ports, failing deploys, the VIP, `homelab drill`, exercises",
             "2_again", "3_cluster", "3_machines", "3_ports", "3_runtime", "9_bad_days", "4_vip",
             "8_drill", "9_walk"),
    _cluster("balancers", "balancers on machines of their own", "3_machines", "3_ports",
             options=(CILIUM,), HOMELAB_BALANCERS="machines"),
    _cluster("visitors", "TLS through the real gateway: a dead VIP holder, updates, an upgrade",
             "i_visitors", options=("--all", "--repeats=5", BRIDGE), HOMELAB_WORKERS="0"),
    _cluster("faults", "power loss, cut cables, lost packets, dead and hung programs, full disks",
             *_faults(*(fault.name for fault in FAULTS if fault.machines != "vms")),
             "4_drift::the_deploy_restores_ciliums_settings"),
    _cluster("flapping", "busy API servers, busy cores and lost packets; three and six adverts",
             "4_busy", "4_flapping"),
    _cluster("drift-machines", "each drift of a machine, of static pods, and of `bridge`",
             *_drifts(*_OF_MACHINES), options=(*LONG, BRIDGE)),
    _cluster("drift-cluster", "drift on broken machines; each drift of etcd, objects and modes",
             "4_drift_bad_days", *_drifts(*_OF_CLUSTER)),
    _cluster("drift-changes", "changes that have no rule are found, and normal work is none",
             "4_drift_changes", HOMELAB_WORKERS="1"),
    _cluster("flux", "Flux syncs a private repository; drift trusts its records, not its labels",
             "n_flux", HOMELAB_CONTROL_PLANES="1", HOMELAB_WORKERS="1"),
    _cluster("drift-service", "drift's reader and timer; notifications",
             "4_drift_reader", "4_drift_timer", "8_messages"),
    _cluster("kills-rolling", "Debian's updates and an upgrade are killed at each step",
             "j_kills::updates", "j_kills::an_upgrade", options=(*LONG, BRIDGE),
             HOMELAB_WORKERS="1"),
    _cluster("kills-restore", "a mirror, crun, Spegel's folder; a restore is killed at each step",
             "m_registries", "j_kills::a_restore", options=(*LONG, BRIDGE, "--runtime=containerd"),
             HOMELAB_CONTROL_PLANES="1", HOMELAB_WORKERS="1"),
    _cluster("backup", "swapped roles; restores: interrupted, on blank machines, with new keys",
             "8_roles", "8_backup", _NETWORK, options=(*LONG, BRIDGE)),
    _cluster("members", "machines leave and join; updates by timers; drift after reboots",
             "8_members", "8_timers", "6_then_drift"),
    _cluster("fencing", "backups with Cilium; fencing with mock plugs",
             "3_cluster",
             "8_backup::the_deploy_makes_the_first_backup_and_no_worker_can_open_it",
             "8_backup::one_control_plane_makes_a_backup_that_can_be_restored",
             "8_backup::the_command_makes_and_lists_a_backup_whose_age_the_status_shows",
             "8_backup::a_living_cluster_is_not_wiped_without_its_name",
             "m_fencing"),
    _failover("failover", "a worker loses power without fast failover; false alarms; the gateway",
              "the_gateway_ends_its_connections_to_a_dead_pod",
              "a_healthy_node_serves_again_although_the_services_have_died",
              "the_health_check_after_a_network_change_waits_for_the_pods",
              "status_names_the_node", "an_idle_service_needs_little_cpu_time",
              "a_worker_loses_power_without_the_service"),
    _failover("failover-three", "the same with three machines; a patch and an upgrade",
              "a_leader_loses_power", "a_leader_loses_power_without_the_service",
              "a_patch_with_reboots", "an_upgrade", HOMELAB_WORKERS="0"),
    _cluster("upgrade", "five runs of the six main faults; the next Kubernetes, and its failures",
             *_faults("nothing", *MAIN), "a_upgrade", _NETWORK,
             options=("--all", "--repeats=5", BRIDGE)),
    Suite("update", "a cluster of 0.4.0 gets the present toolkit, and nothing restarts",
          _tests("e2e", ["e_update"]), (*LONG, BRIDGE),
          {"HOMELAB_WORKERS": "1", "HOMELAB_DMZ": "cp1"}),
    Suite("growth", "Kubernetes 1.37 on one machine, then on three, and then behind a new router",
          _tests("e2e", ["p_growth"]), (*LONG, CILIUM), {"HOMELAB_WORKERS": "1"}),
    Suite("moving-in", "from a plain kubeadm cluster, with the data compared; what a reset leaves",
          _tests("e2e", ["r_moving_in"]), (*LONG, CILIUM),
          {"HOMELAB_WORKERS": "0"}),
    Suite("owner", "the installed command: init, deploy, drift --fix, patch, off, status",
          _tests("e2e", ["e_owner"]), (*LONG, BRIDGE, "--wheel"),
          {"HOMELAB_WORKERS": "1"}),
    _cluster("way-back", "the backup from before an upgrade brings the old version back",
             "9_way_back", options=(*LONG, BRIDGE), HOMELAB_CONTROL_PLANES="1"),
    _cluster("calico", "Calico, and from there to Cilium with NetworkPolicies",
             "2_again::a_second_run_changes_and_restarts_nothing", "b_calico", "b_migration",
             options=(*LONG, "--cni=calico", "--exitfirst"), HOMELAB_CONTROL_PLANES="1"),
    _cluster("cri-o", "with CRI-O: the cluster, drift, a lost VIP holder, restore, reset, joining",
             "2_again::a_second_run_changes_and_restarts_nothing", "3_cluster", "3_runtime",
             *_drifts("crictl-gone", "kubelet-config-edited", "manifest-edited"),
             *_faults("vip-holder-off"),
             "8_backup::one_control_plane_makes_a_backup_that_can_be_restored",
             "8_backup::the_cluster_is_made_again_from_the_backup",
             "8_members::a_control_plane_leaves_and_joins_again[the first]",
             options=(*LONG, BRIDGE, "--runtime=cri-o"), HOMELAB_WORKERS="1"),
    _cluster("registries-cri-o", "with CRI-O: a mirror that goes down, a pod with crun",
             "m_registries", options=(*LONG, BRIDGE, "--runtime=cri-o"),
             HOMELAB_CONTROL_PLANES="1", HOMELAB_WORKERS="1"),
    _cluster("conformance", "`homelab verify` and the conformance tests; from `bridge` to Cilium",
             "f_conformance::verify_passes_and_leaves_nothing",
             "f_conformance::the_labs_command_passes", "b_migration", _NETWORK,
             options=(*LONG, BRIDGE)),
    _application("platform", "Argo CD, Secrets in Git, ingress; Valkey when its primary dies",
                 "c_platform", "d_valkey"),
    _application("login", "Prometheus' alerts; a friend logs in by Keycloak",
                 "d_prometheus", "d_login"),
    Suite("optional", "external-dns, the tunnels; Argo CD syncs Rook, KubeVirt and vCluster",
          ("tests/tunnels", *_tests("e2e", ["1_deploy", "l_optional"])), (*LONG, CILIUM),
          {"HOMELAB_CONTROL_PLANES": "1"}, ("openssl",)),
    Suite("mesh", "Hubble, policies, and two clusters in a mesh", _tests("e2e", ["g_mesh"]),
          (*LONG, CILIUM),
          {"HOMELAB_CONTROL_PLANES": "1"}),
    Suite("wireguard", "the cable between two VMs shows nothing of their pods' traffic",
          _tests("e2e", ["g_wireguard"]), (*LONG, CILIUM),
          {"HOMELAB_CONTROL_PLANES": "1", "HOMELAB_WORKERS": "0"}, ("wireguard-go",)),
    _arm64("arm64", "an emulated arm64 worker joins amd64, serves a pod, and is removed",
           "init_finds_the_architecture", "the_preflight_names_what_is_wrong",
           "it_joins_as_a_worker_and_nothing_restarts", "a_pod_on_amd64_reaches_its_pod",
           "a_second_deploy_changes_nothing_and_drift_is_clean", "drift_finds_another_image_on_it",
           "it_is_removed"),
    _arm64("arm64-control-plane", "one of three control planes is arm64, and restores a backup",
           "the_preflight_names_what_is_wrong", "it_joins_as_a_control_plane",
           "it_restores_the_backup_of_amd64_as_a_test", "three_control_planes_are_clean_in_drift"),
    Suite("home-network", "a workstation that reports macOS deploys; BGP, IPv6 and mDNS; Thanos",
          _tests("e2e", ["e_workstation", "1_deploy", "m_home_network", "d_thanos"]),
          (*LONG, CILIUM), {"HOMELAB_CONTROL_PLANES": "1"}),
    _cluster("rook-lab", "Rook in a cluster: a machine dies, updates under writes, backup",
             "k_rook", HOMELAB_CONTROL_PLANES="1"),
    Suite("ceph-block", "Ceph with 1.35: off, wake, an upgrade; VMs that mount RBD are fenced",
          _tests("e2e", ["k_ceph_block"]), (*LONG, BRIDGE, "--exitfirst"),
          {"HOMELAB_CONTROL_PLANES": "1"}),
    Suite("kubevirt", "a friend's vCluster; a VM with a disk, which updates move or restart",
          _tests("e2e", ["1_deploy", "k_vcluster", "k_kubevirt"]), (*LONG, CILIUM),
          {"HOMELAB_CONTROL_PLANES": "1"}, ("grub-pc-bin",)),
    # The starter's manifests without Argo CD and Cilium, which take long to build.
    _cluster("volumes", "drift with a Helm release; backup and restore of volumes and PostgreSQL",
             "4_drift_helm", "d_volumes", "d_database", options=(*LONG, BRIDGE),
             HOMELAB_CONTROL_PLANES="1"),
    _installed("debian-12", "prepare and deploy on a VM as Debian's installer leaves it, with a "
                            "fixed address",
               "bookworm", "rack"),
    _installed("debian-13", "the same with Debian 13 and DHCP; replacing each network manager",
               "trixie", "rack", "managers"),
    Suite("nas", "VMs with Debian 12: `Host`, NFS, iSCSI, mounts; replacing each network manager",
          _tests("installed", ["nas", "mounts", "managers"]), ("--suite=bookworm",),
          packages=("nfs-ganesha", "nfs-ganesha-vfs", "tgt")),
    _metal("metal", "blank VMs: discover, burn-in, install, a power cut, deploy, kexec", "boxes"),
    Suite("metal-worker", "disks, boot servers, a USB stick; a blank VM joins, and is reinstalled",
          (*_tests("metal", ["disks", "servers", "usb"]), *_tests("e2e", ["1_deploy", "h_metal"])),
          (*LONG, BRIDGE, "--exitfirst"), {"HOMELAB_CONTROL_PLANES": "1", "HOMELAB_WORKERS": "1"}),
    _vm("bonds", "a VM's bond on a real LACP switch: faulty legs, every mode, VLANs, mistakes",
        _BOND, "1_trial::a_second_run_changes_nothing_and_loses_no_packet",
        "1_trial::the_machine_restores_its_network_after_a_mistake", "2_cables", "2_legs",
        "3_modes", "3_tags", "4_declarations", "4_repeats", "8_mainboard"),
    _vm("vm-cluster", "a cluster over a bond; drift of a kernel; 400 days later; needs KVM",
        _BOND, "5_cluster", "6_drift", "7_clock"),
    _cluster("vm-faults", "three VMs: the VIP holder dies, freezes, or loses two legs; needs KVM",
             *_faults("nothing", "vip-holder-off", "vip-holder-frozen", "two-legs-cut"),
             options=(*LONG, BRIDGE, "--provider=libvirt"),
             HOMELAB_BALANCERS="machines", HOMELAB_CONTROL_PLANES="1", HOMELAB_WORKERS="2"),
)  # fmt: skip
SUITES = {suite.name: suite for suite in _ALL}
# Former names, each with the suites and the parts of release.py that have its tests.
MERGED = {
    **dict.fromkeys(
        ("mirrors", "acme", "ceph", "rook", "repositories", "upstream", "ups"), ("built",)
    ),
    **dict.fromkeys(("drill", "bad-days", "breaking"), ("machines",)),
    **dict.fromkeys(("busy", "false-alarms"), ("flapping",)),
    **dict.fromkeys(("faults-power", "faults-network", "faults-programs"), ("faults",)),
    **dict.fromkeys(("drift-nodes", "drift-certificates"), ("drift-machines",)),
    "drift-bad-days": ("drift-cluster",),
    "registries": ("kills-restore",),
    **dict.fromkeys(("roles", "conformance-restore"), ("backup",)),
    "updates": ("members",),
    "play": ("release-lab",),
    "cilium-bond": ("release-cilium-bond",),
    **dict.fromkeys(("faults-main", "conformance-upgrade"), ("upgrade",)),
    **dict.fromkeys(("conformance-serial", "conformance-migration", "migration"), ("conformance",)),
    "valkey": ("platform",),
    "prometheus": ("login",),
    "tunnels": ("optional",),
    **dict.fromkeys(("workstation", "thanos"), ("home-network",)),
    "vcluster": ("kubevirt",),
    **dict.fromkeys(("drift-helm", "database"), ("volumes",)),
    **dict.fromkeys(("managers-13", "ifupdown-13"), ("debian-13",)),
    **dict.fromkeys(("mounts", "managers-12", "ifupdown-12"), ("nas",)),
    **dict.fromkeys(("metal-usb", "metal-parts"), ("metal-worker",)),
    **dict.fromkeys(("bond-legs", "bond-modes", "bond-repeats"), ("bonds",)),
    "vm-clock": ("vm-cluster",),
    "old-inventory": ("release-deploy",),
    **dict.fromkeys(("outage", "kills"), ("release-outage",)),
    "certificates": ("release-patches",),
    "first-application": ("release-first-application",),
    "bond-trials": ("release-bond",),
    "cilium-faults": ("faults", "drift-cluster"),
    "patch": ("release-patches", "members"),
    "cilium": ("release-outage", "release-backup", "fencing"),
}
