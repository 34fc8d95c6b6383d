"""Load a site file and return its validated :class:`Site`."""

from __future__ import annotations

import os
import re
import sys
import traceback
import warnings
from collections.abc import Iterator, Set
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import replace
from functools import lru_cache
from pathlib import Path
from typing import Any

from homelab import installation
from homelab.site import model, slips
from homelab.site.declared import Declared
from homelab.site.fault import SECRET_FIELD, Fault, SiteError, mask_secrets
from homelab.site.host_settings import with_secret_file
from homelab.site.limits import MOST_LEVELS, require_limits
from homelab.site.lock import beside, with_lock
from homelab.site.model import Machine, Site
from homelab.site.peers import with_peers
from homelab.site.power_switches import with_password_file
from homelab.site.rules.rule import suggest_name
from homelab.site.runtimes import with_login_file
from homelab.site.spellings import respell
from homelab.site.text_file import TextFileError, read_text
from homelab.site.validate import check, machine_of

REPO = installation.PACKAGES
_EXAMPLES = "inventories" if installation.IS_CLONE else installation.FILES / "inventories"
EXAMPLE = f"see {_EXAMPLES}/homelab.py for a complete example"

# The messages of these exceptions quote only names; those of others may quote a secret, also a
# NameError: a password without quotes.
ABOUT_NAMES = (SyntaxError, ImportError, AttributeError, TypeError)
CONSTANTS = {"true": "True", "yes": "True", "on": "True", "false": "False", "no": "False",
             "off": "False", "null": "None", "none": "None", "nil": "None"}  # fmt: skip
# Words of Python's messages for an invalid syntax, and the fix; the last one is for all others.
SYNTAX = {
    "invalid character": 'write plain quotes, "like this"',
    "unterminated string": "end the text with the quote that it begins with",
    "non-printable": "replace the invisible character by a space",
    "unicodeescape": "write / for each \\ in the path",
    "leading zeros": "write the number without zeros before it",
    "argument repeated": "merge them, or remove one of them",
    "contain assignment": "write _ for each - in the key",
    "assign to literal": 'write "key": "value" in a dict',
    "unmatched": "remove it, or add the bracket that opens it",
    "does not match": "write ( and ) around keys like name=…, { and } only around a dict",
    "unexpected indent": "remove the ) above it that is one too many, or the spaces before it",
    "too many nested": f"keep to the limit of {MOST_LEVELS} levels",
    "never closed": "add the ) that is missing, here or further down",
    "follows keyword": "write key=value; write a decimal number with a point: 10.5",
    "": 'write key="text", with quotes and a comma behind it',
}

# Beginnings of lines that other programs leave in a file, and the fix.
NO_PYTHON = {
    ("<<<<<<<", "=======", ">>>>>>>"): "finish Git's merge: keep one side, and remove the markers",
    ("```",): "remove the lines with ```, which belong to the page that you copied from",
    ("{\\rtf",): "save it as plain text, not as rich text",
}

MOST_LINES = 99  # of a machine, to which a comma is added by turns

# True while load_site() executes a file: then groups.hosts() does not validate the site.
loading: ContextVar[bool] = ContextVar("loading", default=False)


def load_site(path: Path | str, ssh_key: Path | None = None) -> Site:
    """The site that the file at ``path`` declares as ``_site``, checked by all rules.

    ``ssh_key`` replaces the site's own key files and the file of ``notify``, which may exist only
    on another controller. So may ``health_check``, which it removes.
    Raises SiteError with all faults; a file that does not run is one fault with its line. The
    result is cached until the file, its lock file or a HOMELAB_* variable changes.
    """
    site = _load(*_cache_key(path), ssh_key)
    # A peer's inventory may be built on this one.
    return site if loading.get() else with_peers(site, Path(path), bound_names)


def bound_names(path: Path | str) -> dict[str, Any]:
    """All names that the file at ``path`` defines, with their values."""
    return _execute(*_cache_key(path))


def _cache_key(path: Path | str) -> tuple[Path, str, object]:
    """The file, its path as the user wrote it, and everything else on which the result depends."""
    file = Path(path)
    try:
        stamp = file.stat().st_mtime_ns
    except OSError as error:
        raise SiteError([_file_fault(file, f"can't be read ({error.strerror})", EXAMPLE)]) from None
    settings = tuple(sorted((k, v) for k, v in os.environ.items() if k.startswith("HOMELAB_")))
    lock = beside(file)
    stamps = (stamp, lock.stat().st_mtime_ns if lock.exists() else 0)
    return file.resolve(), str(file), (stamps, settings, os.environ.get("XDG_CACHE_HOME"))


def load_despite(path: Path, rules: Set[str]) -> Site:
    """As :func:`load_site`, but without the faults of ``rules``: for commands that fix them."""
    try:
        return load_site(path)
    except SiteError as error:
        others = [fault for fault in error.faults if fault.rule not in rules]
        if others:
            raise SiteError(others) from None
    site: Site = bound_names(path)["_site"]
    return with_lock(site, path)


@lru_cache(maxsize=32)
def _load(file: Path, shown: str, inputs: object, ssh_key: Path | None) -> Site:
    site = _execute(file, shown, inputs).get("_site")
    if isinstance(site, tuple) and len(site) == 1 and isinstance(site[0], Site):
        fix = "remove the comma behind Site(…)"
        raise SiteError([_file_fault(Path(shown), "has a comma that makes a tuple of _site", fix)])
    if not isinstance(site, Site):
        found = "no _site" if site is None else f"a _site that is a {type(site).__name__}, no Site"
        fix = f"write _site = Site(…); {EXAMPLE}"
        raise SiteError([_file_fault(Path(shown), f"declares {found}", fix)])
    if ssh_key is not None and isinstance(site.machines, tuple):  # else check() reports a fault
        machines = (m.replace(ssh_key=str(ssh_key)) if isinstance(m, Machine) else m
                    for m in site.machines)  # fmt: skip
        machines = (with_password_file(machine, str(ssh_key)) for machine in machines)
        site = site.replace(machines=tuple(machines), health_check=None)
        for key in ("ssh_key", "volumes_ssh_key"):
            if isinstance(site.backup, model.Backup) and getattr(site.backup, key) is not None:
                site = site.replace(backup=site.backup.replace(**{key: str(ssh_key)}))
        if site.notify is not None:
            site = site.replace(notify=str(ssh_key))
        site = with_secret_file(site, str(ssh_key))
        if isinstance(site.kubernetes, model.Kubernetes):
            mirrors = with_login_file(site.kubernetes.mirrors, str(ssh_key))
            site = site.replace(kubernetes=site.kubernetes.replace(mirrors=mirrors))
    site = with_lock(site, file)
    broken = check(site, shown)
    try:
        explained = slips.explain_faults(broken, read_text(file), shown)
    except RecursionError:
        raise SiteError([_too_deep(shown)]) from None
    faults = [replace(fault, machine=machine_of(site, fault.field)) for fault in explained]
    if faults:
        raise SiteError(faults)
    return site


@lru_cache(maxsize=32)
def _execute(file: Path, shown: str, _inputs: object) -> dict[str, Any]:
    names = execute(file, shown)
    if "_site" in names:
        names["_site"] = tidy(names["_site"], shown)
    return names


def tidy(site: Any, file: str) -> Any:
    """A site in the toolkit's spelling; SiteError if it is too large. Other values stay."""
    if not isinstance(site, Site):
        return site
    require_limits(site, file)
    return respell(site)


def execute(file: Path, shown: str) -> dict[str, Any]:
    """Run the file as pyinfra does, without validation, and return the names that it defines."""
    names: dict[str, Any] = {"__file__": str(file), "__name__": file.stem}
    try:
        text = read_text(file)
    except TextFileError as error:
        raise SiteError([_file_fault(Path(shown), error.problem, error.fix)]) from None
    except OSError as error:
        problem = f"can't be read ({error.strerror})"
        raise SiteError([_file_fault(Path(shown), problem, EXAMPLE)]) from None
    try:
        with _with_repository_in_path(), _without_validation(), warnings.catch_warnings():
            warnings.filterwarnings("error", ".*perhaps you missed a comma", SyntaxWarning)
            exec(compile(text, str(file), "exec"), names)
    except (Exception, SystemExit) as error:
        raise SiteError([_describe_crash(file, shown, error)]) from None
    return names


def _describe_crash(file: Path, shown: str, error: BaseException) -> Fault:
    if isinstance(error, SiteError) and error.faults[0].rule == "limit":  # from hosts()
        return replace(error.faults[0], file=shown)
    lines = [f.lineno for f in traceback.extract_tb(error.__traceback__) if f.filename == str(file)]
    if isinstance(error, RecursionError | MemoryError) and not lines:  # from Python's parser
        return _too_deep(shown)
    line = error.lineno if isinstance(error, SyntaxError) else (lines[-1] if lines else None)
    what = mask_secrets(error.msg if isinstance(error, SyntaxError) else str(error))
    source = dict(enumerate(read_text(file).split("\n"), 1)).get(line or 0, "")
    if SECRET_FIELD.search(source) or not isinstance(error, ABOUT_NAMES):
        what = re.sub(r"(['\"]).*\1", "…", what, flags=re.DOTALL)
    where = f" at line {line}" if line else ""
    problem = f"does not run{where}: {type(error).__name__}: {' '.join(what.split())}"
    return _file_fault(Path(shown), problem, _how_to_fix(error, source) if line else EXAMPLE)


def _too_deep(shown: str) -> Fault:
    problem = f"has an expression that is nested deeper than the limit of {MOST_LEVELS} levels"
    return _file_fault(Path(shown), problem, "shorten it; each + or other operator is a level")


def _how_to_fix(error: BaseException, source: str) -> str:
    """The fix for an error in the line ``source`` of a site file."""
    if isinstance(error, SyntaxError):
        if fix := next((fix for start, fix in NO_PYTHON.items() if source.startswith(start)), ""):
            return fix
        if line := _line_without_comma(error):
            return f"add a comma at the end of line {line}"
        if re.search(r"""["']\s+["'][^"']*["']\s*:""", source):  # {"a": "b" "c": "d"}
            return "add a comma between the two texts"
        if "follows keyword" in error.msg:  # Python names the line of the closing bracket
            called = re.findall(r"^\s*(\w+)\(", read_text(error.filename or ""), re.MULTILINE)
            if fixes := [*filter(None, map(slips.as_argument, called))]:
                return fixes[0]
        return next(fix for words, fix in SYNTAX.items() if words in error.msg)
    if isinstance(error, ModuleNotFoundError):
        return suggest_name(error.name or "", ["homelab.site"], "install it, or remove that line")
    variable = re.search(r"(?:environ|getenv)\W+(?:get\W+)?(\w+)", source)
    if variable and not isinstance(error, NameError):
        return f"set the environment variable {variable[1]}"
    if isinstance(error, FileNotFoundError):
        if str(error.filename).startswith("~"):
            return 'write Path("~/…").expanduser(), because Python does not expand ~'
        return "create that file, or correct its path, which is relative to the current folder"
    found = re.search(r"name '(\w+)'", str(error))
    name = found[1] if found else ""
    if re.search(r"hosts\(|__file__", source) and name not in ("_site", "hosts"):
        return 'write it like worker = hosts(_site, __file__, "worker")'
    if isinstance(error, NameError) and "==" in source:
        return "write one = in place of =="
    if isinstance(error, NameError | ImportError):
        return _how_to_fix_name(name, isinstance(error, ImportError))
    if isinstance(error, TypeError) and "not callable" in str(error):
        return "write the comma that is missing before a parenthesis"
    if isinstance(error, TypeError) and re.search("operand|concatenate", str(error)):
        return 'write one text in quotes; with a value in it: f"192.168.10.{number}"'
    return "fix that line"


def _line_without_comma(error: SyntaxError) -> int | None:
    """The line whose end lacks a comma: with one there the file has no error."""
    lines = read_text(error.filename or "").split("\n")
    first, last = error.lineno or 1, error.end_lineno or 0
    first = max(first - 1, 1)  # Python may name the line after the missing comma
    for number in range(first, min(last, first + MOST_LINES)):  # never the last one
        line = re.sub(r"(\s*#.*)?$", r",\1", lines[number - 1], count=1)
        try:
            compile("\n".join([*lines[: number - 1], line, *lines[number:]]), "", "exec")
        except SyntaxError:
            continue
        return number
    return None


def _how_to_fix_name(name: str, is_import: bool) -> str:
    """The fix for a name that Python does not know: a constant, a class, or text without quotes."""
    classes = [one.__name__ for one in Declared.__subclasses__()]
    known = {item.lower(): item for item in (*classes, "hosts")}
    if name.lower() in CONSTANTS:
        return f"write {CONSTANTS[name.lower()]}"
    if name in known.values() and not is_import:
        return f"import {name} from homelab.site, as the others"
    if name in sys.stdlib_module_names and not is_import:
        return f"write import {name} at the top of the file"
    if name == "Path":
        return "write from pathlib import Path at the top of the file"
    if name == "_site":
        return "write _site = Site(…), with the _, above this line"
    if name[:1].isupper() or name.lower() in known:
        return suggest_name(name, known.values())
    return "fix that line" if is_import else "write text in quotes"


def _file_fault(file: Path, problem: str, fix: str) -> Fault:
    return Fault("", None, problem, fix, file=str(file), rule="file")


@contextmanager
def _with_repository_in_path() -> Iterator[None]:
    before = sys.path[:]
    sys.path.insert(0, str(REPO))
    try:
        yield
    finally:
        sys.path[:] = before


@contextmanager
def _without_validation() -> Iterator[None]:
    token = loading.set(True)
    try:
        yield
    finally:
        loading.reset(token)
