"""Programs that run on machines on which the deploy installs only python3-minimal."""

import subprocess

import pytest

from homelab import shell
from tests.unit.operations.sandbox import tool

PROGRAMS = (
    "deploys/balancer/programs/drain.py",
    "deploys/removal/programs/listen.py",
    "deploys/host_settings/programs/mounts.py",
)
LOAD = """import sys
from importlib.machinery import PathFinder
class Minimal:
    def find_spec(name, path=None, target=None):
        found = PathFinder.find_spec(name, path)
        if found and found.origin not in sys.argv:
            raise ImportError(f"python3-minimal lacks {found.origin}")
sys.meta_path.insert(-1, Minimal)
exec(sys.stdin.read(), sys.modules["__main__"].__dict__ | {"__name__": "program"})"""


def run(*words, stdin=""):
    done = subprocess.run(words, input=stdin, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return done.stdout


@pytest.mark.parametrize("program", PROGRAMS)
def test_a_program_loads_without_other_packages(program):
    version = run("/usr/bin/python3", "-c", "import sys; print(sys.version_info.minor)").strip()
    files = run(tool("dpkg"), "--listfiles", f"libpython3.{version}-minimal").splitlines()
    run("/usr/bin/python3", "-IS", "-c", LOAD, *files, stdin=shell.python(program))
