"""The command line of `homelab`: help, completion, exit codes, and the commands in hints."""

import json
import os
import re
import shlex
import shutil
import subprocess
import sys
from dataclasses import replace
from datetime import UTC, datetime
from unittest.mock import patch

import pytest
from click.shell_completion import ShellComplete
from hypothesis import given
from hypothesis import strategies as st

from facts.view import View
from homelab import hints
from homelab.drift.finding import Finding
from homelab.installation import PACKAGES
from homelab.site import load_site
from homelab.site.model import Artefacts
from homelab_tools import pyinfra_process, wake
from homelab_tools.cli.main import NAMES, homelab
from homelab_tools.cli.tools import TOOLS
from homelab_tools.drift.catalogue import RULES, fix_of
from homelab_tools.drift.declared import read_declared
from homelab_tools.drift.forms import RENDER
from homelab_tools.drift.options import FORMS
from homelab_tools.drift.reading import cluster_findings
from homelab_tools.report.show import main as network

SOURCE = ("homelab", "facts", "operations", "deploys", "homelab_tools")


@pytest.fixture(autouse=True)
def in_a_users_folder(tmp_path, monkeypatch):
    shutil.copy(PACKAGES / "inventories/homelab.py", tmp_path / "inventory.py")
    monkeypatch.chdir(tmp_path)
    with patch.dict(os.environ, HOMELAB_COMMAND="homelab", PYTHONPATH=str(PACKAGES)):
        yield


def python(*words):
    return subprocess.run([sys.executable, *words], capture_output=True, text=True)


def run(line):
    return python("-m", "homelab_tools.cli", *line.split())


def parse(line):
    _, name, *words = shlex.split(line, comments=True)
    return homelab.get_command(None, name).make_context(name, words)


def source_text():
    files = (file for top in SOURCE for file in (PACKAGES / top).rglob("*.[ps][yh]"))
    return "".join(file.read_text() for file in files)


def test_help_imports_nothing_slow():
    done = python("-X", "importtime", "-m", "homelab_tools.cli", "--help")  # loads every command
    assert all(f"\n  {name} " in done.stdout for name in NAMES)
    slow = {"pyinfra", "gevent", "rich", "yaml", "cryptography", "paramiko", "homelab.site"}
    assert "click" in done.stderr.split()
    assert slow & {*done.stderr.split()} == set()


@pytest.mark.parametrize("name", NAMES)
def test_a_command_has_an_example_and_a_row_in_the_manual(name):
    example = homelab.get_command(None, name).example.replace("\\\n", "")
    lines = re.findall(rf"homelab {name}\b[^\n>|&)]*", example)
    assert lines
    for line in lines:
        assert example.splitlines()[0].strip() in parse(line).get_help()
    assert f"| `{name}` |" in (PACKAGES / "docs/reference/commands.md").read_text()


@pytest.mark.parametrize(
    ("typed", "offered"),
    [("drif", "drift"), ("drift --fail-on cr", "critical"), ("lab ki", "kill"),
     ("lab up --cni b", "bridge"), ("docs comm", "commands"), ("switch --ca", "--cables")],
)  # fmt: skip
def test_completion(typed, offered):
    *words, begun = typed.split()
    found = ShellComplete(homelab, {}, "homelab", "").get_completions(words, begun)
    assert [one.value for one in found] == [offered]


@pytest.mark.parametrize(
    ("line", "values"),
    [
        ("drift --json --mend", {"json": "-", "fix": True, "html": None, "fail_on": "low"}),
        ("drift --json - --webhook A --webhook B", {"json": "-", "webhook": ["A", "B"]}),
        ("prepare 'a b.py' w1 w2", {"inventory": "a b.py", "machine": ["w1", "w2"]}),
        ("prepare", {"inventory": "inventory.py", "machine": []}),
        ("bundle --from=-x", {"base": "-x", "verify": False}),
    ],
)
def test_a_tool_gets_what_was_typed(line, values):
    context = parse(f"homelab {line}")
    assert values.items() <= vars(context.command.given(context)).items()


def test_drift_has_an_option_for_each_form():
    assert tuple(RENDER) == FORMS


@pytest.mark.parametrize(
    "line",
    [*(f"{name} -i no.py" for name in (*TOOLS, "drift") if name not in ("controller", "rehearse")),
     "controller sftp:a:b no.env", "drift --no", "lab no", "docs no", "no"],
)  # fmt: skip
def test_wrong_input_is_never_a_finding(line):
    done = run(line)
    assert done.returncode == 1
    assert done.stderr
    assert not re.search("Traceback|nox", done.stderr)


def test_check_finds_errors(tmp_path):
    file = tmp_path / "inventory.py"
    file.write_text(file.read_text().replace("vrrp_id=51", "vrrp_id=999"))
    done = run("check --json")
    assert done.returncode == 2
    assert [error["field"] for error in json.loads(done.stdout)["errors"]] == ["api.vrrp_id"]


@pytest.mark.parametrize(
    ("message", "installed", "in_a_clone"),
    [
        ("run deploys/reset.py --data break_quorum=a", "run homelab reset --break-quorum a",
         "run pyinfra inventory.py deploys/reset.py --data break_quorum=a"),
        ("./nox -s lock -- INVENTORY", "homelab lock", "./nox -s lock -- inventory.py"),
        ("./nox -s lab -- up", "homelab lab up", None),
        ("(docs/recover/backup.md#s3)", "(`homelab docs backup`)", None),
        ("/srv/deploys/off.py https://a/docs/b.md", None, None),
    ],
)  # fmt: skip
def test_a_message_names_the_command_that_the_user_has(message, installed, in_a_clone):
    assert hints.reword(message, "inventory.py") == (installed or message)
    del os.environ["HOMELAB_COMMAND"]
    assert hints.reword(message, "inventory.py") == (in_a_clone or message)


@pytest.mark.parametrize(
    "program", ["", "homelab", "./nox -s homelab --", "./nox -s homelab -- lab run -- homelab"]
)
def test_a_hint_is_never_rewritten(program):
    os.environ["HOMELAB_COMMAND"] = program
    hints.use_inventory("my rack.py")
    made = [hints.hint(name) for name in (*NAMES, *hints.DEPLOYS)]
    made += [hints.hint("reset", machine="w1"), hints.hint("lab", "down", "--name", "a")]
    made += [hints.page("docs/recover/backup.md#s3"), hints.reword("./nox -s lab -- up")]
    assert [hints.reword(f"run {text}.") for text in made] == [f"run {text}." for text in made]


def test_an_option_is_written_for_the_program_that_the_user_has():
    assert hints.option("ignore_ceph", "a,b") == "--ignore-ceph a,b"
    del os.environ["HOMELAB_COMMAND"]
    assert hints.option("ignore_ceph", "a,b") == "--data ignore_ceph=a,b"


def test_the_fix_for_unread_artefacts_is_the_command_of_their_error(tmp_path):
    site = load_site("inventory.py")
    site = site.replace(artefacts=Artefacts(source="bundle", base=str(tmp_path)))
    view = View(site, (), datetime.now(UTC), unread=read_declared(site).unread)
    (finding,) = cluster_findings(view)
    finding = replace(finding, actual="other words", inventory="a.py")
    assert fix_of(finding) == "run homelab bundle -i a.py"


@given(st.text("a 홈'\"$;{.", min_size=1))
def test_any_name_of_an_inventory_can_be_pasted(name):
    line = hints.reword(shlex.join(["pyinfra", f"{name}.py", "deploys/cluster.py", "--dry"]))
    assert shlex.split(line) == ["homelab", "plan", "-i", f"{name}.py"]


def test_each_command_and_option_of_a_hint_exists():
    commands = [homelab.get_command(None, name.split()[0]) for name in hints.DEPLOYS]
    known = {name for command in commands for one in command.params for name in one.opts}
    named = {hints.reword(key).strip() for key in re.findall(r"--data [a-z_]+=", source_text())}
    assert {"--network-only", *named} - known == set()


def test_each_cited_page_exists():
    cited = {*re.findall(r"(?<![\w/])docs/[a-z/-]+\.md", source_text())}
    cited.remove("docs/hosts.md")  # containerd's
    assert [page for page in cited if not (PACKAGES / page).exists()] == []


def test_the_manual_has_each_variable():
    page = (PACKAGES / "docs/reference/commands.md").read_text()
    used = {*re.findall(r'"(HOMELAB_[A-Z_]+)"', source_text())}
    assert {name for name in used if f"`{name}`" not in page} == set()


def test_no_fix_of_drift_names_a_file_of_the_clone():
    found = (Finding(rule, "w1", "a/b", "", "", inventory="{my} rack.py") for rule in RULES)
    fixes = {fix_of(finding) for finding in found}
    assert "run homelab deploy -i '{my} rack.py'" in fixes
    assert [fix for fix in fixes if re.search(r"nox|deploys/|--data |\bdocs/\w+\.md", fix)] == []


def test_a_notification_names_the_command_that_failed(monkeypatch):
    hints.use_inventory("inventory.py")
    words = "/a/__main__.py inventory.py /a/deploys/reset.py -y --data machine=w1"
    monkeypatch.setattr(sys, "argv", words.split())
    assert hints.this_deploy() == "homelab reset --machine w1"


def test_drifts_fix_starts_the_deploy_of_homelab():
    words = pyinfra_process.deploy("a b.py", "deploys/network.py")
    asked = parse(shlex.join(words[words.index("homelab_tools.cli") :])).params
    assert (str(asked["inventory"]), asked["network_only"], asked["yes"]) == ("a b.py", True, True)


def test_network_prints_json(capsys):
    assert network(["inventory.py", "--json"], lambda hosts: {"x99-1": "it is off"}) == 1
    first = json.loads(capsys.readouterr().out)["machines"][0]
    assert first == {"name": "x99-1", "unread": ["it is off"], "findings": []}


def test_an_installation_is_not_updated_by_git_pull(monkeypatch):
    monkeypatch.setattr("homelab.installation.IS_CLONE", False)
    assert hints.reword("update this one: git pull").endswith("see `homelab docs upgrade`")


def test_a_mistyped_command_gets_the_right_one():
    assert "Did you mean 'status'?" in run("stauts").stderr


@pytest.mark.parametrize("here", [".", "my rack/gateway"])
def test_in_the_wrong_folder_the_error_names_the_right_one(tmp_path, monkeypatch, here):
    (tmp_path / "my rack/gateway").mkdir(parents=True)
    (tmp_path / "inventory.py").rename(tmp_path / "my rack/inventory.py")
    monkeypatch.chdir(here)
    assert run("status").stderr.endswith(f": cd '{tmp_path}/my rack'\n")


def test_a_command_of_the_lab_says_what_it_does():
    assert "cut a machine's power" in run("lab kill --help").stdout


def test_wake_needs_no_deploy_for_a_missing_kubeconfig(monkeypatch, capsys):
    monkeypatch.setattr(wake, "send_packets", lambda *_: [])
    assert wake.main(["inventory.py"])
    assert capsys.readouterr().out.endswith(": homelab kubeconfig\n")
