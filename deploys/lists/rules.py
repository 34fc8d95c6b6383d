"""The drift rules of all subjects. They are only data, so a report needs no pyinfra."""

from __future__ import annotations

from deploys.access import rules as access
from deploys.backup import rules as backup
from deploys.balancer import rules as balancer
from deploys.calico import rules as calico
from deploys.certificates import rules as certificates
from deploys.cilium import rules as cilium
from deploys.firewall import rules as firewall
from deploys.host import rules as host
from deploys.kubeadm import rules as kubeadm
from deploys.networking import rules as networking
from deploys.notify import rules as notify
from deploys.platform import rules as platform
from deploys.runtime import rules as runtime
from deploys.storage import rules as storage
from deploys.unattended import rules as unattended
from deploys.upgrade import rules as upgrade
from homelab.drift.rule import Kind, Rule

SUBJECTS = (
    host,
    access,
    networking,
    firewall,
    balancer,
    runtime,
    kubeadm,
    cilium,
    calico,
    upgrade,
    certificates,
    backup,
    notify,
    platform,
    storage,
    unattended,
)
RULES: dict[str, Rule] = {name: rule for one in SUBJECTS for name, rule in one.RULES.items()}
LAYERS: dict[str, Kind] = {
    name: kind for one in SUBJECTS for name, kind in getattr(one, "LAYERS", {}).items()
}
