"""Check a site by all rules.

Keys and types are checked first. The other rules see only well-typed values, so that one error
neither hides others nor makes a rule fail.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import replace
from pathlib import PurePath
from typing import Any

from homelab.hints import reword
from homelab.site import attempts
from homelab.site.declared import MISSING
from homelab.site.fault import Fault, mask_secrets, show_value, without_numbers
from homelab.site.model import Machine, Role, Site
from homelab.site.rules import (
    access,
    addresses,
    api,
    artefacts,
    backup,
    bgp,
    bonds,
    cidrs,
    cilium,
    data_disks,
    deploys,
    health_check,
    host,
    ingress,
    interfaces,
    ipv6,
    kubelet_amounts,
    kubelet_pairs,
    kubernetes,
    labels,
    login,
    machines,
    mesh,
    mirrors,
    monitors,
    mounts,
    names,
    nics,
    notify,
    own_ports,
    own_settings,
    platform,
    power,
    ranges,
    roles,
    runtimes,
    subnets,
    switch,
    timings,
    types,
    updates,
)
from homelab.site.rules.rule import Rule, Unsure, rule_id, rules_of, source_of

SUBJECTS = (
    names,
    machines,
    roles,
    access,
    nics,
    labels,
    cidrs,
    subnets,
    addresses,
    ranges,
    bgp,
    ipv6,
    bonds,
    monitors,
    interfaces,
    switch,
    api,
    ingress,
    kubernetes,
    login,
    own_settings,
    cilium,
    mesh,
    kubelet_amounts,
    kubelet_pairs,
    own_ports,
    artefacts,
    mirrors,
    runtimes,
    backup,
    platform,
    data_disks,
    power,
    health_check,
    notify,
    updates,
    deploys,
    host,
    mounts,
    timings,
)
RULES: dict[str, Rule] = {rule_id(rule): rule for subject in SUBJECTS for rule in rules_of(subject)}
IDS = frozenset(types.RULES) | {"repeated-machine", *attempts.RULES} | frozenset(RULES)


def check(site: Site, file: str) -> list[Fault]:
    """All faults of the site, which may contain any values. The list is empty if it is valid."""
    found = attempts.find_causes(site, _find_faults)
    known = types.well_typed(site) if found else site
    return [
        replace(
            fault,
            file=file,
            machine=machine_of(known, fault.field),
            fix=reword(fault.fix, file),
        )
        for fault in _merge_copied(_merge_alike(found, known))
    ]


def _find_faults(site: Site) -> list[Fault]:
    found = list(types.faults(site))
    ill_typed = {f.field for f in found if f.rule not in ("unknown-key", "missing-name")}
    found = _without_moved_keys(found)
    checked, copies = _remove_copies(types.well_typed(site) if found else site)
    is_complete = not found and not copies
    found += copies
    others = (
        replace(fault, rule=name, source=source_of(rule))
        for name, rule in RULES.items()
        for fault in _run(rule, checked, is_complete)
    )
    for fault in _first_of_each_value(others):
        cause = next((n for n, f in enumerate(found) if fault.field in f.meant), None)
        if cause is not None:
            found[cause] = _also_fix_value(found[cause], fault)
        elif not _is_ill_typed(fault.field, ill_typed):
            found.append(fault)
    return found


def _without_moved_keys(found: list[Fault]) -> list[Fault]:
    """The faults without those of missing keys that are written in another, wrong place."""
    moved = {fault.field.rpartition(".")[2] for fault in found if fault.rule == "unknown-key"}
    return [f for f in found if f.rule != "missing-key" or f.field.rpartition(".")[2] not in moved]


def _also_fix_value(cause: Fault, fault: Fault) -> Fault:
    """The ``cause``, by which a value was written wrong, if the value that was meant has a
    ``fault`` itself: one fix for both."""
    is_path = isinstance(cause.value, PurePath)  # then the file is wrong, not the text
    is_list = isinstance(fault.value, tuple) and fault.value
    if cause.field == fault.field and not is_path and not is_list:
        return replace(cause, fix=fault.fix)
    shown = show_value(fault.value, fault.field)
    if cause.rule == "wrong-type" and shown not in cause.fix:
        return cause  # the fix has "…" for a value that is missing
    named = cause.fix if is_path else cause.fix.replace(shown, "…")
    then = f"{'' if named[-1] == '?' else '.'} {fault.fix[0].upper()}{fault.fix[1:]}"
    return replace(cause, fix=named if then in named else f"{named}{then}")


def _first_of_each_value(faults: Iterable[Fault]) -> Iterator[Fault]:
    """At most one fault for each text or number, because it needs one correct value. The rules are
    in the order in which a user would fix the value."""
    seen: set[str] = set()
    for fault in faults:
        is_single = isinstance(fault.value, str | int | float)
        if not is_single or fault.field not in seen:
            yield fault
        if is_single:
            seen.add(fault.field)


def _remove_copies(site: Site) -> tuple[Site, list[Fault]]:
    """The site without exact copies of machines, and one fault for each copy.

    Else each field of a copied machine would be a fault of its own. A machine may be declared once
    for each of its roles: then the first one gets them all.
    """
    first: dict[object, tuple[int, Machine]] = {}
    kept: list[Any] = []
    found: list[Fault] = []
    for number, machine in enumerate(getattr(site, "machines", ())):
        name = getattr(machine, "name", MISSING)
        first_number, original = first.setdefault(name, (number, machine))
        if first_number != number and name is not MISSING and machine == original:
            problem = f"is the same as machines[{first_number}]"
            fix = "remove it, or write its own name, address and MAC addresses"
            field = f"machines[{number}]"
            found.append(Fault(field, machine, problem, fix, rule="repeated-machine"))
        elif first_number != number and (roles := _other_roles(machine, original)):
            kept[first_number] = original.replace(roles=roles)
            problem, fix = "is declared again for another role", f"declare it once, roles={roles}"
            found.append(
                Fault(f"machines[{number}]", machine, problem, fix, rule="repeated-machine")
            )
        kept.append(MISSING if found and found[-1].field == f"machines[{number}]" else machine)
    return (site.replace(machines=tuple(kept)) if found else site), found


def _other_roles(machine: Machine, original: Machine) -> tuple[Role, ...]:
    """The roles of both, if nothing else differs; else ()."""
    one, other = getattr(original, "roles", ()), getattr(machine, "roles", ())
    is_same = one and other and machine.replace(roles=one) == original
    return tuple(dict.fromkeys((*one, *other))) if is_same else ()


def _merge_alike(faults: list[Fault], site: Site) -> Iterator[Fault]:
    """The faults, with one fault for the same error at several places: on machines, on their ports,
    in a list, or in two fields of an object. The values may differ in letters and digits, as those
    from a loop."""
    groups: dict[object, list[Fault]] = {}
    for fault in faults:
        place = re.sub(r"\[\d+\]", "", fault.field.rpartition(".")[0])
        marks = "" if fault.rule == "unknown-key" else re.sub(r"\w", "", show_value(fault.value))
        texts = re.sub(r"(machines)?\[\d+\]", "", fault.problem), without_numbers(fault.fix)
        groups.setdefault((fault.rule, place, frozenset(marks), *texts), []).append(fault)
    for first, *others in groups.values():
        machine = _machine_path(first.field)
        on_others = [f for f in others if _machine_path(f.field) != machine]
        names = dict.fromkeys(machine_of(site, f.field) or f.field for f in on_others)
        more = [*names] or [f.field.removeprefix(f"{machine}.") for f in others]
        also = f"{', '.join(more[:3])}{', …' if len(more) > 3 else ''}"
        also = f" (also {'on ' if names else ''}{also})" if others else ""
        fix = first.fix
        if any(fault.fix != fix for fault in others):
            fix += f"{'' if fix[-1] == '?' else '.'} Correct the others likewise"
        yield replace(first, problem=f"{first.problem}{also}", fix=fix)


def _merge_copied(faults: Iterable[Fault]) -> Iterator[Fault]:
    """The faults, with one fault for all values that a machine has from the same other machine: its
    lines were copied, and not changed."""
    groups: dict[object, list[Fault]] = {}
    for fault in faults:
        own = _machine_path(fault.field)
        other = re.match(r"is (?:the name of )?(machines\[\d+\])", fault.problem)
        pair = (own, other[1]) if own and other and own != other[1] else id(fault)
        groups.setdefault(pair, []).append(fault)
    for first, *others in groups.values():
        more = ", ".join(fault.field.partition(".")[2] for fault in others)
        problem, fix = f"{first.problem}, and also {more}", "write this machine's own values"
        yield replace(first, problem=problem, fix=fix) if others else first


def _run(rule: Rule, site: Site, is_complete: bool) -> Iterator[Fault]:
    try:
        yield from rule(site)
    except Unsure:
        return
    except AttributeError:
        if is_complete:  # else the rule has read a missing field, which is a fault already
            raise


def _is_ill_typed(field: str, ill_typed: set[str]) -> bool:
    """Whether the field, or a field around it, is ill-typed. Then the rule has seen a default."""
    return any(field == path or field.startswith((f"{path}.", f"{path}[")) for path in ill_typed)


def _machine_path(field: str) -> str:
    found = re.match(r"machines\[\d+\]", field)
    return found[0] if found else ""


def machine_of(site: Site, field: str) -> str:
    """The name of the machine that the field belongs to; "" if it belongs to none."""
    number = re.match(r"machines\[(\d+)\]", field)
    name = getattr(site.machines[int(number[1])], "name", "") if number else ""
    return mask_secrets(name) if isinstance(name, str) else ""
