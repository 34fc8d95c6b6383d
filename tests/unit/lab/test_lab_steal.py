"""A test that failed is repeated only if the hypervisor took the processors away."""

import subprocess
import sys
from pathlib import Path

import pytest

from homelab_tools.lab.paths import REPO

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
