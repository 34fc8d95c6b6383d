"""Read the GitOps repository from the workstation as the cluster will: without the user's logins.

Only the Git host's own answer is a fault. The cluster may reach a host that the workstation can't,
and its owner may give Argo CD credentials by hand.
"""

from __future__ import annotations

import os
import re
import shlex
import subprocess
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory

from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives import serialization

from deploys.platform import credentials
from homelab.escape import make_visible
from homelab.site.git_remote import Server, ssh_server
from homelab.site.gitops import FLUX, TITLES, flux_reference
from homelab.site.model import Platform

SECONDS = 60
PAGE = "docs/applications/gitops.md"
KUSTOMIZATIONS = {"kustomization.yaml", "kustomization.yml", "Kustomization"}
NO_ANSWER = re.compile(
    r"\bssh: |Connection (closed|reset|timed out)|Host key verif|not allowed$", re.M
)
NO_LOGIN = re.compile(r"could not read Username|Authentication failed|repository .* not found")


@dataclass(frozen=True)
class Problem:
    text: str
    fatal: bool = True


def examine(platform: Platform, is_installed: bool) -> Problem | None:
    """``is_installed``: Argo CD exists, so its owner may have given it credentials by hand."""
    url, title = platform.repository or "", TITLES[platform.tool]
    if server := ssh_server(url):
        if not platform.deploy_key:
            why = f"Argo CD has no key for {url}. Declare platform.deploy_key ({PAGE})"
            return None if is_installed else Problem(why, fatal=False)
        if not (platform.host_keys or server.is_known_to_argo_cd or is_installed):
            return Problem(f"Argo CD does not know the SSH host {server}. {_scan(server)}")
        if not (key := credentials.read_key(platform.deploy_key)):
            return Problem(credentials.missing_key(platform.deploy_key))
        if not _public(key):
            why = f"is not a private SSH key without a passphrase, which {title} needs"
            return Problem(f"platform.deploy_key: {platform.deploy_key} {why}")
    try:
        with TemporaryDirectory() as folder:
            names = _top_files(platform, server, Path(folder))
    except subprocess.CalledProcessError as error:
        return _explain(platform, server, error.stderr, is_installed)
    except subprocess.TimeoutExpired:
        return _unchecked(platform, f"no answer in {SECONDS} s")
    except OSError as error:
        return _unchecked(platform, f"{error.filename}: {error.strerror}")
    if platform.tool == FLUX and names == set():
        why = f"{platform.revision} of {url} has no such folder"
        return Problem(f"platform.path = {platform.path!r}: {why}. Correct it, or push the folder")
    if platform.tool != FLUX and names is not None and not names & KUSTOMIZATIONS:
        why = f"{platform.revision} of {url} has no kustomization.yaml at its top"
        return Problem(f"{why}. Commit the folder that `homelab init` made, and push it")
    return None


def _top_files(platform: Platform, server: Server | None, folder: Path) -> set[str] | None:
    """The names in ``platform.path``. None for a commit's hash, which not every server lets a
    client fetch."""
    settings = {"HOME": str(folder), "XDG_CONFIG_HOME": str(folder), "GIT_CONFIG_NOSYSTEM": "1"}
    settings |= {"GIT_TERMINAL_PROMPT": "0", "GIT_ASKPASS": "", "SSH_ASKPASS": "", "LC_ALL": "C"}
    settings |= {"GIT_DIR": str(folder / "git"), "GIT_SSH_COMMAND": _ssh(platform, server, folder)}

    def git(*words: str) -> str:
        return subprocess.run(
            ["git", *words], env=os.environ | settings, stdin=subprocess.DEVNULL, check=True,
            capture_output=True, text=True, errors="replace", timeout=SECONDS,
        ).stdout  # fmt: skip

    git("init", "--bare")
    if re.fullmatch(r"[0-9a-fA-F]{7,64}", platform.revision):
        git("ls-remote", "--", str(platform.repository))
        return None
    is_branch = platform.tool == FLUX and "branch" in flux_reference(platform.revision)
    revision = f"refs/heads/{platform.revision}" if is_branch else platform.revision
    git("fetch", "--depth=1", "--", str(platform.repository), revision)
    inside = platform.path.removeprefix("./").rstrip("/")
    below = () if inside in ("", ".") else ("--", f"{inside}/")
    return set(git("ls-tree", "--name-only", "FETCH_HEAD", *below).splitlines())


def _ssh(platform: Platform, server: Server | None, folder: Path) -> str:
    """Without declared host keys, the user's known_hosts decides."""
    options = ["BatchMode=yes", "StrictHostKeyChecking=yes", "UpdateHostKeys=no"]
    options += ["IdentitiesOnly=yes", "IdentityAgent=none", "ConnectTimeout=10"]
    if server and platform.host_keys:
        (folder / "hosts").write_text("\n".join([*server.known_hosts(platform.host_keys), ""]))
        options += [f'UserKnownHostsFile="{folder}/hosts"', "GlobalKnownHostsFile=none"]
    key = str(Path(platform.deploy_key or "").expanduser().absolute())
    return shlex.join(["ssh", "-F", "none", "-i", key, *(f"-o{one}" for one in options)])


def _explain(
    platform: Platform, server: Server | None, said: str, is_installed: bool
) -> Problem | None:
    url, revision = str(platform.repository), platform.revision
    lines = [line for line in said.splitlines() if re.search(r"\w", line)]
    first = make_visible(lines[0].strip() if lines else "git failed")[:200].rstrip(".")
    if "couldn't find remote ref" in said:
        tag = ' (write a tag like "refs/tags/v1")' if platform.tool == FLUX else ""
        push = f"git push -u origin {revision}"
        return Problem(f"{url} has no branch {revision}{tag}. Push it: {push}")
    if server and platform.host_keys and "Host key verification failed" in said:
        return Problem(f"{server} has another key than platform.host_keys. {_scan(server)}")
    if "UNPROTECTED PRIVATE KEY FILE" in said:
        return Problem(f"others can read the deploy key: chmod 600 {platform.deploy_key}")
    if server and not NO_ANSWER.search(said):
        public = _public(credentials.read_key(str(platform.deploy_key)))
        return Problem(
            f"the deploy key can't read {url} ({first}). Check the URL, and add this to the "
            f"repository as a read-only deploy key: {public}"
        )
    if not server and NO_LOGIN.search(said):
        why = f"{url} does not exist, or is private. For a private one, declare its SSH URL"
        why += f" and platform.deploy_key ({PAGE})"
        return None if is_installed else Problem(why, fatal=False)
    return _unchecked(platform, first)


def _unchecked(platform: Platform, why: str) -> Problem:
    url, title = platform.repository, TITLES[platform.tool]
    return Problem(f"this workstation can't check {url} ({why}). {title} will try it", fatal=False)


def _scan(server: Server) -> str:
    return (
        "Compare its fingerprints with those on the server, and declare all its keys as "
        f"platform.host_keys, without the first column: {shlex.join(server.keyscan)}"
    )


def _public(key: str) -> str:
    """The line of the .pub file; empty if Argo CD could not use this key."""
    for load in (serialization.load_ssh_private_key, serialization.load_pem_private_key):
        try:
            public = load(key.encode(), None).public_key()
        except ValueError, TypeError, UnsupportedAlgorithm:
            continue
        form = serialization.Encoding.OpenSSH, serialization.PublicFormat.OpenSSH
        return public.public_bytes(*form).decode()
    return ""
