"""Programs that the deploy has installed without apt: still the verified files?

A file counts as unchanged if its inode is as recorded (:mod:`facts.runtime.artefacts`), so drift
cannot detect a change by somebody who also forged the record. ``dpkg --verify`` checks Debian's
packages.
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import UTC, datetime
from typing import TYPE_CHECKING

from deploys.runtime import version
from facts.view import Observed, View
from homelab.artefacts.artefact import Artefact
from homelab.drift.finding import Finding
from homelab.site import derived

if TYPE_CHECKING:
    from facts.runtime.artefacts import ArtefactFile, Artefacts

OTHERS_WRITE = 0o022


def findings(view: View, observed: Observed) -> Iterator[Finding]:
    """One finding for each file, or a single one if another version is installed."""
    read = observed.facts.artefacts
    if read is None or read.files is None or read.stamps is None:
        return
    # upstream's archive, or the program itself in a bundle that was built from source
    runtime = (view.site.kubernetes.runtime, derived.runtime_service(view.site))
    for artefact, sha256 in observed.artefacts:
        found = list(_artefact(observed, artefact, sha256, read))
        yield from found
        if artefact.name in runtime and not found:
            yield from _running(view, observed)


def _running(view: View, observed: Observed) -> Iterator[Finding]:
    survey, site = observed.facts.survey, view.site
    if survey and (runs := version.other_version(site, survey)):
        yield Finding("artefact.version", observed.name, site.kubernetes.runtime,
                      version.locked(site), f"installed, but {runs} still runs",
                      "not-yet-applied")  # fmt: skip


def _artefact(
    observed: Observed, artefact: Artefact, sha256: str, read: Artefacts
) -> Iterator[Finding]:
    assert read.files is not None
    assert read.stamps is not None
    stamp = read.stamps.get(artefact.name, ())
    recorded = {line.split()[0]: line for line in stamp[1:]}
    binary = artefact.kind == "binary"
    paths = dict.fromkeys([*artefact.files, *recorded])
    files = [read.files[path] for path in paths if path in read.files]
    same = binary and len(files) == len(paths) and all(file.sha256 == sha256 for file in files)
    if not same and (stamp[:1] != (sha256,) or not paths):
        actual = "another version" if stamp else "never installed"
        yield Finding("artefact.version", observed.name, artefact.name, artefact.version, actual,
                      "not-yet-applied")  # fmt: skip
        return
    for path in paths:
        if path not in read.files:
            yield Finding("artefact.missing", observed.name, path, "there", "missing")
    for file in files:
        yield from _file(observed, file, sha256 if binary else "", recorded.get(file.path, ""))


def _file(observed: Observed, file: ArtefactFile, sha256: str, recorded: str) -> Iterator[Finding]:
    """``sha256`` is "" for a file from an archive: only the archive's hash is known."""
    if file.stat != recorded and (not sha256 or file.sha256 != sha256):
        yield Finding(
            "artefact.content", observed.name, file.path,
            f"sha256 {sha256[:12]}" if sha256 else "as unpacked",
            f"sha256 {(file.sha256 or '')[:12]}" if sha256 else "changed or replaced",
            since=datetime.fromtimestamp(file.changed_at, UTC),
        )  # fmt: skip
    if file.mode & OTHERS_WRITE or file.owner != "root":
        yield Finding("access.mode", observed.name, file.path,
                      f"{file.mode & ~OTHERS_WRITE:o} root:root",
                      f"{file.mode:o} {file.owner}:{file.group}")  # fmt: skip
