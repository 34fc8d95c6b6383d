"""What a planned interruption must not leave behind."""

from __future__ import annotations

from deploys.failover.programs.endpoints import REASON
from homelab.site.model import Machine
from operations.condition import Condition
from operations.kubeadm import NODE_KUBECTL


def pods_serve_again(machine: Machine) -> Condition:
    """Return the condition that kubelet has undone fast failover. For the node itself."""
    reasons = '{.items[*].status.conditions[?(@.type=="Ready")].reason}'
    get = f"{NODE_KUBECTL} get pods -A --field-selector spec.nodeName={machine.name}"
    return Condition(
        "its pods are back in their Services",
        f"found=$({get} -o jsonpath='{reasons}') || exit 1; ! echo \"$found\" | grep -w {REASON}",
        "sudo journalctl -u kubelet -n 50",
    )
