"""Tables that 0.3.0 had in ``interruptions.py``. Nothing here reads them: steps declare their own
downtime, see :mod:`operations.effects`."""

from dataclasses import dataclass


@dataclass(frozen=True)
class _Turn:
    stage: str
    what: str
    source: str = ""


# By the title of operations.turn.turn
TURNS = {
    "Network": _Turn("network of", "the network is set up again", "changes#anew"),
    "Rolling": _Turn(
        "rolling change of",
        "kubelet or the runtime restarts; pods keep running",
        "faults#containerd-restarts",
    ),
    "CRI-O": _Turn("rolling change of", "pods move away; the new CRI-O restarts those that stay"),
    "Upgrade": _Turn("upgrade of", "pods move away, Kubernetes restarts", "faults-bridge#upgrade"),
    "Cilium": _Turn("Cilium connects the pods of", "pods move away", "faults-bridge#migration"),
    "kube-proxy": _Turn(
        "Cilium replaces kube-proxy on", "Cilium restarts", "faults-bridge#migration"
    ),
    "Patch": _Turn("updates of", "pods move away, services restart, a reboot if one is due"),
}
# A renewal restarts the same programs after the same hand-over.
CONTROL_PLANE = _Turn(
    TURNS["Rolling"].stage,
    "the control plane restarts; pods keep running",
    "faults#certificates-renewed",
)
# Steps outside of turns, by the start of their names: in a cluster that runs, and in any case.
OF_MEMBERS = {
    "Balancers: HAProxy": ("HAProxy reloads; clients of the API connect again", ""),
    "Balancers: keepalived": ("keepalived reloads; the VIP may move", "faults#planned-move"),
    "Certificates: control planes renew": ("the control plane restarts", ""),
    "Certificates: a new one for kubelet": ("kubelet restarts", ""),
    "Pod network: Cilium": ("Cilium may restart, on every node", "faults#cilium-restarts"),
}
LASTING = {
    "Leave: wipe": "wiped: Kubernetes, etcd's data and all pods are removed",
    "Off: ": "switched off, with all pods",
    "Restore: wipe": "wiped: the API and all pods are down until the restore ends",
    "Volumes: restore": "the pods of the volumes' namespaces are down until the restore ends",
}
