"""The programs of a cluster, in the versions of the lab."""

from __future__ import annotations

from functools import cache
from pathlib import Path

from homelab.documents.document import Layer
from homelab.site import load_site
from homelab_tools.lab import twin
from homelab_tools.lab.recipes import bundle, golang
from homelab_tools.lab.recipes.parts import CORE, HELM, PLATFORM
from tests.unit.operations.sandbox import Machine, tool


@cache
def real_program(name: str) -> Path:
    """The program's path: as the lab has built it, or Debian's if the lab does not build it.

    A lab with upstream's files has built nothing. Then this builds the program once, and for
    Kubernetes this takes ten minutes on two cores.
    """
    part = next((part for part in (*CORE, HELM, *PLATFORM) if name in part.programs), None)
    if part is None:
        return Path(tool(name))
    wanted = bundle.version(load_site(twin.RACK).lock, part)
    return golang.built(part, golang.nearest(part, wanted)) / name


def lend(machine: Machine, *names: str) -> None:
    """Give the machine these programs, without a copy."""
    for name in names:
        machine.program(name, "")
        place = machine.path(f"/usr/local/bin/{name}")
        assert machine.sandbox.run("mount", "--bind", str(real_program(name)), str(place)).code == 0


def install_programs(machine: Machine, layer: Layer) -> None:
    """Install the layer's programs. Their repository is a folder of the machine, not of a NAS."""
    for document in layer.documents:
        text = document.text.replace("--repo=sftp:backup@nas:", "--repo=")
        if document.path.startswith("/usr/local"):
            machine.does(f"mkdir -p /usr/local/lib/homelab; cat >{document.path}", stdin=text)
            machine.does(f"chmod {document.mode:o} {document.path}")
