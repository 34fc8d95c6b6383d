"""Remove the mirrors' files from a machine."""

from __future__ import annotations

from collections.abc import Generator

from pyinfra.api import StringCommand, operation

from deploys.mirrors.documents import LAYER, LIST, LOGIN_FILES, sweep
from facts.layer import APPLIED
from operations.step import step_script


def remove_script() -> str:
    return step_script(sweep(), f"rm -f {' '.join(LOGIN_FILES)} {APPLIED}/{LAYER} {LIST}")


@operation()
def remove() -> Generator[StringCommand]:
    """Delete what the deploy has written, and leave the owner's files in the same folders."""
    yield StringCommand(remove_script())
