"""Find what was meant by attempts: a site with the right values has fewer faults.

Two values in each other's place are one mistake, so one fault. For a choice that does not exist,
the fix names the one that makes the site valid.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from itertools import combinations, islice
from typing import Any

from homelab.site.declared import MISSING, Declared
from homelab.site.fault import Fault, show_value, without_numbers
from homelab.site.model import Site

RULES = ("exchanged-values",)
MOST_TRIED = 10  # pairs of values, and unknown choices; each attempt checks the whole site
Find = Callable[[Site], list[Fault]]


def find_causes(site: Site, find_faults: Find) -> list[Fault]:
    """The faults of the site, without those that follow from another one."""
    return _choose(*_exchange(site, find_faults(site), find_faults), find_faults)


def _exchange(site: Site, faults: list[Fault], find_faults: Find) -> tuple[Site, list[Fault]]:
    """The site with two values exchanged, and one fault for both, if this leaves at least two
    faults less, and none at these two fields; else what was given."""
    for one, other in islice(_pairs(site, faults), MOST_TRIED):
        changed = _put(_put(site, one.field, other.value), other.field, one.value)
        tried = find_faults(changed)
        left = {fault.field for fault in tried}
        if len(tried) <= len(faults) - 2 and not left & {one.field, other.field}:
            problem = f"is probably the value of {other.field}, and the other way round"
            fix = "exchange the two values"
            return changed, [Fault(one.field, one.value, problem, fix, rule=RULES[0]), *tried]
    return site, faults


def _choose(site: Site, faults: list[Fault], find_faults: Find) -> list[Fault]:
    """The faults, in which those with ``options`` name the one that leaves the fewest other faults.
    Only these others are left."""
    chosen: list[Fault] = []
    known: set[tuple[str, str, str]] = set()
    for _ in range(MOST_TRIED):
        unknown = next((fault for fault in faults if fault.options), None)
        if unknown is None:
            break
        alike = [fault for fault in faults if _kind(fault) == _kind(unknown)]
        known |= set(map(_identity, alike))
        attempts = []
        if unknown.rule == "unknown-key":  # the site was checked with the value that was meant
            others = [fault for fault in faults if _identity(fault) not in known]
            attempts = [(unknown.fix, site, others)]
        for option in unknown.options:
            changed = site
            for fault in alike:
                changed = _put(changed, fault.field, option)
            others = [fault for fault in find_faults(changed) if _identity(fault) not in known]
            name = f"{unknown.field.rpartition('.')[2]}=" if unknown.value is MISSING else ""
            fix = "remove it" if option is MISSING else f"write {name}{option!r}"
            fix = unknown.fix if unknown.meant and not attempts else fix
            attempts.append((fix, changed, others))
            if unknown.meant and all(fault.options for fault in others):
                break  # only other unknown choices are left, so no option can be better
        is_any = len({len(others) for _, _, others in attempts}) == 1
        fix, site, faults = min(attempts, key=lambda attempt: len(attempt[2]))
        fix = unknown.fix if is_any else fix
        chosen += [replace(fault, fix=fix, options=()) for fault in alike]
    return chosen + faults


def _identity(fault: Fault) -> tuple[str, str, str]:
    """With the value, because a list's next item takes the place of one that is removed."""
    return fault.rule, fault.field, show_value(fault.value)


def _kind(fault: Fault) -> str:
    """Field and value without numbers: those from a loop are alike."""
    text = f"{fault.field} {show_value(fault.value)}"
    return without_numbers(text) if fault.options else ""


def _pairs(site: Site, faults: Sequence[Fault]) -> Iterator[tuple[Fault, Fault]]:
    """Each two faults of values in the same object; no items of a list, and no unset field."""
    groups: dict[str, list[Fault]] = {}
    for fault in (one for one in faults if one.value is not None):
        owner = fault.field.rpartition(".")[0]
        if owner and not fault.field.endswith("]") and _read(site, fault.field) == fault.value:
            groups.setdefault(owner, []).append(fault)
    for group in groups.values():
        yield from combinations(group, 2)


def _read(item: Any, path: str) -> Any:
    """The value at a path like ``machines[0].name``; None if there is none."""
    for name, number in re.findall(r"(\w+)(?:\[(\d+)\])?", path):
        item = getattr(item, name, None)
        if number:
            item = (
                item[int(number)] if isinstance(item, tuple) and int(number) < len(item) else None
            )
    return item


def _put(item: Any, path: str, value: Any) -> Any:
    """``item`` with another value at a path like ``machines[0].roles[1]``, if there is one. MISSING
    removes it."""
    found = re.match(r"\.?(\w+)|\[(\d+)\]", path)
    if found is None:
        return value
    name, number = found.groups()
    rest = path[found.end() :]
    if name and isinstance(item, Declared):
        new = _put(getattr(item, name, MISSING), rest, value)
        return item.without(name) if new is MISSING else item.replace(**{name: new})
    if number and isinstance(item, tuple):
        at = int(number)
        new = [_put(old, rest, value) for old in item[at : at + 1]]
        return (*item[:at], *(kept for kept in new if kept is not MISSING), *item[at + 1 :])
    return item
