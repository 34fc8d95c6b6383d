"""Every report lists a change, but only --count-changes makes it count."""

import json
import re
import subprocess
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

import pytest

from facts.host.changes import Change, ChangeList
from homelab.drift.finding import Finding
from homelab_tools.drift import compare
from homelab_tools.drift.options import FORMS
from homelab_tools.drift.show import main
from tests.unit.drift.test_deploys_drift import RACK, fake_ask

AT = datetime(2026, 7, 1, tzinfo=UTC)
FILE = Change("file", "/etc/it's $(mine)", "", "file 644 0:0", "", "0a1b2c3d", AT, AT)
COUNT = "--count-changes"


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def drift(*words, changes=(FILE,), **more):
    read = ChangeList(changes, **more)
    ask = fake_ask(lambda one: replace(one, facts=replace(one.facts, changes=read)))
    return main([RACK, *words], ask)


def test_only_the_flag_changes_the_exit_code(capsys):
    assert (drift(), drift("--fail-on", "info"), drift(COUNT)) == (0, 0, 2)
    assert capsys.readouterr().out.count(COUNT) == 2


@pytest.mark.parametrize("form", FORMS)
def test_each_form_lists_a_change(form, capsys):
    drift(f"--{form}", "report")
    assert ("changes{" if form == "prometheus" else "0a1b2c3d") in Path("report").read_text()
    assert capsys.readouterr().out.split()[1:4] == ["not", "as", "declared"]


@pytest.mark.parametrize(("form", "alarm"), [("junit", "<failure"), ("prometheus", "findings{")])
def test_only_the_flag_fails_a_test_case_or_sets_off_an_alert(form, alarm):
    for words in ((), (COUNT,)):
        drift(f"--{form}", "report", *words)
        assert (alarm in Path("report").read_text()) == bool(words)


@pytest.mark.parametrize("words", [(), (COUNT,)])
def test_only_the_flag_notifies_of_a_change_that_comes_or_goes(words):
    for changes in ((FILE,), (), (FILE,)):
        drift("--history", "runs", "--notify", "tee sent", *words, changes=changes)
        assert Path("sent").exists() == bool(words)
        Path("sent").unlink(missing_ok=True)


def test_the_printed_commands_accept_these_changes_only(capsys):
    Path("my file").write_text("# no line break at the end")
    options = (COUNT, "--baseline", "my file")
    drift(*options)
    for command in re.findall("as it is: (.*)", capsys.readouterr().out):
        subprocess.run(["sh", "-c", command], check=True)
    assert drift(*options) == 0
    assert drift(*options, changes=(replace(FILE, mark="ffffffff"),)) == 2


def test_a_change_is_hidden_by_another_finding_only_until_that_is_accepted(monkeypatch):
    def job(view, observed):
        yield Finding("access.starting", observed.name, "/etc/cron.d/job", "", "")

    def rules():
        drift("--baseline", "file", "--json", "report", changes=(cron,))
        return {one["rule"] for one in json.loads(Path("report").read_text())["findings"]}

    cron = replace(FILE, name="/etc/cron.d/job")
    monkeypatch.setattr(compare, "MACHINES", (job,))
    Path("file").touch()
    assert rules() == {"access.starting"}
    entry = 'pattern = "access.starting/*/*"\nreason = "a"\nowner = "b"\nuntil = 2999-01-01'
    Path("file").write_text(f"[[accepted]]\n{entry}")
    assert rules() == {"change.file"}


def test_password_logins_and_an_unusable_record_always_count():
    assert drift(changes=(replace(FILE, kind="password", name="for all"),)) == 2
    assert drift(changes=(), unread={"changes": "its configuration record is damaged"}) == 1


def test_a_first_record_of_an_existing_machine_is_named(capsys):
    assert drift(changes=(), as_found=AT) == 0
    assert "before the first record, on 2026-07-01" in " ".join(capsys.readouterr().out.split())


def _new(path, value="folder 755 0:0"):
    return replace(FILE, name=path, new=value)


NETWORKD, CONTROL = "/run/systemd/network", "/run/systemd/system.control"


@pytest.mark.parametrize(
    ("changes", "listed"),
    [
        ((_new(NETWORKD),), []),
        ((_new(CONTROL), _new(f"{CONTROL}/cron.service.d")), []),
        ((_new(NETWORKD), _new(f"{NETWORKD}/a.link", FILE.new)), [f"{NETWORKD}/a.link"]),
        ((_new(NETWORKD), *(_new(f"{NETWORKD}/{n}.link", FILE.new) for n in "ab")), [NETWORKD]),
        ((_new(NETWORKD, "folder 777 0:0"),), [NETWORKD]),
        ((_new(NETWORKD, "folder 755 1000:0"),), [NETWORKD]),
        ((replace(_new(NETWORKD), old="folder 700 0:0"),), [NETWORKD]),
        ((_new("/etc/tea"),), ["/etc/tea"]),
    ],
)
def test_an_empty_folder_that_root_creates_in_run_is_no_change(changes, listed, capsys):
    assert drift(COUNT, changes=changes) == (2 if listed else 0)
    assert set(re.findall(r"(/\S+) @", capsys.readouterr().out)) == set(listed)
