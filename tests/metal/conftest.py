"""Each file gets a rack of its own. After a failure, the tests that build on it are skipped."""

import pytest

from homelab_tools.metal import usb
from tests.metal.rack import Rack, prepare


@pytest.fixture(scope="module")
def rack(tmp_path_factory):
    prepare(*usb.PACKAGES)
    with Rack(tmp_path_factory.mktemp("metal")) as rack:
        rack.connect()
        yield rack


def pytest_runtest_makereport(item, call):
    if call.excinfo and "rack" in item.fixturenames and item.name != "test_drift_is_clean":
        item.parent.broken = getattr(item.parent, "broken", item.name)


def pytest_runtest_setup(item):
    if broken := getattr(item.parent, "broken", None):
        pytest.skip(f"needs {broken}")
