"""What Argo CD needs to read a repository by SSH: the deploy key, and the Git host's own keys.

https://argo-cd.readthedocs.io/en/stable/operator-manual/declarative-setup/#repositories
"""

from __future__ import annotations

import base64
import json
import shlex
from collections.abc import Generator, Mapping, Sequence
from pathlib import Path

from pyinfra import host
from pyinfra.api import FunctionCommand, StringCommand, operation
from pyinfra.api.exceptions import DeployError
from pyinfra.api.host import Host

from deploys.platform.documents import HOST_KEYS, KEEP_HOST_KEYS, NAMESPACE
from facts.kubernetes.nodes import DEPLOY
from homelab.site.git_remote import Server
from operations import controller, quiet
from operations.kubeadm import KUBECTL
from operations.step import AGAIN, fail_unanswered, step_script

SECRET = "deploy-key"
ARGO_CD = f"{KUBECTL} -n {NAMESPACE}"
READ_KEY = (
    f"{ARGO_CD} get secret {SECRET} --ignore-not-found "
    "-o jsonpath='{.data.url},{.data.sshPrivateKey}'"
)
READ_HOSTS = f"{ARGO_CD} get configmap {HOST_KEYS} -o jsonpath='{{.data.ssh_known_hosts}}'"


def stored_key(target: Host) -> tuple[str, str]:
    """The URL and the key in the cluster; both "" if it has none. DeployError without an answer."""
    url, _, key = quiet.read_quietly(target, READ_KEY).partition(",")
    return base64.b64decode(url).decode(), base64.b64decode(key).decode()


def read_key(file: str) -> str:
    """The text is empty if there is no such file. DeployError if it can't be read."""
    try:
        return Path(file).expanduser().read_text(encoding="ascii", errors="replace")
    except FileNotFoundError:
        return ""
    except OSError as error:
        raise DeployError(f"platform.deploy_key: {file} can't be read: {error.strerror}") from None


def missing_key(file: str) -> str:
    path = Path(file).expanduser()
    return (
        f"platform.deploy_key: {file} does not exist. Copy it from your other workstation, or make "
        f"a new key and add {file}.pub to the repository as a deploy key: "
        f"mkdir -p {shlex.quote(str(path.parent))} && "
        f"ssh-keygen -t ed25519 -N '' -f {shlex.quote(str(path))}"
    )


@operation()
def share_deploy_key(url: str, file: str) -> Generator[StringCommand | FunctionCommand]:
    """Give Argo CD the key in ``file``. A workstation without that file gets the cluster's key."""
    key = read_key(file)
    try:
        stored = stored_key(host)
    except DeployError as error:
        yield fail_unanswered(f"{error}. Run the deploy again")
        return
    if not key:
        if not (key := stored[1]):
            yield fail_unanswered(missing_key(file))
            return
        path = str(Path(file).expanduser())
        yield from controller.write_private._inner(path=path, text=lambda: key)
    if stored == (url, key):
        host.noop(f"Argo CD has the key in {file}")
        return
    metadata = {"name": SECRET, "labels": {"argocd.argoproj.io/secret-type": "repository"}}
    yield apply_secret(ARGO_CD, metadata, {"type": "git", "url": url, "sshPrivateKey": key})


def apply_secret(
    kubectl: str, metadata: Mapping[str, object], data: Mapping[str, str]
) -> StringCommand:
    """``kubectl``: the command with the Secret's namespace."""
    secret = {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": metadata,
        "data": {name: base64.b64encode(text.encode()).decode() for name, text in data.items()},
    }
    # printf is built into the shell, so the key is in no program's arguments.
    apply = f"{kubectl} apply --server-side --force-conflicts --field-manager={DEPLOY} -f -"
    request = f'request() {{ printf %s "$secret" | {apply} >/dev/null; }}'
    script = step_script(AGAIN, "secret=$(cat)", request, "again request")
    return StringCommand(script, _stdin=json.dumps(secret))


def with_host_keys(known: str, server: Server, keys: Sequence[str]) -> str | None:
    """The known_hosts file with exactly these keys for the server; None if it is like that."""
    lines, wanted = known.splitlines(), server.known_hosts(keys)
    own = [line for line in lines if line.partition(" ")[0] == str(server)]
    if sorted(own) == sorted(wanted):
        return None
    return "\n".join([*(line for line in lines if line not in own), *wanted, ""])


@operation()
def set_host_keys(server: Server, keys: Sequence[str]) -> Generator[StringCommand]:
    """Put the keys into Argo CD's known_hosts, beside those of other hosts."""
    try:
        text = with_host_keys(quiet.read_quietly(host, READ_HOSTS), server, keys)
    except DeployError as error:
        yield fail_unanswered(f"{error}. Run the deploy again")
        return
    if text is None:
        host.noop(f"Argo CD knows {server}")
        return
    # An Argo CD that manages itself would undo the change, and the root Application can't tell it
    # otherwise until it can read the repository.
    itself = "applications.argoproj.io/argo-cd"
    keep = shlex.quote(json.dumps({"spec": {"ignoreDifferences": KEEP_HOST_KEYS}}))
    change = shlex.quote(json.dumps({"data": {"ssh_known_hosts": text}}))
    yield StringCommand(
        step_script(
            AGAIN,
            f"found=$(again {ARGO_CD} get {itself} --ignore-not-found -o name)",
            f'[ -z "$found" ] || again {ARGO_CD} patch {itself} --type=merge -p {keep} >/dev/null',
            f"again {ARGO_CD} patch configmap {HOST_KEYS} --type=merge -p {change} >/dev/null",
        )
    )
