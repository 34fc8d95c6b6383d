"""The platform: the Git repository of the applications."""

from __future__ import annotations

import re
from collections.abc import Iterator

from homelab.site.fault import Fault
from homelab.site.git_remote import long_form, ssh_server
from homelab.site.gitops import FLUX, tool
from homelab.site.model import Site
from homelab.site.rules.rule import items, rule

# A URL, or ssh's short form: https://git-scm.com/docs/git-clone#_git_urls
REPOSITORY = re.compile(
    r"(https?|git)://[\w.-]+(:\d+)?/[\w./~+-]+|(ssh://)?\w[\w.-]*@[\w.-]+:?[\w./~+-]+"
)
REVISION = re.compile(
    r"\w[\w./-]*"
)  # https://git-scm.com/docs/git-check-ref-format, without @ and +
HOST_KEY = re.compile(
    r"(ssh-(ed25519|rsa)|ecdsa-sha2-nistp\d+) AAAA([A-Za-z0-9+/]{4})+([A-Za-z0-9+/]{2,3}={1,2})?"
)


@rule
def platform_repository(site: Site) -> Iterator[Fault]:
    """Argo CD can fetch the repository from every machine; its URL contains no password."""
    repository = site.platform.repository if site.platform else None
    if repository is not None and not REPOSITORY.fullmatch(repository):
        fix = 'write it like "https://git.example.org/me/platform.git", without a password'
        yield Fault("platform.repository", repository, "is no URL of a Git repository", fix)


@rule
def platform_revision(site: Site) -> Iterator[Fault]:
    """The revision is the name of a branch or a tag, or a commit."""
    if site.platform and not REVISION.fullmatch(site.platform.revision):
        fix = 'write the name of a branch, like "main"'
        yield Fault("platform.revision", site.platform.revision, "is no revision of Git's", fix)


@rule
def platform_ssh(site: Site) -> Iterator[Fault]:
    """A deploy key and host keys belong to a repository with an SSH URL."""
    url = site.platform.repository if site.platform else None
    if url is None or ssh_server(url) or not REPOSITORY.fullmatch(url):
        return
    if tool(site) == FLUX and "@" in url:  # a mistyped SSH URL: platform_flux reports it
        return
    example = "ssh://git@git.example.org/" if tool(site) == FLUX else "git@git.example.org:"
    for field in ("deploy_key", "host_keys"):
        if value := getattr(site.platform, field):
            fix = f'remove it, or write the repository like "{example}me/rack.git"'
            yield Fault(f"platform.{field}", value, "is used with an SSH URL only", fix)


@rule
def platform_deploy_key(site: Site) -> Iterator[Fault]:
    """The deploy key is the path of a private key. The file may be missing, because the deploy
    copies it from the cluster."""
    key = site.platform.deploy_key if site.platform else None
    if key is not None and (not re.fullmatch(r"(~/)?[^~\0\n]+", key) or key.endswith(".pub")):
        fix = 'write it like ".homelab/homelab/deploy-key"'
        yield Fault("platform.deploy_key", key, "is not the path of a private key", fix)


@rule
def platform_host_keys(site: Site) -> Iterator[Fault]:
    """A host key is a line of ssh-keyscan without its first column."""
    for path, key in items("platform.host_keys", site.platform.host_keys if site.platform else ()):
        if key.startswith("#"):
            yield Fault(path, key, "is a comment of ssh-keyscan", "remove it")
        elif not HOST_KEY.fullmatch(key):
            fix = 'write it like "ssh-ed25519 AAAA…", without the name of the host'
            yield Fault(path, key, "is not a public SSH key", fix)


@rule
def platform_path(site: Site) -> Iterator[Fault]:
    """The path is a folder inside of the repository. Argo CD reads the repository's top."""
    path = site.platform.path if site.platform else "."
    if path != "." and tool(site) != FLUX:
        yield Fault(
            "platform.path", path, "is used by Flux only", 'remove it, or write tool="flux"'
        )
    elif path != "." and not re.fullmatch(r"\./|(\./)?(\.?\w[\w.-]*(/|$))+", path, re.ASCII):
        fix = 'write it like "clusters/home"'
        yield Fault("platform.path", path, "is no folder inside of the repository", fix)
    elif tool(site) == FLUX and path.endswith((".yaml", ".yml")):  # releases accept it for Argo CD
        fix = f'write its folder, "{path.rpartition("/")[0] or "."}"'
        yield Fault("platform.path", path, "names a file", fix)


@rule
def platform_flux(site: Site) -> Iterator[Fault]:
    """Flux takes only URLs of HTTP and SSH and only whole hashes, and it knows no SSH host."""
    if site.platform is None or tool(site) != FLUX:
        return
    url, revision = site.platform.repository or "", site.platform.revision
    if re.fullmatch(r"[0-9a-f]{7,39}", revision):
        fix = f'write all 40 digits, or "refs/heads/{revision}" for a branch'
        yield Fault("platform.revision", revision, "is too short for a commit in Flux", fix)
    server = ssh_server(url)
    schemes = ("http://", "https://", "ssh://") if server else ("http://", "https://")
    if REPOSITORY.fullmatch(url) and not url.startswith(schemes):
        whole = long_form(url) or "https://git.example.org/a.git"
        yield Fault("platform.repository", url, "is no URL that Flux takes", f'write "{whole}"')
    if server and not site.platform.deploy_key:
        fix = 'write the path of a private key, like ".homelab/homelab/deploy-key"'
        yield Fault("platform.deploy_key", None, "is missing: Flux needs it for SSH", fix)
    if server and not site.platform.host_keys:
        fix = f"write each key from `{' '.join(server.keyscan)}`, without its first column"
        yield Fault("platform.host_keys", (), "is empty: Flux knows no SSH host", fix)


@rule
def platform_dns(site: Site) -> Iterator[Fault]:
    """The parts of Argo CD or Flux find each other by cluster DNS."""
    if site.platform and not site.kubernetes.coredns:
        fix = "write coredns=True, or remove platform"
        yield Fault("kubernetes.coredns", False, "is necessary for platform", fix)
