"""The documentation is correct: its commands, links, paths, settings and packages exist."""

from __future__ import annotations

import ast
import importlib
import importlib.util
import re
import shlex
from collections.abc import Iterator
from contextlib import suppress
from functools import cache
from itertools import takewhile
from pathlib import Path

import click
import pytest

from deploys.backup.names import ENVIRONMENT, FOLDER
from deploys.backup.volumes.choice import KEYS as VOLUME_DATA
from facts.kubernetes.keys import PATHS
from homelab.site import model, reference
from homelab.site.declared import Declared, fields
from homelab_tools import options as parsers
from homelab_tools.cli.common import Tool
from homelab_tools.cli.main import homelab
from homelab_tools.lab import registry
from homelab_tools.lab.__main__ import parser as lab_parser
from homelab_tools.lab.debian import NEEDED
from homelab_tools.lab.paths import REPO
from homelab_tools.lab.vms import lifecycle as vms
from tests.suites.table import MERGED, SUITES
from tests.unit.docs_pages import CODE, PAGES, fences, inline, prose

# The name of a settings group in the documentation, and its class.
SETTINGS: dict[str, type[Declared]] = {
    "site": model.Site, "machines": model.Machine, "network": model.Network, "api": model.Api,
    "timings": model.Timings, "kubernetes": model.Kubernetes, "ingress": model.Ingress,
    "artefacts": model.Artefacts, "switch": model.Switch,
    "backup": model.Backup, "platform": model.Platform,
}  # fmt: skip
CLASSES = {c.__name__: c for c in reference.classes(model.Site)}
KEYS = {name for declared in CLASSES.values() for name in fields(declared)}
PLACEHOLDERS = {"INVENTORY", "NAME"}


def commands() -> Iterator[tuple[str, list[str]]]:
    """The page and the words of every command that can be checked here."""
    start = re.compile(
        r"(?:^|\bdo |\$\(|&& \S*?)(?:HOMELAB_\w+=\S+ )*"
        r"((?:\./nox|pyinfra|homelab|python3? -m)(?: .*)?)$"
    )
    for page in PAGES:
        shown = [f.text.replace("\\\n", " ") for f in fences(page) if "message" not in f.info]
        lines = [line.strip() for text in shown for line in text.splitlines()]
        for line in [*lines, *(code for code in inline(page) if " " in code)]:
            if found := start.search(re.sub(r'; done$|\)"(?: +#.*)?$', "", line)):
                words = shlex.split(found[1], comments=True)
                yield page.name, [*takewhile(lambda word: word[:1] not in "|>&", words)]


@pytest.mark.parametrize(
    "words",
    [pytest.param(words, id=f"{page}: {' '.join(words)[:60]}") for page, words in commands()],
)
def test_documented_command_exists(words: list[str], controller) -> None:
    check(words)


@pytest.fixture
def controller(monkeypatch, tmp_path):
    """The files that the documented commands name."""
    monkeypatch.setenv("HOME", str(tmp_path))
    for name in (".ssh/id_ed25519", ".ssh/drift", ".ssh/known_hosts", ".config/homelab-notify"):
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).touch()
    monkeypatch.setenv("HOMELAB_INVENTORY", str(REPO / "inventories/homelab.py"))
    monkeypatch.setenv("HOMELAB_INVENTORY_IN_USE", "")  # parsing sets it


@pytest.mark.parametrize(
    "line",
    ["deplyo", "reset --data machine=a", "off -y", "drift --watch soon", "lab kil cp1",
     "lab run -- homelab plan --all"],
)  # fmt: skip
def test_a_wrong_command_is_noticed(line, controller):
    with pytest.raises((click.UsageError, SystemExit)):
        check(["homelab", *line.split()])


def check(words: list[str]) -> None:
    program, arguments = Path(words[0]).name, words[1:]
    if program == "nox":
        check_nox(arguments)
    elif program == "homelab":
        check_homelab(arguments)
    elif program == "pyinfra":
        check_pyinfra(arguments)
    elif program.startswith("python"):
        assert importlib.util.find_spec(arguments[1]), f"no module {arguments[1]}"


def check_homelab(arguments: list[str]) -> None:
    """Parses the words as the command does, and runs nothing."""
    with suppress(click.exceptions.Exit):  # --help, --version
        top = homelab.make_context("homelab", [*arguments])
        name, command, rest = homelab.resolve_command(top, arguments)
        if not rest:  # the text only names the command
            return
        context = command.make_context(name, [*rest], parent=top)
        if name == "lab":
            check_lab(rest)
        elif isinstance(command, Tool):
            command.given(context)
        elif name == "metal":
            below, command, words = command.resolve_command(context, rest)
            if words:
                command.make_context(below, words, parent=context)


def check_lab(arguments: list[str]) -> None:
    chosen = lab_parser().parse_args(arguments)
    if chosen.command == "run":
        check(chosen.words)


def check_nox(arguments: list[str]) -> None:
    if not arguments:
        return
    flag, session, *rest = arguments
    assert flag == "-s"
    assert session in sessions(), f"no session {session}"
    assert not rest or rest[0] == "--"
    given = rest[1:]
    if session == "lab":
        check_lab(given)
    elif session == "homelab":
        check_homelab(given)
    elif session == "metal":
        check_homelab(["metal", *given])
    elif session in ("check", "bundle", "lock", "network", "switch", "router", "prepare"):
        check_files([given[0]])
        getattr(parsers, session)().parse_args(given)
    elif session == "browser":
        assert {*given} <= added_arguments(REPO / "tests/browser/conftest.py")
    elif session == "bench":
        importlib.import_module("bench.__main__").parser().parse_args(given)
    elif session == "e2e":
        check_files([word for word in given if word.startswith("tests/")])
        suite = "vms" if "bonds" in arguments else "e2e"
        sources = (f"tests/{suite}/conftest.py", "tests/e2e/support/options.py")
        assert {*takewhile(re.compile(r"[a-z][\w-]*").fullmatch, given)} <= {*SUITES, *MERGED}
        known = {"-k", "--list", "--stale"}.union(
            *(added_arguments(REPO / source) for source in sources)
        )
        assert {word for word in given if word.startswith("-")} <= known


def check_pyinfra(arguments: list[str]) -> None:
    options = [word.partition("=")[0] for word in arguments if word.startswith("-")]
    assert {*options} <= pyinfra_options()
    data = [arguments[at + 1] for at, word in enumerate(arguments) if word == "--data"]
    files = [*REPO.glob("deploys/**/*.py"), *REPO.glob("operations/*.py")]
    source = "".join(path.read_text() for path in files)
    for key in (item.partition("=")[0] for item in data):
        read = rf'host\.data\.{key}\b|(host\.data\.get|_typed|_switch)\("{key}"'
        assert key in VOLUME_DATA or re.search(read, source), f"no --data {key}"
    check_files([w for w in arguments if not w.startswith("-") and w not in data])


def check_files(names: list[str]) -> None:
    for name in names:
        assert name in PLACEHOLDERS or (REPO / name).exists(), f"no file {name}"


@cache
def sessions() -> set[str]:
    """The functions of noxfile.py that are nox sessions."""
    tree = ast.parse((REPO / "noxfile.py").read_text())
    functions = [node for node in tree.body if isinstance(node, ast.FunctionDef)]
    return {f.name for f in functions if "nox.session" in unparse_all(f.decorator_list)}


def unparse_all(nodes: list[ast.expr]) -> str:
    return " ".join(ast.unparse(node) for node in nodes)


@cache
def added_arguments(file: Path) -> set[str]:
    """The options that a file adds to an argument parser or to pytest."""
    return set(re.findall(r'(?:add_argument|addoption)\(\s*"(--[a-z-]+)"', file.read_text()))


@cache
def pyinfra_options() -> set[str]:
    """Reads the options from pyinfra's source: importing its command line patches this process for
    gevent."""
    spec = importlib.util.find_spec("pyinfra_cli")
    assert spec
    assert spec.origin
    return set(re.findall(r'"(--?[a-z-]+)"', Path(spec.origin).with_name("cli.py").read_text()))


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_link_targets_exist(page: Path) -> None:
    for target in re.findall(r"\]\(([^)\s]+)\)", prose(page)):
        if re.match(r"https?://", target):
            continue
        path, _, anchor = target.partition("#")
        file = (page.parent / path).resolve() if path else page
        assert file.exists(), target
        assert not anchor or anchor in anchors(file), target


def test_the_readme_links_every_page():
    linked = re.findall(r"\]\(([^)#]+)", prose(PAGES[0]))
    assert {*PAGES[1:]} - {REPO / target for target in linked} == set()


def test_pages_that_the_code_cites_exist():
    files = [f for top in CODE for f in (REPO / top).rglob("*") if f.suffix in (".py", ".sh")]
    cited = re.compile(r"(?<!/)(docs/(?!hosts)[\w/-]+\.md)(?:#([\w-]+))?")  # not containerd's
    for page, anchor in {found for file in files for found in cited.findall(file.read_text())}:
        assert anchor in {"", *anchors(REPO / page)}, page


@cache
def anchors(page: Path) -> set[str]:
    """The anchors that GitHub makes from the headings."""
    titles = re.findall(r"^#+ (.+)$", prose(page), re.MULTILINE)
    return {re.sub(r"[^\w\- ]", "", title.lower()).strip().replace(" ", "-") for title in titles}


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_paths_exist(page: Path) -> None:
    tops = (*CODE, "tests", "docs", ".ci")
    for code in inline(page):
        if re.fullmatch(rf"(?:{'|'.join(tops)})/[\w./-]+", code) and "results" not in code:
            assert (REPO / code).exists(), code


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_settings_exist(page: Path) -> None:
    for code in inline(page):
        if found := re.match(rf"({'|'.join(SETTINGS)})\.([a-z]\w*)", code):
            assert found[2] in fields(SETTINGS[found[1]]), code
        assert not (strange := {*unknown_keys(f"Any({code})")}), strange
    for fence in fences(page):
        if fence.info == "python":
            assert not (strange := {*unknown_keys(fence.text)}), strange


def unknown_keys(code: str) -> Iterator[str]:
    """Keyword arguments that the site's classes do not have; none if the code is not Python."""
    try:
        tree = ast.parse(code)
    except SyntaxError:
        return
    for node in ast.walk(tree):
        if isinstance(node, ast.Call) and isinstance(node.func, ast.Name) and node.keywords:
            known = KEYS if node.func.id == "Any" else {*fields(CLASSES[node.func.id])}
            yield from ({k.arg for k in node.keywords if k.arg} - known - {"machine", "cluster"})


def test_timings_table_matches_the_defaults() -> None:
    rows = re.findall(
        r"^\| `timings\.(\w+)` \| (\d+) \|",
        (REPO / "docs/project/architecture.md").read_text(),
        re.M,
    )
    assert {name: int(value) for name, value in rows} == {
        name: getattr(model.Timings(), name) for name in fields(model.Timings)
    }


def test_package_lists_match_the_code() -> None:
    listed = {
        f.info: {*f.text.split()} for page in PAGES for f in fences(page) if "packages" in f.info
    }
    noxfile = ast.parse((REPO / "noxfile.py").read_text())
    assigned = {
        ast.unparse(node.targets[0]): {
            one.value for one in ast.walk(node.value) if isinstance(one, ast.Constant)
        }
        for node in noxfile.body if isinstance(node, ast.Assign)
    }  # fmt: skip
    assert listed == {
        "packages lab": {*NEEDED},
        "packages vms": {*vms.NEEDED},
        "packages conformance": {*registry.PACKAGES},
        "packages tests": assigned["CHECKERS"],
        "packages browser": assigned["CHROMIUM"],
    }


@pytest.mark.parametrize("path", [*PATHS, ENVIRONMENT, f"{FOLDER}/ssh-key"])
def test_the_page_of_secrets_names_every_place_of_a_private_key(path: str) -> None:
    """By its path, its folder, or the folder above."""
    named = inline(REPO / "docs/recover/keys.md")
    assert {path, *map(str, Path(path).parents[:2])} & {*named}
