"""OCI runtimes besides runc."""

from __future__ import annotations

import re
from collections.abc import Iterator

from homelab.site.fault import Fault
from homelab.site.model import Site
from homelab.site.rules import text
from homelab.site.rules.rule import items, machines, repeated_keys, rule
from homelab.site.runtimes import selects

FIELD = "kubernetes.runtimes"


@rule
def runtime_name(site: Site) -> Iterator[Fault]:
    """The name is also the RuntimeClass's handler, which is an RFC 1123 label."""
    named = [(f"{f}.name", one.name, one.name) for f, one in items(FIELD, site.kubernetes.runtimes)]
    for field, name, _ in named:
        if name == "runc":
            yield Fault(field, name, "is the cluster's own runtime", "choose another name")
        elif not text.is_label(name):
            fix = 'write lowercase letters, digits and "-", like "nvidia"'
            yield Fault(field, name, "is no name of a runtime", fix)
    for field, first, name in repeated_keys(named):
        yield Fault(field, name, f"is the same as {first}", "choose another name")


@rule
def runtime_path(site: Site) -> Iterator[Fault]:
    """The program has an absolute path, and no arguments."""
    for field, one in items(FIELD, site.kubernetes.runtimes):
        if not re.fullmatch(r"(/[A-Za-z0-9_.+-]+)+", one.path):
            fix = 'write it like "/usr/bin/crun", without arguments'
            yield Fault(f"{field}.path", one.path, "is no absolute path of a program", fix)
        elif "/containerd-shim-" in one.path:  # the deploy sets it as BinaryName of runc's shim
            fix = "gVisor, Kata Containers and other shims are not supported; write a program "
            fix += 'with the commands of runc, like "/usr/bin/crun"'
            yield Fault(f"{field}.path", one.path, "is a containerd shim, not an OCI runtime", fix)


@rule
def runtime_nodes(site: Site) -> Iterator[Fault]:
    """A machine's declared labels match the selector."""
    for field, one in items(FIELD, site.kubernetes.runtimes):
        if one.node_selector and not any(selects(one, m.labels) for _, m in machines(site)):
            fix = "write the same labels={…} in each Machine(…) that has the runtime, or remove it"
            problem = "matches no machine's labels in the inventory"
            yield Fault(f"{field}.node_selector", one.node_selector, problem, fix)
