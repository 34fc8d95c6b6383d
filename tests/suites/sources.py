"""What a file means: its content without comments, docstrings and the version number."""

from __future__ import annotations

import ast
import os
import re
import tomllib
from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import cache

from homelab.shell import _COMMENTS

VERSION = ("homelab/installation.py", "VERSION")
_OF_LINES = {
    "Vagrantfile": r"#",
    ".gitignore": r"#",
    ".lua": r"--(?!\[\[)",
    ".go": r"// ",
    ".js": r"//",
    # The toolkit reads the `#   image: …` of platform/, and tests enable a `#- entry`.
    ".yaml": r"# (?!\s*-)(?!.*:(?: |$))",
}
Function = ast.FunctionDef | ast.AsyncFunctionDef


@dataclass(frozen=True)
class Statement:
    """One that an import runs, without the code of its units."""

    code: str
    name: str = ""  # if it does nothing but bind this name
    source: str = ""  # the dotted name that it imports
    title: str = ""  # for messages


@dataclass
class Module:
    """A unit counts only if a run has used it: a function, with those that it defines, or a
    constant whose value has no call."""

    top: list[Statement] = field(default_factory=list)
    units: dict[str, str] = field(default_factory=dict)  # the code, by name
    lines: dict[str, set[int]] = field(default_factory=dict)  # of each function's body
    words: set[str] = field(default_factory=set)
    loads: set[str] = field(default_factory=set)  # the names that its own code reads


def words(text: str) -> set[str]:
    return {*re.findall(r"\w+", text.replace("\\n", " "))}  # ast.dump escapes a text's newlines


def meaning(path: str, content: bytes) -> object:
    """Return something that is equal for two versions which differ only in comments."""
    text = os.fsdecode(content)
    if path.endswith(".py"):
        found = module(path, content)
        return (found.top, found.units) if found else text
    if path.endswith(".sh") or path == "nox":
        return re.findall(r"(?m)^\s*#!.*", text), _COMMENTS.sub("", text)
    if path.endswith((".toml", "uv.lock")):
        try:
            return tomllib.loads(text)
        except tomllib.TOMLDecodeError:
            return text
    marks = [mark for end, mark in _OF_LINES.items() if path.endswith(end)]
    return re.sub(rf"(?m)^[ \t]*{marks[0]}.*\n", "", text) if marks else text


@cache
def module(path: str, content: bytes) -> Module | None:
    """None if it is no valid Python."""
    try:
        tree = ast.parse(content)
    except SyntaxError, ValueError:
        return None
    for node in ast.walk(tree):
        if isinstance(body := getattr(node, "body", None), list):
            body[:] = [one for one in body if not _is_text(one) and not _is_version(path, one)]
    names = (node for node in ast.walk(tree) if isinstance(node, ast.Name))
    loads = {name.id for name in names if isinstance(name.ctx, ast.Load)}
    found = Module(words=words(ast.dump(tree)), loads=loads)
    for name, function in list(_functions(tree, "")):
        found.units[name] = found.units.get(name, "") + ast.dump(function)
        lines = range(function.body[0].lineno, (function.end_lineno or 0) + 1)
        found.lines.setdefault(name, set()).update(lines)
        # The import runs its decorators, which often register it, and the calls in its defaults.
        function.decorator_list += _calls(function.args)
        function.args = ast.arguments([], [], None, [], [], None, [])
        function.returns, function.body = None, [ast.Pass()]
    for node in tree.body:
        if name := _constant(node):
            found.units[name] = found.units.get(name, "") + ast.dump(node)
            found.top.append(Statement("", name))
        elif isinstance(node, ast.Import | ast.ImportFrom):
            found.top += _imports(node)
        elif isinstance(node, Function) and not node.decorator_list:
            found.top.append(Statement(ast.dump(node), node.name))
        else:
            title = f"class {node.name}" if isinstance(node, ast.ClassDef) else ""
            found.top.append(Statement(ast.dump(node), title=title))
    return found


def _calls(node: ast.AST) -> list[ast.expr]:
    return [one for one in ast.walk(node) if isinstance(one, ast.Call)]


def _constant(node: ast.stmt) -> str:
    match node:
        case ast.Assign(targets=[ast.Name(name)]) | ast.AnnAssign(target=ast.Name(name)):
            return name if name.isupper() and not _calls(node) else ""
    return ""


def _imports(node: ast.Import | ast.ImportFrom) -> Iterator[Statement]:
    """To import a constant is not yet to use it, unless it gets another name."""
    above = f"{'.' * node.level}{node.module or ''}." if isinstance(node, ast.ImportFrom) else ""
    for one in node.names:
        name = one.asname or one.name.partition(".")[0]
        how = "lazy " * bool(node.is_lazy) + (one.name if one.asname else "")
        yield Statement(how, name, above + one.name)


def _is_text(node: ast.stmt) -> bool:
    return isinstance(node, ast.Expr) and isinstance(getattr(node.value, "value", None), str)


def _is_version(path: str, node: ast.stmt) -> bool:
    names = [getattr(target, "id", "") for target in getattr(node, "targets", ())]
    return (path, *names) == VERSION


def _functions(parent: ast.AST, prefix: str) -> Iterator[tuple[str, Function]]:
    """A function that has only a docstring leaves no line, so it stays a part of the top."""
    for node in ast.iter_child_nodes(parent):
        if not isinstance(node, Function):
            yield from _functions(
                node, f"{prefix}{node.name}." if type(node) is ast.ClassDef else prefix
            )
        elif node.body:
            yield prefix + node.name, node
