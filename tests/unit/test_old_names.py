"""Programs that were written for a release find its modules and their public names.

Each test has a process of its own, so that an old name is imported first.
"""

import subprocess
import sys
from pathlib import Path

import pytest

from tests.releases import unpack

REPO = Path(__file__).resolve().parents[2]
PRINT_MISSING = """
import importlib, importlib.util, pathlib
for line in pathlib.Path("tests/unit/released/names.txt").read_text().splitlines():
    module, *names = line.split()
    assert importlib.util.find_spec(module), module
    for name in names:
        if not hasattr(importlib.import_module(module), name):
            print(module, name)
"""
PRINT_LOST = """
import ast, importlib, pathlib, sys
old = pathlib.Path(sys.argv[1])
tops = ("homelab", "facts", "operations", "deploys", "homelab_tools")
for file in (f for top in tops for f in (old / top).rglob("*.py") if f.stem != "__main__"):
    module = ".".join(file.relative_to(old).with_suffix("").parts).removesuffix(".__init__")
    for line in ast.parse(file.read_text()).body:
        targets = getattr(line, "targets", [line.target] if isinstance(line, ast.AnnAssign) else [])
        names = (one.id for top in targets for one in ast.walk(top) if isinstance(one, ast.Name))
        for name in names:
            if name[0] != "_" and not hasattr(importlib.import_module(module), name):
                print(module, name)
"""


def python(*words):
    done = subprocess.run([sys.executable, *words], cwd=REPO, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return done.stdout


def test_every_released_name_can_be_imported():
    assert python("-c", PRINT_MISSING) == "", "keep it, or add its place to homelab/old_names.py"


def test_every_constant_of_0_3_0_can_be_imported(tmp_path):
    """names.txt is of the release before."""
    assert python("-c", PRINT_LOST, str(unpack("3d8a122b", tmp_path / "old"))) == ""


def test_both_names_give_one_module():
    program = """
from homelab.lab.errors import LabError
from homelab_tools.lab import errors
print(LabError is errors.LabError, errors.__spec__.name)
"""
    assert python("-c", program) == "True homelab_tools.lab.errors\n"


@pytest.mark.parametrize("module", ["deploys.drift", "homelab.check", "homelab.switch"])
def test_an_old_name_runs_as_a_program(module):
    """Installed units start ``python -m deploys.drift``."""
    assert python("-m", module, "--help").startswith("Usage: ")
