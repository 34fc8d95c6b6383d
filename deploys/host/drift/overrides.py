"""Undeclared files that change what root runs, or from which server images come."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import PurePosixPath

from facts.view import Observed, View
from homelab.documents import drift_timer
from homelab.drift.finding import Finding
from homelab.paths import CERTS
from homelab.site.model import Site

PRELOAD = "/etc/ld.so.preload"
# Expected files that belong to no package: popularity-contest writes its own when it is installed,
# and docs/operate/drift.md describes how to install drift's timer.
KNOWN = ("/etc/cron.d/popularity-contest", *drift_timer.FILES)


def findings(view: View, observed: Observed) -> Iterator[Finding]:
    """All files that no layer of the deploy writes."""
    read, ours = observed.facts.overrides, observed.written_paths
    if read is None or ours is None:
        return
    ours |= {f.path for f in read.registries or () if _is_declared(view.site, f.path)}
    rules = {file.path: "access.starting" for file in read.starting or ()}
    rules |= {file.path: "host.unit-override" for file in read.files or ()}
    rules |= {file.path: "image.registry" for file in read.registries or ()}
    for file in (*(read.files or ()), *(read.starting or ()), *(read.registries or ())):
        rule = "access.preload" if file.path == PRELOAD else rules[file.path]
        if file.path not in ours and file.path not in KNOWN:
            yield Finding(
                rule, observed.name, file.path, "no such file", "there", "undeclared",
                since=datetime.fromtimestamp(file.changed_at, UTC),
            )  # fmt: skip
    if read.kubelet_args:
        yield Finding("kubelet.extra-args", observed.name, "/etc/default/kubelet",
                      "no flags", read.kubelet_args, "undeclared")  # fmt: skip


def _is_declared(site: Site, path: str) -> bool:
    """Whether it is a hosts.toml of Spegel or of a mirror. One with a login is in no layer of the
    machine: the live test of the layer "mirrors" compares it."""
    folder, kubernetes = PurePosixPath(path).parent, site.kubernetes
    if kubernetes.runtime != "containerd" or str(folder.parent) != CERTS:
        return False
    return kubernetes.spegel or any(folder.name in one.registries for one in kubernetes.mirrors)
