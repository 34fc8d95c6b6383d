"""Whatever a site file contains, check() returns errors and never raises an exception."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from homelab.site import Api, Bgp, Kubernetes, Machine, Network, Nic, OpenPort, Site, check
from homelab.site.declared import MISSING, Declared, fields
from homelab.site.model import Switch, Vlan
from tests.unit.site.example_site import changed, put

WORDS = st.sampled_from(
    [
        "",
        "n1",
        "192.168.10.11",
        "192.168.10.0/24",
        "0.0.0.0/0",
        "fd00::1",
        "bond0",
        "a:b",
        "=:",
        "1.2",
    ]
)
TEXT = st.one_of(WORDS, st.text(max_size=20))
NUMBERS = st.one_of(st.integers(), st.floats(), st.just(10**400), st.just(-(10**400)))
PLAIN = st.one_of(st.none(), st.booleans(), NUMBERS, TEXT, st.binary(max_size=5), st.just(MISSING))
KINDS: list[Any] = [Site, Machine, Nic, Network, Api, Kubernetes]
THINGS = st.sampled_from([object(), print, *KINDS, *(kind(odd=1) for kind in KINDS)])
ANYTHING = st.recursive(
    PLAIN | THINGS,
    lambda inner: st.one_of(
        st.lists(inner, max_size=3),
        st.tuples(inner, inner),
        st.dictionaries(TEXT | st.integers(), inner, max_size=2),
    ),
    max_leaves=5,
)


def paths(thing: Any, prefix: str = "") -> Iterator[str]:
    """The paths of all fields and elements of a declaration."""
    if isinstance(thing, Declared):
        for name in fields(type(thing)):
            yield f"{prefix}{name}"
            yield from paths(getattr(thing, name), f"{prefix}{name}.")
    elif isinstance(thing, tuple):
        for number, item in enumerate(thing):
            yield f"{prefix[:-1]}[{number}]"
            yield from paths(item, f"{prefix[:-1]}[{number}].")


def site_with_every_class() -> Site:
    """The example site, plus one object of each class that it does not use."""
    port = OpenPort(port="9100/tcp", sources=("subnet",), machines=("n1",))
    return changed(
        {
            "network.ports": (port,),
            "network.bgp": Bgp(),
            "network.vlans": (Vlan(id=20, bridge="br20"),),
            "switch": Switch(address="192.168.10.2", ssh_user="admin"),
        }
    )


PATHS = list(paths(site_with_every_class()))


def error_lines(site: Any) -> list[str]:
    return [str(fault) for fault in check(site, "site.py")]


@given(st.sampled_from(PATHS), ANYTHING)
@example("network.ports[0].sources", ("", ""))  # two faults of the same kind in one list
def test_anything_in_any_field(path: str, value: Any) -> None:
    error_lines(put(site_with_every_class(), path, value))


@pytest.mark.parametrize("value", ["odd", 5, None, ("odd",), {5: 5}], ids=repr)
def test_the_same_value_in_every_field(value: Any) -> None:
    """Tests every field, because the random tests above may miss one."""
    for path in PATHS:
        error_lines(put(site_with_every_class(), path, value))


@given(st.lists(st.tuples(st.sampled_from(PATHS), TEXT | NUMBERS), max_size=4))
def test_odd_text_and_numbers_in_several_fields(changes: list[tuple[str, Any]]) -> None:
    site: Any = site_with_every_class()
    for path, value in changes:
        try:
            site = put(site, path, value)
        except AttributeError, TypeError, IndexError:  # an earlier change removed the field
            continue
    error_lines(site)


@given(st.dictionaries(st.sampled_from([*fields(Site), "odd"]), ANYTHING))
def test_a_site_of_anything(values: dict[str, Any]) -> None:
    assert error_lines(Site(**values))


@given(ANYTHING)
def test_an_object_that_is_not_a_site(value: Any) -> None:
    assert error_lines(value) or isinstance(value, Site)
