"""Code rules of this project that a program can check.

Tests of the deploy's plan (steps that pyinfra merges, their order, secrets) are in ``tests/plan/``.
The rules for facts are in ``tests/unit/facts/test_facts_rules.py``.
"""

from __future__ import annotations

import ast
import importlib
import inspect
import pkgutil
import re
import runpy
import subprocess
import sys
from collections.abc import Iterator
from functools import cache
from graphlib import TopologicalSorter
from importlib.util import resolve_name
from pathlib import Path
from types import ModuleType

import pytest
from pyinfra.api.arguments import all_global_arguments
from pyinfra.api.config import Config
from pyinfra.context import ctx_config

from deploys import subjects
from homelab.aliases import present_name
from operations.phase import Phase

REPO = Path(__file__).resolve().parents[2]
LAYERS = ("homelab", "facts", "operations", "deploys", "homelab_tools")  # the lowest first
FOLDERS = (*LAYERS, "inventories", "tests", "bench")

# The packages that each layer must not import.
FORBIDDEN = {name: {*LAYERS[number + 1 :]} for number, name in enumerate(LAYERS)}
FORBIDDEN["homelab"] |= {"pyinfra", "kubernetes", "vagrant"}
NEVER_IMPORTED = {"inventories", "tests", "bench"}  # no layer may import these


def files(*folders: str) -> list[Path]:
    return sorted(file for folder in folders for file in (REPO / folder).rglob("*.py"))


def module(file: Path) -> str:
    return ".".join(file.relative_to(REPO).with_suffix("").parts).removesuffix(".__init__")


def relative_path(file: Path) -> str:
    return str(file.relative_to(REPO))


CODE = [file for file in files(*LAYERS) if file.name != "__main__.py"]
each_layer_file = pytest.mark.parametrize("file", files(*LAYERS), ids=relative_path)


@cache
def tree(file: Path) -> ast.Module:
    return ast.parse(file.read_text(encoding="utf-8"))


def imports(node: ast.AST) -> Iterator[str]:
    """Full names of all imports, including those in functions and behind TYPE_CHECKING."""
    if isinstance(node, ast.Import):
        yield from (alias.name for alias in node.names)
    elif isinstance(node, ast.ImportFrom):
        package = "." * node.level + (f"{node.module}." if node.module else "")
        yield from (package + alias.name for alias in node.names)
    for child in ast.iter_child_nodes(node):
        yield from imports(child)


@each_layer_file
def test_a_layer_imports_only_downward(file: Path) -> None:
    tops = {name.partition(".")[0] for name in imports(tree(file))}
    assert tops & (FORBIDDEN[file.relative_to(REPO).parts[0]] | NEVER_IMPORTED) == set()
    if file.parent.name == "programs":  # a package that is installed on the machines
        assert tops <= {"", *sys.stdlib_module_names}
    else:
        assert "" not in tops, "relative imports fail in files that pyinfra executes"


def test_no_modules_import_each_other_in_a_circle() -> None:
    known = {module(file): file for file in files(*LAYERS)}
    graph = {}
    for name, file in known.items():
        full = [resolve_name(one, module(file.parent)) for one in imports(tree(file))]
        graph[name] = {one if one in known else one.rpartition(".")[0] for one in full}
    assert "operations.phase" in graph["deploys.cluster"]
    TopologicalSorter(graph).prepare()  # raises CycleError


def test_no_subjects_import_each_other_in_a_circle() -> None:
    """A subject imports no file beside the folders either: these know all subjects."""
    graph: dict[str, set[str]] = {}
    for file in REPO.glob("deploys/*/**/*.py"):
        own = module(file).split(".")[1]
        found = {name.split(".")[1] for name in imports(tree(file)) if name.startswith("deploys.")}
        graph.setdefault(own, set()).update(found - {own})
    assert "runtime" in graph["kubeadm"]
    assert {own: found - graph.keys() for own, found in graph.items() if found - graph.keys()} == {}
    TopologicalSorter(graph).prepare()  # raises CycleError
    # Without a circle, this puts Debian below Kubernetes, and the backups above it.
    assert "host" in graph["kubeadm"]
    assert "kubeadm" in graph["backup"] & graph["cilium"]


def test_the_source_imports_no_old_name() -> None:
    """It would hide an import of a higher layer, or a circle."""
    found = [(relative_path(f), name) for f in files(*LAYERS) for name in imports(tree(f))]
    assert [(file, name) for file, name in found if present_name(name) != name] == []


def test_every_subject_is_in_the_list() -> None:
    found = [f for name in ("subject.py", "rules.py") for f in REPO.glob(f"deploys/*/{name}")]
    assert sorted({file.parent.name for file in found}) == sorted(subjects.FOLDERS)


def test_every_phase_is_in_a_deploy() -> None:
    def names(pattern):
        return [vars(importlib.import_module(module(file))) for file in REPO.glob(pattern)]

    values = [value for found in names("deploys/**/*phases.py") for value in found.values()]
    listed = {one for found in names("deploys/*.py") for one in found.get("PHASES", ())}
    assert listed
    assert {value for value in values if isinstance(value, Phase)} <= listed


def test_the_site_package_imports_no_derived_code() -> None:
    found = {name for file in files("homelab/site") for name in imports(tree(file))}
    ours = {".".join(name.split(".")[:2]) for name in found if name.startswith("homelab.")}
    allowed = ("site", "versions", "artefacts", "formats", "hints", "installation", "presence")
    assert ours <= {f"homelab.{name}" for name in allowed}


def test_only_drift_imports_drift() -> None:
    """Drift is above the deploys: it compares the machines with what they make."""
    found = {
        relative_path(file): [name for name in imports(tree(file)) if "drift" in name.split(".")]
        for file in CODE
        if not {"drift", "rules", "subject", "homelab_tools"} & {*module(file).split(".")}
    }
    assert {file: names for file, names in found.items() if names} == {}


def test_the_packages_of_homelab_import_each_other_only_downward() -> None:
    """In any order without a cycle."""
    below: dict[str, set[str]] = {}
    for file in files("homelab"):
        package = ".".join(module(file).split(".")[:2])
        found = {".".join(name.split(".")[:2]) for name in imports(tree(file))}
        below.setdefault(package, set()).update(found - {package})
    assert tuple(TopologicalSorter(below).static_order())  # raises CycleError


@pytest.mark.parametrize("file", files(*FOLDERS), ids=relative_path)
def test_a_file_has_a_docstring(file: Path) -> None:
    text = file.read_text(encoding="utf-8")
    assert not text.strip() or ast.get_docstring(tree(file))


def test_every_module_can_be_imported_without_pyinfra() -> None:
    """No module may read ``host``, ``inventory`` or ``state`` while it is imported: it would keep
    the value of pyinfra's first host for all hosts. Outside of pyinfra, as here, these names have
    no value, so the import would fail."""
    names = [module(file) for file in CODE]
    done = subprocess.run(
        [sys.executable, "-W", "error", "-c",
         "import importlib, sys\nfor name in sys.argv[1:]: importlib.import_module(name)", *names],
        cwd=REPO, capture_output=True, text=True, timeout=120,
    )  # fmt: skip
    assert done.returncode == 0, done.stderr
    assert done.stdout == ""


@pytest.mark.parametrize("name", ["cluster", "reset", "restore", "patch", "off"])
def test_a_deploy_file_runs_only_under_pyinfra(name: str) -> None:
    last = tree(REPO / f"deploys/{name}.py").body[-1]
    assert ast.unparse(last) == "if pyinfra.is_cli:\n    main()"


def operations() -> dict[str, ModuleType]:
    return {module(f): importlib.import_module(module(f)) for f in files("operations", "deploys")}


def is_operation(value: object) -> bool:
    return callable(value) and hasattr(value, "is_idempotent")


EVERY_OPERATION = [
    pytest.param(function, id=f"{name}.{attribute}")
    for name, found in operations().items()
    for attribute, function in vars(found).items()
    if is_operation(function) and function.__module__ == name
]


def test_there_are_operations() -> None:
    assert len(EVERY_OPERATION) > 15


@pytest.mark.parametrize("operation", EVERY_OPERATION)
def test_no_parameter_has_a_name_that_pyinfra_uses(operation: object) -> None:
    """pyinfra would take such an argument for itself: ``name``, and every name that begins with an
    underscore."""
    assert callable(operation)
    parameters = set(inspect.signature(inspect.unwrap(operation)).parameters)
    assert parameters & {name for name, _ in all_global_arguments()} == set()
    assert [name for name in parameters if name.startswith("_")] == []


@pytest.mark.parametrize("operation", EVERY_OPERATION)
def test_an_operation_has_a_docstring(operation: object) -> None:
    assert inspect.getdoc(operation)


def operation_calls(file: Path) -> Iterator[ast.Call]:
    """The calls of operations in a deploy, written as ``module.operation(...)``."""
    known = {alias.asname or alias.name: f"{node.module}.{alias.name}"
             for node in ast.walk(tree(file)) if isinstance(node, ast.ImportFrom)
             for alias in node.names}  # fmt: skip
    for node in ast.walk(tree(file)):
        if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute):
            where = known.get(ast.unparse(node.func.value), "")
            if where.startswith(("operations.", "deploys.", "pyinfra.operations.")):
                found = pkgutil.resolve_name(where)
                if is_operation(getattr(found, node.func.attr, None)):
                    yield node


DEPLOYS = pytest.mark.parametrize(
    "file", [*files("deploys"), REPO / "operations/turn.py"], ids=relative_path
)


@DEPLOYS
def test_every_operation_call_has_a_name(file: Path) -> None:
    """Without ``name=``, pyinfra prints the operation's arguments, and the plan is unreadable."""
    unnamed = [
        ast.unparse(call)
        for call in operation_calls(file)
        if "name" not in {keyword.arg for keyword in call.keywords}
    ]
    assert unnamed == []


@DEPLOYS
def test_no_lambda_calls_an_operation(file: Path) -> None:
    """pyinfra identifies steps by their line numbers, so each operation needs a line of its own."""
    calls = list(operation_calls(file))
    inside = [node for item in ast.walk(tree(file)) if isinstance(item, ast.Lambda)
              for node in ast.walk(item)]  # fmt: skip
    assert [ast.unparse(call) for call in calls if call in inside] == []
    lines = [call.lineno for call in calls]
    assert sorted(set(lines)) == sorted(lines)


def test_the_calls_of_operations_are_found() -> None:
    assert sum(len(list(operation_calls(file))) for file in files("deploys")) > 30


@pytest.mark.parametrize(("deploy", "percent"), [("cluster", 0), ("reset", 100), ("off", 100)])
def test_only_two_deploys_begin_without_a_machine(
    deploy: str, percent: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The machine that a reset removes may be dead, and others may have been switched off.

    The test runs config.py as pyinfra's command line does: in a separate context.
    """
    monkeypatch.setattr(sys, "argv", ["pyinfra", f"deploys/{deploy}.py"])
    monkeypatch.setattr(sys, "path", ["/old/copy", *sys.path])
    settings = Config()
    with ctx_config.use(settings):
        runpy.run_path(str(REPO / "config.py"))
    assert percent == settings.FAIL_PERCENT
    assert sys.path[0] == str(REPO)


def test_no_pyinfra_option_that_hides_failures_is_used() -> None:
    """With ``--no-wait``, pyinfra exits with 0 although a host failed. With ``--serial``, the order
    of hosts is random."""
    flags = ("--no-" + "wait", "--ser" + "ial")
    texts = [*files(*FOLDERS), REPO / "noxfile.py", REPO / "config.py", REPO / ".ci/run"]
    texts += [REPO / "README.md", *(REPO / "docs").rglob("*.md")]
    used = [
        relative_path(f)
        for f in texts
        if f.exists() and any(flag in f.read_text() for flag in flags)
    ]
    of_another_program = "homelab_tools/lab/vms/switch.py"  # an option of ovs-vsctl
    refuse_them = (
        "operations/failure.py",
        "tests/plan/test_plan_terminal.py",
        "docs/project/architecture.md",
    )
    assert set(used) <= {"tests/unit/test_house_rules.py", of_another_program, *refuse_them}


def test_no_code_uses_server_reboot() -> None:
    """``server.reboot`` fails on a machine whose kubelet delays the shutdown."""
    used = [relative_path(file) for file in CODE if "server.reboot" in file.read_text()]
    assert used == []


COMMANDS = 10  # the maximum number of shell commands in one Python string
SHELL = re.compile(r"(^|;)\s*(fi|done|esac)\b|^\s*(set -[eu]|export \w+=)", re.MULTILINE)


def strings(node: ast.AST) -> Iterator[str]:
    """The values of all strings; of an f-string, only its constant parts."""
    if isinstance(node, ast.JoinedStr):
        yield "".join(str(part.value) for part in node.values if isinstance(part, ast.Constant))
    elif isinstance(node, ast.Constant) and isinstance(node.value, str):
        yield node.value
    else:
        for child in ast.iter_child_nodes(node):
            yield from strings(child)


def test_long_shell_scripts_are_in_files_for_shellcheck() -> None:
    """homelab/shell.py describes how to use a script from a file."""
    found = {
        relative_path(file)
        for file in files(*LAYERS, "bench")
        for text in strings(tree(file))
        if SHELL.search(text) and len(re.findall(r"\n|;|&&|\|\|", text.strip())) >= COMMANDS
    }
    assert found == set()


def test_no_loop_or_branch_spans_lines_of_a_python_string() -> None:
    """It belongs into a file, where shellcheck reads it: homelab/shell.py."""
    begins = re.compile(r"; (then|do)$|^\s*case .* in( .*\()?$", re.MULTILINE)
    found = {f for f in files(*LAYERS) for text in strings(tree(f)) if begins.search(text)}
    assert sorted(map(relative_path, found)) == []


def test_no_process_is_chosen_by_its_name():
    """Any pod can give a process any name. Ask systemd, or the runtime: homelab/static_pods.sh."""
    by_name = re.compile(r"\b(pgrep|pkill(?! -P )|pidof|killall)\b|\bps -C\b|/comm\b")
    texts = {file: "\n".join(strings(tree(file))) for file in files(*LAYERS)}
    texts |= {file: file.read_text() for top in LAYERS for file in (REPO / top).rglob("*.sh")}
    assert [relative_path(file) for file, text in texts.items() if by_name.search(text)] == []
