"""Apply and remove a machine's ``Host``."""

from __future__ import annotations

from collections.abc import Generator

from pyinfra import host, logger
from pyinfra.api import StringCommand, operation

from deploys.host_settings import mounts, undoing
from deploys.host_settings.documents import preview_script, remove_script
from homelab.documents.document import Document, Layer
from homelab.site.host import Host
from operations.layer import apply_script, pack_documents
from operations.quiet import read_quietly


@operation()
def apply(
    prepare: str,
    layer: Layer,
    secrets: tuple[Document, ...],
    reasons: list[str],
    declared: Host | None = None,
) -> Generator[StringCommand]:
    """``prepare``: :func:`deploys.host_settings.documents.prepare_script` of ``declared``."""
    if declared:
        _announce(declared)
    host.log("; ".join(reasons))
    yield StringCommand(prepare, _stdin=pack_documents(layer.documents + secrets))
    yield StringCommand(apply_script(layer), _stdin=pack_documents(layer.documents))


@operation()
def remove() -> Generator[StringCommand]:
    """See :func:`deploys.host_settings.documents.remove_script`."""
    _announce(None)
    yield StringCommand(remove_script())


@operation()
def unmount() -> Generator[StringCommand]:
    """See :func:`deploys.host_settings.mounts.remove_script`."""
    yield StringCommand(mounts.remove_script())


def _announce(declared: Host | None) -> None:
    """Warn of each path that the step undoes or leaves. pyinfra calls an operation for the plan and
    again to run it, and a file may be edited in between."""
    told = host.data.get("told_of_undoing") or []
    host.data.told_of_undoing = [*undoing.warnings(read_quietly(host, preview_script(declared)))]
    for line in host.data.told_of_undoing:
        if line not in told:
            logger.warning(f"{host.name}: {line}")
