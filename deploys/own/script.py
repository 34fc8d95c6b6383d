"""Plan one of the owner's files for the current host, for a deploy or for drift."""

from __future__ import annotations

import inspect
import traceback
import zlib
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from types import FrameType
from typing import Any

from pyinfra import host, state
from pyinfra.api.exceptions import DeployError

from homelab import own_files
from homelab.site.own_modules import extend_packages
from operations import pending
from operations.pyinfra_inside import own_steps
from operations.pyinfra_inside.own_steps import Commands

# Arguments with which a stock operation always runs a command. Drift compares the rest.
ACTIONS = ("restarted", "reloaded", "daemon_reload", "touch", "update", "upgrade", "clean",
           "latest", "requirements", "update_submodules")  # fmt: skip
ACTIONS_OF = {"service": ("command",), "put": ("force",), "download": ("force",)}
# Stock operations that always run, although pyinfra marks them as idempotent.
ALWAYS = ("gpg.dearmor", "pipx.upgrade_all", "uv.tools_upgrade_all")
UNGUARDED = "this operation would reboot all machines at once; use guarded.reboot(after=…)"


class ScriptError(DeployError):
    """``summary`` is without the error's message, which may quote a secret."""

    def __init__(self, place: str, kind: str, message: str) -> None:
        self.summary = f"{place}: {kind}"
        super().__init__(f"{self.summary}: {message}" if message else self.summary)


@dataclass(frozen=True)
class Step:
    hash: str
    name: str  # as the owner has given it
    place: str  # FILE:LINE
    idempotent: bool


@dataclass
class Script:
    """``name`` is the file's path in ``folder``. ``compares``: the steps are only for drift."""

    folder: Path
    name: str
    compares: bool = False
    steps: list[Step] = field(default_factory=list)
    requests: list[pending.Request] = field(default_factory=list)

    def plan(self) -> None:
        """Add the file's steps to the host's, and run none. Raises ScriptError."""
        extend_packages(self.folder)
        state.cwd = str(self.folder)  # for `src=`; the toolkit's own steps have no relative paths
        first, token = len(host.op_hash_order), pending.receiver.set(self._receive)
        try:
            own_steps.include(self.folder / self.name, self._name)
        except (Exception, SystemExit) as error:
            raise self._explain(error, self.name) from None
        finally:
            pending.receiver.reset(token)
        hashes = host.op_hash_order[first:]
        self.steps = [replace(step, hash=one) for step, one in zip(self.steps, hashes, strict=True)]
        for step in self.steps:
            own_steps.wrap(step.hash, partial(self._explaining, step.place))
        if state.check_for_changes:
            own_steps.predict_conditions(hashes)

    def _name(
        self, operation: Callable[..., Any], keywords: dict[str, Any], name: str
    ) -> tuple[str, int]:
        module = str(operation.__module__)
        if (module, operation.__name__) == ("pyinfra.operations.server", "reboot"):
            raise DeployError(UNGUARDED)
        if self.compares and module.startswith("pyinfra.operations."):
            own = inspect.signature(operation).parameters  # other keywords: a template's variables
            for action in own.keys() & {*ACTIONS, *ACTIONS_OF.get(operation.__name__, ())}:
                keywords.pop(action, None)
        places = self._places(traceback.walk_stack(inspect.currentframe()))
        place = places[0] if places else self.name
        always = f"{module.removeprefix('pyinfra.operations.')}.{operation.__name__}" in ALWAYS
        self.steps.append(Step("", name, place, vars(operation)["is_idempotent"] and not always))
        return f"{place}: {name}", zlib.crc32(" ".join(places).encode())

    def _receive(self, request: pending.Request) -> None:
        request.place = self._places(traceback.walk_stack(inspect.currentframe()))[0]
        self.requests.append(request)

    def _places(self, frames: Iterable[tuple[FrameType, int]]) -> list[str]:
        files = ((frame.f_code.co_filename, line) for frame, line in frames)
        return [place for file, line in files if (place := self._place(file, line))]

    def _place(self, file: str, line: int | None) -> str:
        is_own = own_files.is_own(file, self.folder)
        return f"{Path(file).relative_to(self.folder)}:{line}" if is_own else ""

    def _explaining(self, place: str, commands: Commands) -> Commands:
        """With --yes, an operation's own code runs for the first time with its step."""
        try:
            yield from commands
        except Exception as error:
            raise self._explain(error, place) from None

    def _explain(self, error: BaseException, place: str) -> ScriptError:
        """The error at the last line of the owner's that it has passed; else at ``place``."""
        while True:
            place = [place, *self._places(traceback.walk_tb(error.__traceback__))][-1]
            inner = getattr(error, "exception", None)  # pyinfra_cli/exceptions.py wraps it
            if not isinstance(inner, BaseException):
                break
            error = inner
        kind, message = type(error).__name__, str(error)
        if isinstance(error, SyntaxError):
            place, message = self._place(error.filename or "", error.lineno) or place, error.msg
        elif host in state.failed_hosts:  # pyinfra's message only counts them
            kind, message = f"a fact of {host.name} could not be read", ""
        return ScriptError(place, kind, message)
