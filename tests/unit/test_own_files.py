"""`homelab check` and the backup read the owner's deploy files without running them."""

import json

import pytest

from homelab import installation, own_files
from homelab_tools import check
from tests.unit.site.example_site import example

RACK = installation.FILES / "inventories/homelab.py"


def write(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


def faults(folder, files, deploys=("a.py",)):
    write(folder, files)
    found = own_files.faults(example().replace(deploys=deploys), folder / "inventory.py")
    return [fault.problem for fault in found]


@pytest.mark.parametrize(
    ("files", "problem"),
    [
        ({}, "is no file in "),
        ({"a.py/b": ""}, "is no file in "),
        ({"a.py": "\nx = ("}, "a.py:2: SyntaxError: "),
        ({"a.py": "from facts import b", "facts/b.py": "\n\nreturn"}, "facts/b.py:3: SyntaxError"),
        (
            {"a.py": "", "deploys/cluster.py": ""},
            "deploys/cluster.py has the name of the toolkit's",
        ),
        ({"a.py": "", "deploys/backup.py": ""}, "deploys/backup.py has the name"),
        ({"a.py": "", "facts/host/b.py": ""}, "facts/host has the name"),
        ({"a.py": "", "deploys/drift.py": ""}, "deploys/drift.py has the name"),  # of a release
        ({"a.py": "", "operations/__init__.py": "x = 1"}, "operations/__init__.py has code"),
    ],
)
def test_a_fault_is_named_once(tmp_path, files, problem):
    (found,) = faults(tmp_path, files)
    assert found.startswith(problem)


def test_a_mistyped_file_gets_the_similar_name(tmp_path):
    (tmp_path / "deploys").mkdir()
    (tmp_path / "deploys/tuning.py").touch()
    site = example().replace(deploys=("deploys/tunning.py",))
    (fault,) = own_files.faults(site, tmp_path / "inventory.py")
    assert fault.fix == 'did you mean "deploys/tuning.py"?'


@pytest.mark.parametrize("encoding", ["utf-16", "utf-16-le", "cp1252"])
def test_another_encoding_is_named_as_the_cause(tmp_path, encoding):
    (tmp_path / "a.py").write_text("name = 'café au lait'\n", encoding=encoding)
    (found,) = own_files.faults(example().replace(deploys=("a.py",)), tmp_path / "inventory.py")
    assert found.fix == "save it as UTF-8"


def test_free_names_and_unused_folders_are_accepted(tmp_path):
    files = {"a.py": "", "facts/__init__.py": '"""Mine."""', "deploys/host/note": "", "b.py": "("}
    assert faults(tmp_path, files) == []
    assert faults(tmp_path, {"deploys/cluster.py": ""}, deploys=()) == []


def test_a_file_of_the_toolkit_is_no_own_deploy():
    found = faults(installation.PACKAGES, {}, ("deploys/cluster.py",))
    assert found == ["is among the toolkit's own files"]


def test_check_refuses_a_clash(tmp_path, capsys):
    inventory = RACK.read_text().replace("    # deploys=", "    deploys=")
    write(tmp_path, {"site.py": inventory, "deploys/tuning.py": "", "facts/ceph.py": ""})
    assert check.main([str(tmp_path / "site.py"), "--json"]) == 2
    (error,) = json.loads(capsys.readouterr().out)["errors"]
    assert error["message"].endswith(
        "facts/ceph.py has the name of the toolkit's facts.ceph; rename it"
    )


def test_the_backup_has_what_the_files_import_or_name(tmp_path):
    wanted = {
        "a.py": "def f():\n  import lib.b\nput('etc/motd', '/a', '../outside', '.', '\\0')",
        "lib/__init__.py": "",
        "lib/b.py": "from . import c\nfrom d import e",
        "lib/c.py": "import a\n(",
        "d.py": "",
        "etc/motd": "",
        "templates/x.j2": "",
        "facts/unused.py": "",
    }
    others = dict.fromkeys(
        ("lib/other.py", "facts/__pycache__/a.pyc", "files/a~", "../outside"), ""
    )
    write(folder := tmp_path / "rack", wanted | others)
    found = own_files.needed(example().replace(deploys=("a.py", "gone.py")), folder / "site.py")
    assert found == sorted(folder / name for name in wanted)
    assert own_files.needed(example(), folder / "site.py") == []
