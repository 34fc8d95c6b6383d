"""VMs with their own bonds, connected to a real LACP switch: `nox -s e2e -- bonds`.

The first tests need no cluster, only a bare machine with three legs, and `deploys/network.py`.
"""

from __future__ import annotations

import time
from collections.abc import Iterator

import pytest

from homelab_tools.lab import lifecycle, open_lab, plan
from homelab_tools.lab.debian import SUITE, SUITES
from homelab_tools.lab.paths import REPO
from tests.e2e.support import logs, options
from tests.e2e.support.report import Report
from tests.e2e.support.rig import Rig, network_of
from tests.e2e.support.steal import Steal

NAME = "bonds"


def pytest_addoption(parser: pytest.Parser) -> None:
    group = parser.getgroup("homelab")
    options.add(group)
    text = "the fresh VM's Debian; on a newer one nothing that needs a cluster"
    group.addoption("--suite", choices=SUITES, default=SUITE, help=text)


def pytest_configure(config: pytest.Config) -> None:
    # the lab's machines and its switch keep running after the call that starts them
    config.addinivalue_line("filterwarnings", "ignore:subprocess .* is still running")
    config.addinivalue_line("markers", "long: runs with --all only")
    config.addinivalue_line("markers", "cluster: makes or needs one")
    config.pluginmanager.register(logs)
    config.pluginmanager.register(Steal())


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    newer = config.getoption("--suite") != SUITE
    options.leave_out(config, items, lambda item: newer and options.has(item, "cluster"))


@pytest.fixture(scope="session")
def rig(request: pytest.FixtureRequest) -> Iterator[Rig]:
    """One bare VM and the switch. They are removed at the end, except with --lab or --keep."""
    attached = request.config.getoption("--lab")
    folder = REPO / ".homelab" / (attached or NAME) / time.strftime("bonds-%Y%m%d-%H%M%S")
    folder.mkdir(parents=True)
    if attached:
        lab = open_lab(attached)
    else:
        lifecycle.down(NAME)  # removes the lab of a crashed run
        suite = request.config.getoption("--suite")
        lab = logs.create_lab(request.config, NAME, plan.machines(1, 0), "libvirt", folder, suite)
    rig = Rig(lab, folder)
    request.session.stash[logs.RIG] = rig
    with network_of(lab):
        yield rig
    failed = logs.FAILED in request.session.stash
    if not attached and not options.keeps(request.config, failed):
        lifecycle.down(NAME)


@pytest.fixture(scope="session")
def repeats(request: pytest.FixtureRequest) -> int:
    return options.repeats(request.config)


@pytest.fixture(scope="session")
def report(request: pytest.FixtureRequest, rig: Rig) -> Report:
    """Writes docs/results/bonds.json with --all, docs/results/latest/bonds.json without."""
    every = request.config.getoption("--all")
    folder = REPO / "docs/results" / ("" if every else "latest")
    return Report(rig, folder, "bonds", "Lost pings while a leg of a bond fails")
