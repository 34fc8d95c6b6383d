"""Folders and files of root that others can change or read, and a foreign CNI configuration."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING

from facts.host.protected import ETCD, SHADOW
from facts.view import Observed, View
from homelab.drift.finding import Finding
from homelab.paths import BRIDGE_CONFLIST, CALICO_CONFLIST, CILIUM_CONFLIST, CNI_CONF
from homelab.site import derived

if TYPE_CHECKING:
    from facts.host.modes import Entry

POD_NETWORKS = (CILIUM_CONFLIST, BRIDGE_CONFLIST)


def findings(view: View, observed: Observed) -> Iterator[Finding]:
    """Without the deploy's own files, which their layers check."""
    entries = (observed.facts.modes.entries or ()) if observed.facts.modes else ()
    paths = {entry.path for entry in entries}
    ours = observed.written_paths
    if ours is None:
        return
    ours |= {path for layer in observed.layers for path in layer.absent}
    # The runtime takes the first configuration in the order of their names.
    known = (*POD_NETWORKS, CALICO_CONFLIST) if derived.has_calico(view.site) else POD_NETWORKS
    first = min(paths.intersection(known), default="")
    cni = view.site.kubernetes.cilium_values.get("cni")
    if isinstance(cni, Mapping) and cni.get("exclusive") is False:  # for Multus
        first = ""
    for entry in entries:
        if entry.path in ours:
            continue
        if f"{ETCD}/member" in paths or entry.path != ETCD:  # a worker may have an empty one
            yield from _mode(observed, entry)
        is_network = entry.path.endswith((".conf", ".conflist", ".json"))
        if is_network and entry.path.startswith(f"{CNI_CONF}/") and entry.path < first:
            yield Finding("network.cni-config", observed.name, entry.path,
                          f"no file before {first}", "there", "undeclared")  # fmt: skip


def _mode(observed: Observed, entry: Entry) -> Iterator[Finding]:
    group = "root"
    if entry.path.startswith(ETCD):
        forbidden = 0o077
    elif entry.path in SHADOW:
        group = "shadow"
        forbidden = 0o027 if entry.group in ("root", group) else 0o067
    else:
        forbidden = 0o002 if entry.group == group else 0o022
    if entry.mode & forbidden or entry.owner != "root":
        mode = 0o640 if entry.path in SHADOW else entry.mode & 0o755 & ~forbidden
        yield Finding("access.mode", observed.name, entry.path, f"{mode:o} root:{group}",
                      f"{entry.mode:o} {entry.owner}:{entry.group}")  # fmt: skip
