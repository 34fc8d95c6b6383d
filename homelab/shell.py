"""Load shell scripts and Python programs for machines, without their comments.

Scripts are files, ``*.sh`` beside the module that sends them, so that shellcheck
(``./nox -s lint``) can check them. A reworded comment does not change a machine.
"""

from __future__ import annotations

import ast
import re
import shlex
import textwrap
from collections.abc import Iterable
from functools import cache
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
MACHINES_PYTHON = (3, 11)  # Debian 12's
_COMMENTS = re.compile(r"^[ \t]*#.*\n|[ \t]+# .*$", re.MULTILINE)


def script(file: str, *words: str, **values: str | int | Iterable[str]) -> str:
    """The script ``file`` (a path in the repository), with its arguments and variables set.

    .. code:: python

        script("facts/host/sysctl_files.sh", files=["/etc/sysctl.d/*.conf", "/etc/sysctl.conf"])

    The script should begin with the names of its variables, ``: "${files?}"``, so that a missing
    one is an error. On the machine ``ps`` may show the whole script, so pass secrets by standard
    input.

    Quoted texts and here-documents must not contain anything that looks like a comment.
    """
    words_first = f"set -- {shlex.join(words)}\n" if words else ""
    return words_first + variables(**values) + _commands(file)


def fragment(file: str, function: str, **parts: str | int) -> str:
    """The body of a function in ``file``, for use within another script. Each ``${NAME}`` is
    replaced by the shell text of the part ``name``, unquoted. Continued lines are joined."""
    body = re.split(rf"(?m)^{function}\(\) {{\n", _commands(file))[1].partition("\n}\n")[0]
    body = re.sub(r"\\\n *", "", textwrap.dedent(body))
    return re.sub(r"\$\{([A-Z_]+)\}", lambda name: str(parts[name[1].lower()]), body)


def variables(**values: str | int | Iterable[str]) -> str:
    """Shell assignments for the values. The items of a list are joined with spaces."""
    texts = {
        name: str(value) if isinstance(value, str | int) else " ".join(value)
        for name, value in values.items()
    }
    return "".join(f"{name}={shlex.quote(text)}\n" for name, text in texts.items())


@cache
def _commands(file: str) -> str:
    return _COMMENTS.sub("", (ROOT / file).read_text(encoding="utf-8"))


@cache
def python(file: str) -> str:
    """The Python program ``file`` without its docstrings.

    Not by ``ast.unparse``, whose output differs between versions of Python. Syntax that machines
    lack is a SyntaxError; add such a file to ``per-file-target-version`` in pyproject.toml.
    """
    text = (ROOT / file).read_text(encoding="utf-8")
    lines = text.splitlines(keepends=True)
    nodes = list(ast.walk(ast.parse(text, file, feature_version=MACHINES_PYTHON)))
    whole_bodies = [n.body[0] for n in nodes if isinstance(n, ast.ClassDef) and len(n.body) == 1]
    for node in (one for one in nodes if one not in whole_bodies):
        if isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant):
            for number in range(node.lineno, (node.end_lineno or 0) + 1):
                lines[number - 1] = ""
    return _COMMENTS.sub("", "".join(lines))
