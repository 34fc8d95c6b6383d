"""The input of the areas: the facts of all machines, and the site's declaration."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, fields
from datetime import datetime
from types import MappingProxyType
from typing import TYPE_CHECKING, TypeVar

from homelab.artefacts.artefact import Artefact
from homelab.documents.document import Layer
from homelab.documents.job import Job
from homelab.preflight.survey import Survey
from homelab.site import derived
from homelab.site.model import Machine, Site
from homelab.switch.observed import ObservedSwitch

if TYPE_CHECKING:
    from facts.accounts import Accounts
    from facts.addon_manifests import AddonList
    from facts.addons import Addons
    from facts.apt import Apt
    from facts.artefacts import Artefacts
    from facts.backup import BackupState
    from facts.bonds import BondList
    from facts.certificates import CertificateList
    from facts.configz import Configz
    from facts.etcd import EtcdState
    from facts.haproxy import HAProxyState
    from facts.hardware import Hardware
    from facts.images import ImageList
    from facts.interference import Interference
    from facts.jobs import Stamps
    from facts.kernel import Kernel
    from facts.keys import KeyFiles
    from facts.kubeadm_state import KubeadmState
    from facts.kubelet import KubeletState
    from facts.layer import LayerState
    from facts.lldp import Neighbours
    from facts.modes import ModeList
    from facts.nodes import NodeList
    from facts.overrides import Overrides
    from facts.packet_rules import Ruleset
    from facts.pods import PodList
    from facts.rbac import Rbac
    from facts.routes import RouteTable
    from facts.services import ServiceList
    from facts.sshd import Sshd
    from facts.static_pods import StaticPods
    from facts.stored import StoredSecrets
    from facts.time_sync import TimeSync
    from facts.volume_ages import Ages
    from facts.vrrp import VrrpState


T = TypeVar("T")


@dataclass(frozen=True)
class Facts:
    """The facts of one machine. None: drift did not ask, or the machine did not answer."""

    survey: Survey | None = None
    layers: Mapping[str, LayerState] | None = None
    accounts: Accounts | None = None
    addons: Addons | None = None
    apt: Apt | None = None
    artefacts: Artefacts | None = None
    backup: BackupState | None = None
    bonds: BondList | None = None
    certificates: CertificateList | None = None
    clock: TimeSync | None = None
    configz: Configz | None = None
    etcd: EtcdState | None = None
    haproxy: HAProxyState | None = None
    hardware: Hardware | None = None
    images: ImageList | None = None
    interference: Interference | None = None
    kernel: Kernel | None = None
    keys: KeyFiles | None = None
    kubeadm: KubeadmState | None = None
    kubelet: KubeletState | None = None
    lldp: Neighbours | None = None
    nodes: NodeList | None = None
    overrides: Overrides | None = None
    pods: PodList | None = None
    rbac: Rbac | None = None
    routes: RouteTable | None = None
    services: ServiceList | None = None
    sshd: Sshd | None = None
    static_pods: StaticPods | None = None
    stored: StoredSecrets | None = None
    vrrp: VrrpState | None = None
    addon_manifests: AddonList | None = None
    modes: ModeList | None = None
    packet_rules: Ruleset | None = None
    jobs: Stamps | None = None
    volumes: Ages | None = None
    snapshots: Ages | None = None  # of volumes

    def parts(self) -> Mapping[str, object]:
        """The facts that are not None, by name."""
        found = {item.name: getattr(self, item.name) for item in fields(self)}
        return {name: fact for name, fact in found.items() if fact is not None}


@dataclass(frozen=True)
class Observed:
    """One machine: its declaration and its facts.

    ``silent`` is the reason if the machine did not answer at all; ``unread`` has the reasons for
    single facts. ``layers`` are those that the deploy would write now (:mod:`deploys.layers`);
    ``contents`` has the current text of the files that differ from them, by path, without secret
    files. ``packages`` are those that the deploy needs (:mod:`deploys.packages`), ``artefacts`` the
    programs that it installs itself, each with its hash. ``admin_keys`` are the fingerprints
    ("SHA256:…") of the public key of ``machine.ssh_key``; None if the controller does not have it.
    """

    machine: Machine
    facts: Facts = Facts()
    silent: str = ""
    unread: Mapping[str, str] = field(default_factory=lambda: MappingProxyType({}))
    layers: tuple[Layer, ...] = ()
    contents: Mapping[str, str] = field(default_factory=lambda: MappingProxyType({}))
    packages: tuple[str, ...] = ()
    artefacts: tuple[tuple[Artefact, str], ...] = ()
    admin_keys: frozenset[str] | None = None
    jobs: tuple[Job, ...] = ()

    @property
    def name(self) -> str:
        return self.machine.name


@dataclass(frozen=True)
class View:
    """All machines, in the site's order. ``now`` is the controller's time, with a time zone.

    ``images`` has the id of each image that the site declares, "" if it is unknown. ``unread`` has
    what could not be read outside of the machines, with the reason. ``switch`` is None if the site
    declares no switch.
    """

    site: Site
    machines: tuple[Observed, ...]
    now: datetime
    images: Mapping[str, str] = field(default_factory=lambda: MappingProxyType({}))
    unread: Mapping[str, str] = field(default_factory=lambda: MappingProxyType({}))
    switch: ObservedSwitch | None = None
    kubeconfig_until: datetime | None = None  # of the controller's copy, if drift can read it

    def machine(self, name: str) -> Observed:
        """The machine called ``name``. Raises KeyError if the site does not have it."""
        return {observed.name: observed for observed in self.machines}[name]

    def cluster_fact(self, part: Callable[[Facts], T | None]) -> T | None:
        """A part of the cluster's facts, from the first control plane that has it.

        .. code:: python

            view.cluster_fact(lambda facts: facts.pods.pods if facts.pods else None)
        """
        parts = (part(observed.facts) for observed in self.planes)
        return next((found for found in parts if found is not None), None)

    @property
    def planes(self) -> tuple[Observed, ...]:
        """The control planes, also those that did not answer."""
        names = {machine.name for machine in derived.control_planes(self.site)}
        return tuple(observed for observed in self.machines if observed.name in names)
