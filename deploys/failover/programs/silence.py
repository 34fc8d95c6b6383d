"""Which machine has fallen silent alone, as one control plane sees it. It reads no clock."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass

PROBES = 2  # in a row without an answer, each of three pings and a TCP connection
# After this time, Kubernetes has noticed a dead node too, and a further one has its own cause.
RECENT_S = 60.0


@dataclass
class _Track:
    missed: int = 0  # probes in a row
    since: float = float("-inf")  # the first of them. It stays so until the first answer.
    is_alone: bool = False  # no other machine has been silent with it


class Silence:
    def __init__(self, others: Collection[str]) -> None:
        self._tracks = {name: _Track(PROBES) for name in others}

    def probed(self, now: float, reached: Collection[str]) -> None:
        """Record a probe of all other machines."""
        for name, track in self._tracks.items():
            if name in reached:
                track.missed, track.is_alone = 0, True
                continue
            track.since = track.since if track.missed else now
            track.missed += 1
        # A common cause, such as a switch, lets its machines return one by one. The last of them
        # has therefore not fallen silent alone.
        if len(recent := self._recent(now, PROBES)) > 1:
            for name in recent:
                self._tracks[name].is_alone = False

    def is_watchful(self, now: float) -> bool:
        """Return whether a machine has lately missed a probe, so that a vote may follow."""
        return bool(self._recent(now, 1))

    def suspect(self, now: float) -> str:
        """Return the machine that has fallen silent alone, or "".

        A second one that has missed only its first probe postpones the answer.
        """
        recent = self._recent(now, 1)
        track = self._tracks[recent[0]] if len(recent) == 1 else _Track()
        return recent[0] if track.is_alone and track.missed >= PROBES else ""

    def silent(self) -> list[str]:
        """Return all silent machines, also those that have been so for long."""
        return sorted(name for name, track in self._tracks.items() if track.missed >= PROBES)

    def _recent(self, now: float, probes: int) -> list[str]:
        return [
            name
            for name, track in self._tracks.items()
            if track.missed >= probes and now - track.since < RECENT_S
        ]
