"""No test is outside of the suites, and a suite's record tells the truth."""

import subprocess
import sys

import pytest

from bench import headline, tables
from homelab_tools.lab.paths import REPO
from tests.e2e.support.drifts import DRIFTS
from tests.suites import __main__ as command
from tests.suites import results
from tests.suites.release import PARTS
from tests.suites.table import MERGED, SUITES, Suite
from tests.unit.suite_clones import Clone

OTHER_SESSIONS = {"unit", "plan", "browser"}
FOLDERS = sorted({file.parent.name for file in REPO.glob("tests/*/test_*.py")} - OTHER_SESSIONS)


def collect(*words):
    done = subprocess.run(
        [sys.executable, "-m", "pytest", "--collect-only", "-q", "-p", "no:cacheprovider", *words],
        cwd=REPO, capture_output=True, text=True, check=False,
    )  # fmt: skip
    assert done.returncode == 0, done.stdout + done.stderr
    return {line for line in done.stdout.splitlines() if line.startswith("tests/") and "::" in line}


def names(entry, test):
    return test == entry or test.startswith((f"{entry}/", f"{entry}::", f"{entry}["))


@pytest.mark.parametrize("folder", FOLDERS)
def test_the_suites_name_every_test_and_nothing_else(folder):
    path = f"tests/{folder}"
    has_long = folder in ("e2e", "vms", "installed")  # only these know the option
    entries = {(entry, has_long and "--all" in suite.options)
               for suite in (*SUITES.values(), *PARTS.values())
               for entry in suite.tests if names(path, entry)}  # fmt: skip
    if entries == {(path, False)}:
        return  # one suite runs the whole folder
    short = collect(path)
    every = collect(path, "--all") if has_long else {*short}
    if folder == "e2e":
        every |= collect(path, "--all", "--provider=libvirt")
    runs = {
        (entry, long): {test for test in (every if long else short) if names(entry, test)}
        for entry, long in entries
    }
    assert [entry for entry, tests in runs.items() if not tests] == []
    assert every.difference(*runs.values()) == set()


def test_the_list_has_every_suite_and_record(capsys):
    assert command.main(["--list"]) == 0
    lines = capsys.readouterr().out.splitlines()
    assert [line.split()[0] for line in lines[::2]] == [*SUITES]
    recorded = {name for name, last in zip(SUITES, lines[1::2], strict=True) if " min" in last}
    files = {file.stem for file in command.RESULTS.glob("suites/*.json")}
    assert recorded == files - {part.name for part in PARTS.values()}


@pytest.fixture
def clone(tmp_path, monkeypatch):
    """A repository with the suite `one`, which tests docs/code.txt."""
    test = "def test_it(): assert Path('docs/code.txt').read_text() != 'bad'"
    files = {"tests/test_one.py": f"from pathlib import Path\n{test}", "docs/code.txt": "good"}
    made = Clone(tmp_path / "clone", monkeypatch, files)
    monkeypatch.setattr(command, "SUITES", {"one": Suite("one", "a text", ("tests/test_one.py",))})
    return made


def test_a_suite_is_stale_until_it_has_passed_on_the_present_code(clone, capsys):
    assert [command.main([word]) for word in ("--stale", "--all", "--stale")] == [1, 0, 0]
    command.main(["--list"])
    row = capsys.readouterr().out.splitlines()[-1]
    assert " 1 passed, " in row
    assert results.git(clone.top, "rev-parse", "--short=7", "HEAD") in row
    clone.commit("docs/other.txt", "not its code")
    assert command.main(["--stale"]) == 0
    clone.write("docs/code.txt", "bad")
    assert command.main(["--stale"]) == 1
    clone.commit("docs/code.txt", "bad")
    assert [command.main([word]) for word in ("--stale", "one", "--stale")] == [1, 1, 1]
    assert ": docs/code.txt\n" in capsys.readouterr().out


def test_a_release_goes_on_where_it_stopped_until_an_unknown_file_changes(
    clone, monkeypatch, capsys
):
    parts = {name: Suite(f"release-{name}", "", ("tests/test_one.py",)) for name in "ab"}
    monkeypatch.setattr(command, "PARTS", parts)
    assert [command.main(["--release", word]) for word in ("a", "--stale", "c")] == [0, 1, 2]
    for file in ("README.md", "CHANGELOG.md", "docs/page.md"):
        clone.commit(file, "a text")
    capsys.readouterr()
    assert command.main(["--release"]) == 0
    assert "suite 1 of 1, release-b" in capsys.readouterr().out
    assert command.main(["--release", "--all"]) == 0
    assert "suite 2 of 2, release-b" in capsys.readouterr().out
    for name in "abcde":
        clone.write(f"{name}.txt", "any source")
    assert command.main(["--release", "--stale"]) == 1
    assert "c.txt (new) and 2 more" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("words", "listed"),
    [
        ("--release release-faults --list", "release-faults"),
        ("release-faults --list", "release-faults"),
        ("--list backup", "backup"),
    ],
)
def test_a_listed_name_can_be_typed_before_or_after_the_option(words, listed, capsys):
    assert command.main(words.split()) == 0
    name, _result = capsys.readouterr().out.splitlines()
    assert name.split()[0] == listed


def test_the_parts_of_a_release_have_the_default_settings():
    def differs(part):
        return "--cni=cilium" not in part.options or "HOMELAB_CONTROL_PLANES" in part.environment

    others = [name for name, part in PARTS.items() if differs(part)]
    assert others == ["first-application", "bond", "cilium-bond", "metal", "simulation"]


def pod_networks(suite):
    return [one.removeprefix("--cni=") for one in suite.options if one.startswith("--cni=")]


def test_each_suite_with_a_cluster_names_its_pod_network():
    """Otherwise it depends on whether an earlier run has built Cilium."""
    with_cluster = (one for one in SUITES.values() if "tests/e2e/" in " ".join(one.tests))
    assert [one.name for one in with_cluster if len(pod_networks(one)) != 1] == []


@pytest.mark.parametrize("drift", [one for one in DRIFTS if one.cni], ids=lambda one: one.name)
def test_a_drift_of_one_pod_network_has_a_suite_with_that_network(drift):
    having = (one for one in SUITES.values() if f"[{drift.name}]" in " ".join(one.tests))
    assert [drift.cni] in map(pod_networks, having)


def test_building_the_lab_counts_only_for_the_part_deploy():
    assert [name for name, part in PARTS.items() if part.counts_lab] == ["deploy"]


def test_a_run_on_uncommitted_code_proves_nothing_about_the_commit(clone):
    clone.write("docs/code.txt", "better")
    assert command.main(["one"]) == 0
    clone.write("docs/code.txt", "good")
    assert command.main(["--stale"]) == 1


def test_a_recorded_run_also_updates_the_figures_of_the_readme(clone, monkeypatch, tmp_path):
    monkeypatch.setattr(tables, "FOLDER", command.RESULTS)
    monkeypatch.setattr(tables, "update", lambda: None)
    monkeypatch.setattr(headline, "PICTURE", tmp_path / "picture.svg")
    monkeypatch.setattr(headline, "README", tmp_path / "README.md")
    headline.README.write_text("<!--headline-->outdated<!--/-->")
    assert command.main(["one"]) == 0
    assert headline.table() in headline.README.read_text()


def test_a_part_of_a_suite_is_not_recorded(clone):
    assert (command.main(["one", "-k", "it"]), command.main(["--stale"])) == (0, 1)


def test_a_suite_that_skips_everything_has_not_passed(clone):
    clone.commit("tests/test_one.py", "import pytest\ndef test_it(): pytest.skip()")
    assert command.main(["one"]) == 1


def test_a_mistyped_name_runs_nothing(capsys):
    assert command.main(["quick", "bakup"]) == 2
    assert "Is it backup?" in capsys.readouterr().err
    assert command.main(["--release", "deploy", "patch"]) == 2
    assert "Is it patches?" in capsys.readouterr().err


def test_the_names_of_merged_suites_run_each_successor_once(monkeypatch):
    ran = []
    monkeypatch.setattr(command, "run_all", lambda runs, folder: ran.extend(runs))
    command.main(["patch", "updates", "members", "kills", "outage", "-x"])
    assert ran == [(one, ["-x"]) for one in (PARTS["patches"], SUITES["members"], PARTS["outage"])]


def test_no_former_name_hides_a_suite_or_leads_to_none():
    assert MERGED.keys() & SUITES.keys() == set()
    assert command.main([*MERGED, "--list"]) == 0


@pytest.mark.parametrize("release", ["3d8a122b", "30a72dd1"])
def test_each_suite_that_a_release_has_recorded_can_be_named(release):
    listed = results.git(REPO, "ls-tree", "--name-only", f"{release}:docs/results/suites")
    if listed is None:
        pytest.skip(f"needs the commit {release}: git fetch --unshallow")
    former = [file.removesuffix(".json") for file in listed.split() if "release-" not in file]
    assert len(former) > 50
    assert command.main([*former, "--list"]) == 0
