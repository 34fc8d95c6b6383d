"""The length of an outage, computed from attempts: with examples and with properties of random
runs."""

from __future__ import annotations

from itertools import chain

import pytest
from hypothesis import given, seed
from hypothesis import strategies as st

from homelab_tools.probe import figures
from homelab_tools.probe.attempt import Attempt


def at(*moments: float, ok: bool = True, answer: str = "") -> list[Attempt]:
    return [Attempt(moment - 0.01, moment, ok, answer=answer) for moment in moments]


def in_order(*lists: list[Attempt]) -> list[Attempt]:
    return sorted(chain(*lists), key=lambda attempt: attempt.end)


moments = st.lists(st.floats(0, 100, allow_nan=False), min_size=1, max_size=60).map(sorted)
windows = st.tuples(st.floats(0, 100), st.floats(0, 100)).map(sorted)


def test_an_outage_lasts_from_the_last_success_to_the_first_one_after() -> None:
    attempts = in_order(at(1.0, 1.1, 1.2, 3.7, 3.8, 9.0), at(1.5, 2.5, ok=False))
    gap = figures.longest_outage(attempts, since=1.25, until=4.0)
    assert (gap.start, gap.end, gap.over) == (3.8, 9.0, True)
    gap = figures.longest_outage(attempts, since=1.25, until=3.8)
    assert (gap.start, gap.end) == (1.2, 3.7)
    assert gap.seconds == pytest.approx(2.5)


def test_an_outage_before_the_fault_does_not_count() -> None:
    attempts = at(1.0, 8.0, 8.1, 8.2, 8.3)
    assert figures.longest_outage(attempts, since=8.05, until=8.3).seconds == pytest.approx(0.1)


def test_an_outage_without_a_later_success_is_not_over() -> None:
    gap = figures.longest_outage(at(1.0, 1.1), since=1.05, until=30.0)
    assert (gap.start, gap.end, gap.over) == (1.1, 30.0, False)


def test_no_success_at_all_is_an_outage_of_the_whole_time() -> None:
    gap = figures.longest_outage(at(1.0, 2.0, ok=False), since=0.5, until=2.5)
    assert (gap.start, gap.end, gap.over) == (0.5, 2.5, False)


@given(moments, windows)
def test_more_successes_never_make_an_outage_longer(ends: list[float], window: list[float]) -> None:
    since, until = window
    fewer = figures.longest_outage(at(*ends[::2], 200), since, until)
    more = figures.longest_outage(at(*ends, 200), since, until)
    assert more.seconds <= fewer.seconds


@given(moments, windows)
def test_there_is_no_success_inside_an_outage(ends: list[float], window: list[float]) -> None:
    gap = figures.longest_outage(at(*ends), *window)
    assert not any(gap.start < end < gap.end for end in ends)
    assert gap.seconds >= 0
    assert gap.over or gap.end == window[1]


@given(moments, windows)
def test_failures_do_not_change_the_outage(ends: list[float], window: list[float]) -> None:
    good = at(*ends)
    with_failures = in_order(good, at(*(end + 0.001 for end in ends), ok=False))
    assert figures.longest_outage(good, *window) == figures.longest_outage(with_failures, *window)


@given(moments, windows)
def test_a_tally_counts_every_attempt_once(ends: list[float], window: list[float]) -> None:
    attempts = in_order(at(*ends[::2]), at(*ends[1::2], ok=False))
    whole = figures.tally(attempts, -1, 101)
    assert (whole.attempts, whole.failed) == (len(ends), len(ends[1::2]))
    assert figures.tally(attempts, *window).attempts <= whole.attempts


def test_the_longest_pause_of_the_probe_is_measured() -> None:
    assert figures.longest_pause(at(1.01, 1.11, 1.91), 1.0, 2.0) == pytest.approx(0.8)


def test_two_holders_are_timed_from_the_first_shared_round_to_the_last() -> None:
    rounds = [
        Attempt(0.00, 0.05, True, answer="a"),
        Attempt(0.05, 0.10, True, answer="a b"),
        Attempt(0.10, 0.15, True, answer="a b"),
        Attempt(0.15, 0.20, False),
        Attempt(0.20, 0.25, True, answer="a b"),
        Attempt(0.25, 0.30, True, answer="b"),
    ]
    assert figures.longest_shared(rounds, 0, 1) == pytest.approx(0.10)
    assert figures.longest_shared(rounds, 0.15, 1) == pytest.approx(0.05)
    assert figures.holders(rounds, 0, 1) == ["a", "b"]


def test_one_holder_is_never_shared() -> None:
    assert figures.longest_shared([Attempt(0, 1, True, answer="a")], 0, 1) == 0


@given(st.lists(st.floats(0, 1000), min_size=1))
def test_a_spread_is_in_order(values: list[float]) -> None:
    seen = figures.spread(values)
    assert seen.least <= seen.median <= seen.most
    assert seen.count == len(values)


def test_there_is_no_spread_of_nothing() -> None:
    with pytest.raises(ValueError, match="no figures"):
        figures.spread([])


def requests(seconds, is_bad=lambda number: False):
    """Ten a second from 0 on; a bad one times out."""
    return in_order(
        [
            Attempt(n / 10, n / 10 + (1.1 if is_bad(n) else 0.01), not is_bad(n))
            for n in range(seconds * 10)
        ]
    )


def test_bad_requests_show_a_failure_that_the_outage_hides() -> None:
    attempts = requests(90, lambda n: 100 <= n <= 540 and n % 2 == 0)
    assert figures.longest_outage(attempts, 10, 80).seconds < 0.3
    found = figures.bad_requests(attempts, 10, 80)
    assert (found.attempts, found.bad, found.seconds, found.over) == (701, 221, 44, True)


def test_a_slow_success_is_bad() -> None:
    attempts = [Attempt(1, 2, True), Attempt(2, 3.25, True), Attempt(9, 9.5, True)]
    assert figures.bad_requests(attempts, 0, 10) == figures.BadRequests(3, 1, 0, True, 1.25)


def test_a_request_that_is_open_at_the_fault_counts() -> None:
    attempts = [Attempt(1, 2, False), Attempt(4.5, 5.5, False), Attempt(6, 7, False)]
    found = figures.bad_requests([*attempts, Attempt(21, 22, False)], 5, 20)
    assert (found.attempts, found.bad, found.seconds) == (2, 2, 1.5)


def test_a_failure_until_the_end_is_not_over_even_if_the_last_request_is_good() -> None:
    assert not figures.bad_requests(requests(20, lambda n: n % 3 == 0), 5, 20).over


def test_a_request_that_hangs_until_the_end_is_not_over() -> None:
    found = figures.bad_requests(in_order(requests(20), [Attempt(5, 21, False)]), 5, 20)
    assert (found.bad, found.seconds, found.over, found.slowest) == (1, 0, False, 16)


def test_a_probe_without_attempts_is_no_success() -> None:
    assert not figures.bad_requests(requests(10), 5, 20).over
    with pytest.raises(ValueError, match="no attempt"):
        figures.bad_requests(requests(10), 15, 20)


@seed(1)
@given(st.sets(st.integers(0, 199)), st.integers(0, 199))
def test_bad_requests_match_the_failures_that_were_put_in(failed, cut) -> None:
    attempts = requests(20, failed.__contains__)
    whole = figures.bad_requests(attempts, 0, 20)
    assert (whole.attempts, whole.bad) == (200, len(failed))
    assert whole.seconds == pytest.approx((max(failed) - min(failed)) / 10 if failed else 0)
    assert whole.over == all(n / 10 + 1.1 < 20 - figures.QUIET_S for n in failed)
    parts = [figures.bad_requests(attempts, *ends) for ends in ((0, cut / 10), (cut / 10, 20))]
    assert sum(part.bad for part in parts) >= whole.bad
    assert max(part.seconds for part in parts) <= whole.seconds
