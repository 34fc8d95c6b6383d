"""Write the lock file of an inventory that has none. config.py calls this before a deploy."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from pathlib import Path

from homelab import presence, versions
from homelab.artefacts import fetch
from homelab.artefacts.contents import lock_of
from homelab.artefacts.errors import ArtefactError
from homelab.artefacts.flux import with_flux
from homelab.artefacts.location import UPSTREAM
from homelab.artefacts.progress import Progress
from homelab.artefacts.releases import Releases
from homelab.artefacts.resolve import complete, locked_architectures, resolve
from homelab.site import Site, derived, gitops, load_site
from homelab.site.early import site_files
from homelab.site.lock import beside, has_own_lock, text
from homelab.site.model import Lock


def write_missing_locks(argv: Sequence[str], base: str = UPSTREAM) -> None:
    """For each inventory among the arguments, which must be valid. ``base`` precedes a host's name.

    A failure is only printed: the toolkit's pins may be enough for this run. If they are not, the
    run refuses before it changes a machine.
    """
    for inventory in site_files(argv):
        site, file = load_site(inventory), beside(Path(inventory))
        if has_own_lock(site) or presence.exists(file) or versions.too_old(site.kubernetes.version):
            continue
        try:
            lock = _look_up(site, base)
            if gitops.tool(site) == gitops.FLUX and "flux" not in lock.versions:
                with Progress("fetch", 1) as progress:
                    lock = with_flux(lock, Releases(base, lock.files, progress, ()))
            with fetch.write_atomically(file) as part:
                part.write(text(lock).encode())
        except (ArtefactError, OSError) as error:
            print(f"{file} is missing, and could not be made: {error}", file=sys.stderr)
        else:
            chosen = ", ".join(f"{name} {number}" for name, number in sorted(lock.versions.items()))
            print(
                f"{file} was missing, and is made with {chosen}. Keep it in Git.", file=sys.stderr
            )


def _look_up(site: Site, base: str) -> Lock:
    """Asks upstream only for what neither the pins nor a manifest can have."""
    lock = lock_of(site) or site.lock
    archs = derived.architectures(derived.nodes(site))
    is_whole = all(lock.files.values()) and {*archs} <= locked_architectures(lock)
    if lock.kubernetes and (is_whole or site.artefacts.source != "upstream"):
        return lock
    with Progress("fetch", 2) as progress:
        releases = Releases(base, lock.files, progress, (), archs)
        if lock.kubernetes:
            return complete(lock, releases)
        return resolve(site.kubernetes.version, lock, releases)
