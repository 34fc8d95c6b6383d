"""``python -m homelab_tools.relock INVENTORY``: write the lock file beside an inventory.

The inventory declares the version of Kubernetes. All other versions and checksums are looked up
upstream (:mod:`homelab.artefacts.releases`). Changes are printed to stdout, one line each. A newer
patch release of Kubernetes is only reported, on stderr.

Exit codes: 0 the lock file is up to date; 1 it is not, and ``--check`` did not write it; 2 the site
has faults, or a lookup failed: the lock file is unchanged.
"""

from __future__ import annotations

import json
import sys
from argparse import Namespace
from collections.abc import Iterator, Sequence
from pathlib import Path

from homelab import presence
from homelab.artefacts import fetch
from homelab.artefacts.errors import ArtefactError
from homelab.artefacts.flux import with_flux
from homelab.artefacts.location import UPSTREAM
from homelab.artefacts.progress import Progress
from homelab.artefacts.releases import Releases
from homelab.artefacts.resolve import complete, locked_architectures, resolve
from homelab.hints import hint, page
from homelab.site import SiteError, derived, gitops
from homelab.site.load import load_despite
from homelab.site.lock import beside, missing_lock, read, text
from homelab.site.model import Lock
from homelab_tools import exits, options
from homelab_tools.exits import Exit

# Rules of homelab/site/rules/artefacts.py: the bundle is collected after this command.
IGNORED_RULES = {"bundle-missing", "bundle-incomplete"}


def main(
    arguments: Sequence[str] | None = None,
    base: str = UPSTREAM,
    pauses: tuple[float, ...] = fetch.PAUSES,
) -> int:
    return start(options.lock().parse_args(arguments), base, pauses)


def start(
    chosen: Namespace,
    base: str = UPSTREAM,
    pauses: tuple[float, ...] = fetch.PAUSES,
    is_new: bool = False,
) -> int:
    """Run the command; return its exit code. ``base`` precedes each host's name. ``is_new``: no
    cluster runs the lock file's versions yet."""
    chosen.inventory = Path(chosen.inventory)
    file = beside(chosen.inventory)
    try:
        site = load_despite(chosen.inventory, IGNORED_RULES)
        version, has_flux = site.kubernetes.version, gitops.tool(site) == gitops.FLUX
        old = read(file) if presence.exists(file) else Lock()
        archs = derived.architectures(derived.nodes(site))
        with Progress("fetch", 2 + has_flux) as progress:
            releases = Releases(base, old.files, progress, pauses, archs)
            # The first machine of another architecture must not upgrade the whole cluster.
            had = locked_architectures(old)
            keeps = bool(had and {*archs} - had) and not is_new and not missing_lock(site)
            new = complete(old, releases) if keeps else resolve(version, old, releases)
            if has_flux and not (keeps and "flux" in new.versions):
                new = with_flux(new, releases)
        changed = text(new) != text(old)
        lines = list(changes(old, new))
        if chosen.json:
            print(json.dumps({"schema": "homelab-lock/1", "changed": changed, "changes": lines}))
        else:
            print("\n".join(lines) if changed else "nothing changed")
        if changed and not chosen.check:
            with fetch.write_atomically(file) as part:
                part.write(text(new).encode())
        for line in _advise(chosen.inventory, version, releases, changed, chosen.check):
            print(line, file=sys.stderr)
        return exits.code(Exit.FOUND, of_nox=1) if changed and chosen.check else 0
    except SiteError as error:
        return _print_failure(*map(str, error.faults))
    except (ArtefactError, OSError) as error:
        return _print_failure(str(error), f"nothing was written to {file}")
    except KeyboardInterrupt:
        _print_failure(f"interrupted; nothing was written to {file}")
        return exits.code(Exit.INTERRUPTED, of_nox=2)


def changes(old: Lock, new: Lock) -> Iterator[str]:
    """The differences between two locks, one line each."""
    before = {"Kubernetes": old.kubernetes, **old.versions, **old.images}
    after = {"Kubernetes": new.kubernetes, **new.versions, **new.images}
    changed = {
        name: [version for version in (before.get(name), after.get(name, "removed")) if version]
        for name in after | before
        if before.get(name) != after.get(name)
    }
    yield from (f"{name} {' -> '.join(versions)}" for name, versions in changed.items())
    reported = [version for versions in changed.values() for version in versions]
    for path in sorted({*old.files, *new.files}):
        # The checksum of a file of another version differs in any case: the version is enough.
        if old.files.get(path) != new.files.get(path) and not any(v in path for v in reported):
            state = "added" if path in new.files else "removed"
            folder, _, name = path.rpartition("/")
            yield f"checksum of {name}{' for arm64' * folder.endswith('/arm64')} {state}"


def _advise(
    inventory: Path, version: str, releases: Releases, changed: bool, check: bool
) -> Iterator[str]:
    """How to take newer releases. Nothing here changes the exit code."""
    lock, deploy = hint("lock", inventory=inventory), hint("deploy", inventory=inventory)
    if changed:
        how = page("docs/operate/upgrade.md")
        yield f"To take these versions ({how}): {lock if check else deploy}"
    try:
        if newer := releases.newer_patch(version):
            yield (
                f"Kubernetes {newer} is released, and {inventory} declares {version}. "
                f'To take it, write version="{newer}" there, then: {lock}'
            )
    except ArtefactError as error:
        yield f"It is unknown whether Kubernetes {version} has a newer patch release: {error}"


def _print_failure(*lines: str) -> int:
    for line in lines:
        print(f"✗ {line}", file=sys.stderr)
    return exits.refused()


if __name__ == "__main__":
    sys.exit(main())
