"""The site's own health check: a program on this controller, which must succeed before the deploy
interrupts the next machine."""

from __future__ import annotations

import os
import signal
import subprocess
import time
from collections.abc import Generator, Sequence
from pathlib import Path
from tempfile import TemporaryFile
from typing import Any

from pyinfra import host, logger
from pyinfra import state as run_state
from pyinfra.api import FunctionCommand, operation

from operations.condition import Condition
from operations.gate import Met

LAST_LINES = 20
_interrupted: list[str] = []  # the machines of this run, in order


def run_check(program: str, machine: str, seconds: int) -> str:
    """Why the check fails, with the end of its output; "" if it succeeds within ``seconds``."""
    path = str(Path(program).expanduser().absolute())
    with TemporaryFile() as output:  # a pipe would stay open while a child of the program runs
        try:
            process = subprocess.Popen(
                [path, machine], stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT,
                start_new_session=True,
            )  # fmt: skip
        except OSError as error:  # e.g. a script without "#!/bin/sh"
            return f"{path} can't be run: {error.strerror}"
        try:
            code = process.wait(seconds)
            reason = f"exit code {code}"
        except subprocess.TimeoutExpired:
            code, reason = -1, f"it did not end within {seconds} s"
        finally:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()
        output.seek(0)
        lines = output.read().decode(errors="replace").splitlines()[-LAST_LINES:]
    return "\n".join([f"{path} {machine}: {reason}", *lines]) if code else ""


@operation()
def pass_check(
    program: str, machine: str, works: Sequence[Condition], seconds: int
) -> Generator[FunctionCommand]:
    """Stop the run before ``machine``, the host, is interrupted, unless the program succeeds.

    If the machine does not meet the conditions ``works``, an earlier run has failed on it. The
    check might fail for that reason alone, and would prevent the repair.
    """
    if not _works(works):
        host.noop(f"{machine} does not work now")
        return
    yield FunctionCommand(_pass_check, [program, machine, seconds], {})


def _works(conditions: Sequence[Condition]) -> bool:
    """An election or a slow answer must not switch the check off, so a run asks again."""
    for pause in (0, 5, 10, 15) if run_state.is_executing else (0,):
        time.sleep(pause)
        if host.get_fact(Met, conditions=conditions):
            return True
    if run_state.is_executing:
        logger.warning(f"{host.name} does not work: it is repaired without your health check")
    return False


# pyinfra passes "state" and "host" by name, and then the result False means failure.
def _pass_check(state: Any, host: Any, program: str, machine: str, seconds: int) -> bool:
    if reason := run_check(program, machine, seconds):
        last = f"The last one was {_interrupted[-1]}" if _interrupted else "It would be the first"
        logger.error(
            f"{host.print_prefix}{machine} was not interrupted, because your health check fails. "
            f"{last}.\n{reason}\n"
            "Repair what it reports. Then run the same command again: it begins with this check."
        )
        return False
    _interrupted.append(machine)
    return True
