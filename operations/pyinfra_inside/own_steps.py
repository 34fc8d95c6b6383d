"""Watch and steer the steps of the owner's deploy files, which call pyinfra directly."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from functools import cache
from pathlib import Path
from typing import Any

import pyinfra
from pyinfra import host, local, state
from pyinfra.api.command import PyinfraCommand
from pyinfra.api.host import Host
from pyinfra.api.inventory import Inventory
from pyinfra.api.operation import OperationMeta, get_operation_name_from_func
from pyinfra.api.state import State, StateOperationHostData
from pyinfra.context import ctx_state

from homelab.site.text_file import read_text
from operations.pyinfra_inside.table import find, replace

Planned = OperationMeta  # what a call of an operation returns
Commands = Iterator[PyinfraCommand]
# Gets an operation, its keyword arguments and its name. Returns the step's name, and a number that
# tells it from steps with the same line numbers in other files.
Namer = Callable[[Callable[..., Any], dict[str, Any], str], tuple[str, int]]

# Each greenlet, and so each host, has its own values.
_namer: ContextVar[tuple[Namer, int] | None] = ContextVar("namer", default=None)
_file: ContextVar[str | None] = ContextVar("file", default=None)
_names: dict[tuple[str, int], str] = {}  # by host and place in its op_hash_order
_name_of_pyinfra = find("pyinfra.api.operation:generate_operation_name")


def _install() -> None:
    replace("pyinfra.api.operation", generate_operation_name=_name)
    of_greenlet = property(lambda _: _file.get(), _set_file)
    State.current_exec_filename = of_greenlet  # type: ignore[assignment]
    _read_files_as_python_does()


@cache
def _read_files_as_python_does() -> None:
    """As an import and `homelab check` do. pyinfra itself fails at a byte order mark."""
    execute, codes = find("pyinfra_cli.util:exec_file"), find("pyinfra_cli.util:PYTHON_CODES")

    def exec_file(file: str, *args: Any, **keywords: Any) -> Any:
        if file not in codes:
            codes[file] = compile(Path(file).read_bytes(), file, "exec", dont_inherit=True)
        return execute(file, *args, **keywords)

    replace("pyinfra_cli.util", exec_file=exec_file)


def _set_file(_: State, file: str | None) -> None:
    _file.set(file)


def _name(
    function: Callable[..., Any], target: Any, keywords: dict[str, Any], arguments: dict[str, Any]
) -> Any:
    if (watching := _namer.get()) is None:
        return _name_of_pyinfra(function, target, keywords, arguments)
    namer, place = watching
    given = arguments.get("name") or get_operation_name_from_func(function)
    name, target.loop_position[place] = namer(function, keywords, given)
    _names[target.name, len(target.op_hash_order)] = name
    return {name}, False


def name_on(target: Host, step: str) -> str | None:
    """The name that an own step has on this host. pyinfra keeps one set for all hosts."""
    return _names.get((target.name, target.op_hash_order.index(step)))


def include(file: Path, namer: Namer) -> None:
    """Run a deploy file. ``namer`` is called before each step enters ``host.op_hash_order``."""
    _install()
    depth = len(host.loop_position)
    host.loop_position.append(0)
    token = _namer.set((namer, depth))
    try:
        local.include(str(file))
    finally:
        _namer.reset(token)
        del host.loop_position[depth:]  # a `break` leaves host.loop's entry behind


@contextmanager
def as_command_line() -> Iterator[None]:
    """Only then pyinfra includes files and tells steps by their lines. Files ask for it too."""
    before = pyinfra.is_cli, sys.dont_write_bytecode
    pyinfra.is_cli = sys.dont_write_bytecode = True
    try:
        yield
    finally:
        pyinfra.is_cli, sys.dont_write_bytecode = before


def read_inventory(file: str) -> Inventory:
    """With the groups and data that pyinfra's command line would find."""
    from pyinfra_cli.inventory import make_inventory  # it patches the standard library
    from pyinfra_cli.util import PYTHON_CODES

    PYTHON_CODES[file] = compile(read_text(file), file, "exec", dont_inherit=True)
    with ctx_state.use(State()):
        found: Inventory = make_inventory(file, cwd=str(Path.cwd()))
    return found


def hash_of(planned: OperationMeta) -> str:
    return planned._hash


def _data(step: str) -> StateOperationHostData | None:
    """None if ``_run_once`` has given the step to another host."""
    return state.ops[host].get(step)


def wrap(step: str, wrapper: Callable[[Commands], Commands]) -> None:
    """The step runs the commands that ``wrapper`` makes of its own."""
    if data := _data(step):
        inner = data.command_generator
        data.command_generator = lambda: wrapper(inner())


def has_condition(step: str) -> bool:
    return bool(_conditions(step))


def will_change(step: str) -> bool:
    data = _data(step)
    return data is not None and data.operation_meta.will_change


def _conditions(step: str) -> list[Callable[[], bool]]:
    given = data.global_arguments.get("_if") if (data := _data(step)) else None
    return [*given] if isinstance(given, list) else [given] if given else []


def predict_conditions(steps: list[str]) -> None:
    """pyinfra's plan ignores ``_if``, so it would never be empty. Decide ``did_change`` and
    pyinfra's other conditions by the plan of the earlier steps. The owner's own functions are not
    called, because they may change something."""
    metas = {step: data.operation_meta for step in steps if (data := _data(step))}
    try:
        for step, meta in metas.items():
            known = [one for one in _conditions(step) if _is_of_pyinfra(one)]
            if any(_is_false(condition) for condition in known):
                meta._maybe_is_change = False
            meta._success, meta._commands = True, [None] * meta.will_change
    finally:
        for meta in metas.values():
            meta._success = meta._commands = None


def _is_of_pyinfra(condition: Callable[[], bool]) -> bool:
    return str(getattr(condition, "__module__", "")).startswith("pyinfra.")


def _is_false(condition: Callable[[], bool]) -> bool:
    try:
        return not condition()
    except RuntimeError:  # it asks about a step of another file or host
        return False
