"""Settings for all tests."""

import os
import socket
import sys
from contextlib import ExitStack
from functools import cache

import pytest
from hypothesis import settings

from homelab.hints import IN_USE_VARIABLE
from tests import leftovers

pytest.register_assert_rewrite("tests.e2e.support")
# On a busy machine an example takes longer than the default limit of 200 ms.
settings.register_profile("homelab", deadline=None)
settings.load_profile("homelab")
# Each HTTPServer looks up its own name, which takes 35 s on GitHub's macOS:
# https://github.com/actions/runner-images/issues/12162
socket.getfqdn = cache(socket.getfqdn)


def pytest_configure(config):
    if sys.platform == "linux" and not hasattr(config, "workerinput"):  # no xdist worker
        stack = ExitStack()
        stack.enter_context(leftovers.ended_if_killed())
        config.add_cleanup(stack.close)


@pytest.fixture(autouse=True)
def forget_the_inventory_of_hints():
    """A command that a test runs in its own process sets it."""
    before = os.environ.get(IN_USE_VARIABLE)
    yield
    os.environ.pop(IN_USE_VARIABLE, None)
    if before is not None:
        os.environ[IN_USE_VARIABLE] = before
