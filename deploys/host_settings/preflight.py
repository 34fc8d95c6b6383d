"""Names in a ``Host`` that only the machine can check."""

from __future__ import annotations

import re
from collections.abc import Iterator

from deploys.host_settings import mounts
from deploys.host_settings.documents import PROGRAMS
from homelab import shell
from homelab.site.host import Host

# They appear with the modules or interfaces that a deploy adds.
LATER = re.compile(
    r"net\.(bridge\.|netfilter\.|nf_conntrack_max|ipv[46]\.(conf|neigh)\.(?!all\.|default\.))"
)


def look_script(host: Host, had_mounts: bool = False) -> str:
    paths = [file.path for file in host.files]
    script = shell.script(
        f"{PROGRAMS}/look.sh", paths=paths, names=host.sysctls, modules=host.modules
    )
    return script + (mounts.look_script(host) if host.mounts or had_mounts else "")


def notices(output: str) -> list[str]:
    """Return the warnings in the output of :func:`look_script`."""
    found = (line.partition(" ") for line in output.splitlines())
    return [f"host.mounts: {text}" for kind, _, text in found if kind == "notice"]


def problems(output: str, installs: bool) -> Iterator[str]:
    """From the output of :func:`look_script`. If the deploy ``installs`` packages, they may bring
    modules, and a module may bring sysctls; a wrong name then fails in the deploy's step."""
    found = [line.partition(" ")[::2] for line in output.splitlines()]
    loads = installs or any(kind in ("unloaded", "no-modprobe") for kind, _ in found)
    for kind, name in found:
        if kind == "module" and not installs:
            yield (
                f"host.modules: its kernel has no module {name}. Correct the name, or add the "
                "module's package to host.packages"
            )
        elif kind == "no-modprobe" and not installs:
            yield 'host.modules: it has no modprobe. Add "kmod" to host.packages'
        elif kind == "sysctl" and not loads and not LATER.match(name):
            yield (
                f"host.sysctls: its kernel has no {name}. Correct the name (`sudo sysctl -a` lists "
                "them), or add its module to host.modules"
            )
        elif kind == "mount":
            yield f"host.mounts: {name}"
        elif kind == "folder":
            yield f"host.files: {name} is a folder. Add the file's name to the path"
