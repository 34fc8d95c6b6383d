"""The lab's tests find the code blocks that they take from the manual.

Many read a page only while they run, so an edit would first fail after an hour in the lab.
"""

import ast
import subprocess
import sys

import pytest

from homelab_tools.lab.paths import REPO

READERS = {"fences", "from_manual", "manual", "manual.commands"}


def reads(node):
    """Whether this is a call of a reader, or a selection from what a reader returns."""
    if isinstance(node, ast.GeneratorExp):
        return reads(node.generators[0].iter)
    return isinstance(node, ast.Call) and ast.unparse(node.func) in READERS


def lookups(file):
    """The source of each such expression in a function, and of the assignment that unpacks it."""
    return [
        ast.unparse(node)
        for function in ast.walk(ast.parse(file.read_text()))
        if isinstance(function, ast.FunctionDef) and function.name not in READERS
        for node in ast.walk(function)
        if reads(node.value if isinstance(node, ast.Assign) else node)
    ]


LOOKUPS = {
    f"tests.{file.parent.name}.{file.stem}": found
    for file in sorted(REPO.glob("tests/*/test_*.py"))
    if file.parent.name != "unit" and (found := lookups(file))
}


@pytest.mark.parametrize("module", LOOKUPS)
def test_no_block_is_missing_or_too_many(module):
    # In its own process, because this session does not know the lab's markers.
    script = "\n".join([f"from {module} import *", *LOOKUPS[module]])
    done = subprocess.run(
        [sys.executable, "-c", script], cwd=REPO, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stderr


def test_the_search_finds_an_unpacked_section():
    assert any("= manual.commands(" in code for code in LOOKUPS["tests.vms.test_8_mainboard"])
