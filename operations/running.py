"""What runs: the machines' own identities, etcd's members, the nodes and Ceph's hosts."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property
from urllib.parse import urlsplit

from facts.ceph import Ceph
from facts.kubernetes import etcd
from facts.kubernetes.nodes import Node, NodeList
from facts.preflight.identity import Identity, Member, identify
from facts.preflight.survey import Survey
from homelab.paths import CEPH_RULES
from homelab.site.model import Site


@dataclass(frozen=True)
class Running:
    """``surveys`` has the machines that were reached, by the name under which they are declared.

    ``etcd`` is None if no member has answered. ``answering``: those addresses of :attr:`unreached`
    and :attr:`moved` at which a kubelet or a balancer accepts connections. ``healthy``: the
    machines of ``surveys`` whose etcd has a quorum.
    """

    site: Site
    surveys: Mapping[str, Survey]
    etcd: tuple[etcd.Member, ...] | None = None
    nodes: NodeList = field(default_factory=NodeList)
    ceph: Ceph = field(default_factory=Ceph)
    answering: frozenset[str] = frozenset()
    healthy: frozenset[str] = frozenset()

    @cached_property
    def identities(self) -> dict[str, Identity]:
        """Of the reached machines that serve the site, by their declared names."""
        found = {name: identify(survey, self.site.name) for name, survey in self.surveys.items()}
        return {name: identity for name, identity in found.items() if identity}

    @cached_property
    def serving(self) -> set[str]:
        """The true names of these machines."""
        return {identity.member.name for identity in self.identities.values()}

    @cached_property
    def listed(self) -> dict[str, Member]:
        """The nodes and etcd's members, by name."""
        found = {node.name: _of_node(node, self.etcd is None) for node in self.nodes.nodes or ()}
        names = {one.address: one.name for one in self.site.machines}
        names |= {one.address: one.name for one in self.remembered.values()}
        for member in self.etcd or ():
            address = urlsplit(member.peer_urls[0]).hostname or ""
            name = member.name or names.get(address, member.id)  # it has never started
            found[name] = Member(name, address, ("control_plane",))
        return found

    @cached_property
    def remembered(self) -> dict[str, Member]:
        """The machines of the last deploy. Some may have left since."""
        finished = (
            identity
            for name, identity in self.identities.items()
            if self.surveys[name].membership(self.site.name) != "ours-unfinished"
        )
        return {one.name: one for identity in finished for one in identity.machines}

    @cached_property
    def unconfirmed(self) -> dict[str, Member]:
        """Those of :attr:`remembered` of which no list says whether they have left. Only etcd
        knows that of a control plane, which still votes after its Node was deleted."""
        return {
            name: one
            for name, one in self.remembered.items()
            if name not in self.listed
            and not (one.is_plane and self.etcd is not None)
            and not (one.is_node and not one.is_plane and self.nodes.nodes is not None)
        }

    @cached_property
    def unreached(self) -> dict[str, Member]:
        """Who is in the cluster, or may be, and is none of the machines of this run."""
        known = self.unconfirmed | self.listed
        return {name: one for name, one in known.items() if name not in self.serving}

    @cached_property
    def moved(self) -> dict[str, Member]:
        """The reached machines that lack their address in the cluster, by their declared names."""
        found = {
            name: replace(identity.member, address=self.address_of(identity.member))
            for name, identity in self.identities.items()
        }
        return {
            name: one
            for name, one in found.items()
            if one.address and one.address not in self.surveys[name].addresses
        }

    def address_of(self, member: Member) -> str:
        """Return a machine's address in the cluster; empty if nothing tells it.

        etcd's is certain. A node's follows a flag of kubelet, which a deploy repairs.
        """
        listed = self.listed.get(member.name)
        if listed and (listed.is_plane or not member.address):
            return listed.address
        return member.address

    def has_left(self, member: Member) -> bool:
        """Whether both etcd and the API have answered, and neither lists this node.

        The kubelet of a removed control plane may register a Node again, but can't give it the
        label of a control plane. Such a Node does not count.
        """
        if self.etcd is None or self.nodes.nodes is None or not member.is_node:
            return False
        listed, node = self.listed.get(member.name), self.nodes.node(member.name)
        if member.is_plane and listed and node and not listed.is_plane:
            return "control-plane" not in node.roles
        return listed is None

    def sign_of_life(self, member: Member) -> str:
        """Why one of :attr:`unreached` is not dead; empty if it seems to be."""
        if (node := self.nodes.node(member.name)) and node.ready:
            return "its node is Ready"
        is_taken = any(member.address in self.surveys[name].addresses for name in self.identities)
        answers = member.address in self.answering and not is_taken
        return "it answers the other machines" if answers else ""

    @property
    def has_ceph(self) -> bool:
        """Whether a deploy has prepared these machines for Ceph."""
        return self.has(CEPH_RULES)

    def has(self, path: str) -> bool:
        """Whether a machine of the cluster has this one of the paths that the survey looks for."""
        return any(path in self.surveys[name].paths for name in self.identities)


def _of_node(node: Node, trust_label: bool) -> Member:
    """Anybody can set a label, so it counts only if etcd does not say who its members are."""
    role = "control_plane" if trust_label and "control-plane" in node.roles else "worker"
    return Member(node.name, next(iter(node.addresses.get("InternalIP", ())), ""), (role,))
