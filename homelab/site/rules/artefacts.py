"""Artefacts: where binaries, images and charts come from."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from pathlib import Path
from urllib.parse import urlsplit

from homelab.hints import hint
from homelab.site.fault import Fault
from homelab.site.model import Site
from homelab.site.rules.rule import rule

MANIFEST = "manifest.json"


@rule
def base_missing(site: Site) -> Iterator[Fault]:
    """A mirror has a URL, and a bundle has a folder."""
    source, base = site.artefacts.source, site.artefacts.base
    if source != "upstream" and not base:
        what = "the mirror's URL" if source == "mirror" else "the bundle's folder"
        yield Fault("artefacts.base", base, f"is empty: a {source} has one", f"write {what}")


@rule
def base_superfluous(site: Site) -> Iterator[Fault]:
    """``artefacts.base`` is not set with ``source="upstream"``, which does not use it."""
    if site.artefacts.source == "upstream" and site.artefacts.base is not None:
        source = "mirror" if "://" in site.artefacts.base else "bundle"
        fix = f'write source="{source}", or remove it'
        problem = 'is not used by source="upstream"'
        yield Fault("artefacts.base", site.artefacts.base, problem, fix)


@rule
def mirror_url(site: Site) -> Iterator[Fault]:
    """A mirror has the URL of an HTTP file server, without a query, user or password."""
    base = site.artefacts.base
    if site.artefacts.source == "mirror" and base and not _is_url(base):
        fix = "write it like http://mirror.lan/homelab, without query, user or password"
        if base.startswith(("/", "~", ".")):
            fix += ', or write source="bundle" for a folder'
        yield Fault("artefacts.base", base, "is no URL of a file server", fix)


def _is_url(text: str) -> bool:
    try:
        parts = urlsplit(text)
        port = parts.port
    except ValueError:  # a port that is no number, a bracket too few
        return False
    extra = parts.query or parts.fragment or "@" in parts.netloc or re.search(r"\s", text)
    return parts.scheme in ("http", "https") and bool(parts.hostname) and not extra and port != 0


@rule
def bundle_missing(site: Site) -> Iterator[Fault]:
    """A bundle is a folder on the machine that runs pyinfra."""
    base = site.artefacts.base
    if site.artefacts.source == "bundle" and base and not _is(Path.is_dir, base):
        fix = f"make it with `{hint('bundle')}` (the lab's: `{hint('lab', 'up')}`)"
        fix = 'write source="mirror" for a URL' if "://" in base else fix
        yield Fault("artefacts.base", base, "is no folder here", fix)


@rule
def bundle_incomplete(site: Site) -> Iterator[Fault]:
    """A bundle contains its table of checksums, which is written last."""
    base = site.artefacts.base if site.artefacts.source == "bundle" else None
    if base and _is(Path.is_dir, base) and not _is(Path.is_file, base, MANIFEST):
        problem = f"is no finished bundle: it has no {MANIFEST}"
        yield Fault("artefacts.base", base, problem, "make the bundle again")


def _is(test: Callable[[Path], bool], *parts: str) -> bool:
    try:
        return test(Path(*parts).expanduser())
    except OSError, ValueError, RuntimeError:  # too long, a NUL in it, no such ~user
        return False
