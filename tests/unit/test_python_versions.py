"""The workstation has Python 3.15, and machines have Debian's."""

import base64
import json
import re
import subprocess
import sys
import tomllib

import pytest

from deploys.calico.documents import with_record
from homelab import shell


def test_an_older_python_is_told_which_one_it_needs():
    wanted = (shell.ROOT / ".python-version").read_text().strip()
    project = tomllib.loads((shell.ROOT / "pyproject.toml").read_text())["project"]
    assert project["requires-python"] == f">={wanted}"
    program = "import sys; sys.version_info = (3, 14, 8); import homelab_tools.check"
    done = subprocess.run(
        [sys.executable, "-c", program], cwd=shell.ROOT, capture_output=True, text=True
    )
    assert done.returncode == 1
    assert done.stderr.startswith(f"error: x99-homelab needs Python {wanted}, but {sys.executable}")


def test_the_commands_in_the_manual_and_in_hints_name_the_required_python():
    wanted = (shell.ROOT / ".python-version").read_text().strip()
    files = [
        *shell.ROOT.glob("docs/**/*.md"),
        *(shell.ROOT / name for name in ("README.md", "operations/pyinfra_inside/table.py")),
    ]
    named = re.compile(r"(?:\bpython|uv python install |--reinstall -p )(3\.\d+)")
    assert {version for file in files for version in named.findall(file.read_text())} == {wanted}


def test_a_program_with_newer_syntax_is_not_sent(tmp_path):
    (tmp_path / "new.py").write_text("try:\n    pass\nexcept OSError, ValueError:\n    pass\n")
    with pytest.raises(SyntaxError, match=r"new\.py"):
        shell.python(str(tmp_path / "new.py"))


def test_calicos_record_has_the_bytes_that_releases_wrote():
    (record,) = json.loads(with_record('{"items": []}'))["items"]
    (packed,) = (record.get("binaryData") or record["data"]).values()
    assert (
        base64.b64decode(packed).hex()
        == "1f8b0800000000000203ab56ca2c49cd2d56b252888ead050047b26db20d000000"
    )
