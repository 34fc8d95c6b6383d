"""The result of every fact in this folder: a frozen record that can be written as JSON."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, fields
from datetime import datetime
from types import MappingProxyType
from typing import Any, TypeVar

from pyinfra.api.exceptions import FactProcessError

T = TypeVar("T")  # a released name


def mark_unread(what: str) -> Mapping[str, str]:
    """``unread`` of a fact's default, which pyinfra returns if a command is missing or fails.

    So the default must never mean "there is none" (pyinfra/api/facts.py, ``_get_fact``).
    """
    return MappingProxyType({what: "no answer: the command is missing or has failed"})


@dataclass(frozen=True)
class Record:
    """Base of all records; ``pyinfra INV fact … --json`` prints :meth:`to_json`."""

    def to_json(self) -> dict[str, Any]:
        """Field names to plain values; times as ISO 8601."""
        return {item.name: _plain(getattr(self, item.name)) for item in fields(self)}


@dataclass(frozen=True)
class Reading(Record):
    """A record in which parts may be missing because they could not be read.

    ``unread`` maps each missing part to the reason (one line); the part's field is None. An empty
    field means that the part was read and has nothing.
    """

    unread: Mapping[str, str] = field(default_factory=lambda: MappingProxyType({}), kw_only=True)


def parse_output[T](name: str, parse: Callable[[list[str]], T], output: list[str]) -> T:
    """``parse(output)``; its exceptions about invalid output become a FactProcessError.

    Any other exception in ``process()`` would end the whole run instead of failing one host (seen
    with pyinfra 3.10). The list of exceptions is long, because valid JSON may have any structure.
    """
    try:
        return parse(output)
    except (ValueError, LookupError, TypeError, AttributeError, RecursionError) as error:
        first = next((line for line in output if line.strip()), "")
        raise FactProcessError(
            f"{name}: {type(error).__name__}: {error}; the output begins with {first[:80]!r}"
        ) from error


def _plain(value: Any) -> Any:
    if isinstance(value, Record):
        return value.to_json()
    if isinstance(value, datetime):
        return value.isoformat()
    if isinstance(value, Mapping):
        return {str(key): _plain(item) for key, item in value.items()}
    if isinstance(value, tuple | list):
        return [_plain(item) for item in value]
    return value
