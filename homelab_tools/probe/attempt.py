"""One attempt of a probe, and how to write and read a file of them."""

from __future__ import annotations

import json
from collections.abc import Iterable
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import IO

SLOW_S = 1.0  # a request that takes longer is bad, even if it succeeds
UNFINISHED = "no answer until the probe ended"


@dataclass(frozen=True)
class Attempt:
    """One request of a probe, and its result.

    Times are seconds of CLOCK_MONOTONIC. All processes of a machine share this clock, so the times
    of several probes and of the fault can be compared.
    """

    start: float
    end: float
    ok: bool
    what: str = ""  # the requested URL, the written key, or the requested address
    answer: str = ""  # the response, revision or MACs; or the error


def write(file: IO[str], attempt: Attempt) -> None:
    """Append one line. The file should be line-buffered, so that a killed probe loses no line."""
    file.write(json.dumps(asdict(attempt), separators=(",", ":")) + "\n")


def parse(lines: Iterable[str]) -> list[Attempt]:
    """All attempts, sorted by their end. An incomplete last line of a killed probe is omitted."""
    attempts = []
    for line in lines:
        if line.endswith("\n"):
            attempts.append(Attempt(**json.loads(line)))
    return sorted(attempts, key=lambda attempt: attempt.end)


def read(path: Path) -> list[Attempt]:
    """All attempts in a probe's file, sorted by their end."""
    with path.open() as file:
        return parse(file)
