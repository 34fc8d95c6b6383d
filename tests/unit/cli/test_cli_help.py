"""What `homelab` tells a user who is new or has mistyped, and the pages that it opens."""

import re
from pathlib import Path

import click
import pytest
from click.testing import CliRunner

from homelab import manual
from homelab_tools import options
from homelab_tools.cli.main import NAMES, homelab
from homelab_tools.drift import options as drift
from homelab_tools.screens.request import Request

# The pages of release 3d8a122b.
RELEASED = """readme changelog artefacts backup bonding breaking calico ceph commands conformance
deploy design drift-rules drift drill extending failures first-application formats graphs-and-load
init inventory kubevirt lab login machines mesh messages metal migrate-to-cilium not-run-here
own-settings platform rack restore results/bench results/bonds results/changes results/drifts
results/faults-bridge results/faults-calico results/faults results/suites results/visitors
results/volumes router secrets services settings status switch tests thanos twin updating upgrade
vcluster vms volumes"""
# Not as a part of a name, such as cut-leg or --break-budgets.
JARGON = r"(?i)(?<![\w-])(site|rack|leg|friend|visitor|starter|gate|gap|twin|trial|budget)s?\b"


def output(*words):
    return CliRunner().invoke(homelab, words).output


def helps():
    for name in NAMES:
        command = homelab.get_command(None, name)
        for one in (command, *getattr(command, "commands", {}).values()):
            yield name, one.get_help(click.Context(one, terminal_width=200))


def test_no_help_has_jargon():
    for name, text in helps():
        prose = re.sub(r"(?m)^ +homelab .*", "", text)  # an example's folder may have any name
        assert not re.search(JARGON, prose), name
    assert not re.search(JARGON, output("--help"))


def test_a_value_that_is_needed_does_not_look_optional():
    text = "".join(text for _, text in helps())
    assert "--start empty" in text
    assert re.findall(r"--[a-z-]+ \[[a-z-]+\]", text) == []


@pytest.mark.parametrize(
    ("typed", "pointer"),
    [("apply", "homelab deploy"), ("upgrade", "homelab docs upgrade"), ("help", "homelab --help"),
     ("version", "homelab --version"), ("stauts", "Did you mean 'status'?")],
)  # fmt: skip
def test_an_unknown_command_points_to_the_right_one(typed, pointer):
    assert output(typed).endswith(f"{pointer}\n")


@pytest.mark.parametrize("parser", [drift.parser, options.controller])
def test_an_error_shows_no_usage_of_the_nox_session(parser, monkeypatch, capsys):
    monkeypatch.setenv("HOMELAB_COMMAND", "homelab")
    with pytest.raises(SystemExit, match="1"):
        parser().error("wrong")
    assert re.fullmatch(r"Try 'homelab \w+ --help'.*\n\nError: wrong\n", capsys.readouterr().err)


def test_a_refused_value_is_not_offered_again(monkeypatch):
    monkeypatch.setenv("HOMELAB_COMMAND", "homelab")
    request = Request("deploy", {"only": "w9"})
    assert "w9" not in request.after_failure("only")
    assert "--only w9" in request.after_failure("")


def test_each_page_of_a_release_opens():
    paths = {name: Path(output("docs", "--path", name).strip()) for name in RELEASED.split()}
    assert [name for name, path in paths.items() if not path.is_file()] == []


def test_the_pages_are_listed_by_groups():
    groups = [block.splitlines() for block in output("docs").split("\n\n")]
    listed = [(title, tuple(row.split()[0] for row in rows)) for title, *rows in groups]
    assert [title for title, _ in listed] == list(manual.GROUPS)
    assert all({*names} <= {*manual.GROUPS[title]} for title, names in listed)
    assert [name for _, names in listed for name in names] == list(manual.pages())


def test_each_page_is_in_a_group():
    files = {file for file in manual.FOLDER.rglob("*.md") if file.parent.name != "results"}
    assert files - set(manual.pages().values()) == set()


def test_a_word_of_one_title_opens_its_page():
    assert Path(output("docs", "--path", "shutdown").strip()).stem == "patching"


@pytest.mark.parametrize("page", ["readme", "drift"])
def test_a_printed_link_works_from_any_folder(page, monkeypatch):
    monkeypatch.setenv("HOMELAB_COMMAND", "homelab")
    links = re.findall(r"\]\(([^)]*)\)", output("docs", page))
    commands = {f"homelab docs {name}" for name in manual.pages()}
    assert commands & {*links}
    files = [one for one in links if one not in commands and not one.startswith(("#", "https:"))]
    assert [one for one in files if not (one.startswith("/") and Path(one).exists())] == []


@pytest.mark.parametrize(("word", "page"), [("NAS", "hosts"), ("bgp", "router")])
def test_a_word_of_a_heading_leads_to_its_page(word, page):
    said = CliRunner().invoke(homelab, ["docs", word])
    assert said.exit_code == 1
    assert page in said.output.partition("Is it")[2]
