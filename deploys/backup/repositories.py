"""The deploy's operations at a repository; ``kind`` is "cluster" or "volumes"."""

from __future__ import annotations

import json
from collections.abc import Callable, Generator
from functools import cache

from pyinfra import host, logger
from pyinfra.api import FactBase, StringCommand, operation

from deploys.backup.documents import command
from facts.layer import Layers, differences
from homelab.documents.document import Layer
from operations.step import step_script

PROGRAM = command("repository")


class Status(FactBase[list[str]]):
    """The words of ``repository status``. A repository that does not answer is never "missing",
    but "unsaved": the backup then fails with the reason."""

    def command(self, kind: str) -> str:
        return f"{PROGRAM} status {kind} 2>/dev/null || :"

    @staticmethod
    def default() -> list[str]:
        return ["unsaved"]

    def process(self, output: list[str]) -> list[str]:
        return list(json.loads("".join(output)))


@operation()
def make(kind: str, is_new: bool) -> Generator[StringCommand]:
    """Make the repository if it is missing. A server that is down stops no repair of the cluster.

    ``is_new``: this machine has had no backup so far.
    """
    status = host.get_fact(Status, kind=kind)
    if "weak" in status:
        warn(
            f"the repository of the {kind} does not have the password that restic.env shows, but "
            "one from another reading of that file. A shell cuts a password at its $, and the rest "
            "is weak. Change it: docs/recover/backup.md#change-a-password"
        )
    if "missing" in status and not is_new:
        warn(f"the repository of the {kind} is not there, so the deploy makes an empty one")
    if "missing" in status or is_new:
        yield StringCommand(step_script(f"{PROGRAM} make {kind}"))
    else:
        host.noop("no repository is missing")


@operation()
def save(
    kind: str, backup: str, changed: bool, files: Callable[[], Layer]
) -> Generator[StringCommand]:
    """Run the command ``backup``, unless a deploy has done so for this repository.

    ``changed``: this run changes the programs or the cluster. ``files``: the plan is made before
    they are installed, so it compares them itself.
    """
    layer = files()
    changed = changed or bool(differences(layer, host.get_fact(Layers, layers=[layer])[layer.name]))
    if changed or "unsaved" in host.get_fact(Status, kind=kind):
        yield StringCommand(step_script(f"{PROGRAM} save {kind} {backup}"))
    else:
        host.noop("the repository has its first backup")


@cache  # pyinfra calls an operation for the plan, and again to run it
def warn(text: str) -> None:
    logger.warning(f"backup: {text}")
