"""What the inventory declares about a machine, in the words of its record."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from pathlib import PurePosixPath

from deploys.changes.programs.items import Key
from homelab.documents import drift_timer
from homelab.documents.document import Document, Layer
from homelab.site.model import Machine

# The owner installs drift's timer by hand, as docs/operate/drift.md says.
_TIMER = {
    ("unit", f"{drift_timer.NAME}.timer"),
    *(("new file", path) for path in (*drift_timer.FILES, str(drift_timer.ENVIRONMENT))),
}


def declared(machine: Machine, layers: Iterable[Layer], packages: Iterable[str]) -> set[Key]:
    """Return the keys for :func:`deploys.changes.programs.compare.is_declared`."""
    found = {("address", machine.address), *(("new package", name) for name in packages)}
    for layer in layers:
        found |= {("unit", name) for name in layer.units}
        found |= {("file", path) for path in layer.absent}
        found |= {key for document in layer.documents for key in _of(document)}
    return found | _TIMER


def _of(document: Document) -> Iterator[Key]:
    yield "file", document.path
    yield from (("new file", str(folder)) for folder in PurePosixPath(document.path).parents)
    names = re.findall(r"(?m)^-?([\w./-]+)", document.text)
    if document.path.startswith("/etc/sysctl.d/"):
        yield from (("sysctl", name) for name in names)
    elif document.path.startswith("/etc/modules-load.d/"):
        yield from (("module", name.replace("-", "_")) for name in names)
