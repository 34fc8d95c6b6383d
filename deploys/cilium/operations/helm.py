"""Install or upgrade a chart by helm.

The deploy runs helm on a control plane, because the controller may not be x86-64 Linux. That
machine gets helm and the chart only when there is something to install. Without ``files``,
:func:`release` runs a helm of the controller, as programs for earlier releases expect.

helm's own history shows what is installed: the description of a revision is a digest of chart and
values. So no other state is kept, and a manual rollback is detected. helm does not compare a
release with its objects in the cluster, so the caller does (``is_intact``).

When a run is killed, its helm is killed too (``setpriv --pdeathsig``) and leaves a revision
"pending-…", and helm refuses every upgrade after such a revision. Only one deploy runs at a time
(operations/lock.py), so nobody still works on it: it is deleted, and the next revision adopts the
objects that it has created.
"""

from __future__ import annotations

import hashlib
import json
import os
import shlex
import shutil
import subprocess
from collections.abc import Callable, Generator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from pyinfra import host, logger
from pyinfra import state as run_state
from pyinfra.api import FunctionCommand, StringCommand, operation
from pyinfra.api.exceptions import DeployError

from homelab import shell
from homelab.program import python_command
from operations import artefacts
from operations.artefacts import Pinned, Upload
from operations.kubeadm import KUBECTL
from operations.remote import run_script
from operations.step import AGAIN, fail_unanswered, step_script

QUERY_S = 20  # time-out of a query to the cluster
EARLIER_STEP_S = 600  # how long step_script() waits for a script of a killed run
LAST_LINES = 5
# helm's exit status is 1 for every failure (helm.sh/helm/v4/pkg/storage/driver, ErrReleaseNotFound)
NO_RELEASE = "release: not found"


@dataclass(frozen=True)
class Helm:
    """The program and how it reaches the cluster. argv has no secret: the kubeconfig has the key.

    ``server`` (``https://192.168.10.10:8443``) replaces the kubeconfig's server, whose name the
    controller may not resolve; the certificate is checked against ``server_name``. ``home`` is a
    folder for helm's files, so that the user's own repositories, plugins and settings are not used.
    """

    program: Path
    kubeconfig: Path
    server: str
    server_name: str
    home: Path
    version: str = ""

    def argv(self, *words: str) -> list[str]:
        """The whole command line; with ``setpriv`` (Linux), helm dies with this process."""
        setpriv = shutil.which("setpriv")
        prefix = [setpriv, "--pdeathsig", "KILL"] if setpriv else []
        return [*prefix, *self._words(*words)]

    def script(self, *words: str) -> str:
        """Shell that runs helm on a machine, without the variables of the login."""
        clean = ("env", "-i", f"HOME={self.home}", *self._words(*words))
        return step_script(shell.script("deploys/cilium/programs/until_hangup.sh", *clean))

    def _words(self, *words: str) -> list[str]:
        options = (
            f"--kubeconfig={self.kubeconfig}",
            f"--kube-apiserver={self.server}",
            f"--kube-tls-server-name={self.server_name}",
        )
        return [str(self.program), *words, *options]

    def environment(self) -> dict[str, str]:
        kept = {k: v for k, v in os.environ.items() if not k.startswith(("HELM_", "KUBE"))}
        return kept | {f"HELM_{w}_HOME": str(self.home / w.lower()) for w in HOMES}


HOMES = ("CACHE", "CONFIG", "DATA")


@dataclass(frozen=True)
class Release:
    """One chart with its values; ``chart`` is a file that was verified to have ``chart_sha256``."""

    name: str
    namespace: str
    chart: Path
    chart_sha256: str
    values: str = field(repr=False)
    renewed: tuple[str, ...] = ()  # Secrets that the chart makes anew only if they are missing

    @property
    def mark(self) -> str:
        """A digest of chart and values, stored as the description of the revision."""
        digest = hashlib.sha256(f"{self.chart_sha256}\n{self.values}".encode()).hexdigest()
        return f"homelab {digest}"


@dataclass(frozen=True)
class Revision:
    """One line of ``helm history``; ``status``: deployed, superseded, failed, pending-install, …"""

    number: int
    status: str
    description: str


def history(helm: Helm, name: str, namespace: str) -> list[Revision]:
    """The release's revisions, oldest first; empty if there is none.

    Raises DeployError if helm can't read them. An empty list would be wrong then: a failed upgrade
    would be taken for a first installation, which is not rolled back.
    """
    words = ("history", name, f"--namespace={namespace}", "--output=json")
    try:
        done = subprocess.run(
            helm.argv(*words), env=helm.environment(), capture_output=True, timeout=QUERY_S
        )
    except OSError as error:
        raise DeployError(f"helm can't be run: {helm.program}: {error.strerror}") from None
    except subprocess.TimeoutExpired:
        raise DeployError(f"release {name}: no answer from {helm.server} in {QUERY_S} s") from None
    error_text = done.stderr.decode(errors="replace").strip()
    if done.returncode and error_text.endswith(NO_RELEASE):
        return []
    if done.returncode:
        raise DeployError(f"release {name}: its history can't be read: {error_text}")
    found = json.loads(done.stdout)
    return [Revision(item["revision"], item["status"], item["description"]) for item in found]


def history_on_host(name: str, namespace: str) -> list[Revision]:
    """As :func:`history`, but the host reads it, with kubectl."""
    words = (*shlex.split(KUBECTL), f"--request-timeout={QUERY_S}s", "get", "secrets", "-ojson")
    words += (f"--namespace={namespace}", f"--selector=owner=helm,name={name}")
    script = python_command("deploys.cilium.programs.helm_history", *words)
    seconds = 3 * QUERY_S
    if run_state.is_executing:  # the helm of a controller that has lost power still works
        script, seconds = step_script(script), seconds + EARLIER_STEP_S
    try:
        worked, output = run_script(host, script, seconds)
    except TimeoutError:
        raise DeployError(f"release {name}: no answer from {host.name} in {seconds} s") from None
    if not worked or not output.stdout:
        why = _last_lines(output.stderr) or "no answer"
        raise DeployError(f"release {name}: its history can't be read: {why}")
    return [Revision(*item) for item in json.loads(output.stdout)]


def upgrade_flags(helm: Helm, undo: bool) -> list[str]:
    """The flags that differ between helm 4 and helm 3, which older bundles have."""
    if helm.version.startswith("3."):
        return ["--atomic"] if undo else []
    # without the first, helm 4 refuses an object that a person has edited
    return ["--force-conflicts", *(["--rollback-on-failure"] if undo else [])]


def upgrade(helm: Helm, wanted: Release, seconds: int, undo: bool) -> None:
    """Install or upgrade, and wait until all pods are ready.

    Raises DeployError with the last lines of helm's output. ``undo``: roll back on failure. A first
    installation is not rolled back: its objects show the cause, and the next run goes on with them.
    """
    words = _upgrade_words(helm, wanted, seconds, undo)
    try:
        done = subprocess.run(
            helm.argv(*words), env=helm.environment(), input=wanted.values.encode(),
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        )  # fmt: skip
    except OSError as error:
        raise DeployError(f"helm can't be run: {helm.program}: {error.strerror}") from None
    if done.returncode:
        raise _failure(wanted, done.stdout.decode(errors="replace"))


def upgrade_on_host(helm: Helm, wanted: Release, seconds: int, undo: bool) -> None:
    """As :func:`upgrade`, with the paths of the host. The values, which may have a key, go by
    standard input."""
    script = helm.script(*_upgrade_words(helm, wanted, seconds, undo))
    limit = 3 * seconds  # after a failure, helm also waits for the old release
    try:
        worked, output = run_script(host, script, limit, stdin=wanted.values)
    except TimeoutError:
        raise _failure(wanted, f"helm did not end within {limit} s") from None
    if not worked:
        raise _failure(wanted, output.stderr)


def _upgrade_words(helm: Helm, wanted: Release, seconds: int, undo: bool) -> list[str]:
    words = ["upgrade", wanted.name, str(wanted.chart), f"--namespace={wanted.namespace}"]
    words += ["--install", "--create-namespace", "--reset-values", "--values=-", "--history-max=5"]
    words += [f"--description={wanted.mark}", "--wait", f"--timeout={seconds}s"]
    return words + upgrade_flags(helm, undo)


def _failure(wanted: Release, output: str) -> DeployError:
    return DeployError(
        f"release {wanted.name}: {_last_lines(output) or 'helm printed nothing'}; "
        f"on a control plane run: {KUBECTL} -n {wanted.namespace} get pods -o wide"
    )


def _last_lines(output: str) -> str:
    return " | ".join([line for line in output.splitlines() if line.strip()][-LAST_LINES:])


@operation()
def release(
    helm: Helm,
    wanted: Release | Callable[[], Release],
    seconds: int,
    is_intact: Callable[[], bool],
    after: str = "",
    files: Sequence[Pinned] = (),
) -> Generator[StringCommand | FunctionCommand | Upload]:
    """Install or upgrade the release if it differs from ``wanted`` or its objects are not intact.

    The host is a control plane. ``wanted`` is a function if an earlier step changes it. ``after``:
    shell for the host, after an upgrade. ``files``: helm and the chart, to install on the host.

    .. code:: python

        helm.release(name="Pod network: Cilium", helm=..., wanted=Release(...), seconds=600,
                     is_intact=lambda: True, files=[...])
    """
    try:
        wanted = wanted() if callable(wanted) else wanted
        where = (wanted.name, wanted.namespace)
        known = history_on_host(*where) if files else history(helm, *where)
    except DeployError as error:
        yield fail_unanswered(f"{error}. Run the deploy again")
        return
    is_current = known and (known[-1].status, known[-1].description) == ("deployed", wanted.mark)
    if is_current and is_intact():
        host.noop(f"release {wanted.name} is as wanted, revision {known[-1].number}")
        return
    if files:
        yield from artefacts.install._inner(files)
    for revision in known:
        if revision.status.startswith("pending"):
            secret = f"sh.helm.release.v1.{wanted.name}.v{revision.number}"
            delete = f"again {KUBECTL} -n {wanted.namespace} delete secret {secret}"
            yield StringCommand(step_script(AGAIN, f"{delete} --ignore-not-found"))
    if known and wanted.renewed:
        delete = f"again {KUBECTL} -n {wanted.namespace} delete secret {' '.join(wanted.renewed)}"
        yield StringCommand(step_script(AGAIN, f"{delete} --ignore-not-found"))
    undo = any(revision.status == "deployed" for revision in known)
    how = upgrade_on_host if files else upgrade
    yield FunctionCommand(_upgrade, [how, helm, wanted, seconds, undo], {})
    if known and after:
        yield StringCommand(after)


# pyinfra passes "state" and "host" by name, and then the result False means failure. An exception
# would print a traceback.
def _upgrade(state: Any, host: Any, how: Callable[..., None], *arguments: Any) -> bool:
    try:
        how(*arguments)
    except DeployError as error:
        logger.error(f"{host.print_prefix}{error}")
        return False
    return True
