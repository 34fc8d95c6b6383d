"""The names under which modules were released, and where they are. ``aliases.py`` imports them."""

_ASK = ("deploys.ask", "deploys.drift.ask", "deploys.lists.ask")
_PACKAGES = ("deploys.packages", "deploys.lists.packages")
_WITH_PACKAGES = ("deploys.host.subject", "deploys.runtime.subject", "deploys.balancer.subject")
_LISTS = ("deploys.jobs", "deploys.layers", "deploys.lists.jobs", "deploys.lists.layers")
_LAYERS = "backup balancer firewall host networking notify runtime storage unattended"

# Modules that have kept their own name, by their old and their present package.
_SAME_NAME = {
    ("deploys", "homelab_tools"): "drift report",
    ("deploys", "operations"): "conditions contact failure progress turn window",
    ("deploys.kubernetes", "deploys.cilium.steps"): "migration pod_network",
    ("deploys.kubernetes", "deploys.kubeadm.steps"): "first_control_plane join leave rolling",
    ("deploys.machine", "deploys.host.steps"): "base",
    ("facts", "facts.access"): "accounts authorized_keys rbac sshd sudoers",
    ("facts", "facts.balancer"): "haproxy vrrp",
    ("facts", "facts.host"): "apt apt_sources hardware hardware_arrays hardware_disks kernel "
        "kernel_faults modes mounts overrides sysctl_files time_sync updates",
    ("facts", "facts.kubernetes"): "addon_manifests addons api api_get certificates cluster "
        "configz etcd interference keys kubeadm_state kubectl kubelet nodes pods services "
        "static_pods stored",
    ("facts", "facts.networking"): "bond bond_files bonds lacp links lldp routes",
    ("facts", "facts.runtime"): "artefacts images",
    ("homelab", "homelab_tools"): "check lab prepare probe router site_tables wake",
    ("homelab.documents", "deploys.balancer.documents"): "balancer readiness vip",
    ("homelab.documents", "deploys.certificates.documents"): "renewal serving",
    ("homelab.documents", "deploys.cilium.documents"): "cilium cilium_config migration",
    ("homelab.documents", "deploys.kubeadm.documents"): "apiserver components kubeadm_config "
        "patches",
    ("homelab.documents", "deploys.networking.documents"): "bonds network network_activate "
        "network_managers probes trial",
    ("homelab.documents", "deploys.runtime.documents"): "cni_bridge kubelet pod_routes runtime",
    ("homelab.drift", "homelab_tools.drift"): "baseline catalogue causes compare forms history "
        "report",
    ("homelab.drift.areas", "deploys.access.drift"): "access rbac sshd",
    ("homelab.drift.areas", "deploys.certificates.drift"): "certificates keys",
    ("homelab.drift.areas", "deploys.firewall.drift"): "listeners packet_rules",
    ("homelab.drift.areas", "deploys.host.drift"): "disks health host modes overrides packages "
        "sysctls",
    ("homelab.drift.areas", "deploys.kubeadm.drift"): "addon_settings addons cluster etcd kubelet "
        "nodes secrets static_pods",
    ("homelab.drift.areas", "deploys.networking.drift"): "bonds switch",
    ("homelab.drift.areas", "deploys.platform.drift"): "interference pods services",
    ("homelab.drift.areas", "deploys.runtime.drift"): "artefacts images",
    ("homelab.drift.areas", "homelab_tools.drift"): "layer_files reading",
    ("homelab.preflight", "deploys.preflight"): "comparisons conditions pod_network software "
        "sources upgrade view",
    ("homelab.preflight", "facts.preflight"): "cilium_needs listeners survey",
    ("homelab.switch", "homelab_tools.switch"): "__main__ apply reading session",
    ("operations", "deploys.cilium.operations"): "helm pod_network",
    ("operations", "deploys.health.operations"): "dns health nodes",
    ("operations", "deploys.host.operations"): "disk jobs patch power",
    ("operations", "deploys.upgrade.operations"): "flags upgrade way_back",
    ("operations", "operations.pyinfra_inside"): "planning ssh_client ssh_keys",
}  # fmt: skip
# A package stands for all of its modules.
MOVED = {
    **{f"{a}.{n}": f"{b}.{n}" for (a, b), names in _SAME_NAME.items() for n in names.split()},
    **dict.fromkeys((*_ASK, *_PACKAGES, *_LISTS), "deploys.released"),
    **dict.fromkeys(("deploys.lists.drift", "deploys.lists.rules"), "deploys.subjects"),
    **{f"deploys.{name}.layers": f"deploys.{name}.subject" for name in _LAYERS.split()},
    "deploys.backup.new_controller": "homelab_tools.new_controller",
    "deploys.drift.mend": "homelab_tools.drift.fix",
    "deploys.drift.sealed": "homelab_tools.drift.encryption",
    "deploys.drift.way": "homelab_tools.drift.transport",
    "deploys.health.phases": "deploys.health_phases",
    "deploys.host.steps.updates": "deploys.patching.steps",
    "deploys.machine.updates": "deploys.patching.steps",
    "deploys.kubeadm.reset_phases": "deploys.reset_phases",
    "deploys.kubeadm.documents.fixed_settings": "homelab.documents.fixed_settings",
    "deploys.host.sound": "deploys.host.steps.base",
    "deploys.kubernetes.cluster_backup": "deploys.backup.released",
    "deploys.kubernetes.compare_alerts": "deploys.notify.programs.compare_alerts",
    "deploys.kubernetes.first": "deploys.kubeadm.steps.first_control_plane",
    "deploys.kubernetes.health": "deploys.health.steps",
    "deploys.kubernetes.login": "deploys.access.steps",
    "deploys.kubernetes.manifests": "operations.manifests",
    "deploys.kubernetes.notify": "deploys.notify.steps",
    "deploys.kubernetes.platform": "deploys.platform.steps",
    "deploys.kubernetes.renewal": "deploys.certificates.steps",
    "deploys.kubernetes.restore": "deploys.backup.restore",
    "deploys.kubernetes.traffic": "deploys.health.documents",
    "deploys.kubernetes.upgrade": "deploys.upgrade.steps",
    "deploys.kubernetes.volumes": "deploys.backup.released",
    "deploys.machine.balancer": "deploys.balancer.steps",
    "deploys.machine.network": "deploys.networking.steps",
    "deploys.machine.network_change": "deploys.networking.steps",
    "deploys.machine.node": "deploys.runtime.steps",
    "deploys.machine.sound": "deploys.host.steps.base",
    "deploys.membership.running": "operations.running",
    "deploys.networking.documents.ports": "homelab.documents.ports",
    "deploys.preflight.ipam": "operations.ipam",
    "facts.cilium": "facts.kubernetes.addons",
    "facts.kubeadm": "facts.kubernetes.kubeadm_state",
    "homelab.artefacts.kubeadm": "homelab.artefacts.kubeadm_images",
    "homelab.artefacts.__main__": "homelab_tools.bundle",
    "homelab.artefacts.relock": "homelab_tools.relock",
    "homelab.documents.approve_serving_csrs": "deploys.certificates.programs.approve_serving_csrs",
    "homelab.documents.backup": "deploys.backup.names",
    "homelab.documents.firewall": "deploys.firewall.documents",
    "homelab.documents.host": "deploys.host.documents",
    "homelab.documents.kubeadm": "deploys.kubeadm.documents.kubeadm_config",
    "homelab.documents.network_force": "deploys.networking.documents.network_activate",
    "homelab.documents.notify": "deploys.notify.documents",
    "homelab.documents.platform": "deploys.platform.documents",
    "homelab.documents.protected": "facts.host.protected",
    "homelab.documents.reader": "deploys.access.documents",
    "homelab.documents.settled": "homelab.documents.fixed_settings",
    "homelab.documents.volumes": "deploys.backup.volumes.names",
    "homelab.drift.areas.backup": "deploys.backup.drift",
    "homelab.drift.areas.balancer": "deploys.balancer.drift",
    "homelab.drift.areas.cilium": "deploys.cilium.drift",
    "homelab.drift.areas.jobs": "deploys.notify.drift",
    "homelab.drift.areas.layers": "homelab_tools.drift.layer_files",
    "homelab.drift.areas.network": "deploys.networking.drift.bonds",
    "homelab.drift.areas.upgrade": "deploys.upgrade.drift",
    "homelab.drift.catalogue.cluster": "homelab_tools.drift.catalogue",
    "homelab.drift.catalogue.cluster_rules": "homelab_tools.drift.catalogue",
    "homelab.drift.catalogue.layers": "homelab_tools.drift.catalogue.deployed_files",
    "homelab.drift.catalogue.machine_rules": "homelab_tools.drift.catalogue",
    "homelab.drift.catalogue.machines": "homelab_tools.drift.catalogue",
    "homelab.drift.forms.escape": "homelab.escape",
    "homelab.drift.ownership": "deploys.platform.drift.ownership",
    "homelab.drift.view": "facts.view",
    "homelab.lab.machines": "homelab_tools.lab.create_containers",
    "homelab.lab.vms.machines": "homelab_tools.lab.vms.create_vms",
    "homelab.network": "deploys.networking.bond_report",
    "homelab.notify": "deploys.notify.send",
    "homelab.preflight.ipam": "operations.ipam",
    "homelab.preflight.together": "deploys.preflight.comparisons",
    "homelab.quorum": "deploys.kubeadm.quorum",
    "homelab.site.rules.network": "homelab.site.rules.subnets",
    "homelab.site.rules.vlans": "homelab.site.rules.interfaces",
    "homelab.switch.machines": "homelab.switch.machine_legs",
    "homelab.switch.told": "homelab.switch.observed",
    "operations.argo_cd": "deploys.platform.operations",
    "operations.certificates": "deploys.certificates.operations",
    "operations.firewall": "deploys.firewall.operations",
    "operations.membership": "deploys.kubeadm.operations",
    "operations.network": "deploys.networking.operations",
    "operations.network_trial": "deploys.networking.operations",
    "operations.restore": "deploys.backup.operations",
    "operations.vip": "deploys.balancer.operations",
    "operations.volumes": "deploys.backup.volumes.operations",
}
# Packages whose modules are in several others.
DISSOLVED = ("deploys.kubernetes", "deploys.machine", "homelab.drift.areas", "homelab.preflight",
             "deploys.lists")  # fmt: skip

_RULES = (
    "homelab.drift.rule",
    "deploys.firewall.rules",
    "deploys.kubeadm.rules",
    "deploys.certificates.rules",
    "deploys.notify.rules",
)
# Where the other names of a moved module are: in a module, or in a dict (MODULE:NAME).
SPLIT = {
    **dict.fromkeys(("deploys.host.sound", "deploys.machine.sound"), ("deploys.networking.steps",)),
    **dict.fromkeys(_ASK, ("operations.subject",)),
    **dict.fromkeys(_PACKAGES, _WITH_PACKAGES),
    "deploys.kubernetes.notify": ("deploys.notify.subject", "deploys.released"),
    "deploys.kubernetes.renewal": ("deploys.certificates.layers",),
    "deploys.kubernetes.restore": ("deploys.backup.choice",),
    "deploys.kubernetes.volumes": ("deploys.backup.volumes.claims",),
    "deploys.layers": ("deploys.kubeadm.layers", "operations.kubeadm"),
    "deploys.notify.layers": ("deploys.released",),
    "homelab.documents.backup": ("deploys.backup.released:OF_BACKUP",),
    "homelab.documents.volumes": ("deploys.backup.released:OF_VOLUMES",),
    "homelab.drift.catalogue.cluster": _RULES,
    "homelab.drift.catalogue.cluster_rules": _RULES,
    "homelab.drift.catalogue.deployed_files": _RULES,
    "homelab.drift.catalogue.layers": _RULES,
    "homelab.drift.catalogue.machine_rules": _RULES,
    "homelab.drift.catalogue.machines": _RULES,
    "operations.way_back": ("operations.artefacts",),
}


_KEYS = dict.fromkeys(("new_encryption_key", "read_encryption_key"), "operations.kubeadm")
# Names that have left a module which still exists: their MODULE, or MODULE:NAME.
LEFT = {
    "deploys.backup.operations": {"renew_secrets": "deploys.kubeadm.from_backup"},
    "deploys.backup.restore": dict.fromkeys(
        ("distrust_script", "place_script", "renew_secrets_script"), "deploys.kubeadm.from_backup"
    ),
    "deploys.backup.volumes.plan": {"this_plan": "deploys.released:plan_of_volumes"},
    "deploys.host.documents": {"SHUTDOWN_CRITICAL_S": "deploys.kubeadm.documents.components"},
    "deploys.host.phases": dict.fromkeys(
        ("check_before_updates", "update_one_by_one", "switch_off_workers", "switch_off_others"),
        "deploys.patching.phases",
    ),
    "deploys.kubeadm.layers": _KEYS,
    "deploys.kubeadm.steps.first_control_plane": {"install_timers": "deploys.certificates.steps"},
    "deploys.kubeadm.steps.leave": {"this_plan": "deploys.released:plan_of_reset"},
    "deploys.upgrade.operations.upgrade": {"pull_images": "operations.artefacts"},
    "deploys.upgrade.steps": {"pull_images": "deploys.runtime.steps"},
    "homelab.own_files": {"extend_packages": "homelab.site.own_modules"},
    "homelab_tools.screens.interruptions": dict.fromkeys(
        ("TURNS", "CONTROL_PLANE", "OF_MEMBERS", "LASTING"), "homelab_tools.screens.released"
    ),
}
