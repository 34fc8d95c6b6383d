"""A pytest plugin: building the lab, its first deploy and its removal don't count as use."""

from __future__ import annotations

from collections.abc import Generator
from contextlib import ExitStack, nullcontext
from typing import Any

import pytest

from tests.suites.collector import pause

FIXTURES = ("rig", "installed")
FIRST_DEPLOY = "test_1_deploy.py"


@pytest.hookimpl(wrapper=True)
def pytest_fixture_setup(
    fixturedef: pytest.FixtureDef[Any], request: pytest.FixtureRequest
) -> Generator[None, Any, Any]:
    if fixturedef.argname not in FIXTURES:
        return (yield)
    # Finalizers run in reverse order, and the fixture adds its teardown between these two.
    removal = ExitStack()
    request.addfinalizer(removal.close)
    with pause():
        value = yield
    request.addfinalizer(lambda: removal.enter_context(pause()))
    return value


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None]:
    with pause() if item.path.name == FIRST_DEPLOY else nullcontext():
        return (yield)
