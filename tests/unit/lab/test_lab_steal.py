"""A test that failed is repeated only if the hypervisor took or slowed the processors."""

import subprocess
import sys
import time
from pathlib import Path

import pytest

from homelab_tools.lab.paths import REPO
from tests.e2e.support import slowdown

CONFTEST = """
from tests.e2e.support import steal

seconds = iter(range(100))
steal.PAUSE_S = 0
steal.read_ticks = lambda: [second := next(seconds), 0, 0, 0, 0, 0, 0, second * {steal}]


def pytest_configure(config):
    config.pluginmanager.register(steal.Steal())
"""
TESTS = """
runs = iter(range(9))


def test_fails_once():
    assert next(runs) > 0
"""


@pytest.mark.parametrize(("steal", "result"), [(1, "1 passed, 1 rerun"), (0, "1 failed")])
def test_a_failure_is_repeated_only_where_processor_time_was_missing(
    tmp_path: Path, steal: int, result: str
) -> None:
    (tmp_path / "conftest.py").write_text(CONFTEST.format(steal=steal))
    (tmp_path / "test_it.py").write_text(TESTS)
    ran = subprocess.run(
        [sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", tmp_path],
        capture_output=True, text=True, cwd=tmp_path, env={"PYTHONPATH": str(REPO)},
    )  # fmt: skip
    assert result in ran.stdout
    assert ("The hypervisor took" in ran.stdout) == ("failed" in result)


SLOWED = """
import time

from tests.e2e.support import slowdown

runs = iter(range(9))


def work_takes(seconds):
    calls = []
    slowdown.time_work = lambda: calls.append(1) or seconds
    while len(calls) <= 2 * slowdown.SAMPLES:
        time.sleep(0.001)


def test_before():
    work_takes({before})
    work_takes(1)


def test_fails_once():
    work_takes({during})
    assert next(runs) > 0
"""
FAST_PACE = """
from tests.e2e.support import slowdown

slowdown.PACE_S = 0.001
slowdown.time_work = lambda: 1
"""


@pytest.mark.parametrize(
    ("before", "during", "result"),
    [(1, 3, "2 passed, 1 rerun"), (1, 2, "1 failed"), (3, 1, "1 failed")],
)
def test_a_failure_is_repeated_only_where_the_processors_were_slow(
    tmp_path, before, during, result
):
    (tmp_path / "conftest.py").write_text(CONFTEST.format(steal=0) + FAST_PACE)
    (tmp_path / "test_it.py").write_text(SLOWED.format(before=before, during=during))
    ran = subprocess.run(
        [sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", tmp_path],
        capture_output=True, text=True, cwd=tmp_path, env={"PYTHONPATH": str(REPO)}, timeout=300,
    )  # fmt: skip
    assert result in ran.stdout
    assert (f"up to {during:.1f} times" in ran.stdout) == ("failed" in result)


def test_waiting_is_not_counted_as_work(monkeypatch):
    monkeypatch.setattr(slowdown, "PAGES", 1)
    monkeypatch.setattr(slowdown.os, "getppid", lambda: time.sleep(1))
    assert 0 < slowdown.time_work() < 1


LAST_FAILS = """
import pytest
from tests.e2e.support import logs


@pytest.fixture(scope="session")
def lab(request):
    yield
    print("keeps the lab:", logs.FAILED in request.session.stash)


def test_last(lab):
    assert {passes}
"""


@pytest.mark.parametrize("passes", [True, False])
def test_the_labs_teardown_knows_whether_the_last_test_failed(tmp_path, passes):
    (tmp_path / "conftest.py").write_text(CONFTEST.format(steal=0))
    (tmp_path / "test_it.py").write_text(LAST_FAILS.format(passes=passes))
    ran = subprocess.run(
        [sys.executable, "-m", "pytest", "-s", "-p", "tests.e2e.support.logs", tmp_path],
        capture_output=True, text=True, cwd=tmp_path, env={"PYTHONPATH": str(REPO)},
    )  # fmt: skip
    assert f"keeps the lab: {not passes}" in ran.stdout


NO_LAB = """
import pytest


@pytest.fixture(scope="session")
def lab():
    raise OSError("the build has failed")


@pytest.mark.foundation
def test_deploy(lab): ...


def test_next(lab): ...
"""


def test_a_lab_that_does_not_come_up_ends_the_run(tmp_path):
    (tmp_path / "conftest.py").write_text(CONFTEST.format(steal=0))
    (tmp_path / "test_it.py").write_text(NO_LAB)
    ran = subprocess.run(
        [sys.executable, "-m", "pytest", "-p", "tests.e2e.support.logs", tmp_path],
        capture_output=True, text=True, cwd=tmp_path, env={"PYTHONPATH": str(REPO)},
    )  # fmt: skip
    assert "the build has failed" in ran.stdout
    assert " 1 error in " in ran.stdout
