"""Where artefacts come from: upstream, a mirror or a bundle. For each, URL = base + path."""

from __future__ import annotations

import urllib.error
import urllib.request
from functools import lru_cache
from pathlib import Path

from homelab import tls
from homelab.artefacts import fetch
from homelab.artefacts import manifest as manifests
from homelab.artefacts.artefact import Artefact
from homelab.artefacts.errors import ArtefactError
from homelab.artefacts.manifest import Manifest
from homelab.site.model import Site

UPSTREAM = "https://"
TIMEOUT = 15.0  # seconds without data from a mirror


def folder(site: Site) -> Path | None:
    """The bundle's absolute path; None if the site uses no bundle."""
    if site.artefacts.source != "bundle":
        return None
    return Path(_declared_base(site)).expanduser().resolve()


def base(site: Site) -> str:
    """The URL that a relative path is appended to."""
    if site.artefacts.source == "upstream":
        return UPSTREAM
    where = folder(site)
    return f"{where.as_uri() if where else _declared_base(site).rstrip('/')}/"


def url(site: Site, artefact: Artefact) -> str:
    """The artefact's URL: ``https://…``, ``http://mirror…`` or ``file:///…``.

    Raises ValueError for an image from upstream: registries do not serve images as files, so pull
    ``artefact.reference`` instead.
    """
    if artefact.kind == "image" and site.artefacts.source == "upstream":
        raise ValueError(f"upstream has {artefact.reference} in a registry, not as a file")
    return base(site) + artefact.path


def manifest(site: Site) -> Manifest:
    """The manifest of the bundle or mirror; empty for upstream and for a mirror without one.

    Raises ArtefactError if a bundle has none, if the mirror does not answer, or if it is malformed.
    """
    where = folder(site)
    if where:
        return _read_manifest(where, _file_state(where / manifests.NAME))
    return _request_once(base(site)) if site.artefacts.source == "mirror" else manifests.EMPTY


def checksum(site: Site, artefact: Artefact, manifest_: Manifest | None = None) -> str:
    """The SHA-256 that the file must have; see :func:`resolve_checksum`."""
    return resolve_checksum(artefact, manifest(site) if manifest_ is None else manifest_)


def resolve_checksum(artefact: Artefact, manifest_: Manifest) -> str:
    """The SHA-256 from the lock file or the manifest. Raises ArtefactError if both are missing, or
    if they differ."""
    entry = manifest_.get(artefact.path)
    if artefact.sha256 and entry and entry.sha256 != artefact.sha256:
        why = f"{manifest_.where} says {entry.sha256}, the lock file {artefact.sha256}"
        raise ArtefactError(f"{artefact.path} is refused", why, manifests.FIX, "bundle")
    known = artefact.sha256 or (entry.sha256 if entry else None)
    if known is None:
        label = f"{artefact.name} {artefact.version}"
        label += "" if artefact.architecture == "amd64" else f" for {artefact.architecture}"
        raise ArtefactError(f"no SHA-256 is known for {label}", artefact.why, "look it up", "lock")
    return known


def request_manifest(base_: str) -> Manifest:
    """Fetch the manifest of a mirror; empty if it has none. Raises ArtefactError if the mirror does
    not answer."""
    where = base_ + manifests.NAME
    try:
        context = tls.client_context()
        with urllib.request.urlopen(where, timeout=TIMEOUT, context=context) as response:
            return manifests.parse(fetch.read_body(response), where)
    except urllib.error.HTTPError as error:
        with error:
            if error.code == 404:
                return manifests.EMPTY
        raise ArtefactError(f"the mirror refuses {where}", f"HTTP {error.code}") from None
    except OSError as error:
        why = str(getattr(error, "reason", error))
        raise ArtefactError(f"{where} can't be read", why, "check artefacts.base") from None


def _declared_base(site: Site) -> str:
    if not site.artefacts.base:
        what = f"artefacts.source is {site.artefacts.source!r} and artefacts.base is missing"
        raise ArtefactError(what, fix="set it to a URL or a folder")
    return site.artefacts.base


def _file_state(path: Path) -> tuple[int, ...]:
    try:
        stat = path.stat()
    except OSError:
        return ()
    return stat.st_size, stat.st_mtime_ns, stat.st_ino


_request_once = lru_cache(maxsize=8)(request_manifest)  # once per mirror and process


@lru_cache(maxsize=8)
def _read_manifest(where: Path, state: tuple[int, ...]) -> Manifest:
    del state  # only a key of the cache: a changed file is read again
    return manifests.read(where)
