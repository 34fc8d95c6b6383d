"""A call that was written for a release gives each argument to the same parameter.

Release 222942a counts where 33e5448 agrees with it, as in tests/unit/released/names.txt.
"""

import json
import os
import re
import subprocess
import sys

import pytest

from tests.releases import REPO, unpack

# This release had two parameters in other places than the one before it. The older order counts.
REORDERED = {"33e5448": set(), "3d8a122b": {"facts.preflight.survey:Survey"}}


def signatures(folder, names=()):
    done = subprocess.run(
        [sys.executable, REPO / "tests/unit/released/signatures.py"], input=json.dumps([*names]),
        cwd=folder, env=os.environ | {"PYTHONPATH": str(folder)}, capture_output=True, text=True,
    )  # fmt: skip
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def accepts(new, old):
    return (
        new["ordered"][: len(old["ordered"])] == old["ordered"]
        and {*old["named"]} <= {*new["ordered"], *new["named"]}
        and {*new["required"]} <= {*old["required"]}
    )


@pytest.mark.parametrize("release", REORDERED)
def test_new_parameters_come_last_and_have_defaults(release, tmp_path):
    old = signatures(unpack(release, tmp_path / release))
    new = signatures(REPO, old)
    assert len(old) > 1000
    assert [name for name in new if new[name] == "gone"] == [], "see homelab/old_names.py"
    broken = {name for name in old if old[name] and not accepts(new[name], old[name])}
    assert broken == REORDERED[release], {name: (old[name], new[name]) for name in broken}


def public_api(folder):
    """The names on that release's page of the public API, and the methods of its classes."""
    page = (folder / "docs/reference/api.md").read_text()
    table = page.split("\n## Python\n")[1].split("\n## ")[0]
    defined = [name.split(":") for name in signatures(folder)]
    for module, cell in re.findall(r"(?m)^\|`([\w.]+)`\|(.*?)\|", table):
        listed = re.findall(r"`(\w+)`", cell)
        yield from (f"{module}:{name}" for name in listed)
        for place, name in defined:
            if place.startswith(module) and "." in name and name.split(".")[0] in listed:
                yield f"{module}:{name}"


@pytest.mark.parametrize("release", ["30a72dd1", "1a4a0dfd"])
def test_the_public_api_takes_the_same_arguments(release, tmp_path):
    """The other names that these releases added are internal."""
    folder = unpack(release, tmp_path / "old")
    old = signatures(folder, public_api(folder))
    new = signatures(REPO, old)
    assert {"homelab.site:PowerSwitch", "homelab_tools.lab:Lab.fill_disk"} <= {*old}
    assert [name for name in old if "gone" in (old[name], new[name])] == []
    assert [name for name in old if old[name] and not accepts(new[name], old[name])] == []
