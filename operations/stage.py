"""A stage: a heading in the output, at which every machine waits for all others.

pyinfra runs the steps of each machine in order, but machines that do not share a step can overtake
each other. A step that all machines share is a barrier.
"""

from __future__ import annotations

from collections.abc import Generator

from pyinfra import host
from pyinfra.api import StringCommand, operation

from operations.effects import noted_in

STEPS: set[str] = set()  # pyinfra's hashes of stages


@noted_in(STEPS)
@operation()
def note_stage() -> Generator[StringCommand]:
    """Wait for all machines; change nothing on them.

    .. code:: python

        stage.note_stage(name="Stage: workers")
    """
    host.noop("a barrier only")
    return
    yield  # pyinfra requires a generator
