"""Reads captures, and lists which of them belong to which fact."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from pyinfra.api.facts import FactBase

from facts.accounts import People
from facts.addon_manifests import AddonManifests
from facts.addons import AddonState
from facts.apt import AptState
from facts.artefacts import PlacedArtefacts
from facts.backup import Backups
from facts.bonds import Bonds
from facts.certificates import Certificates
from facts.cluster import ClusterState
from facts.configz import RunningKubelets
from facts.etcd import Etcd
from facts.haproxy import HAProxy
from facts.hardware import Sensors
from facts.images import RuntimeImages
from facts.interference import InterferenceState
from facts.jobs import JobStamps
from facts.kernel import KernelState
from facts.keys import PrivateKeys
from facts.kubeadm_state import Kubeadm
from facts.kubelet import Kubelet
from facts.links import Links
from facts.lldp import Lldp
from facts.modes import Modes
from facts.nodes import Nodes
from facts.overrides import UnitOverrides
from facts.packet_rules import PacketRules
from facts.platform import PlatformState
from facts.pods import Pods
from facts.rbac import RbacState
from facts.routes import Routes
from facts.services import Services
from facts.sshd import SshdSettings
from facts.static_pods import StaticPodState
from facts.stored import Stored
from facts.time_sync import Clock
from facts.updates import PendingUpdates
from facts.volume_ages import VolumeAges
from facts.vrrp import Vrrp

FOLDER = Path(__file__).parent / "captures"

# Each fact, and the beginning of its captures' names.
CAPTURES: dict[type[FactBase[Any]], tuple[str, ...]] = {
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
