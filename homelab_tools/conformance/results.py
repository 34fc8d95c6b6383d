"""What a run has found, from Ginkgo's report: `Report` in its types/types.go."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Sequence
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any, Literal

from homelab_tools.exits import Exit

FORMAT = "homelab-conformance/1"
LOG, REPORT = "e2e.log", "report.json"
CAUSE = 300  # characters
State = Literal["passed", "repeated", "failed", "skipped"]


@dataclass(frozen=True)
class Outcome:
    """``repeated``: it passed at the second try. ``skipped``: by itself, for ``cause``."""

    name: str
    state: State
    seconds: float
    cause: str = ""


@dataclass(frozen=True)
class Result:
    """``trouble`` says why it is no verdict on the cluster; "" if it is one."""

    folder: Path
    tests: tuple[Outcome, ...] = ()
    trouble: str = ""

    def count(self, state: State) -> int:
        return Counter(test.state for test in self.tests)[state]

    @property
    def code(self) -> Exit:
        if self.trouble:
            return Exit.FAILED
        return Exit.FOUND if self.count("failed") else Exit.OK


def read(folder: Path, names: Sequence[str], exit_code: int) -> Result:
    """``names``: of tests that must have run. ``exit_code`` is Ginkgo's."""
    try:
        (suite,) = json.loads((folder / REPORT).read_text())
        specs, selected = suite["SpecReports"] or [], suite["PreRunStats"]["SpecsThatWillRun"]
    except OSError, ValueError, KeyError, TypeError:
        return Result(folder, trouble=f"the tests wrote no report: {_last_words(folder / LOG)}")
    tests = [_outcome(spec) for spec in specs if spec["LeafNodeType"] == "It" and _has_run(spec)]
    found = Result(folder, tuple(sorted(tests, key=lambda test: test.name)))
    around = [spec for spec in specs if spec["LeafNodeType"] != "It" and spec.get("Failure")]
    lacking = [name for name in names if not any(t.name.startswith(f"{name} [") for t in tests)]
    if around:
        trouble = f"the tests' {around[0]['LeafNodeType']} failed: {_cause(around[0]['Failure'])}"
    elif reasons := suite.get("SpecialSuiteFailureReasons"):
        trouble = "; ".join(reasons)
    elif len(tests) < selected:
        trouble = f"only {len(tests)} of {selected} tests have run"
    elif lacking:
        trouble = f"this Kubernetes has no test {lacking[0]!r}"
    elif found.count("skipped") == len(tests):
        trouble = "no test has run"
    elif exit_code and not found.count("failed"):
        trouble = f"ginkgo ended with {exit_code}: {_last_words(folder / LOG)}"
    else:
        return found
    return Result(folder, found.tests, trouble)


def _has_run(spec: dict[str, Any]) -> bool:
    """The report also lists the thousands that the selection leaves out."""
    return bool(spec["NumAttempts"]) and spec["State"] != "interrupted"


def _outcome(spec: dict[str, Any]) -> Outcome:
    name = " ".join(filter(None, [*(spec["ContainerHierarchyTexts"] or ()), spec["LeafNodeText"]]))
    seconds = round(spec["RunTime"] / 1e9, 1)
    if spec["State"] != "passed":
        state: State = "skipped" if spec["State"] == "skipped" else "failed"
        return Outcome(name, state, seconds, _cause(spec["Failure"]))
    if spec["NumAttempts"] == 1:
        return Outcome(name, "passed", seconds)
    first, *_ = spec.get("AdditionalFailures") or [{"Failure": {}}]
    return Outcome(name, "repeated", seconds, _cause(first["Failure"]))


def _cause(failure: dict[str, Any]) -> str:
    return " ".join(str(failure.get("Message", "")).split())[:CAUSE]


def _last_words(log: Path) -> str:
    return " ".join(log.read_text(errors="replace").split())[-CAUSE:]


def lines(result: Result) -> list[str]:
    """Each test that did not pass at once, then the verdict."""
    words = {"repeated": "passed at the second try", "skipped": "skipped", "failed": "failed"}
    said = []
    for state, word in words.items():
        for test in (test for test in result.tests if test.state == state):
            said += [f"{word}: {test.name}", *([f"  {test.cause}"] if test.cause else [])]
    passed = result.count("passed") + result.count("repeated")
    if result.tests:
        said.append(f"{passed} of {len(result.tests)} tests passed.")
    if result.trouble:
        said.append(f"No verdict: {result.trouble}")
    return [*said, f"The log: {result.folder / LOG}"]


def as_json(result: Result) -> str:
    return json.dumps(
        {
            "format": FORMAT,
            "passed": result.code == Exit.OK,
            "trouble": result.trouble,
            "log": str(result.folder / LOG),
            "tests": [asdict(test) for test in result.tests],
        },
        indent=2,
    )
