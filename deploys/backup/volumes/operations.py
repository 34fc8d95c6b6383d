"""What the steps in deploys/backup/volumes do on a machine."""

from __future__ import annotations

import json
import shlex
from collections.abc import Callable, Generator, Mapping, Sequence
from itertools import zip_longest
from typing import Any

from pyinfra import host, state
from pyinfra.api import StringCommand, operation
from pyinfra.api.exceptions import DeployError

from deploys.backup.programs.volume_records import PRIVATE, UNCLAIMED
from deploys.backup.volumes.names import PROGRAM, VOLUMES, program_for
from homelab import shell
from operations.kubeadm import KUBECTL
from operations.step import AGAIN, fail_unanswered, or_else, step_script

STOPPED = (
    "the pods do not start before all data is back. Remove the cause, and run the same command "
    "again"
)


@operation()
def write_record(file: str, text: str) -> Generator[StringCommand]:
    """Replace ``file`` at once; delete it if there is no ``text``."""
    if text:
        write = f"cat >{file}.new; sync {file}.new; mv {file}.new {file}"
        yield StringCommand(step_script(write), _stdin=text)
    else:
        yield StringCommand(f"rm -f {file}")


@operation()
def stop_pods(namespaces: Sequence[str]) -> Generator[StringCommand]:
    """Delete the namespaces' pods, and let no others start until :func:`start_pods`."""
    script = shell.script(
        "deploys/backup/volumes/volumes_stop.sh", kubectl=KUBECTL, namespaces=namespaces
    )
    yield StringCommand(step_script(AGAIN, script))


@operation()
def restore_volumes(
    volumes: Sequence[Sequence[str]], before: str, snapshots: Sequence[str] = ()
) -> Generator[StringCommand]:
    """Put back the newest data that is older than ``before``, or these ``snapshots``.

    ``volumes``: for each its folder, NAMESPACE/CLAIM, and the machine that had it.
    """
    for volume, snapshot in zip_longest(volumes, snapshots):
        exactly = ("--snapshot", snapshot) if snapshot else ()
        restore = shlex.join((program_for(volume[0]), "restore", *volume, before, *exactly))
        yield StringCommand(step_script(or_else(restore, f"echo {shlex.quote(STOPPED)}")))


@operation()
def start_pods(
    namespaces: Sequence[str], moved: Sequence[Mapping[str, Any]]
) -> Generator[StringCommand]:
    """Let the pods start again. ``moved``: PersistentVolumes that replace lost ones with the same
    names; the pods that need them wait for a machine until then."""
    script = shell.script(
        "deploys/backup/volumes/volumes_start.sh",
        kubectl=KUBECTL,
        namespaces=namespaces,
        volumes=[volume["metadata"]["name"] for volume in moved],
    )
    text = "\n".join(json.dumps(volume) for volume in moved)
    yield StringCommand(step_script(AGAIN, script), _stdin=text)


@operation()
def start_empty(folders: Mapping[str, str], accept: bool) -> Generator[StringCommand]:
    """Make the missing ``folders``, each with its NAMESPACE/CLAIM. ``accept``: from now on their
    backups replace those of the old data."""
    for folder, claim in folders.items():
        path = shlex.quote(f"{VOLUMES}/{folder}")
        yield StringCommand(
            step_script(
                f"[ ! -f {path} ] || rm {path}",
                f"install -d -m 0777 {path}",
                shlex.join((PROGRAM, "accept", claim)) if accept else ":",
            )
        )


@operation()
def block_missing(folders: Callable[[], Sequence[str]]) -> Generator[StringCommand]:
    """Let no pod start on those of the machine's ``folders`` that it does not have."""
    try:
        names = folders() if state.is_executing else ()  # an earlier step may bring the API back
    except DeployError as error:
        yield fail_unanswered(f"{error}. Run the same command again")
        return
    script = shell.script("deploys/backup/volumes/volumes_block.sh", volumes=VOLUMES)
    yield StringCommand(step_script(script), _stdin="\n".join(names) + "\n")


@operation()
def mark_unclaimed(
    changes: Callable[[], Mapping[str, bool]],
) -> Generator[StringCommand]:
    """Tell the backup which folders have no PersistentVolume, and which have one again."""
    try:
        wanted = changes()
    except DeployError as error:  # while planning, the API may not be there yet
        yield fail_unanswered(f"{error}. Run the same command again")
        return
    for folder, is_unclaimed in wanted.items():
        own = shlex.quote(f"{VOLUMES}/{PRIVATE}/{folder}")
        mark = f"umask 077; mkdir -p {own}; touch {own}/{UNCLAIMED}"
        yield StringCommand(step_script(mark if is_unclaimed else f"rm -f {own}/{UNCLAIMED}"))
    if not wanted:
        host.noop("no folder has lost or got a PersistentVolume")


@operation()
def back_up(advice: str, verify: bool = False) -> Generator[StringCommand]:
    """Back up all volumes of the machine, or fail with ``advice``. ``verify``: read them back."""
    command = f"{PROGRAM} backup{' --verify' * verify}"
    yield StringCommand(step_script(or_else(command, f"echo {shlex.quote(advice)}")))


@operation()
def save_replaced(folders: Mapping[str, str]) -> Generator[StringCommand]:
    """Save ``folders`` whose pods have ended, so that only their id restores them."""
    for folder, claim in folders.items():
        keep = shlex.join((program_for(folder), "keep", folder, claim))
        is_local = program_for(folder) == PROGRAM
        script = f"[ ! -d {VOLUMES}/{shlex.quote(folder)} ] || {keep}" if is_local else keep
        yield StringCommand(step_script(or_else(script, f"echo {shlex.quote(STOPPED)}")))


@operation()
def drop_instances(
    namespace: str, database: str, instances: Sequence[str], primary: str
) -> Generator[StringCommand]:
    """Delete instances of CloudNativePG, which then clones new ones from the ``primary``; "" is
    the one that it has chosen itself."""
    kubectl = f"again {KUBECTL} -n {shlex.quote(namespace)}"
    lines = [AGAIN]
    if primary:  # it may have begun a failover when the pods ended, and would wait for ever
        status = json.dumps({"status": {"currentPrimary": primary, "targetPrimary": primary}})
        patch = (f"clusters.postgresql.cnpg.io/{database}", "--subresource=status", "-p", status)
        lines.append(f"{kubectl} patch --type=merge {shlex.join(patch)}")
    for instance in instances:  # claims first, as in its internal/cmd/plugin/destroy/destroy.go
        label = shlex.quote(f"cnpg.io/instanceName={instance}")
        lines.append(f"{kubectl} delete persistentvolumeclaims,jobs,pods --wait=false -l {label}")
    yield StringCommand(step_script(*lines))


@operation()
def call(function: Callable[[], None]) -> Generator[StringCommand]:
    """Call ``function`` on the controller when the run gets here. DeployError fails the step."""
    try:
        if state.is_executing:
            function()
    except DeployError as error:
        yield fail_unanswered(str(error))
