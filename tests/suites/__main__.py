"""./nox -s e2e -- [NAME…] [OPTION…]

(nothing)         the suite `quick`
NAME…             these suites; each records its result in docs/results/suites/
--all             every suite, with five runs of each fault
--list            the names, each with its last result
--stale           the suites that have not passed on the present code; exit code 1 if there are any
OPTION… [FILE…]   pytest on tests/e2e or on these files: CONTRIBUTING.md
"""

from __future__ import annotations

import difflib
import inspect
import os
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence
from itertools import takewhile
from pathlib import Path
from xml.etree import ElementTree

from bench import tables
from homelab_tools.lab import debian
from homelab_tools.lab.paths import REPO
from homelab_tools.probe.results import describe_machine
from tests.suites import results
from tests.suites.release import PARTS
from tests.suites.table import LONG, MERGED, QUICK, SUITES, Suite

RESULTS = REPO / "docs/results"
# No cache, because root would own it, in the user's clone.
PYTEST = (sys.executable, "-m", "pytest", "-p", "no:randomly", "-p", "no:cacheprovider",
          "--durations=25")  # fmt: skip
# With other options, a run may have other tests or machines than the suite of that name.
SAME_SUITE = re.compile(r"((--(keep|repeats)[= ]\w+|-[svx]+)( |$))*")


def main(words: Sequence[str]) -> int:
    if [*words[:1]] == ["--release"]:
        return release(words[1:])
    if {*words[:1]} & {"--list", "--stale"}:  # the names may follow
        words = [*words[1:], words[0]]
    names = list(takewhile(re.compile(r"\w[\w-]*").fullmatch, words))
    options = list(words[len(names) :])
    names = [*dict.fromkeys(new for name in names for new in MERGED.get(name, (name,)))]
    for name in names:
        if name not in SUITES:
            like = "".join(f" Is it {one}?" for one in difflib.get_close_matches(name, SUITES, 1))
            print(f"no suite {name!r}.{like} See: ./nox -s e2e -- --list", file=sys.stderr)
            return 2
    suites = [SUITES[name] for name in names]
    match options:
        case ["--help" | "-h"]:
            print(__doc__)
        case ["--list"]:
            return show_list(suites or list(SUITES.values()))
        case ["--stale"]:
            return show_stale(suites or list(SUITES.values()))
        case _ if suites:
            folder = RESULTS if SAME_SUITE.fullmatch(" ".join(options)) else RESULTS / "latest"
            return run_all([(suite, options) for suite in suites], folder)
        case []:  # `./nox` leaves the clone as it is
            return run_all([(QUICK, [])], RESULTS / "latest")
        case ["--all"]:
            runs = [
                (s, ["--repeats=5"] if {*LONG} <= {*s.options} else []) for s in SUITES.values()
            ]
            return run_all(runs, RESULTS)
        case _:
            given = ["tests/vms" if word == "bonds" else word for word in options]
            files = [] if any(word.startswith("tests/") for word in given) else ["tests/e2e"]
            return pytest([*files, *given], {})
    return 0


def release(words: Sequence[str]) -> int:
    """./nox -s release -- [PART…] [--list|--stale]

    Without a PART, it runs each part that has not passed on the present source.
    """
    names = [word.removeprefix("release-") for word in words if not word.startswith("-")]
    options = [word for word in words if word.startswith("-")]
    if unknown := [name for name in names if name not in PARTS]:
        print(f"no part {unknown[0]!r}. The parts: {' '.join(PARTS)}", file=sys.stderr)
        return 2
    if options not in ([], ["--list"], ["--stale"]):
        print(f"{inspect.getdoc(release)}\nThe parts: {' '.join(PARTS)}", file=sys.stderr)
        return 0 if options in (["--help"], ["-h"]) else 2
    parts = [PARTS[name] for name in names or PARTS]
    if options == ["--list"]:
        return show_list(parts)
    if not options:
        due = (p for p in parts if names or results.why_stale(REPO, p, results.read(RESULTS, p)))
        run_all([(part, []) for part in due], RESULTS)
    return show_stale(parts)


def show_list(suites: Sequence[Suite]) -> int:
    for suite in suites:
        show({suite.name: suite.about, "": results.summary(results.read(RESULTS, suite))})
    return 0


def show(lines: dict[str, str]) -> None:
    for name, text in lines.items():
        print(f"{name:16} {text}")


def show_stale(suites: Sequence[Suite]) -> int:
    reasons = {s.name: results.why_stale(REPO, s, results.read(RESULTS, s)) for s in suites}
    stale = {name: reason for name, reason in reasons.items() if reason}
    show(stale)
    print(f"{len(suites) - len(stale)} of {len(suites)} suites have passed on the present code")
    return int(bool(stale))


def run_all(runs: Sequence[tuple[Suite, Sequence[str]]], folder: Path) -> int:
    """A failed suite does not stop the next one, which has a new lab."""
    done = {}
    for number, (suite, options) in enumerate(runs, 1):
        print(f"suite {number} of {len(runs)}, {suite.name}: {suite.about}", flush=True)
        done[suite.name] = run(suite, options)
        results.write(folder, suite, done[suite.name])
        if folder == tables.FOLDER:  # the suite may have measured faults
            tables.update()
    show({name: f"{result}, {result.seconds / 60:.0f} min" for name, result in done.items()})
    return int(not all(result.good for result in done.values()))


def run(suite: Suite, options: Sequence[str]) -> results.Result:
    commit = results.git(REPO, "rev-parse", "HEAD") or ""
    uncommitted, began = results.has_uncommitted(REPO, suite), time.monotonic()
    if suite.packages:
        debian.install_needed(suite.packages)
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "junit.xml")
        file.write_text("<nothing/>")  # pytest writes none if its options are wrong
        words = [*suite.tests, *suite.options, *options, f"--junit-xml={file}"]
        code = pytest(words, dict(suite.environment))
        report = ElementTree.parse(file)
    # By name, because a test that was repeated has several entries.
    cases = {
        (c.get("classname"), c.get("name")): {p.tag for p in c} for c in report.iter("testcase")
    }
    failed = sum(bool(tags & {"failure", "error"}) for tags in cases.values())
    skipped = sum(tags == {"skipped"} for tags in cases.values())
    cni = next((one.get("value") for one in report.iterfind(".//property[@name='cni']")), "")
    return results.Result(
        commit, uncommitted, code, len(cases) - failed - skipped, failed, skipped,
        round(time.monotonic() - began), cni, describe_machine(),
    )  # fmt: skip


def pytest(words: Sequence[str], environment: dict[str, str]) -> int:
    with subprocess.Popen([*PYTEST, *words], cwd=REPO, env=os.environ | environment) as process:
        try:
            return process.wait()
        except KeyboardInterrupt:  # pytest has got it too, and removes its lab
            process.wait()
            raise SystemExit(130) from None


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
