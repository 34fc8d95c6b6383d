"""Restarts and reboots that the owner's deploy files ask for, until their turn is over.

The machine records each one before the change that needs it, so that no killed run forgets it.
"""

from __future__ import annotations

from collections.abc import Callable, Generator, Sequence
from contextvars import ContextVar
from dataclasses import dataclass, field
from shlex import join, quote
from typing import Any

from pyinfra.api import FactBase, StringCommand, operation

from facts.host.apt import REQUIRED
from operations.step import step_script

FOLDER = "/var/lib/homelab/pending"


@dataclass
class Request:
    unit: str | None  # None: a reboot
    steps: list[str] = field(default_factory=list)  # pyinfra's hashes of those that need it
    place: str = ""  # FILE:LINE
    due: bool = False  # the machine has the record
    planned: bool = False

    @property
    def record(self) -> str:
        return f"restart-{self.unit}" if self.unit else "reboot"

    @property
    def what(self) -> str:
        return f"restart {self.unit}" if self.unit else "reboot"


# Takes the requests of the file that runs for this greenlet's host.
receiver: ContextVar[Callable[[Request], None] | None] = ContextVar("receiver", default=None)


class Records(FactBase[list[str]]):
    """The names of the machine's records."""

    def command(self) -> str:
        return f"[ ! -e {FOLDER} ] || ls {FOLDER}"

    @staticmethod
    def default() -> list[str]:
        return []

    def process(self, output: list[str]) -> list[str]:
        return output


def record_command(request: Request, sudo: bool) -> StringCommand:
    """It becomes a part of the owner's step, whose user and folder do not apply to it."""
    file = quote(f"{FOLDER}/{request.record}")
    unset: dict[str, Any] = dict.fromkeys(("_sudo_user", "_su_user", "_chdir", "_stdin"))
    command = f"mkdir -p {FOLDER} && touch {file} && sync {FOLDER}"
    return StringCommand(command, _sudo=sudo, _success_exit_codes=[0], **unset)


@operation()
def restart_unit(unit: str) -> Generator[StringCommand]:
    """Restart a unit, whose own file may have changed too."""
    yield StringCommand(step_script("systemctl daemon-reload", f"systemctl restart {quote(unit)}"))


@operation()
def require_reboot() -> Generator[StringCommand]:
    """Ask for a reboot in the way in which Debian's packages do."""
    yield StringCommand(step_script(f"touch {REQUIRED}"))


@operation()
def remove_records(records: Sequence[str]) -> Generator[StringCommand]:
    """End the requests, after the machine has passed its gate."""
    files = (f"{FOLDER}/{record}" for record in records)
    yield StringCommand(step_script(join(["rm", "-f", *files])))
