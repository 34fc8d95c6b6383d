"""The toolkit, installed from a git URL, in a folder of the user's."""

import json
import re
import shutil

import pytest

from homelab.installation import VERSION
from homelab.site import load_site
from tests.installation import REPO, Installation, git_url
from tests.plan import answers, cli

ON_FAKE_MACHINES = """
from homelab.site.load import loading as _loading
if not _loading.get():
    from tests.plan.inventory import balancer, control_plane, worker
"""


@pytest.fixture
def user(tmp_path, rack, monkeypatch):
    with monkeypatch.context() as patch:
        patch.delenv("XDG_CACHE_HOME")  # uv has the packages in its cache
        made = Installation(tmp_path, git_url(tmp_path / "git"))
    # This name would replace the package in each Python that looks into the current folder.
    (made.folder / "homelab.py").write_text(rack.read_text() + ON_FAKE_MACHINES)
    shutil.copy(rack.with_suffix(".lock"), made.folder)
    return made


def test_an_installation_from_git_needs_no_clone(user, tmp_path):
    """One test, because each of pytest's workers would install again."""
    assert user.output("homelab --version") == f"homelab {VERSION}\n"
    shown, page = user.output("homelab docs backup"), (REPO / "docs/recover/backup.md").read_text()
    assert "[Volumes](homelab docs volumes)" in shown
    assert re.split(r"\]\([^)]*\)", shown) == re.split(r"\]\([^)]*\)", page)
    finds_the_starter(user)
    writes_a_timer(user)
    assert "uv pip install --python '" in user.run("homelab lab up").stderr  # its extra is missing
    plans_by_the_printed_command(user, tmp_path)
    plans_own_modules(user, tmp_path)
    assert user.changed_files() == set()


def finds_the_starter(user):
    text = (user.folder / "homelab.py").read_text().replace("    Nic,\n", "    Nic, Platform,\n")
    platform = 'platform=Platform(repository="https://git.example.org/rack.git"), ingress='
    (user.folder / "inventory.py").write_text(text.replace("ingress=", platform))
    shutil.copy(user.folder / "homelab.lock", user.folder / "inventory.lock")
    assert json.loads(user.output("homelab check --json"))["valid"]


def writes_a_timer(user):
    (user.folder / "key").touch(0o600)
    user.folder.chmod(0o755)
    user.output("homelab drift -i homelab.py --timer . --watch 1h --key key --known-hosts key")
    service = (user.folder / "homelab-drift.service").read_text().splitlines()
    assert {f"WorkingDirectory={user.folder}", "Environment=PYTHONSAFEPATH=1"} <= {*service}


def plans_by_the_printed_command(user, top):
    command = user.output("homelab check homelab.py").splitlines()[-1].strip()
    assert command == "homelab plan -i homelab.py"
    (top / "path").mkdir()
    (top / "path/tests").symlink_to(REPO / "tests")  # the fake machines, without the toolkit
    inventory = user.folder / "homelab.py"
    variables = cli.request(top, inventory, answers.bare(load_site(inventory)))
    done = user.run(command, **variables | {"PYTHONPATH": str(top / "path")})
    assert done.returncode == 0, done.stdout + done.stderr
    assert all(word in done.stdout for word in ("x99-1", "x99-4", "homelab deploy -i homelab.py"))


def plans_own_modules(user, top):
    inventory = user.folder / "homelab.py"
    inventory.write_text(inventory.read_text().replace("# deploys=", "deploys="))
    own = {
        "facts/fans.py": "from facts.survey import MachineSurvey\nNAME = 'Fans'",
        "operations/fans.py": "from pyinfra.operations.server import shell",
        "deploys/tuning.py": "import facts.fans, operations.fans\n"
        "operations.fans.shell('true', name=facts.fans.NAME)",
    }
    for name, text in own.items():
        (user.folder / name).parent.mkdir()
        (user.folder / name).write_text(text)
    variables = cli.request(top, inventory, answers.bare(load_site(inventory)))
    variables["PYTHONPATH"] = str(top / "path")
    assert "deploys/tuning.py:2: Fans" in user.output(
        "homelab plan -i homelab.py --json", **variables
    )
