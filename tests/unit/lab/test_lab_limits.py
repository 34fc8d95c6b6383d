"""When the downtime of a fault fails its test."""

import pytest

from tests.e2e.support.limits import Downtimes


def measure(seconds, repeats, target=0.5):
    """Return how many runs were made, and whether the test passes."""
    downtimes = Downtimes()
    for number, one in enumerate(seconds, 1):
        downtimes.add("reads", 0.2, target)
        downtimes.add("writes", one, target)
        if number >= repeats and not downtimes.need_another_run():
            return number, not downtimes.too_long()
    raise AssertionError("it has asked for too many runs")


@pytest.mark.parametrize(
    ("seconds", "repeats", "result"),
    [
        ([2.5], 1, (1, True)),
        ([3.4, 0.9], 1, (2, True)),
        ([6.0, 0.9, 1.1], 1, (3, True)),
        ([6.0, 0.9, 2.6], 1, (3, False)),
        ([2.6, 2.6, 2.6], 1, (3, False)),
        ([1.0, 3.4, 1.0, 3.4, 1.0], 5, (5, True)),
        ([3.4, 1.0, 3.4, 1.0, 3.4], 5, (5, False)),
    ],
)
def test_one_slow_run_is_repeated_and_a_slow_median_fails(seconds, repeats, result):
    assert measure(seconds, repeats) == result


def test_a_very_slow_run_fails_at_once():
    with pytest.raises(AssertionError, match=r"writes were out for 10\.50 s"):
        measure([10.5], 5)


def test_a_fault_that_clients_should_not_notice_has_a_limit_too():
    assert measure([3.5], 1, target=0) == (1, True)
    assert measure([3.6] * 3, 1, target=0) == (3, False)
