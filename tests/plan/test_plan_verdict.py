"""`homelab deploy` ends an upgrade with drift's verdict, and keeps its own exit code."""

import pytest

from tests.plan.cli import save_kubeconfig
from tests.plan.screen import piped
from tests.plan.test_plan_upgrade import BEFORE, with_versions

# Drift would log in by SSH, which scripted machines don't have. This program stands in for it.
DRIFT = """
from homelab import installation as _installation
_program = "import sys; print('report of', *sys.argv[1:]); sys.exit({code})"
_python = _installation.python
_installation.python = lambda module: [_python(module)[0], "-c", _program, module]
"""
REPORT = "report of homelab_tools.drift inventory.py --count-changes\n"


def deploy(folder, line, running, code=0):
    save_kubeconfig(folder, "lab")
    return piped(folder, line, with_versions(running), more=DRIFT.format(code=code))


@pytest.mark.parametrize(
    ("code", "end"),
    [
        (0, "Drift: clean.\nNext: homelab status\n"),
        (2, "Drift has findings: see above.\nNext: homelab drift\n"),
        (1, "Drift could not read everything: see above.\nNext: homelab drift\n"),
    ],
)
def test_an_upgrade_ends_with_the_verdict(tmp_path, code, end):
    ran = deploy(tmp_path, "deploy -y", {"w2": BEFORE}, code)
    assert ran.code == 0, ran.err
    assert ran.out.partition(REPORT)[2].endswith(end)


@pytest.mark.parametrize(("line", "running"), [("plan", {"w2": BEFORE}), ("deploy -y", {})])
def test_without_an_upgrade_drift_does_not_run(tmp_path, line, running):
    ran = deploy(tmp_path, line, running)
    assert ran.code == 0, ran.err
    assert "report of" not in ran.out
