"""Read restic.env. A value is text: nothing in it is expanded or run."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass

from . import Failure

ASSIGNMENT = re.compile(r"\s*(?:export\s+)?([A-Za-z_][A-Za-z0-9_]*)\s*=(.*)")
SINGLE, DOUBLE = r"'[^']*'", r'"(?:[^"\\]|\\.)*"'
QUOTED = re.compile(rf"((?:{SINGLE}|{DOUBLE})(?:{SINGLE}|{DOUBLE}|\\')*)(?:\s+#.*|;)?")
ESCAPE = r'\\([$`"\\])'  # in double quotes
EXPANSION = r"\$\{(\w+)\}|\$([A-Za-z_][A-Za-z0-9_]*|[0-9!?#@*-])|\$\([^)]*\)|`[^`]*`"
SPECIAL = {"1": "init", "@": "init", "*": "init", "#": "1", "?": "0", "-": "a"}  # in `restic init`
# Values of which nobody can tell what they mean.
UNCLEAR = {
    r"""^(['"])(?!.*\1)""": "has a quote that is not closed",
    r"""^(['"]).*\1$""": "has a quote inside of the same quotes (a ' is written '\\'')",
    r"\s[A-Z0-9]+_[A-Z0-9_]+=": "seems to set a second variable, which needs its own line",
    "^[\u2018-\u201f]": "has a word processor's quotes",
    r"\s#\S": "has a # that may begin a comment",
    r"^(\$\(.*\)|\$\{.*\}|`.*`)$": "looks like shell, which is never run",
    r"\\$": "ends with a backslash, but a value has only one line",
}


@dataclass(frozen=True, repr=False)
class Line:
    number: int
    text: str
    name: str
    value: str
    in_shell: str  # the value for the release 33e5448, which let sh read the file; "" if none


def parse(text: str, file: str = "restic.env") -> list[Line]:
    """The assignments. The Failure for any other line quotes nothing: it may be a password."""
    found: list[Line] = []
    for number, line in enumerate(text.split("\n"), 1):
        bare = line.lstrip("\ufeff")
        if not bare.strip() or bare.lstrip().startswith("#"):
            continue
        try:
            if not (match := ASSIGNMENT.fullmatch(bare)):
                raise ValueError("is no NAME=value")
            in_shell = _in_shell(match[2], SPECIAL | {each.name: each.in_shell for each in found})
            found.append(Line(number, line, match[1], _value(match[2]), in_shell))
        except ValueError as problem:
            fix = "write it like NAME='the value', in plain single quotes, or remove it"
            raise Failure(f"{file}: line {number} {problem}; {fix}") from None
    return found


def passwords(lines: list[Line], name: str) -> tuple[str, ...]:
    """The value of the last line ``name``; then all others that a repository may have got."""
    values = (v for line in lines[::-1] if line.name == name for v in (line.value, line.in_shell))
    return tuple(dict.fromkeys(filter(None, values)))


def _value(typed: str) -> str:
    if quoted := QUOTED.fullmatch(typed.strip()):
        return "".join(map(_unquoted, re.findall(rf"{SINGLE}|{DOUBLE}|\\'", quoted[1])))
    value = re.sub(r"\s#(\s.*)?$", "", typed).strip()
    for pattern, problem in UNCLEAR.items():
        if re.search(pattern, value):
            raise ValueError(problem)
    if not value.isprintable():
        raise ValueError("has an invisible character")
    return value


def _unquoted(part: str) -> str:
    if part[0] == '"':
        return re.sub(ESCAPE, r"\1", part[1:-1])
    return part[1:-1] if part[0] == "'" else part[1]


def _in_shell(typed: str, known: Mapping[str, str]) -> str:
    """What dash(1) assigns, if no command in the text prints anything."""

    def expand(match: re.Match[str]) -> str:
        return match[1] or known.get(match[2] or match[3], "")

    value, part = "", re.compile(rf"""{SINGLE}|{DOUBLE}|\\.|{EXPANSION}|[^ \t;&|<>()'"]""")
    while match := part.match(typed):
        text, typed = match[0], typed[match.end() :]
        if len(text) > 1 and text[0] in "'\\":
            value += _unquoted(text)
        else:
            value += re.sub(f"{ESCAPE}|{EXPANSION}", expand, text[1:-1] if text[0] == '"' else text)
    rest = re.sub(f"{ESCAPE}|{EXPANSION}", expand, typed)
    # before a command, a pipe or & the assignment does not last
    return value if re.match(r"[ \t]*($|[#;<>]|&&|\|\||\w+=)", rest) else ""
