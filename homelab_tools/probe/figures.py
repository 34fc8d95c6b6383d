"""Compute outages from attempts, which must be sorted by their end.

An outage is the time between the last success before a fault and the first one after it. So a probe
with an interval of 0.1 s never reports less than 0.1 s, and an outage shorter than two intervals
means that no client noticed the fault.
"""

from __future__ import annotations

import statistics
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import pairwise

from homelab_tools.probe.attempt import SLOW_S, Attempt

QUIET_S = 3.0  # if every third request fails, 30 good ones in a row are no chance


@dataclass(frozen=True)
class Gap:
    """A time without a success. ``over`` is False if there was no success until the end."""

    start: float
    end: float
    over: bool = True

    @property
    def seconds(self) -> float:
        return self.end - self.start


def longest_outage(attempts: Sequence[Attempt], since: float, until: float) -> Gap:
    """The longest gap between successes that overlaps with the time from ``since`` to ``until``.

    If there is no success after ``until``, the last gap ends there and is not over.
    """
    ends = [attempt.end for attempt in attempts if attempt.ok]
    before = max((end for end in ends if end <= since), default=since)
    after = min((end for end in ends if end >= until), default=None)
    marks = [before, *(end for end in ends if since < end < until)]
    if after is not None:
        marks.append(after)
    gaps = [Gap(start, end) for start, end in pairwise(marks)]
    if after is None:
        gaps.append(Gap(marks[-1], until, over=False))
    return max(gaps, key=lambda gap: gap.seconds)


@dataclass(frozen=True)
class Tally:
    """The number of attempts, and of those that failed."""

    attempts: int
    failed: int

    @property
    def percent(self) -> float:
        """The percentage of failures; 0 without attempts."""
        return 100 * self.failed / self.attempts if self.attempts else 0.0


def tally(attempts: Sequence[Attempt], since: float, until: float) -> Tally:
    """Count the attempts that started between ``since`` and ``until``."""
    within = [attempt for attempt in attempts if since <= attempt.start <= until]
    return Tally(len(within), sum(not attempt.ok for attempt in within))


@dataclass(frozen=True)
class BadRequests:
    """The requests that failed or took over :data:`SLOW_S`, which an outage does not show while
    other requests succeed.

    ``seconds`` is only a lower bound unless ``over`` is True. It is 0 for a single bad request,
    however long that hangs, so read ``slowest`` for a client that keeps its connection.
    """

    attempts: int
    bad: int
    seconds: float  # from the start of the first bad request to the start of the last
    over: bool = True  # the last QUIET_S seconds had requests, and only good ones
    slowest: float = 0.0  # the duration of the longest request


def is_bad(attempt: Attempt) -> bool:
    """Whether the request failed or took over :data:`SLOW_S`."""
    return not attempt.ok or attempt.end - attempt.start > SLOW_S


def bad_requests(attempts: Sequence[Attempt], since: float, until: float) -> BadRequests:
    """Judge the attempts that started between ``since`` and ``until``, or were open at ``since``.

    Raises ValueError if there are none, because 0 bad requests would look like a success. A probe
    writes an attempt when that ends, so stop the probe before you read its attempts.
    """
    within = [a for a in attempts if a.start <= until and (a.start >= since or a.end > since)]
    if not within:
        raise ValueError(f"the probe made no attempt in {until - since:.1f} s")
    starts = [a.start for a in within if is_bad(a)]
    last = [a for a in within if a.end >= until - QUIET_S]
    return BadRequests(
        attempts=len(within),
        bad=len(starts),
        seconds=max(starts) - min(starts) if starts else 0.0,
        over=bool(last) and not any(map(is_bad, last)),
        slowest=max(a.end - a.start for a in within),
    )


def longest_pause(attempts: Sequence[Attempt], since: float, until: float) -> float:
    """The longest time in which the probe started no attempt. Its figures may be wrong by that."""
    starts = sorted(a.start for a in attempts if since <= a.start <= until)
    return max((b - a for a, b in pairwise([since, *starts, until])), default=0.0)


def longest_shared(rounds: Sequence[Attempt], since: float, until: float) -> float:
    """The longest time in which two or more machines answered for one address, in seconds.

    ``rounds`` are the attempts of the ``holders`` probe. A single round counts from its start to
    its end, so the result may be wrong by one interval of the probe.
    """
    longest = 0.0
    began: float | None = None
    for item in rounds:
        if not since <= item.start <= until:
            continue
        if len(item.answer.split()) < 2 or not item.ok:
            began = None
            continue
        began = item.start if began is None else began
        longest = max(longest, item.end - began)
    return longest


def holders(rounds: Sequence[Attempt], since: float, until: float) -> list[str]:
    """The MACs that answered alone for the address, in order, without repetitions."""
    changes: list[str] = []
    for item in rounds:
        macs = item.answer.split()
        alone = item.ok and len(macs) == 1 and since <= item.start <= until
        if alone and (not changes or changes[-1] != macs[0]):
            changes.append(macs[0])
    return changes


@dataclass(frozen=True)
class Spread:
    """Minimum, median and maximum of ``count`` values."""

    count: int
    least: float
    median: float
    most: float


def spread(values: Sequence[float]) -> Spread:
    """Summarise values. Raises ValueError if there are none."""
    if not values:
        raise ValueError("no figures to summarise")
    return Spread(len(values), min(values), statistics.median(values), max(values))
