"""``python -m homelab.artefacts.relock INVENTORY``: write the lock file beside an inventory.

The inventory declares the version of Kubernetes. All other versions and checksums are looked up
upstream (:mod:`homelab.artefacts.releases`). Changes are printed to stdout, one line each. A newer
patch release of Kubernetes is only reported, on stderr.

Exit codes: 0 the lock file is up to date; 1 it is not, and ``--check`` did not write it; 2 the site
has faults, or a lookup failed: the lock file is unchanged.
"""

from __future__ import annotations

import argparse
import shlex
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path

from homelab.artefacts import fetch
from homelab.artefacts.errors import ArtefactError
from homelab.artefacts.location import UPSTREAM
from homelab.artefacts.progress import Progress
from homelab.artefacts.releases import Releases
from homelab.artefacts.resolve import resolve
from homelab.site import SiteError
from homelab.site.load import load_despite
from homelab.site.lock import beside, read, text
from homelab.site.model import Lock

# Rules of homelab/site/rules/artefacts.py: the bundle is collected after this command.
IGNORED_RULES = {"bundle-missing", "bundle-incomplete"}


def main(
    arguments: Sequence[str] | None = None,
    base: str = UPSTREAM,
    pauses: tuple[float, ...] = fetch.PAUSES,
) -> int:
    """Run the command; return its exit code. ``base`` precedes each host's name."""
    parser = argparse.ArgumentParser(prog="homelab.artefacts.relock", description=__doc__)
    parser.add_argument("inventory", type=Path, help="the site's file, inventories/homelab.py")
    parser.add_argument(
        "--check", action="store_true", help="write nothing; exit code 1 if it would"
    )
    chosen = parser.parse_args(arguments)
    file = beside(chosen.inventory)
    try:
        version = load_despite(chosen.inventory, IGNORED_RULES).kubernetes.version
        old = read(file) if file.exists() else Lock()
        with Progress("fetch", 2) as progress:
            releases = Releases(base, old.files, progress, pauses)
            new = resolve(version, old, releases)
        changed = text(new) != text(old)
        print("\n".join(changes(old, new)) if changed else "nothing changed")
        if changed and not chosen.check:
            with fetch.write_atomically(file) as part:
                part.write(text(new).encode())
        for line in _advise(chosen.inventory, version, releases, changed, chosen.check):
            print(line, file=sys.stderr)
        return int(changed and chosen.check)
    except SiteError as error:
        return _print_failure(*map(str, error.faults))
    except (ArtefactError, OSError) as error:
        return _print_failure(str(error), f"nothing was written to {file}")
    except KeyboardInterrupt:
        return _print_failure(f"interrupted; nothing was written to {file}")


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
            yield f"checksum of {path.rpartition('/')[2]} {state}"


def _advise(
    inventory: Path, version: str, releases: Releases, changed: bool, check: bool
) -> Iterator[str]:
    """How to take newer releases. Nothing here changes the exit code."""
    file = shlex.quote(str(inventory))
    lock, deploy = f"./nox -s lock -- {file}", f"pyinfra {file} deploys/cluster.py"
    if changed:
        yield f"To take these versions (docs/upgrade.md): {lock if check else deploy}"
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
    return 2


if __name__ == "__main__":
    sys.exit(main())
