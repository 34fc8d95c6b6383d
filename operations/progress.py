"""Print how long each step takes, and keep the durations as a forecast for later runs."""

from __future__ import annotations

import json
import time
from collections.abc import Sequence
from pathlib import Path
from statistics import mean

import gevent
from pyinfra import logger
from pyinfra.api.state import BaseStateCallback, State

from homelab import formats
from operations import stage

REPORT_S = 30  # between two lines of a step that prints nothing itself


class Clock(BaseStateCallback):
    """Prints the seconds of each operation, and adds them up by phase ("Phase: what").

    ``stages`` has the seconds of each complete stage ("Stage: upgrade of x99-1"), also of earlier
    runs.
    """

    def __init__(self, file: Path) -> None:
        self.file = file
        self.start = self.step = time.monotonic()
        self.phases: dict[str, float] = {}
        self.stages: dict[str, float] = {}
        self.refused = ""  # why the file must stay as it is
        try:
            self.stages = _read_stages(file)
        except formats.FormatError as error:
            self.refused = str(error)
        self.stage = ""
        self.stage_start = self.start
        self.unwritable = False
        self.reporter = gevent.Greenlet()

    # pyinfra declares these callbacks static, but calls them on the instance.
    def operation_start(self, state: State, op_hash: str) -> None:  # type: ignore[override]
        self.step = time.monotonic()
        self.reporter = gevent.spawn(self.report)
        if op_hash in stage.STEPS:
            self.begin_stage(min(state.get_op_meta(op_hash).names))

    def operation_end(self, state: State, op_hash: str) -> None:  # type: ignore[override]
        self.reporter.kill()
        now = time.monotonic()
        name = ", ".join(state.get_op_meta(op_hash).names)
        self.add(name.partition(":")[0], now - self.step)
        logger.info(f"    {now - self.step:.1f} s ({now - self.start:.0f} s since the start)")
        self.write()

    def report(self) -> None:
        """Print that the step goes on: some wait for minutes, for example for pods."""
        while True:
            gevent.sleep(REPORT_S)
            logger.info(f"    still running, {time.monotonic() - self.step:.0f} s")

    def add(self, phase: str, seconds: float) -> None:
        self.phases[phase] = self.phases.get(phase, 0.0) + seconds

    def begin_stage(self, name: str) -> None:
        """The stage before it is complete. One that fails or is killed is not: no other follows."""
        now = time.monotonic()
        if self.stage:
            self.stages[self.stage] = round(now - self.stage_start, 2)
        self.stage, self.stage_start = name, now

    def forecast(self, what: str, machines: Sequence[str], usual: float) -> dict[str, float]:
        """The seconds that the stage ``what`` will take for each machine: as the last time, else as
        for other machines, else the ``usual`` ones."""
        known = [s for name, s in self.stages.items() if name.startswith(f"Stage: {what} of ")]
        others = mean(known) if known else usual
        return {name: self.stages.get(f"Stage: {what} of {name}", others) for name in machines}

    def write(self) -> None:
        """Write the file after every step, so that it also exists after a run that was killed."""
        phases = [{"name": name, "seconds": round(s, 2)} for name, s in self.phases.items()]
        total = round(time.monotonic() - self.start, 2)
        data = {formats.KEY: 1, "phases": phases, "stages": self.stages, "total": total}
        if self.refused:
            self.warn_once(self.refused)
            return
        try:
            self.file.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
            self.file.write_text(json.dumps(data, indent=2) + "\n")
        except OSError as error:  # a full disk on the controller must not stop the deploy
            self.warn_once(f"{self.file}: {error.strerror}: the run's times are not kept")

    def warn_once(self, text: str) -> None:
        if not self.unwritable:
            logger.warning(text)
        self.unwritable = True


def _read_stages(file: Path) -> dict[str, float]:
    try:
        data = dict(json.loads(file.read_text()))
    except OSError, ValueError, TypeError:  # no run yet, or the file is incomplete
        return {}
    formats.require_known(data, file)
    return dict(data.get("stages", {}))
