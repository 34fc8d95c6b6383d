"""Repeats a test that failed while the hypervisor gave this machine's processors to others.

HAProxy, keepalived and etcd compare the time with their limits. Where a third of the processor time
is missing, they take healthy machines out of service for minutes, and the result is worthless. The
kernel counts this time as "steal":
https://man7.org/linux/man-pages/man5/proc_stat.5.html
Processors that other guests slow down have the same effect; :mod:`.slowdown` measures that.

A pytest plugin for tests/e2e. The report of each failed test names both figures.
"""

from __future__ import annotations

from collections.abc import Generator
from pathlib import Path

import pytest

from tests.e2e.support.slowdown import Slowdown

LIMIT = 5.0  # percent; a quiet machine has 1 or 2
SLOWDOWN_LIMIT = 2.5  # a busy second thread of the same core causes up to 2, and the tests bear it
REPEATS = 2
PAUSE_S = 30
STEAL = 7  # the position in /proc/stat; the two after it are contained in others


class Steal:
    """The share of the processor time that was missing since the test began."""

    def __init__(self) -> None:
        self.began = read_ticks()
        self.slowdown = Slowdown()

    def pytest_sessionstart(self) -> None:
        self.slowdown.start()

    def pytest_sessionfinish(self) -> None:
        self.slowdown.stop()

    def pytest_collection_modifyitems(self, items: list[pytest.Item]) -> None:
        repeat = pytest.mark.flaky(reruns=REPEATS, reruns_delay=PAUSE_S, condition=self.disturbed)
        for item in items:
            if item.get_closest_marker("foundation") is None:  # a failed one ends the run at once
                item.add_marker(repeat)

    def pytest_runtest_setup(self) -> None:
        self.began = read_ticks()
        self.slowdown.begin()

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(self) -> Generator[None, pytest.TestReport, pytest.TestReport]:
        report = yield
        if report.failed:
            said = (
                f"The hypervisor took {self.percent():.1f} % of it during this test. The same work "
                f"needed up to {self.slowdown.factor():.1f} times as much as at best."
            )
            report.sections.append(("Processor time", said))
        return report

    def disturbed(self) -> bool:
        return self.percent() >= LIMIT or self.slowdown.factor() >= SLOWDOWN_LIMIT

    def percent(self) -> float:
        passed = [now - then for now, then in zip(read_ticks(), self.began, strict=True)]
        return 100 * passed[STEAL] / max(sum(passed), 1)


def read_ticks() -> list[int]:
    """The processors' time by its use, from user to steal, in ticks since the boot."""
    return [int(word) for word in Path("/proc/stat").read_text().split()[1 : STEAL + 2]]
