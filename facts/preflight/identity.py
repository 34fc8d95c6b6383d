"""Who a machine of a cluster is, by its own files and never by the inventory."""

from __future__ import annotations

import json
from dataclasses import asdict, dataclass, replace

from facts.preflight.survey import Survey

ETCD_FILES = ("/etc/kubernetes/manifests/etcd.yaml", "/var/lib/etcd/member")


@dataclass(frozen=True)
class Member:
    """A machine as the cluster knows it. ``address`` is empty if nothing tells it."""

    name: str
    address: str
    roles: tuple[str, ...]

    @property
    def is_plane(self) -> bool:
        return "control_plane" in self.roles

    @property
    def is_node(self) -> bool:
        return self.is_plane or "worker" in self.roles

    @property
    def role(self) -> str:
        """The main one, for messages."""
        return "control plane" if self.is_plane else "worker" if self.is_node else "balancer"


@dataclass(frozen=True)
class Hardware:
    """What stays with the box when its system disk moves to another one."""

    product_uuid: str = ""
    macs: tuple[str, ...] = ()

    def change_since(self, before: Hardware) -> str:
        """Empty if this may be the same box. One card of several may die or be replaced."""
        if "" not in (before.product_uuid, self.product_uuid) and (
            before.product_uuid != self.product_uuid
        ):
            return f"its mainboard's UUID is {self.product_uuid}, and was {before.product_uuid}"
        # Cheap boards all have the same placeholder as their UUID.
        if before.macs and self.macs and set(before.macs).isdisjoint(self.macs):
            return f"its MACs are {', '.join(self.macs)}, and were {', '.join(before.macs)}"
        return ""


@dataclass(frozen=True)
class Identity:
    """The machine's record. ``machines``: all those of the deploy that has written it, which tell
    who may be in the cluster when neither etcd nor the API answers."""

    member: Member
    hardware: Hardware = Hardware()
    machines: tuple[Member, ...] = ()
    had_health_check: bool = False  # it runs on the workstation, and leaves no other trace

    @property
    def text(self) -> str:
        return json.dumps(asdict(self), sort_keys=True)


def hardware_of(survey: Survey) -> Hardware:
    """A container has none of its own."""
    if survey.is_container:
        return Hardware()
    return Hardware(survey.product_uuid.lower(), tuple(sorted(survey.cards)))


def recorded(survey: Survey) -> Identity | None:
    """None without a record, or for a damaged one: the next deploy writes it again."""
    try:
        data = json.loads(survey.identity)
        member, *machines = (
            Member(str(one["name"]), str(one["address"]), tuple(map(str, one["roles"])))
            for one in (data["member"], *data["machines"])
        )
        box = data["hardware"]
        hardware = Hardware(str(box["product_uuid"]), tuple(map(str, box["macs"])))
    except ValueError, LookupError, TypeError:
        return None
    return Identity(member, hardware, tuple(machines), data.get("had_health_check") is True)


def identify(survey: Survey, site_name: str) -> Identity | None:
    """None unless the machine serves this site, as a node or as a balancer.

    The cluster knows a node by the name in kubelet's certificate. So that name also counts against
    a record, which a toolkit without such records leaves behind in a reset.
    """
    record, membership = recorded(survey), survey.membership(site_name)
    if membership == "foreign":
        return None
    balances = survey.balances and any("haproxy" in one.processes for one in survey.listens)
    if membership == "none":
        if record:
            return record if survey.balances and "balancer" in record.member.roles else None
        is_node = "kubelet" in survey.runs  # HAProxy starts before a control plane joins
        own = Identity(Member(survey.hostname, "", ("balancer",)))
        return own if balances and not is_node else None
    has_etcd = any(path in survey.remains for path in ETCD_FILES)
    if record and survey.node_name in ("", record.member.name):
        if has_etcd and not record.member.is_plane:
            return replace(record, member=replace(record.member, roles=("control_plane",)))
        return record
    # A deploy has set the host name. Only control planes have kubeadm's configuration.
    name = survey.node_name or survey.etcd_name or survey.hostname
    if has_etcd or survey.made_with:
        return Identity(Member(name, "", ("control_plane",)))
    if membership == "ours-unfinished" and not survey.node_name:
        return None  # its kubelet has never joined
    return Identity(Member(name, "", ("worker", "balancer") if balances else ("worker",)))
