"""Find typing errors in a site file that Python accepts: it joins two texts without a comma between
them, makes a tuple of a value with a comma behind it, leaves "{name}" in a text without an f before
it, and of two equal keys in a dict it keeps the last.

These errors are only visible in the file's text, because the site has the resulting values.
"""

from __future__ import annotations

import ast
import io
import re
import tokenize
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from homelab.site.declared import fields
from homelab.site.fault import Fault, mask_secrets, show_value
from homelab.site.model import Site


@dataclass(frozen=True)
class Slip:
    """A typing error; ``fault.value`` is the resulting value. ``is_certain``: it is an error in any
    case; else only if a rule refuses the value. FIX stands for the fix of that rule, and without a
    problem the slip has the rule's."""

    fault: Fault
    is_certain: bool = False

    def explains(self, fault: Fault) -> bool:
        """Whether the fault is about the resulting value, or about a text that contains it."""
        value, own = fault.value, self.fault.value
        is_inside = (
            isinstance(own, tuple) and isinstance(value, str | tuple) and str(own) in str(value)
        )
        return fault.field == self.fault.field or value == own or is_inside


def explain_faults(faults: Sequence[Fault], text: str, file: str) -> list[Fault]:
    """The faults of a site, in which typing errors replace the faults that they cause."""
    found = list(faults)
    for slip in _Reader(text).slips(ast.parse(text)):
        if effects := [fault for fault in found if slip.explains(fault)]:
            first, cause = effects[0], slip.fault
            fix = cause.fix.replace("FIX", first.fix)
            cause = replace(
                cause if cause.problem else first, field=first.field, file=file, fix=fix
            )
            found = [fault for fault in found if fault not in effects] + [cause]
        elif slip.is_certain:
            found.append(replace(slip.fault, file=file))
    return found


def as_argument(name: str) -> str:
    """How an object of this class is written into the site; "" if the site has no key for it."""
    is_part = name.istitle() and name.lower() in fields(Site)
    return f"write {name.lower()}={name}(…), inside of Site(…)" if is_part else ""


def unused_parts(text: str) -> Iterator[str]:
    """A warning for each part, such as Backup(…), that stands beside the site and is never used."""
    tree = ast.parse(text)
    names = (node for node in ast.walk(tree) if isinstance(node, ast.Name))
    used = {node.id for node in names if isinstance(node.ctx, ast.Load)}
    for line in tree.body:
        match line:
            case ast.Assign(targets=[ast.Name(variable)]) if variable not in used:
                value = line.value
            case ast.Expr():
                value = line.value
            case _:
                continue
        match value:
            case ast.Call(ast.Name(name)) | ast.Tuple([ast.Call(ast.Name(name))]):
                if fix := as_argument(name):
                    yield f"{name}(…) at line {line.lineno} has no effect; {fix}"


class _Reader:
    def __init__(self, text: str) -> None:
        self.lines = text.encode().split(b"\n")  # ast counts in bytes of UTF-8

    def slips(self, tree: ast.Module) -> Iterator[Slip]:
        nodes = [node for node in ast.walk(tree) if isinstance(node, ast.Name)]
        self.names = {node.id for node in nodes if isinstance(node.ctx, ast.Store)}
        for statement in tree.body:
            target = statement.targets[0] if isinstance(statement, ast.Assign) else None
            name = target.id if isinstance(target, ast.Name) else ""
            yield from self._search(statement, "" if name == "_site" else name)
            if isinstance(statement, ast.Assign):
                yield from _trailing_comma(statement.value, name)

    def _search(self, node: ast.AST, path: str) -> Iterator[Slip]:
        """The slips below ``node``; ``path`` is its field as in a fault: ``machines[2].roles``."""
        is_list = isinstance(node, ast.Tuple | ast.List | ast.Set)
        for field, child in _children(node, path):
            if isinstance(child, ast.Constant | ast.JoinedStr):
                yield from self._slips_of_text(child, field, is_list)
            else:
                yield from self._search(child, field)
        if isinstance(node, ast.Dict):
            yield from _repeated_keys(node, path)
        if isinstance(node, ast.Call) and (variable := _variable(node)):
            fix = f"FIX (in the environment variable {variable})"
            yield Slip(Fault(path, ..., "", fix))

    def _slips_of_text(
        self, node: ast.Constant | ast.JoinedStr, path: str, is_list: bool
    ) -> Iterator[Slip]:
        """A missing f before the quotes, or a missing comma; ``is_list``: the text is in a list."""
        parts = self._parts(node)
        value = "".join(parts)
        names = re.findall(r"\{(\w+)", value)
        if names and self.names.issuperset(names) and isinstance(node, ast.Constant):
            yield Slip(
                Fault(path, value, "", f"write f before the quotes: f{show_value(value, path)}")
            )
        elif len(parts) > 1:
            problem = f"is {len(parts)} texts without a comma between them, and Python joins them"
            fix = _write_each(parts, path)
            yield Slip(Fault(path, value, problem, fix, rule="missing-comma"), is_list)
        elif is_list and ("," in value or "=" not in value):  # not the taint "a=b c:NoSchedule"
            entries = re.findall(r"[^,;\s]+", value)
            problem, fix = "is one text with several entries", _write_each(entries, path)
            if len(entries) > 1 and _are_whole(entries):
                yield Slip(Fault(path, value, problem, fix, rule="one-text"))

    def _parts(self, node: ast.Constant | ast.JoinedStr) -> list[str]:
        """The single texts that Python has joined to the value of ``node``."""
        text = node.value if isinstance(node, ast.Constant) else None
        if isinstance(node, ast.Constant) and not isinstance(text, str):
            return []
        first, last = node.lineno, node.end_lineno or node.lineno
        length = (node.end_col_offset or 0) - node.col_offset
        if isinstance(text, str) and first == last and length == len(text) + 2:
            return [text]  # the source is only this text and its quotes
        lines = self.lines[first - 1 : last]
        lines[-1] = lines[-1][: node.end_col_offset]  # must come before the cut at col_offset
        return list(_texts(b"\n".join(lines)[node.col_offset :].decode()))


def _are_whole(entries: Sequence[str]) -> bool:
    """Whether these can be entries of one list, and not parts of a name or an address."""
    if any(
        entry.startswith(("0.0.0.", "0.0.255.", "255.")) and "/" not in entry for entry in entries
    ):
        return False  # an address with its mask
    dots = [entry.count(".") for entry in entries]
    is_number = [re.fullmatch(r"[\d./]+", entry) is not None for entry in entries]
    return all(dots) == any(dots) and all(
        count == 3 for count, number in zip(dots, is_number, strict=True) if number
    )


def _write_each(parts: Sequence[str], path: str) -> str:
    """The fix with all parts, unless they may contain a secret."""
    value = "".join(parts)
    if mask_secrets(value) != value or show_value("x", path) != "'x'":
        return "write each in quotes of its own, with a comma between them"
    return f"write {', '.join(map(repr, parts))}"


def _texts(source: str) -> Iterator[str]:
    """The single texts in ``source``; for an f-string, whose value is not known, its beginning."""
    depth = 0
    for token in tokenize.generate_tokens(io.StringIO(f"({source}\n)").readline):
        name = tokenize.tok_name[token.type]
        if depth == 0 and name == "STRING":
            try:
                yield str(ast.literal_eval(token.string))
            except ValueError:
                yield token.string
        elif depth == 0 and name.endswith("STRING_START"):
            yield f"{token.string}…"
        depth += name.endswith("STRING_START") - name.endswith("STRING_END")


def _children(node: ast.AST, path: str) -> Iterator[tuple[str, ast.AST]]:
    """The nodes below ``node``, each with its path."""
    if isinstance(node, ast.Call):
        yield from ((path, argument) for argument in node.args)
        for keyword in node.keywords:
            yield ".".join(filter(None, (path, keyword.arg))), keyword.value
    elif isinstance(node, ast.Tuple | ast.List | ast.Set):
        yield from ((f"{path}[{number}]", item) for number, item in enumerate(node.elts))
    elif isinstance(node, ast.Dict):
        for key, value in zip(node.keys, node.values, strict=True):
            yield (f"{path}[{_format_key(key)}]" if key else path), value
    else:
        yield from ((path, child) for child in ast.iter_child_nodes(node))


def _repeated_keys(node: ast.Dict, path: str) -> Iterator[Slip]:
    """Keys that the dict has twice. ``**others`` does not count: its keys may be overridden."""
    seen: set[str] = set()
    for key, value in zip(node.keys, node.values, strict=True):
        name = _format_key(key) if key else ""
        if key and name in seen:
            problem = f"is there twice in one dict (line {key.lineno}), and Python keeps the last"
            last = value.value if isinstance(value, ast.Constant) else ast.unparse(value)
            yield Slip(
                Fault(f"{path}[{name}]", last, problem, "remove one of them", rule="repeated-key"),
                is_certain=True,
            )
        seen |= {name}


def _trailing_comma(value: ast.AST, name: str) -> Iterator[Slip]:
    """``_gateway = "192.168.10.1",`` is a tuple."""
    if not isinstance(value, ast.Tuple) or len(value.elts) != 1:
        return
    (item,) = value.elts
    if isinstance(item, ast.Constant) and item.col_offset == value.col_offset:  # no bracket
        problem = f"is a tuple, because of the comma behind {name} in line {item.end_lineno}"
        yield Slip(Fault(name, (item.value,), problem, "remove that comma", rule="made-tuple"))


def _variable(call: ast.Call) -> str:
    """The environment variable that ``os.environ.get()`` or ``os.getenv()`` reads; else ""."""
    function = getattr(call.func, "attr", getattr(call.func, "id", ""))
    name = getattr(call.args[0], "value", "") if call.args else ""
    is_name = isinstance(name, str) and re.fullmatch(r"[A-Z_][A-Z0-9_]*", name)
    return str(name) if is_name and function in ("get", "getenv") else ""


def _format_key(key: ast.AST) -> str:
    return show_value(key.value) if isinstance(key, ast.Constant) else ast.unparse(key)
