"""The mirrors' files that a runtime reads at each pull, so that a change restarts nothing.

containerd: https://github.com/containerd/containerd/blob/v2.4.2/docs/hosts.md. CRI-O:
containers-certs.d(5) and containers-auth.json(5). It reads its list of mirrors only at its start,
so that list is in the layer "runtime".
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping

from facts.layer import APPLIED
from homelab import shell
from homelab.documents.document import Document, Layer
from homelab.documents.text import header, remove_undeclared
from homelab.paths import CERTS, CRIO_LOGINS
from homelab.site import runtimes
from homelab.site.model import Site
from homelab.site.runtimes import Mirror

LAYER, LOGINS = "mirrors", "mirror-logins"
# Names each hosts.toml. It is written first and removed last, so that a killed run is found.
LIST = "/etc/homelab/mirrors"
BEFORE = ".before-homelab"
CAS = "/etc/containers/certs.d"  # CRI-O's folder; containerd's would offer a CA to the registry too
LOGIN_LINE = "  header.Authorization = "
# A pull waits this long for a mirror that is off. containerd's default is 30 s, for each request.
DIAL = "3s"
LOGIN_FILES = (CRIO_LOGINS, f"{APPLIED}/{LOGINS}")

REMAINS = Layer(LAYER, (), absent=(LIST,), swept="/etc")
_FRAGMENTS = "deploys/mirrors/documents.sh"


def mirrors(site: Site) -> Layer:
    """All files without a login. Drift may run on a workstation that does not have the logins, so
    it compares the other files by this layer's live test."""
    plain = [_hosts(site, name, {}) for name in _registries(site, with_login=False)]
    blank = [_hosts(site, name, {}) for name in _registries(site, with_login=True)]
    paths = [document.path for document in (*plain, *blank)]
    listed = Document(LIST, header(site, __name__) + "".join(f"{path}\n" for path in paths))
    public = [listed, *_cas(site), *plain]
    has_login = any(mirror.login_file for mirror in site.kubernetes.mirrors)
    return Layer(
        LAYER,
        tuple(public),
        check=_keep_owners(paths),
        activate=sweep(document.path for document in (*public, *blank)),
        absent=() if has_login else LOGIN_FILES,
        live=_as_written(site, blank) if has_login else "",
        swept="/etc",
    )


def logins(site: Site, found: Mapping[str, str]) -> Layer:
    """The files with a login. ``found`` has each login in base64, by its ``login_file``."""
    documents = [_hosts(site, name, found) for name in _registries(site, with_login=True)]
    if site.kubernetes.runtime == "cri-o":
        auths = {
            runtimes.server(mirror) + runtimes.prefix(mirror): {"auth": found[mirror.login_file]}
            for mirror in site.kubernetes.mirrors
            if mirror.login_file
        }
        text = json.dumps({"auths": auths}) + "\n"
        documents.append(Document(CRIO_LOGINS, text, mode=0o600, secret=True))
    return Layer(LOGINS, tuple(documents))


def sweep(keep: Iterable[str] = ()) -> str:
    """Shell that deletes the files of mirrors that are no longer declared, and puts the owner's
    back. The CAs go last: containerd fails each pull while a hosts.toml names a missing one."""
    kept = list(keep)
    lines = [remove_undeclared("mirrors/documents", top, kept) for top in (CERTS, CAS)]
    back = shell.fragment(_FRAGMENTS, "put_back", old=hosts_file("*") + BEFORE, kept=" ".join(kept))
    return "\n".join([*lines, back])


def _keep_owners(paths: list[str]) -> str:
    """Shell that copies the owner's files before the deploy first replaces them."""
    return "\n".join(
        f"[ ! -e {path} ] || grep -qsxF {path} {LIST} || grep -q '^# Written by deploys/' {path} ||"
        f" cp -p {path} {path}{BEFORE} || exit 1"
        for path in paths
    )


def _registries(site: Site, with_login: bool) -> list[str]:
    """Those for which containerd gets a hosts.toml."""
    declared = site.kubernetes.mirrors if site.kubernetes.runtime == "containerd" else ()
    private = {name for mirror in declared if mirror.login_file for name in mirror.registries}
    names = {name for mirror in declared for name in mirror.registries}
    return sorted(private if with_login else names - private)


def _ca_file(mirror: Mirror) -> str:
    return f"{CAS}/{runtimes.server(mirror)}/homelab.crt"


def _cas(site: Site) -> list[Document]:
    """One file for each server. PEM allows text around the certificates (RFC 7468)."""
    found: dict[str, set[str]] = {}
    for mirror in site.kubernetes.mirrors:
        if mirror.ca:
            found.setdefault(_ca_file(mirror), set()).add(mirror.ca.strip() + "\n")
    return [Document(path, header(site, __name__) + "".join(sorted(found[path]))) for path in found]


def _hosts(site: Site, registry: str, found: Mapping[str, str]) -> Document:
    """Without ``server``, containerd tries the registry's own server last. It sends the header to
    the mirror and to the mirror's token service only."""
    lines, secret = [], False
    for mirror in site.kubernetes.mirrors:
        if registry not in mirror.registries:
            continue
        root = "/".join(mirror.url.split("/")[:3])
        if root == "https://docker.io":  # a web site, whose HTML fails the pull (containerd #7400)
            root = "https://registry-1.docker.io"
        lines += [f'[host."{root}/v2{runtimes.prefix(mirror)}"]', "  override_path = true"]
        lines += ['  capabilities = ["pull", "resolve"]', f'  dial_timeout = "{DIAL}"']
        if mirror.ca:
            lines.append(f'  ca = "{_ca_file(mirror)}"')
        if mirror.login_file and mirror.login_file in found:
            lines.append(f'{LOGIN_LINE}"Basic {found[mirror.login_file]}"')
            secret = True
    text = header(site, __name__) + "\n".join(lines) + "\n"
    return Document(hosts_file(registry), text, mode=0o600 if secret else 0o644, secret=secret)


def hosts_file(registry: str) -> str:
    return f"{CERTS}/{registry}/hosts.toml"


def _as_written(site: Site, blank: list[Document]) -> str:
    """Shell: each file with a login has the hash, mode and owner of its record, and is as declared
    apart from the logins. It prints no hash, from which a password could be guessed."""
    paths = [CRIO_LOGINS] if site.kubernetes.runtime == "cri-o" else [d.path for d in blank]
    record = f"{APPLIED}/{LOGINS}"
    lines = [shell.fragment(_FRAGMENTS, "as_recorded", paths=" ".join(paths), record=record)]
    lines += [
        f"grep -v '^{LOGIN_LINE}' {d.path} | sha256sum | grep -q {d.sha256} || differs {d.path}"
        for d in blank
    ]
    return "\n".join(lines)
