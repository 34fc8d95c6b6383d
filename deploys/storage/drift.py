"""Ceph's health, its disks and its copies; the default StorageClass."""

from __future__ import annotations

from collections.abc import Iterator

from facts.ceph import Ceph
from facts.view import View
from homelab.drift.finding import CLUSTER, Finding
from homelab.site.model import Site

COPIES, FOR_WRITES = 3, 2


def cluster_findings(view: View) -> Iterator[Finding]:
    ceph = view.cluster_fact(lambda facts: facts.ceph)
    if ceph is None:
        return
    yield from state_findings(view.site, ceph)


def state_findings(site: Site, ceph: Ceph) -> Iterator[Finding]:
    """Of the parts that were read."""
    if ceph.installed is False:
        yield Finding("ceph.missing", CLUSTER, "Ceph", "OSDs on the data disks", "none")
    for check in ceph.checks or ():
        rule = "ceph.error" if check.is_error else "ceph.warning"
        yield Finding(rule, CLUSTER, check.name, "HEALTH_OK", check.summary)
    for machine in site.machines if ceph.disks is not None else ():
        declared, working = len(machine.data_disks), (ceph.disks or {}).get(machine.name, 0)
        if working != declared:
            rule = "ceph.disk" if working < declared else "ceph.other-disk"
            yield Finding(rule, machine.name, "OSDs", f"{declared} that work", str(working),
                          "drift" if working < declared else "undeclared")  # fmt: skip
    for pool in ceph.pools or ():
        if pool.size < COPIES or pool.min_size < FOR_WRITES or pool.across == "osd":
            wanted = f"size {COPIES}, min_size {FOR_WRITES}, one for each host"
            actual = f"size {pool.size}, min_size {pool.min_size}, one for each {pool.across}"
            yield Finding("ceph.copies", CLUSTER, pool.name, wanted, actual)


def class_findings(view: View) -> Iterator[Finding]:
    """At most one StorageClass is the default."""
    names = view.cluster_fact(lambda f: f.storage.default_classes if f.storage else None) or ()
    if len(names) > 1:
        subject, actual = ", ".join(sorted(names)), f"{len(names)}, and new PVCs get {names[0]}"
        yield Finding("storage.two-defaults", CLUSTER, subject, "one default StorageClass", actual)


OF_MACHINE = ()
OF_CLUSTER = (cluster_findings, class_findings)
