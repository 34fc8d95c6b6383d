"""What was probably meant by a value of a wrong type, and by a key that does not exist."""

from __future__ import annotations

import re
import typing
from collections.abc import Iterable, Mapping
from ipaddress import IPv4Address, IPv4Network
from pathlib import PurePath
from typing import Any, NamedTuple

from homelab.site.declared import MISSING, Declared, fields
from homelab.site.fault import SECRET_FIELD
from homelab.site.host import HostFile, HostMount
from homelab.site.model import Bgp, Platform
from homelab.site.rules.hints import KEYS, SYNONYMS, choices_of, fits, is_record, read_hint
from homelab.site.rules.rule import closest_name
from homelab.site.runtimes import Mirror

BOOLS = {"yes": True, "true": True, "on": True, "1": True,
         "no": False, "false": False, "off": False, "0": False}  # fmt: skip
# The fix for a key that other programs have, and that means something else or nothing here.
OTHER_WAYS: dict[tuple[type[Declared], str], str] = {
    (record, key): fix
    for record, keys, fix in (
        (Mirror, "user username password", "name a file with USER:PASSWORD as login_file"),
        (Mirror, "insecure skip_verify", "declare its certificate as ca, or use an http:// URL"),
        (HostFile, "source src", 'write content=Path("FILE").read_text(), or secret_file="FILE"'),
        (HostMount, "uuid label device what src", 'write source="UUID=…" or source="LABEL=…"'),
        (HostMount, "type fstype format", "remove it: the type is detected, and nothing formatted"),
        (Platform, "url", "write it as repository"),
        (Platform, "branch tag", "write it as revision"),
        (Bgp, "password", "remove it, also on the router: the sessions have no password"),
    )
    for key in keys.split()
}


class Named(NamedTuple):
    """The value for a field, and the unknown keys with which it was written; none without a key."""

    value: Any
    keys: tuple[str, ...] = ()


def means_none(value: Any, hint: Any) -> bool:
    """Whether the value of an optional field is None, also as False or as text."""
    if isinstance(value, str):
        return value.lower() in ("", "none", "null") and not choices_of(hint)
    return value is None or (value is False and hint is not bool)


def value_meant(value: Any, hint: Any) -> Any:
    """The value with the right type, or MISSING if it is unknown. An unknown text is "": then the
    rules for the field say what belongs there."""
    _, origin, parts, _ = read_hint(hint)
    if is_record(hint) or origin is tuple:
        return _list_meant(value, parts[0]) if origin is tuple else _record_meant(value, hint)
    if isinstance(value, tuple | list) and len(value) == 1:
        return value[0] if fits(value[0], hint) else value_meant(value[0], hint)
    if origin is typing.Literal and isinstance(value, str | int | float):
        synonym = SYNONYMS.get(str(value).lower())
        return synonym if synonym in parts else closest_name(str(value), parts) or MISSING
    if hint is bool:
        return BOOLS.get(str(value).lower(), MISSING)
    whole = re.fullmatch(r"\d{1,9}(\.0)?", str(value)) if isinstance(value, str | float) else None
    if hint is int and whole:
        return int(float(value))
    if hint is float and isinstance(value, str) and re.fullmatch(r"\d{1,9}([.,]\d{1,9})?", value):
        return float(value.replace(",", "."))
    if hint is str and isinstance(value, PurePath | IPv4Address | IPv4Network):
        return str(value)
    if hint is str and isinstance(value, int | float) and abs(value) < 10**9:
        return str(value).lower() if isinstance(value, bool) else str(value)
    return "" if hint is str else MISSING


def _list_meant(value: Any, element: Any) -> Any:
    """A list from one text with its elements, or from objects that are written as other values."""
    if is_record(element):
        records = [
            _record_meant(v, element) for v in (value if isinstance(value, tuple) else [value])
        ]
        return MISSING if MISSING in records else tuple(records)
    if value in (None, MISSING) and not choices_of(element):
        return ()
    if isinstance(value, str) and re.fullmatch(r"\S+ AAAA\S+", value):  # one public SSH key
        return (value,) if fits(value, element) else MISSING
    words = re.findall(r"[^,;|+\s]+", value) if isinstance(value, str) else []
    return tuple(words) if words and all(fits(word, element) for word in words) else MISSING


def _record_meant(value: Any, hint: type[Declared]) -> Any:
    """An object from a dict, from its first value alone, or from a tuple around it."""
    if isinstance(value, tuple | list) and len(value) == 1:
        value = value[0]
    if isinstance(value, hint):
        return value
    is_dict = isinstance(value, Mapping) and all(isinstance(key, str) for key in value)
    record = hint(**value) if is_dict else hint(value)
    known = {name: getattr(record, name) for name in fields(hint)}
    known |= {name: item.value for name, item in name_values(record, hint).items()}
    known = {name: item for name, item in known.items() if item is not MISSING}
    is_right = all(fits(item, fields(hint)[name]) for name, item in known.items())
    return hint(**known) if known and is_right else MISSING


def name_values(record: Declared, hint: type[Declared]) -> dict[str, Named]:
    """The fields that probably belong to the values without a name or with an unknown one."""
    found: dict[str, Named] = {}
    if not record.keyless and not record.unknown:
        return found
    free = [n for n in fields(hint) if getattr(record, n) is getattr(hint, n, MISSING)]
    required = [name for name in free if getattr(record, name) is MISSING]
    for given in record.keyless:
        left = [name for name in required or free if name not in found]
        by_choice = [name for name in free if given in choices_of(fields(hint)[name])]
        by_type = [name for name in left if fits(given, fields(hint)[name])]
        if names := by_choice or by_type or left:
            found[names[0]] = Named(given)
    for key, given in record.unknown.items():
        left = [name for name in required if name not in found]
        others = [name for name in free if name not in found]
        fitting = [name for name in left if fits(given, fields(hint)[name])] or left
        only = fitting[0] if len(fitting) == 1 and len(required) == len(record.unknown) else None
        choice = _field_of_choice(key, given, hint)
        if SECRET_FIELD.search(key) or (hint, key) in OTHER_WAYS or (choice and choice not in free):
            continue
        part = choice or _field_of_part(key, hint, free)
        similar = KEYS.get(key) if KEYS.get(key) in others else closest_name(key, left)
        similar = None if choice else similar or _closest_field(key, given, hint, others)
        if similar or (only and not part):
            found[similar or only or ""] = Named(given, (key,))
        elif part:
            before = found.get(part, Named(None))
            value = _add(before.value, fields(hint)[part], key, given)
            found[part] = Named(value, (*before.keys, key))
    return found


def _add(before: Any, hint: Any, key: str, given: Any) -> Any:
    """The value of a field with the type ``hint``, to which an unknown key adds a part: a choice as
    in ``worker=True``, or a value of an object as in ``Machine(mac=…)``."""
    _, origin, _, _ = read_hint(hint)
    element = _element(hint)
    if is_record(element):
        record = (before[0] if origin is tuple else before) if before else element()
        added = record.replace(**{key: given})
        return (added,) if origin is tuple else added
    choice = SYNONYMS.get(key, key)
    return (*(before or ()), *([choice] if given else [])) if origin is tuple else choice


def _element(hint: Any) -> Any:
    hint, origin, parts, _ = read_hint(hint)
    return parts[0] if origin is tuple else hint


def _field_of_choice(key: str, given: Any, hint: type[Declared]) -> str:
    """The field for which ``key=True`` chooses a value: ``roles`` for ``worker=True``."""
    choice = SYNONYMS.get(key, key)
    names = (n for n, part in fields(hint).items() if choice in choices_of(_element(part)))
    return next(names, "") if isinstance(given, bool) else ""


def _field_of_part(key: str, hint: type[Declared], names: Iterable[str]) -> str:
    """The field whose objects have the key: ``nics`` for ``Machine(mac=…)``."""
    parts = {name: _element(fields(hint)[name]) for name in names}
    return next((n for n, part in parts.items() if is_record(part) and key in fields(part)), "")


def _closest_field(key: str, given: Any, hint: type[Declared], names: Iterable[str]) -> str | None:
    """The most similar one of ``names``, which are fields of ``hint``, rather one that can have the
    value. A key of another class is not meant for others: ``coredns=False`` not for ``dns``."""
    homes = [fields(other)[key] for other in Declared.__subclasses__() if key in fields(other)]
    if len(homes) == 1 and fits(given, homes[0]):  # right, but in the wrong object
        return None
    hints = {name: fields(hint)[name] for name in names}
    fitting = [
        n for n, h in hints.items() if fits(given, h) or value_meant(given, h) not in (MISSING, "")
    ]
    if name := closest_name(key, fitting):
        return name
    name = None if _owners(key) else closest_name(key, fields(hint))
    return name if name in hints else None  # another one is declared already


def find_owner(key: str, record: Declared, hint: type[Declared]) -> str:
    """The fix for an unknown key of a record that no free field is meant by: where it belongs."""
    if fix := OTHER_WAYS.get((hint, key)):
        return fix
    if field := _field_of_choice(key, record.unknown[key], hint):
        return f"remove it: {SYNONYMS.get(key, key)!r} belongs into {field}"
    owners = _owners(key)
    if 0 < len(owners) < 3:
        return f"write it in {' or '.join(owners)}"
    if name := closest_name(key, fields(hint)):
        return f"remove it: {name} is declared already"
    return f"remove it: there is only {', '.join(fields(hint))}"


def _owners(key: str) -> list[str]:
    return [f"{other.__name__}(…)" for other in Declared.__subclasses__() if key in fields(other)]
