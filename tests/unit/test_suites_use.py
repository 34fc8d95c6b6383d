"""A record holds while what its run has used is unchanged, in whichever process it was used."""

import json
from dataclasses import replace

import pytest

from tests.suites import __main__ as command
from tests.suites import collection, collector, results
from tests.suites.table import Suite
from tests.unit.suite_clones import Clone

NAMES = ("here", "thread", "greenlet", "child", "before_exec", "lab", "removal", "deploy", "cached")
CODE = '''"""A docstring."""
from functools import cache
BASE = 5
LIMIT = BASE + 1
SPARE = 7
FOREIGN = 8
CALLED = int("9")
class Settings:
    seconds = 10
    limit = LIMIT
    def idle(self):
        return "method"
@cache
def never(option=False):
    return "never", SPARE
def empty():
    """Nothing yet."""
@cache
def by_cache():
    return cached()
''' + "".join(f'def {name}():\n    """Text."""\n    return "{name}"\n' for name in NAMES)
TWO = "def ran():\n    return 1\ndef idle():\n    return 2\n"
START = """import os, shutil, subprocess, sys, threading, pytest
from pathlib import Path
from deploys import code
def python(text, **more):
    return subprocess.run([sys.executable, "-c", text], **more).returncode
"""
TESTS = """
def test_it(rig):
    code.here(), code.FOREIGN, code.empty(), code.by_cache()
    thread = threading.Thread(target=code.thread)
    thread.start(), thread.join()
    assert python("from gevent import monkey, spawn; monkey.patch_all();"
                  "from deploys import code; spawn(code.greenlet).get(); code.child()") == 0
    assert python("import os; from deploys import code; code.before_exec();"
                  "os.execvp('true', ['true'])") == 0
    assert python("import os; from deploys import killed; os.kill(os.getpid(), 9)") == -9
    probe = subprocess.run([sys.executable, "-m", "homelab_tools.probe"], capture_output=True)
    assert probe.stdout == b"None\\n"
    for file in ("deploys/sent.py", "deploys/sent.sh", "platform/app.yaml"):
        Path(file).read_text()
    list(Path("platform/listed").iterdir())
    subprocess.run(["cat", "docs/given.md"], check=True)
    subprocess.run(f"ls {os.getcwd()}/docs/folder", shell=True, check=True)
    subprocess.run(f"{sys.executable} -c pass", shell=True, check=True)
"""
RIG = """
@pytest.fixture(scope="session")
def rig():
    code.by_cache(), Path("docs/lab.md").read_text()
    python("from deploys import code; code.lab()")
    yield
    code.removal()
"""
FILES = {
    "deploys/code.py": CODE,
    **dict.fromkeys(("deploys/killed.py", "deploys/sent.py", "deploys/unused.py"), TWO),
    "deploys/sent.sh": "#!/bin/sh\n# A comment.\necho sent\ncat <<E\n#!/bin/true\nE\n",
    "homelab_tools/__init__.py": "",
    "homelab_tools/probe.py": f"import sys\nprint(sys.gettrace())\n{TWO}",
    "platform/app.yaml": "# A comment.\n#   image: old\nkind: Pod\n",
    **dict.fromkeys(("platform/listed/a", "docs/given.md", "docs/folder/a", "docs/lab.md"), "a"),
    "Vagrantfile": "# A comment.\nboxes = 1\n",
    "nox": "#!/bin/sh\n# A comment.\nexec nox\n",
    "uv.lock": "version = 1\n",
    "tests/conftest.py": START + RIG,
    "tests/lab/test_1_deploy.py": START + "def test_it(rig): code.deploy()",
    "tests/lab/test_one.py": START + TESTS,
}
ALL = Suite("all", "", ("tests/lab/test_1_deploy.py", "tests/lab/test_one.py"))
PART = replace(ALL, name="part", counts_lab=False)


@pytest.fixture(scope="module")
def recorded(tmp_path_factory):
    with pytest.MonkeyPatch.context() as monkeypatch:
        clone = Clone(tmp_path_factory.mktemp("clone"), monkeypatch, FILES)
        assert command.run_all([(ALL, []), (PART, [])], command.RESULTS) == 0
        assert clone.stale([ALL, PART]) == {}
        yield clone


def voided(clone, *edit):
    with clone.edited(*edit):
        return clone.stale([ALL, PART])


def test_a_change_voids_a_record_only_if_its_run_has_used_it(recorded):
    for name in ("here", "thread", "greenlet", "child", "before_exec", "cached"):
        reasons = voided(recorded, "deploys/code.py", f'"{name}"', "0")
        assert reasons == dict.fromkeys(("all", "part"), f"deploys/code.py ({name})")
    for name in ("lab", "removal", "deploy"):
        assert [*voided(recorded, "deploys/code.py", f'"{name}"', "0")] == ["all"], name
    assert [*voided(recorded, "docs/lab.md", "a", "b")] == ["all"]

    # One test for all, because xdist would run the suites again in each worker.
    for edit in HARMLESS:
        assert voided(recorded, *edit) == {}, edit
    for *edit, where in VOIDING:
        assert voided(recorded, *edit) == dict.fromkeys(("all", "part"), edit[0] + where), edit


NEVER = '"never", SPARE'
HARMLESS = (
    ("deploys/code.py", '"never"', "0"),
    ("deploys/code.py", '"method"', "0"),
    ("deploys/code.py", "option=False", "option=True"),
    ("deploys/code.py", "A docstring.", "Another\none."),
    ("deploys/code.py", '    """Text."""\n', "    # A comment.\n"),
    ("deploys/code.py", "BASE = 5", "BASE = (5)  # why"),
    ("deploys/code.py", "SPARE = 7", "SPARE = 6"),
    ("deploys/code.py", NEVER, f"{NEVER}, helper(), NEW\nNEW = 1\ndef helper():\n    return 1"),
    ("deploys/code.py", NEVER, f"{NEVER}, json, killed\nimport json\nfrom deploys import killed"),
    ("deploys/sent.py", "def ran():", '# Why.\ndef ran():\n    """What."""'),
    ("deploys/sent.sh", "A comment.", "Another one."),
    ("deploys/unused.py", "1", "3"),
    ("deploys/unused.py", "", None),
    ("deploys/new.py", "", TWO),
    ("platform/app.yaml", "A comment.", "Another one."),
    ("platform/listed/a", "a", "b"),
    ("Vagrantfile", "A comment.", "Another one."),
    ("nox", "A comment.", "Another one."),
    (".gitignore", "\n", "\n# A comment.\n"),
    ("uv.lock", "\n", "  # A comment.\n"),
    ("tests/other/conftest.py", "", TWO),
)
TOP = " (module level)"
VOIDING = (
    ("deploys/code.py", "BASE = 5", "BASE = 2", " (BASE)"),
    ("deploys/code.py", "FOREIGN = 8", "FOREIGN = 2", " (FOREIGN)"),
    ("deploys/code.py", '"9"', '"2"', TOP),
    ("deploys/code.py", "BASE = 5", "import json\nBASE = 5", TOP),
    ("deploys/code.py", NEVER, f"{NEVER}, unused\nfrom deploys import unused", TOP),
    ("deploys/code.py", NEVER, f"{NEVER}, gevent\nimport gevent", TOP),
    ("deploys/code.py", "from functools", "from other", TOP),
    ("deploys/code.py", "from functools", "lazy from functools", TOP),
    ("deploys/code.py", "seconds = 10", "seconds = 9", " (class Settings)"),
    ("deploys/code.py", "@cache\ndef never", "def never", TOP),
    ("deploys/code.py", "option=False", "option=print()", TOP),
    ("deploys/code.py", '"""Nothing yet."""', "return 1", TOP),
    ("deploys/code.py", "    def idle", "    def __eq__", " (class Settings)"),
    ("tests/lab/test_one.py", "def python", "def test_new():\n    pass\ndef python", TOP),
    ("homelab_tools/probe.py", "import sys", "import sys, os", ""),
    ("deploys/code.py", "BASE = 5", "BASE = 5\ndef cache(function):\n    pass", TOP),
    ("deploys/code.py", "BASE = 5", "BASE = (", ""),
    ("deploys/code.py", "", None, " (deleted)"),
    ("deploys/killed.py", "2", "3", ""),
    ("homelab_tools/probe.py", "2", "3", ""),
    ("deploys/sent.py", "2", "3", ""),
    ("deploys/sent.sh", "echo", "printf", ""),
    ("deploys/sent.sh", "/sh", "/bash", ""),
    ("deploys/sent.sh", "/true", "/false", ""),
    ("platform/app.yaml", "old", "new", ""),
    ("platform/listed/sub/b", "", "b", " (new)"),
    ("platform/listed/a", "", None, " (deleted)"),
    ("docs/given.md", "a", "b", ""),
    ("docs/folder/a", "a", "b", ""),
    ("tests/lab/conftest.py", "", TWO, " (new)"),
    ("Vagrantfile", "1", "2", ""),
    ("nox", "exec", "env", ""),
    ("uv.lock", "1", "2", ""),
    ("deploys/unknown.rb", "", "a", " (new)"),
)
ONE = Suite("one", "", ("tests/test_one.py",))


@pytest.fixture
def run(tmp_path, monkeypatch):
    """Run a suite whose test has this line. It passes, whatever becomes of the collection."""

    def run(line, folder="."):
        files = {**FILES, "tests/test_one.py": f"{START}def test_it():\n    {line}\n"}
        clone = Clone(tmp_path / "clone", monkeypatch, files)
        assert command.run_all([(ONE, [])], command.RESULTS / folder) == 0
        return clone

    return run


@pytest.mark.parametrize(
    "line",
    [
        "python('pass', env={})",
        "subprocess.run(f'{sys.executable} -c pass', shell=True, env={})",
        "subprocess.run(['git', '-C', os.getcwd(), 'status'])",
    ],
)
def test_every_file_counts_if_a_program_was_not_seen(run, line, capsys):
    clone = run(line)
    assert "a change of any file voids this record" in capsys.readouterr().out
    assert clone.stale([ONE]) == {}
    clone.write("deploys/unused.py", "")
    assert clone.stale([ONE]) == {"one": "deploys/unused.py"}


@pytest.mark.parametrize(
    "line",
    [
        "sys.settrace(None)",
        f"sys.modules['{collector.NAME}'].running.repo = None; Path('docs/lab.md').read_text()",
        f"sys.modules['{collector.NAME}'].running.file = '/dev/full'",
    ],
)
def test_a_failed_collection_fails_no_test_and_voids_the_record(run, line, capsys):
    clone = run(line)
    assert "this record is void: what its run has used was not" in capsys.readouterr().out
    assert [*clone.stale([ONE])] == ["one"]


def test_a_new_file_in_a_suites_folder_voids_its_record(tmp_path, monkeypatch):
    suite, test = Suite("folder", "", ("tests/all",)), "def test_it():\n    pass\n"
    clone = Clone(tmp_path / "clone", monkeypatch, {"tests/all/below/test_a.py": test})
    assert command.run_all([(suite, [])], command.RESULTS) == 0
    assert clone.stale([suite]) == {}
    clone.write("tests/all/below/test_b.py", test)
    assert clone.stale([suite]) == {"folder": "tests/all/below/test_b.py (new)"}


def test_a_suite_runs_although_the_collector_cannot_start(run, monkeypatch):
    monkeypatch.setattr(collection, "find_spec", lambda name: None)
    assert run("pass").stale([ONE]) == {"one": "coverage.py is not installed"}


def test_nothing_is_collected_without_a_record(run):
    run(f"assert not sys.gettrace() and '{collector.NAME}' not in sys.modules", "latest")


def test_a_file_that_was_edited_and_restored_during_the_run_voids_the_record(run):
    clone = run("(file := Path('deploys/code.py')).write_text(file.read_text())")
    assert clone.stale([ONE]) == {"one": "it last ran on code that was not committed"}


def test_a_record_is_void_if_it_is_old_damaged_or_of_other_tests(run):
    clone = run("Path('deploys/unused.py').write_text('')")  # what it does not use may change
    assert clone.stale([ONE]) == {}
    assert "have changed" in clone.stale([replace(ONE, options=("--all",))])["one"]
    last = results.read(command.RESULTS, ONE)
    assert "lacks its commit" in results.why_stale(clone.top, ONE, replace(last, commit="a"))
    assert "unknown format" in results.why_stale(clone.top, ONE, replace(last, used=last.used[4:]))
    file = command.RESULTS / "suites/one.json"
    new = ("definition", "used", "unknown")
    file.write_text(
        json.dumps({k: v for k, v in json.loads(file.read_text()).items() if k not in new})
    )
    assert clone.stale([ONE]) == {"one": "its record is of an older kind, which any change voids"}
