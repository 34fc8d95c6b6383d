"""The verdict of the requests to an application, and its forms."""

import json
from dataclasses import replace

import pytest

from homelab_tools.drill import page
from homelab_tools.drill.report import as_json, as_text
from homelab_tools.drill.urls import Url
from homelab_tools.probe.attempt import Attempt
from tests.unit.drill.drill_sites import record
from tests.unit.drill.test_drill_verdict import report

URL = Url(1, "http://a.test/?k=hunter2", "http://a.test/?…", "192.0.2.1")


def asked(*spans, until=200, **changes):
    """The fault is at 100, the return at 148, the end at 190. In ``spans``, every second request
    times out."""
    one = replace(record(), urls=[URL], away=148.0, **changes)
    one.seen[URL.name] = attempts = []
    for tenth in range(950, until * 10):
        bad = tenth % 2 == 0 and any(first <= tenth / 10 <= last for first, last in spans)
        attempts.append(Attempt(tenth / 10, tenth / 10 + (1.1 if bad else 0.01), not bad))
    return report(one)


@pytest.mark.parametrize(
    ("spans", "failure", "back", "result"),
    [
        ([], 0, 0, "passed"),
        ([(100, 108), (160, 168)], 8, 8, "passed"),
        ([(100, 144)], 44, 0, "slow"),
        ([(100, 102), (160, 169)], 2, 9, "slow"),
        ([(142, 154)], 12, 0, "slow"),  # not 6 s and 6 s
        ([(100, 168)], 68, 0, "slow"),
        ([(186, 200)], 0, 4, "faulty"),
        ([(100, 200)], 90, None, "faulty"),
    ],
)
def test_failure_and_return_are_judged_separately(spans, failure, back, result):
    found = asked(*spans)
    (url,) = json.loads(as_json(found))["faults"][0]["urls"]
    assert url["failure"]["seconds"] == failure
    assert (url["return"] and url["return"]["seconds"]) == back
    assert (found.result, found.code) == (result, 0 if result == "passed" else 2)


@pytest.mark.parametrize("until", [99, 120, 147, 170])
def test_a_probe_that_has_stopped_asking_does_not_pass(until):
    assert asked(until=until).result == "faulty"


def test_an_interrupted_drill_does_not_blame_the_application():
    assert asked((186, 200), marks={"fault": 100.0}).result == "unfinished"


def test_each_form_has_the_figures_and_no_secret():
    found = asked((98, 98), (100, 144))
    text, html = as_text(found.outcomes[0]), page.render(found)
    for form in (text, html):
        assert "221 of 483" in form
        assert "http://a.test/?… had bad requests for 44.0 s in the failure" in form
        assert "before the fault too: 1." in form
    assert html.count('<tr class="missed">') == 1
    assert ">url 1</text>" in html
    assert "hunter2" not in text + html + as_json(found)
