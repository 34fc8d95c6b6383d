"""Preflight reports problems for any survey, and never raises an exception."""

from __future__ import annotations

from dataclasses import fields
from typing import Any

from hypothesis import given, settings
from hypothesis import strategies as st

from deploys.preflight.conditions import problems
from deploys.preflight.view import Problem
from facts.preflight.listeners import Listener
from facts.preflight.survey import Survey, parse
from homelab.site.model import Site
from tests.unit.documents.document_sites import lab, rack
from tests.unit.preflight.surveys import bare

WORDS = st.text(st.characters(exclude_categories=["Z", "C"]), min_size=1, max_size=12)
NUMBERS = st.integers(-1, 10**12).map(str)
ANYTHING = st.one_of(
    WORDS,
    NUMBERS,
    st.sampled_from(["", "nan", "inf", "[]", "{}", "[[]]", '{"site": 1}', "6.1", "debian"]),
)
SITES = st.sampled_from([rack(), lab()])


@st.composite
def surveys(draw: st.DrawFn) -> tuple[Site, dict[str, Survey]]:
    """The surveys of all machines with some lines replaced; lines that the parser refuses are
    omitted."""
    site = draw(SITES)
    found = {}
    for machine in site.machines:
        lines = bare(site, machine)
        for at in draw(st.lists(st.integers(0, len(lines) - 1), max_size=4)):
            tag = lines[at].split(" ")[0]
            lines[at] = " ".join([tag, *draw(st.lists(ANYTHING, max_size=2))])
        found[machine.name] = parse([line for line in lines if _readable(line)])
    return site, found


def _readable(line: str) -> bool:
    try:
        parse([line])
    except ValueError:
        return False
    return True


@given(surveys())
@settings(max_examples=60)
def test_problems_of_any_parsed_survey(given: tuple[Site, dict[str, Survey]]) -> None:
    site, found = given
    for problem in problems(site, found):
        assert isinstance(problem, Problem)
        assert problem.machine in found
        assert str(problem)


values: dict[str, st.SearchStrategy[Any]] = {
    "list[Listener]": st.lists(
        st.builds(
            Listener,
            st.sampled_from(["tcp", "udp"]),
            st.just("*"),
            st.sampled_from([22, 80, 2379, 6443]),
        )
    ),
    "str": WORDS,
    "bool": st.booleans(),
    "int": st.integers(0, 10**9),
    "float": st.floats(),
    "float | None": st.none() | st.floats(),
    "list[str]": st.lists(WORDS, max_size=2),
    "list[str] | None": st.none() | st.lists(WORDS, max_size=2),
    "dict[str, str]": st.dictionaries(WORDS, WORDS, max_size=2),
    "dict[str, list[str]]": st.dictionaries(WORDS, st.lists(WORDS, max_size=2), max_size=2),
    "dict[str, int]": st.dictionaries(WORDS, st.integers(), max_size=2),
}


@given(st.builds(Survey, **{item.name: values[str(item.type)] for item in fields(Survey)}))
@settings(max_examples=60)
def test_problems_of_any_record(survey: Survey) -> None:
    site = rack()
    assert problems(site, {machine.name: survey for machine in site.machines})
