"""Run several probes as child processes, and read their attempts."""

from __future__ import annotations

import os
import subprocess
import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from types import TracebackType

from homelab import installation
from homelab_tools.probe.attempt import Attempt, read

STOP_S = 5.0  # until a probe is killed
FIRST_SUCCESS_S = 60.0


class ProbeError(Exception):
    """A probe had no success before the fault, or ended too early."""


def command(*arguments: str) -> list[str]:
    """The command line of a probe. For its arguments see ``python -m homelab_tools.probe
    --help``."""
    return [*installation.python("homelab_tools.probe"), *arguments]


class Running:
    """The probes of one measurement. A context manager that stops them at its end.

    ``probes`` maps names to command lines from :func:`command`, which the caller may wrap, e.g. to
    run them in a network namespace. Each probe writes to ``folder``/NAME.jsonl. ``environment``
    has further variables, for what must not be in a command line.
    """

    def __init__(
        self,
        probes: Mapping[str, Sequence[str]],
        folder: Path,
        environment: Mapping[str, str] | None = None,
    ) -> None:
        self.folder = folder
        self._processes: dict[str, subprocess.Popen[bytes]] = {}
        folder.mkdir(parents=True, exist_ok=True)
        for name, argv in probes.items():
            with (
                self._output_file(name).open("wb") as out,
                self._error_file(name).open("wb") as err,
            ):
                # Ctrl-C must not reach them: their end would look like an outage.
                self._processes[name] = subprocess.Popen(
                    argv,
                    stdout=out,
                    stderr=err,
                    start_new_session=True,
                    env={**os.environ, **(environment or {})},
                )

    def __enter__(self) -> Running:
        """Wait until each probe has succeeded once, because an outage needs a success before it."""
        deadline = time.monotonic() + FIRST_SUCCESS_S
        try:
            for name in self._processes:
                self._await_success(name, deadline)
        except BaseException:
            self.stop()
            raise
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self.stop()

    def attempts(self, name: str) -> list[Attempt]:
        """The attempts of a probe so far, sorted by their end."""
        return read(self._output_file(name))

    def all_attempts(self) -> dict[str, list[Attempt]]:
        """The attempts of all probes so far."""
        return {name: self.attempts(name) for name in self._processes}

    def check(self) -> None:
        """Raise ProbeError if a probe has ended: missing attempts would look like an outage."""
        for name, process in self._processes.items():
            if process.poll() is not None:
                raise ProbeError(
                    f"probe {name} died (rc {process.returncode}): {self._read_errors(name)}"
                )

    def stop(self) -> None:
        """End all probes by SIGTERM, or by SIGKILL after :data:`STOP_S` seconds."""
        for process in self._processes.values():
            process.terminate()
        for process in self._processes.values():
            try:
                process.wait(STOP_S)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()

    def _await_success(self, name: str, deadline: float) -> None:
        while not any(attempt.ok for attempt in self.attempts(name)):
            self.check()
            if time.monotonic() > deadline:
                last = [attempt.answer for attempt in self.attempts(name)][-1:]
                raise ProbeError(
                    f"probe {name} had no success in {FIRST_SUCCESS_S:g} s, before any fault: "
                    f"{last or self._read_errors(name)}; is the cluster up?"
                )
            time.sleep(0.05)

    def _read_errors(self, name: str) -> str:
        return self._error_file(name).read_text().strip()[-300:] or "no message"

    def _output_file(self, name: str) -> Path:
        return self.folder / f"{name}.jsonl"

    def _error_file(self, name: str) -> Path:
        return self.folder / f"{name}.err"
