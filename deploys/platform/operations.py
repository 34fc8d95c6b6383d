"""Install Argo CD, once, and keep its first password and the key of its Secrets."""

from __future__ import annotations

import shlex
from collections.abc import Generator
from pathlib import Path

import pyrage
from pyinfra import host
from pyinfra.api import FunctionCommand, StringCommand, operation
from pyinfra.api.exceptions import DeployError

from deploys.platform.documents import NAMESPACE
from deploys.platform.tool import conflict, stop
from facts.flux import FluxState
from facts.platform import BEGUN, INSTALLED, PlatformState
from homelab import presence, shell
from homelab.artefacts import starter
from homelab.site.gitops import ARGO_CD
from operations import controller, quiet
from operations.artefacts import Pinned
from operations.kubeadm import KUBECTL
from operations.step import AGAIN, fail_unanswered, step_script

FOLDER = "/run/homelab-argo-cd"  # on a control plane, in memory
# https://argo-cd.readthedocs.io/en/stable/getting_started/#4-login-using-the-cli
PASSWORD = (
    f"{KUBECTL} -n {NAMESPACE} get secret argocd-initial-admin-secret --ignore-not-found "
    "-o jsonpath='{.data.password}' | base64 -d"
)
AGE_KEY = (
    f"{KUBECTL} -n {NAMESPACE} get secret age --ignore-not-found "
    "-o jsonpath='{.data.keys\\.txt}' | base64 -d"
)


@operation()
def install(
    manifests: Pinned, folder: str, valkey: str = ""
) -> Generator[StringCommand | FunctionCommand]:
    """Install Argo CD unless a deploy has done it before. ``folder``: the controller's, for the
    manifests, which a control plane receives by standard input. ``valkey``: another tag of its
    image than the starter's.

    .. code:: python

        argo_cd.install(name="Platform: Argo CD", manifests=Pinned(...), folder=".homelab/rack")
    """
    if found := host.get_fact(PlatformState).installed:
        host.noop(f"Argo CD was installed in version {found}; now Git names its version")
        return
    if found == "" and (why := conflict(ARGO_CD, host.get_fact(FluxState))):
        yield stop(why)
        return
    yield from controller.fetch._inner(wanted=[manifests], folder=folder)
    files = starter.files_of_argo_cd(valkey)
    script = shell.script(
        "deploys/platform/programs/argo_cd.sh",
        kubectl=KUBECTL,
        mark=INSTALLED,
        begun=BEGUN,
        version=manifests.artefact.version,
        folder=FOLDER,
        namespace=NAMESPACE,
    )
    lines = [f"rm -rf {FOLDER}", f"mkdir -m 700 {FOLDER}"]
    lines += [f"printf %s {shlex.quote(text)} >{FOLDER}/{name}" for name, text in files.items()]
    file = Path(folder, manifests.artefact.install[0].target)
    text = file.read_text(encoding="utf-8") if file.exists() else ""  # with --dry there is none
    yield StringCommand(step_script(AGAIN, *lines, script), _stdin=text)


@operation()
def keep_password(file: Path) -> Generator[StringCommand | FunctionCommand]:
    """Copy the password of the user ``admin`` to the controller, readable by its user alone.

    A person may change the password and delete the Secret; then there is nothing to copy.
    """
    target = host
    if host.get_fact(PlatformState).installed:
        try:
            password = quiet.read_quietly(target, PASSWORD)
        except DeployError as error:
            yield fail_unanswered(f"{error}. Run the deploy again")
            return
        if not password or (presence.exists(file) and file.read_text(encoding="utf-8") == password):
            host.noop(f"{file} has the first password, or its Secret was deleted")
            return
    yield from controller.write_private._inner(
        path=str(file), text=lambda: quiet.read_quietly(target, PASSWORD)
    )


@operation()
def share_age_key(file: Path) -> Generator[StringCommand | FunctionCommand]:
    """Give the cluster and this controller the same age key, for the Secrets in Git.

    ``file`` is like one of ``age-keygen``. If neither has a key, the operation makes one. If both
    have one and they differ, it fails, because either of them may be the only copy.
    """
    target, known = host, file.read_text(encoding="utf-8") if presence.exists(file) else ""
    try:
        stored = quiet.read_quietly(target, AGE_KEY)
        stored += "\n" if stored else ""  # pyinfra removes the last one
    except DeployError as error:
        if host.get_fact(PlatformState).installed:
            yield fail_unanswered(f"{error}. Run the deploy again")
            return
        stored = ""  # before the cluster exists
    if known and stored == known:
        host.noop(f"the cluster has the key in {file}")
        return
    if known and stored:
        why = f"the Secret {NAMESPACE}/age has another key than {file}. Keep that file elsewhere"
        yield fail_unanswered(f"{why}, and run the deploy again: then it copies the cluster's key")
        return
    if not stored:
        stored = known or _make_age_key()
        create = (
            f"{KUBECTL} -n {NAMESPACE} create secret generic age --from-file=keys.txt=/dev/stdin"
        )
        yield StringCommand(f"{create} >/dev/null", _stdin=stored)
    if not known:
        yield from controller.write_private._inner(path=str(file), text=lambda: stored)


def _make_age_key() -> str:
    key = pyrage.x25519.Identity.generate()
    return f"# public key: {key.to_public()}\n{key}\n"
