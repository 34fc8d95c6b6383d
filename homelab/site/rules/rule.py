"""The decorator for rules, and functions that rules use."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from difflib import get_close_matches
from functools import cache, wraps
from ipaddress import IPv4Address, IPv4Network
from typing import Any, TypeVar

from homelab.site.declared import MISSING
from homelab.site.fault import Fault
from homelab.site.model import Machine, Site
from homelab.site.rules import text

Rule = Callable[[Site], Iterator[Fault]]
Item = TypeVar("Item")  # a released name


class Unsure(Exception):
    """Raised by a rule that can't decide, because another rule reports the data that it needs."""


def rule(function: Rule) -> Rule:
    """Mark a function as a rule. Its name with dashes is the rule's id.

    A rule yields faults without file, rule id and machine name, which ``check`` adds. It never sees
    an ill-typed value: such a field has its default, or is missing if it has none, and then the
    AttributeError ends the rule. A rule ignores malformed text (no address, no number) that another
    rule reports.
    """
    function.__dict__["is_rule"] = True
    return function


def rule_from(source: str) -> Callable[[Rule], Rule]:
    """As :func:`rule`, for a rule from another source, which its faults then name."""

    def mark(function: Rule) -> Rule:
        function.__dict__["source"] = source
        return rule(function)

    return mark


def source_of(function: Rule) -> str:
    return str(function.__dict__.get("source", ""))


def rules_of(module: object) -> list[Rule]:
    """The rules of a module, in the order of their definition."""
    return [value for value in vars(module).values() if getattr(value, "is_rule", False)]


def rule_id(function: Rule) -> str:
    return function.__name__.replace("_", "-")


def once_for_site[Item](function: Callable[[Site], Item]) -> Callable[[Site], Item]:
    """Keep the function's result for the last site, because many rules need it. A cache of
    functools would compare whole sites."""
    last: tuple[Site, Item] | None = None

    @wraps(function)
    def cached(site: Site) -> Item:
        nonlocal last
        found = last  # another thread may check another site
        if found is None or found[0] is not site:
            found = last = site, function(site)
        return found[1]

    return cached


def machines(site: Site, *needs: str) -> Iterator[tuple[str, Machine]]:
    """Each machine with its path, if its fields ``needs`` are well-typed."""
    for path, machine in _all_machines(site):
        if not needs or all(hasattr(machine, field) for field in needs):
            yield path, machine


@once_for_site
def _all_machines(site: Site) -> tuple[tuple[str, Machine], ...]:
    return tuple(items("machines", site.machines))


def items[Item](path: str, values: Iterable[Item]) -> Iterator[tuple[str, Item]]:
    """Each value with its path, ``dns[0]``. Ill-typed values are left out but counted."""
    for number, value in enumerate(values):
        if value is not MISSING:
            yield f"{path}[{number}]", value


def roles_are_known(site: Site) -> None:
    """Raise Unsure if a machine's roles are faulty, because then roles can't be counted."""
    for machine in site.machines:
        roles: tuple[object, ...] = getattr(machine, "roles", ())
        if not roles or any(role is MISSING for role in roles):
            raise Unsure


@once_for_site
def node_subnet(site: Site) -> IPv4Network | None:
    """The node subnet. None if it can't be parsed, or if of machines, VIP and gateway most are
    outside it: then the subnet itself is wrong."""
    subnet = text.network(site.network.subnet)
    if subnet is None:
        return None
    *nodes, vip, gateway = _addresses(site)
    votes = [
        2 * sum(address in subnet for address in known) >= len(known)
        for group in (nodes, [vip], [gateway])
        if (known := [address for address in group if address])
    ]
    return None if votes and 2 * sum(votes) < len(votes) else subnet


def subnet_of_all(site: Site, longest: int) -> IPv4Network | None:
    """The smallest network that contains all machines, the VIP and the gateway, and whose prefix
    has at most the length ``longest``."""
    addresses = [address for address in _addresses(site) if address]
    for length in range(longest, 7, -1):
        found = IPv4Network((addresses[0], length), strict=False) if addresses else None
        if found and all(address in found for address in addresses):
            return found
    return None


def _addresses(site: Site) -> list[IPv4Address | None]:
    """The addresses of all machines, the VIP and the gateway; None for one that is none."""
    given = [machine.address for _, machine in machines(site, "address")]
    given += [getattr(site.api, "vip", ""), getattr(site.network, "gateway", "")]
    return [text.address(item) for item in given]


def suggest_name(name: str, known: Iterable[str], otherwise: str = "") -> str:
    """`did you mean "…"?` if there is a similar name; else ``otherwise``, or the list of names."""
    known = [str(item) for item in known]
    if close := closest_name(name, known):
        return f'did you mean "{close}"?'
    return otherwise or (f"there is {', '.join(known)}" if known else "there is none")


def closest_name(name: str, known: Iterable[str]) -> str | None:
    """The known name that is most similar to ``name``, or else one that contains it or is a part of
    it; None if there is none. A path or a URL is no name."""
    return None if "/" in name else _closest_name(name, tuple(known))


@cache  # a loop may give a thousand machines the same wrong name
def _closest_name(name: str, known: tuple[str, ...]) -> str | None:
    lower, name = {item.lower(): item for item in known}, name.lower()
    close = get_close_matches(name, lower, n=1, cutoff=0.6)
    close += [
        item for item in lower if min(len(item), len(name)) > 2 and (item in name or name in item)
    ]
    return lower[close[0]] if close else None


def repeated_keys(values: Iterable[tuple[str, str, Any]]) -> Iterator[tuple[str, str, Any]]:
    """From (path, key, value): those whose key is repeated, with the path of the first one."""
    first: dict[str, str] = {}
    for path, key, value in values:
        if key in first:
            yield path, first[key], value
        else:
            first[key] = path
