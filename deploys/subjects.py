"""The list of all subjects. No subject imports it."""

from importlib import import_module

from operations.subject import Subjects

# Their order is that of the layers, jobs and objects, and so is part of some files on the machines.
FOLDERS = (
    "host",
    "firewall",
    "removal",
    "storage",
    "networking",
    "balancer",
    "runtime",
    "mirrors",
    "runtime_classes",
    "certificates",
    "backup",
    "notify",
    "kubeadm",
    "cilium",
    "bgp",
    "platform",
    "unattended",
    "fencing",
    "failover",
    "changes",
    "calico",  # after the others with objects, because its definitions take longest
    "upgrade",
    "host_settings",
    "access",
    "own",
)
SUBJECTS = Subjects(import_module(f"deploys.{name}.subject").SUBJECT for name in FOLDERS)

OF_MACHINE = tuple(compare for one in SUBJECTS if one.drift for compare in one.drift.OF_MACHINE)
OF_CLUSTER = tuple(compare for one in SUBJECTS if one.drift for compare in one.drift.OF_CLUSTER)
RULES = {name: rule for one in SUBJECTS if one.rules for name, rule in one.rules.RULES.items()}
LAYERS = {name: kind for one in SUBJECTS for name, kind in getattr(one.rules, "LAYERS", {}).items()}
