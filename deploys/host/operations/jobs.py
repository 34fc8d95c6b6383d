"""Keep jobs from running while their machine is interrupted."""

from __future__ import annotations

from collections.abc import Generator, Sequence

from pyinfra.api import StringCommand, operation

from homelab import shell

WAIT_S = 3600


def jobs_script(verb: str, jobs: Sequence[str], seconds: int = WAIT_S) -> str:
    """Shell of "pause" or "resume"."""
    return shell.script("deploys/host/programs/jobs.sh", jobs=jobs, seconds=seconds) + verb


@operation()
def pause(jobs: Sequence[str]) -> Generator[StringCommand]:
    """Stop the jobs' timers, and wait for those that run. If :func:`resume` does not follow, the
    machine starts the timers itself: after three hours, or at its next boot."""
    yield StringCommand(jobs_script("pause", jobs))


@operation()
def resume(jobs: Sequence[str]) -> Generator[StringCommand]:
    """Start the timers. They make up for a run that they have missed."""
    yield StringCommand(jobs_script("resume", jobs))
