"""Saves the logs of a failed lab, so that the cause can be found later.

A pytest plugin for tests/e2e and tests/vms.
"""

from __future__ import annotations

from collections.abc import Generator
from pathlib import Path

import pytest

from homelab_tools.lab import lifecycle, plan
from homelab_tools.lab.bundles import Runtime
from homelab_tools.lab.errors import LabError
from homelab_tools.lab.faults import Lab
from homelab_tools.lab.provider import open_lab
from tests.e2e.support.rig import Rig
from tests.installation import Installation

RIG = pytest.StashKey[Rig]()
# session.testsfailed counts a test that may be repeated only after its teardown.
FAILED = pytest.StashKey[bool]()


def create_lab(
    config: pytest.Config, name: str, machines: tuple[plan.Machine, ...], asked: str, folder: Path,
    suite: str | None = None, cni: str | None = "bridge", installed: Installation | None = None,
    runtime: Runtime | None = None,
) -> Lab:  # fmt: skip
    """Creates the suite's own lab. If it does not start, its logs are saved and it is removed."""
    try:
        if installed:
            planes = sum("control-plane" in machine.roles for machine in machines)
            size = f"--control-planes {planes} --workers {len(machines) - planes}"
            options = f"--name {name} --provider {asked} {size}" + (f" --cni {cni}" if cni else "")
            options += f" --runtime {runtime}" if runtime else ""
            assert (
                installed.run(f"homelab lab up --sealed {options}", capture=False).returncode == 0
            )
            return open_lab(name)
        return lifecycle.up(name, machines, asked=asked, suite=suite, cni=cni, runtime=runtime)
    except BaseException:  # also for Ctrl-C
        print(f"\nlogs of the lab that did not come up: {collected(open_lab(name), folder / 'up')}")
        if config.getoption("--keep") == "never":
            lifecycle.down(name)
        raise


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "foundation: if it fails, nothing after it makes sense")


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """After a failure, saves the logs of all machines, and ends the run if the other tests
    depend on this one."""
    report = yield
    if report.failed:
        item.session.stash[FAILED] = True
    rig = item.session.stash.get(RIG, None)
    if report.failed and rig is not None:
        dest = rig.folder / "failures" / item.name.replace("/", "-")
        report.sections.append(("Logs of all machines", collected(rig.lab, dest)))
        dest.mkdir(parents=True, exist_ok=True)
        # pytest prints it only when the whole suite has ended.
        (dest / f"pytest-{report.when}.txt").write_text(report.longreprtext)
    if report.failed and item.get_closest_marker("foundation"):  # also if no lab has come up
        item.session.shouldfail = f"{item.name} failed, and all else builds on it"
    return report


def collected(lab: Lab, dest: Path) -> str:
    """The folder of the logs, or the reason why there are none; the lab may be in any state."""
    try:
        lab.logs(dest)
    except (LabError, OSError) as error:
        return f"not collected: {error}"
    return str(dest)
