"""Reads captures, and lists which of them belong to which fact."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from pyinfra.api.facts import FactBase

from facts.access.accounts import People
from facts.access.rbac import RbacState
from facts.access.sshd import SshdSettings
from facts.backup import Backups
from facts.balancer.haproxy import HAProxy
from facts.balancer.vrrp import Vrrp
from facts.ceph import CephState
from facts.flux import FluxState
from facts.host.apt import AptState
from facts.host.changes import Changes
from facts.host.hardware import Sensors
from facts.host.kernel import KernelState
from facts.host.modes import Modes
from facts.host.overrides import UnitOverrides
from facts.host.time_sync import Clock
from facts.host.updates import PendingUpdates
from facts.jobs import JobStamps
from facts.kubernetes.addon_manifests import AddonManifests
from facts.kubernetes.addons import AddonState
from facts.kubernetes.applied import AppliedObjects
from facts.kubernetes.certificates import Certificates
from facts.kubernetes.cluster import ClusterState
from facts.kubernetes.configz import RunningKubelets
from facts.kubernetes.etcd import Etcd
from facts.kubernetes.interference import InterferenceState
from facts.kubernetes.keys import PrivateKeys
from facts.kubernetes.kubeadm_state import Kubeadm
from facts.kubernetes.kubelet import Kubelet
from facts.kubernetes.managed import ManagedObjects
from facts.kubernetes.nodes import Nodes
from facts.kubernetes.pods import Pods
from facts.kubernetes.services import Services
from facts.kubernetes.static_pods import StaticPodState
from facts.kubernetes.storage import StorageState
from facts.kubernetes.stored import Stored
from facts.networking.arp import ArpState
from facts.networking.arp_replies import ArpReplies
from facts.networking.bonds import Bonds
from facts.networking.links import Links
from facts.networking.lldp import Lldp
from facts.networking.routes import Routes
from facts.packet_rules import PacketRules
from facts.platform import PlatformState
from facts.runtime.artefacts import PlacedArtefacts
from facts.runtime.images import RuntimeImages
from facts.volume_ages import VolumeAges

FOLDER = Path(__file__).parent / "captures"

# Each fact, and the beginning of its captures' names.
CAPTURES: dict[type[FactBase[Any]], tuple[str, ...]] = {
    Changes: ("changes-",),
    ClusterState: ("cluster-",),
    RunningKubelets: ("configz-",),
    RbacState: ("rbac-",),
    UnitOverrides: ("overrides-",),
    StaticPodState: ("static-pods-",),
    Stored: ("stored-",),
    AptState: ("apt-",),
    Backups: ("backup-",),
    JobStamps: ("jobs-",),
    VolumeAges: ("volume-ages-",),
    CephState: ("ceph-",),
    Bonds: ("bonds-",),
    Certificates: ("certificates-",),
    Etcd: ("etcd-",),
    HAProxy: ("haproxy-",),
    KernelState: ("kernel-",),
    Kubeadm: ("kubeadm-",),
    Kubelet: ("kubelet-",),
    Links: ("links-",),
    Lldp: ("lldp-",),
    Nodes: ("nodes-",),
    PendingUpdates: ("updates-",),
    People: ("accounts-",),
    PrivateKeys: ("keys-",),
    Routes: ("routes-",),
    AddonState: ("addons-",),
    PlacedArtefacts: ("artefacts-",),
    RuntimeImages: ("images-",),
    Sensors: ("hardware-",),
    PlatformState: ("platform-",),
    Pods: ("pods-",),
    Services: ("services-",),
    InterferenceState: ("interference-",),
    SshdSettings: ("sshd-",),
    AddonManifests: ("addon-manifests-",),
    AppliedObjects: ("applied-",),
    ArpState: ("arp-",),
    ArpReplies: ("probe-",),
    StorageState: ("storage-",),
    ManagedObjects: ("managed-",),
    FluxState: ("flux-",),
    Modes: ("modes-",),
    PacketRules: ("packet-rules-",),
    Clock: ("time-sync-",),
    Vrrp: ("vrrp-",),
}


def capture(name: str) -> list[str]:
    """The lines of ``captures/NAME.txt``, in the form in which pyinfra passes them to a fact."""
    return (FOLDER / f"{name}.txt").read_text().splitlines()


def all_captures() -> list[tuple[type[FactBase[Any]], str]]:
    """Every fact with the name of each of its captures."""
    return [
        (fact, path.stem)
        for fact, prefixes in CAPTURES.items()
        for path in sorted(FOLDER.glob("*.txt"))
        if path.name.startswith(prefixes)
    ]
