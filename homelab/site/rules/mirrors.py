"""Registry mirrors, and Spegel."""

from __future__ import annotations

import re
import ssl
import stat
from collections.abc import Iterator

from homelab.site import runtimes
from homelab.site.fault import Fault
from homelab.site.model import Site
from homelab.site.rules.access import stat_file
from homelab.site.rules.rule import items, repeated_keys, rule
from homelab.site.runtimes import IMAGE_NAME, REGISTRIES, Mirror
from homelab.site.text_file import TextFileError

FIELD = "kubernetes.mirrors"
DOCKER_HUB = (
    *("index.docker.io", "registry-1.docker.io", "registry.docker.io", "hub.docker.io"),
    *("docker.com", "www.docker.com", "hub.docker.com"),
)


@rule
def mirror_address(site: Site) -> Iterator[Fault]:
    """A mirror's URL can begin an image's name. With any other one, CRI-O fails each pull."""
    for field, mirror in _mirrors(site):
        if not _is_url(mirror.url):
            fix = 'write it like "https://nas.home.arpa:5000/hub", with a path in lowercase or none'
            fix += "; a login belongs into login_file" * ("@" in mirror.url)
            yield Fault(f"{field}.url", mirror.url, "is no URL of a registry", fix)


@rule
def mirror_repeated(site: Site) -> Iterator[Fault]:
    """Each mirror is declared once, because CRI-O has one login for it."""
    places = (
        (f"{field}.url", runtimes.server(mirror) + runtimes.prefix(mirror), mirror.url)
        for field, mirror in _mirrors(site)
        if _is_url(mirror.url)
    )
    for field, first, url in repeated_keys(places):
        yield Fault(field, url, f"is the same as {first}", "name all its registries there")


@rule
def mirror_registries(site: Site) -> Iterator[Fault]:
    """A mirror names its registries as the names of their images begin."""
    for field, mirror in _mirrors(site):
        if not mirror.registries:
            yield Fault(f"{field}.registries", (), "is empty", 'write ("docker.io",), for example')
        for path, name in items(f"{field}.registries", mirror.registries):
            bare = name.lower().removesuffix(":443").removesuffix(".")
            if bare in DOCKER_HUB:
                yield Fault(path, name, "is not Docker Hub's name in images", 'write "docker.io"')
            elif bare in REGISTRIES and bare != name:  # the runtimes compare the text
                yield Fault(path, name, "is not how images name this registry", f'write "{bare}"')
            elif not _is_place(name) or "/" in name or not {".", ":"} & {*name}:
                fix = 'write what an image has before its first "/", like "ghcr.io"'
                yield Fault(path, name, "is no name of a registry", fix)
            elif name in REGISTRIES and site.artefacts.source == "mirror":
                fix = "remove it: its images come from that mirror"
                yield Fault(path, name, "has a mirror already, in artefacts.base", fix)


@rule
def mirror_without_tls(site: Site) -> Iterator[Fault]:
    """A CA and a login need HTTPS."""
    for field, mirror in _mirrors(site):
        used = [name for name in ("ca", "login_file") if getattr(mirror, name) is not None]
        if used and mirror.url.startswith("http://"):
            fix = f"begin it with https://, or remove {' and '.join(used)}"
            yield Fault(f"{field}.url", mirror.url, f"has no TLS, which {used[0]} needs", fix)


@rule
def mirror_ca(site: Site) -> Iterator[Fault]:
    """The CA is a certificate's text. With any other, containerd fails each pull, and does not try
    the registry either."""
    for field, mirror in _mirrors(site):
        if mirror.ca is None:
            continue
        if "PRIVATE KEY" in mirror.ca:
            yield Fault(f"{field}.ca", "…", "has a private key", "keep only the certificate")
        elif not _is_certificate(mirror.ca):
            fix = 'write Path("ca.crt").read_text(), after "from pathlib import Path"'
            yield Fault(f"{field}.ca", mirror.ca, "is no certificate in PEM format", fix)


@rule
def mirror_login(site: Site) -> Iterator[Fault]:
    """The login is in a file that only its owner can read."""
    for path, mirror in _mirrors(site):
        field, file = f"{path}.login_file", mirror.login_file
        if file is None:
            continue
        found = stat_file(file)
        if found is None or not stat.S_ISREG(found.st_mode):
            shown = "…" if ":" in file else file  # it may be the login itself
            fix = "name a file with mode 600 and the line USER:PASSWORD"
            yield Fault(field, shown, "is not a file" if found else "does not exist", fix)
        elif found.st_mode & 0o077:
            problem = f"can be read by others (mode {found.st_mode & 0o777:04o})"
            yield Fault(field, file, problem, "chmod 600 it")
        # load_site() puts its ``ssh_key`` in place of a file that only another workstation has
        elif all(machine.ssh_key != file for machine in site.machines):
            try:
                runtimes.read_login(file)
            except TextFileError as error:
                yield Fault(field, file, error.problem, error.fix)
            except OSError as error:
                problem = f"can't be read ({error.strerror})"
                yield Fault(field, file, problem, "check its owner and mode")


@rule
def spegel_alone(site: Site) -> Iterator[Fault]:
    """Spegel needs containerd, and moves all other files out of its folder: github.com/spegel-org/
    spegel, pkg/oci/containerd/mirror.go."""
    field, kubernetes = "kubernetes.spegel", site.kubernetes
    if not kubernetes.spegel:
        return
    if kubernetes.runtime != "containerd":
        yield Fault(field, True, "needs containerd", 'remove it, or write runtime="containerd"')
    elif kubernetes.mirrors:
        fix = "remove one of them; Spegel's chart takes mirrors in spegel.additionalMirrorTargets"
        yield Fault(field, True, f"would remove the files of {FIELD}", fix)
    elif site.artefacts.source == "mirror":
        fix = 'remove it, or use a bundle: Artefacts(source="bundle", …)'
        yield Fault(field, True, "would remove the files of the mirror in artefacts.base", fix)


def _mirrors(site: Site) -> Iterator[tuple[str, Mirror]]:
    return items(FIELD, site.kubernetes.mirrors)


def _is_url(url: str) -> bool:
    scheme, _, place = url.partition("://")
    return scheme in ("http", "https") and _is_place(place.removesuffix("/"))


def _is_place(text: str) -> bool:
    port = re.search(r":([0-9]{1,6})", text)
    return bool(IMAGE_NAME.fullmatch(text)) and (not port or 0 < int(port[1]) < 2**16)


def _is_certificate(text: str) -> bool:
    try:
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_verify_locations(cadata=text)
    except ssl.SSLError, ValueError, TypeError:  # TypeError: not ASCII
        return False
    return True
