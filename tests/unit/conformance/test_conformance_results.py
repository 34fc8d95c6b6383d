"""Ginkgo's reports. The captures are of Ginkgo 2.28.1 with five small specs, without locations."""

import json
import shutil
from pathlib import Path

import pytest

from homelab_tools.conformance import results, run

CAPTURES = Path(__file__).with_name("captures")
PASS = "[sig-x] Things should pass"


@pytest.fixture
def read(tmp_path):
    def read(name, exit_code, names=(), change=lambda suite: None):
        (suite,) = json.loads((CAPTURES / f"{name}.json").read_text())
        change(suite)
        (tmp_path / results.REPORT).write_text(json.dumps([suite]))
        shutil.copy(CAPTURES / "mixed.txt", tmp_path / results.LOG)
        return results.read(tmp_path, names, exit_code)

    return read


def test_each_test_that_did_not_pass_at_once_is_named_with_its_cause(read, tmp_path):
    result = read("mixed", 1)
    assert result.code == 2
    assert results.lines(result) == [
        f"passed at the second try: {PASS} later [Conformance]",
        "  Failure recorded during attempt 1: the first try",
        "skipped: [sig-x] Things should skip [Conformance]",
        "  Requires at least 2 nodes",
        "failed: [sig-x] Things should fail [Conformance]",
        "  pod never became ready",
        "3 of 5 tests passed.",
        f"The log: {tmp_path}/e2e.log",
    ]
    assert json.loads(results.as_json(result))["passed"] is False


def test_a_second_try_is_a_pass(read):
    result = read("good", 0, [PASS, f"{PASS} later"])
    assert result.code == 0
    assert [test["state"] for test in json.loads(results.as_json(result))["tests"]] == [
        "passed",
        "repeated",
    ]


def select_more(suite):
    suite["PreRunStats"]["SpecsThatWillRun"] += 1


def skip_all(suite):
    for spec in suite["SpecReports"]:
        if spec["LeafNodeType"] == "It":
            spec.update(State="skipped", Failure={"Message": "no"})


@pytest.mark.parametrize(
    ("given", "trouble"),
    [
        (("sick", 1), "SynchronizedBeforeSuite failed: Error waiting for all pods"),
        (("none", 0), "no test has run"),
        (("good", 0, (), skip_all), "no test has run"),
        (("interrupted", 1), "Interrupted by User"),
        (("good", 0, (), select_more), "only 2 of 3 tests have run"),
        (("good", 0, ["[sig-x] Things should"]), "has no test '[sig-x] Things should'"),
        (("good", 1), "ginkgo ended with 1"),
        (("good", 1, (), dict.clear), "wrote no report"),
    ],
)
def test_a_run_that_is_not_whole_is_no_verdict(read, given, trouble):
    result = read(*given)
    assert result.code == 1
    assert trouble in results.lines(result)[-2]


def test_the_progress_counts_what_has_ended():
    assert run.progress("") == "the tests start"
    assert run.progress((CAPTURES / "mixed.txt").read_text()) == "4 of 5 tests have run, 1 failed"
