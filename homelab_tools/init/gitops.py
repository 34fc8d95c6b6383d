"""`homelab init --git`: the repository's settings, its deploy key and the first commit."""

from __future__ import annotations

import base64
import hashlib
import re
import shlex
import shutil
import subprocess
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from pathlib import Path

import click

from homelab import presence
from homelab.site import Platform, Site, derived, ssh_config
from homelab.site.git_remote import Server, long_form, ssh_server
from homelab.site.rules import text
from homelab.site.rules.platform import HOST_KEY, REPOSITORY
from homelab_tools.init import InitError
from homelab_tools.init.propose import Proposal

ADDRESSES = Path("gateway/addresses.yaml")
AGAIN = ". Correct that, and run this again"
FORMS = "git@github.com:me/rack.git or ssh://git@nas:2222/me/rack.git, or its https URL if public"


def declare(url: str, trust: str, asks: bool, has_starter: bool = True) -> Platform:
    """Check the URL, and get the keys of a Git host that Argo CD does not know. ``trust`` is the
    value of --ssh-host-key."""
    url = url.strip()
    server = ssh_server(url)
    # No message has the URL, because it may contain a token.
    if "@" in url and not server and ("://" in url or ":" in url.partition("@")[0]):
        raise InitError(f"--git: write the URL without a password or a token, like {FORMS}")
    if not REPOSITORY.fullmatch(url) or ("@" in url and not server):
        raise InitError(f"--git: write the repository's URL, like {FORMS}")
    if not has_starter:
        raise InitError("--git needs the files that --no-starter leaves out. Omit one of the two")
    for program, package in (("git", "git"), ("ssh-keygen", "openssh-client")):
        if not shutil.which(program):
            raise InitError(f"--git needs {program}: sudo apt install {package}")
    if not server or server.is_known_to_argo_cd:
        return Platform(repository=url)
    _require_port(url, server)
    return Platform(repository=url, host_keys=_host_keys(server, trust, asks))


def _require_port(url: str, server: Server) -> None:
    """Refuse a URL that lacks its server's port. The cluster would ask the sshd on port 22."""
    if re.match(r"ssh://[^/]*:\d", url):
        return
    meant = long_form(url) or url
    if ssh_server(meant) != server:
        as_folder = f"ssh://{url.replace(':', '/', 1)}"
        raise InitError(
            f"--git: ssh's short form has no port. Write {meant}, or {as_folder} if that number is "
            "a folder"
        )
    if not ssh_config.is_available():
        return
    user = url.removeprefix("ssh://").partition("@")[0]
    try:
        login = ssh_config.Config(None, server.host, user, None)
    except ssh_config.ConfigError as error:
        raise InitError(f"--git: ssh can't read its configuration: {error}") from None
    if (port := int(login["port"])) != server.port:
        real = url.replace(f"@{server.host}", f"@{login['hostname']}", 1)
        raise InitError(
            f"--git: ssh's configuration has the port {port} for {server.host}, and the cluster "
            f"does not read it. Write {long_form(real, port)}"
        )


def _host_keys(server: Server, trust: str, asks: bool) -> tuple[str, ...]:
    """All of them, because Argo CD's client does not prefer the type of a key that it knows."""
    scan = subprocess.run(server.keyscan, capture_output=True, text=True, errors="replace")
    if not (keys := _keys(scan.stdout)):
        raise InitError(
            f"--git: {server} does not answer SSH. Argo CD can't use an alias of ~/.ssh/config, so "
            f"the URL needs the real name and port. Try: {shlex.join(server.keyscan)}"
        )
    known = _known(server)
    click.echo(f"Argo CD will trust these SSH host keys of {server}:", err=True)
    for key in keys:
        kind, data = key.split()
        digest = base64.b64encode(hashlib.sha256(base64.b64decode(data)).digest()).decode()
        remark = "  (in your known_hosts)" if key in known else ""
        click.echo(f"  SHA256:{digest.rstrip('=')}  {kind}{remark}", err=True)
    new = {key.split()[0] for key in keys if key not in known}
    if new & {key.split()[0] for key in known if key not in keys}:
        raise InitError(
            f"your known_hosts has another key for {server}. If the server got a new one, remove "
            f"the old one: ssh-keygen -R {shlex.quote(str(server))}"
        )
    if new:
        click.echo("Compare them with the server's: ssh-keygen -lf on its host keys.", err=True)
        if not (click.confirm("Trust them?", err=True) if asks else trust != "known"):
            raise InitError(f"the host keys of {server} are not trusted; nothing was written")
    return keys


def _known(server: Server) -> tuple[str, ...]:
    find = ["ssh-keygen", "-F", str(server), "-f", str(Path.home() / ".ssh/known_hosts")]
    return _keys(subprocess.run(find, capture_output=True, text=True, errors="replace").stdout)


def _keys(known_hosts: str) -> tuple[str, ...]:
    found = {" ".join(line.split()[1:3]) for line in known_hosts.splitlines()}
    return tuple(sorted(filter(HOST_KEY.fullmatch, found)))


def add_to(proposal: Proposal, platform: Platform | None) -> Proposal:
    if platform is None:
        return proposal
    site = proposal.site
    _addresses(site)
    if ssh_server(str(platform.repository)):
        platform = platform.replace(deploy_key=str(derived.out_folder(site) / "deploy-key"))
    return replace(proposal, site=site.replace(platform=platform))


def _addresses(site: Site) -> dict[str, str]:
    """The last two of the range: Cilium gives other Services the first ones that are free."""
    ends = text.address_range(site.network.load_balancer_range or "")
    if not ends or ends[0] == ends[1]:
        raise InitError(
            "--git: the gateway and the DNS server need two free addresses outside of the DHCP "
            "range. Name a range with --load-balancer-range. Nothing was written"
        )
    return {"names": str(ends[1] - 1), "gateway": str(ends[1])}


def with_addresses(file: bytes, site: Site) -> bytes:
    """The content of ADDRESSES."""
    for service, address in _addresses(site).items():
        comment = f"  # of {service}"
        file = file.replace(f'""{comment}'.encode(), f'"{address}"{comment}'.encode())
    return file


def make_key(folder: Path, site: Site) -> str:
    """Returns the public key, or "" if the repository needs none. A key that exists is kept,
    because the Git host may know it."""
    if not site.platform or not site.platform.deploy_key:
        return ""
    file = folder / site.platform.deploy_key
    for private in (file.parent.parent, file.parent):
        private.mkdir(mode=0o700, exist_ok=True)
    if not presence.exists(file):
        _run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", f"argocd@{site.name}", "-f", file)
    return _run("ssh-keygen", "-y", "-P", "", "-f", file).strip()


def begin(folder: Path, platform: Platform) -> bool:
    """Make the folder a repository with this remote. False if it is one with commits or with
    another remote, which is left as it is."""
    url = str(platform.repository)
    if not (folder / ".git").exists():
        _run("git", "init", "--quiet", folder)
    if _ask(folder, "rev-list", "--all", "-1") or _ask(folder, "ls-files"):
        return False
    if not (remote := _ask(folder, "config", "remote.origin.url")):
        _run("git", "-C", folder, "remote", "add", "origin", url)
    elif remote != url:
        return False
    _run("git", "-C", folder, "symbolic-ref", "HEAD", f"refs/heads/{platform.revision}")
    return True


def commit(folder: Path, files: Iterable[Path], message: str) -> bool:
    """Commit only these files, since the folder may have the user's own. False if Git refuses."""
    names = [str(file.relative_to(folder)) for file in files]
    defaults = {"user.name": "homelab init", "user.email": "homelab@localhost"}
    lacking = [key for key in defaults if not _ask(folder, "config", key)]
    identity = [word for key in lacking for word in ("-c", f"{key}={defaults[key]}")]
    try:
        _run("git", "-C", folder, "add", "--force", "--", *names)
        if _ask(folder, "diff", "--cached", "--name-only"):
            _run("git", "-C", folder, *identity, "commit", "--quiet", "-m", message)
    except InitError as error:
        click.echo(f"The files are not committed. {str(error).removesuffix(AGAIN)}", err=True)
        return False
    return True


def push_commands(folder: Path, platform: Platform, is_committed: bool) -> Iterator[str]:
    url, remote = str(platform.repository), _ask(folder, "config", "remote.origin.url")
    if is_committed:
        yield f"git push -u origin {platform.revision}"
        return
    yield "git add . && git commit -m 'Add the cluster'"
    yield f"git push {'origin' if remote == url else shlex.quote(url)} HEAD:{platform.revision}"


def where_to_enter(url: str, public: str) -> Sequence[str]:
    host, path = url.partition("@")[2].partition(":")[::2]
    page = f"https://{host}/{path.removesuffix('.git').strip('/')}"
    places = {
        "github.com": f"{page}/settings/keys/new",
        "gitlab.com": f"{page}/-/settings/repository",
    }
    place = places.get(host) if "://" not in url else None
    return [
        "Add this line to the repository as a read-only deploy key, at",
        f"{place or 'Settings > Deploy keys on your Git host'}:\n",
        f"{public}\n",
    ]


def _ask(folder: Path, *words: str) -> str:
    git = ["git", "-C", str(folder), *words]
    return subprocess.run(git, capture_output=True, text=True, errors="replace").stdout.strip()


def _run(*words: str | Path) -> str:
    done = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if done.returncode:
        said = done.stderr.strip() or done.stdout.strip()
        raise InitError(f"{words[0]}: {said or f'exit code {done.returncode}'}{AGAIN}")
    return done.stdout
