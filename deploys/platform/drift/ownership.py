"""Which objects the site's Git repository declares: itself, or through their owners.

Argo CD's own Applications list them; labels and annotations count for nothing. Whoever may write in
a namespace can name any owner there, and change what Git has made. So nothing counts in a namespace
that is shared with other people.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING

from facts.view import View

if TYPE_CHECKING:
    from facts.access.rbac import Binding

WRITING = ("ClusterRole/edit", "ClusterRole/admin", "ClusterRole/cluster-admin")
NO_PEOPLE = ("ServiceAccount:", "User:system:kube-", "Group:system:nodes", "Group:system:bootstrap")


@dataclass(frozen=True)
class Ownership:
    """``from_git`` as in facts.access.rbac.Rbac, ``owners`` as in facts.kubernetes.pods.PodList."""

    from_git: frozenset[str]
    owners: Mapping[str, str]
    shared: frozenset[str]  # namespaces

    def in_git(self, namespace: str, *objects: str) -> bool:
        """Whether Git has one of ``objects``, "Kind/name", or one of their owners."""
        chain = [] if namespace in self.shared else list(objects)
        for one in chain:  # it grows meanwhile
            path = one.replace("/", f"/{namespace}/", 1)
            if {one, path} & self.from_git:  # an owner may have no namespace
                return True
            if (owner := self.owners.get(path)) and owner not in chain:
                chain.append(owner)
        return False


def ownership(view: View) -> Ownership:
    """If the bindings could not be read, Git has nothing."""
    rbac = view.cluster_fact(lambda facts: facts.rbac)
    if rbac is None or rbac.bindings is None:
        return Ownership(frozenset(), {}, frozenset())
    from_git = frozenset((rbac.from_git or ()) if view.site.platform else ())
    # KubeVirt's operator writes no owner into its objects.
    agents = {
        f"DaemonSet/{one.split('/')[1]}/virt-handler"
        for one in from_git
        if one.startswith("KubeVirt/")
    }
    return Ownership(
        from_git | agents,
        view.cluster_fact(lambda facts: facts.pods.owners if facts.pods else None) or {},
        frozenset(binding.namespace for binding in rbac.bindings if _shares(binding)),
    )


def _shares(binding: Binding) -> bool:
    if not binding.namespace or binding.role == "ClusterRole/view":
        return False
    return binding.role in WRITING or not all(s.startswith(NO_PEOPLE) for s in binding.subjects)
