"""./nox -s e2e -- [NAME…] [OPTION…]

(nothing)         the suite `quick`
NAME…             these suites; each records its result in docs/results/suites/
--all             every suite, with five runs of each fault; `./nox -s release` has further tests
--list            the names, each with its last result
--stale           the void records, each with the change that voids it; exit code 1 if any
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
from dataclasses import replace
from itertools import takewhile
from pathlib import Path
from xml.etree import ElementTree

from bench import headline, tables
from homelab_tools.lab import debian
from homelab_tools.lab.paths import REPO
from homelab_tools.probe.results import describe_machine
from tests.suites import collection, results, usage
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
    named = SUITES | {part.name: part for part in PARTS.values()}
    if refuse_unknown(names, [*named, *MERGED], "suite", "e2e"):
        return 2
    present = dict.fromkeys(new for name in names for new in MERGED.get(name, (name,)))
    suites = [named[name] for name in present]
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
    """./nox -s release -- [PART…] [--all|--list|--stale]

    (nothing)   each part whose record is void
    --all       every part
    --list      the parts, each with its last result, even if that is void
    --stale     the void records, each with the change that voids it; exit code 1 if any
    """
    names = [word.removeprefix("release-") for word in words if not word.startswith("-")]
    options = [word for word in words if word.startswith("-")]
    if refuse_unknown(names, [*PARTS], "part", "release"):
        return 2
    if options not in ([], ["--all"], ["--list"], ["--stale"]):
        print(f"{inspect.getdoc(release)}\nThe parts: {' '.join(PARTS)}", file=sys.stderr)
        return 0 if options in (["--help"], ["-h"]) else 2
    parts = [PARTS[name] for name in names or PARTS]
    if options == ["--list"]:
        return show_list(parts)
    if options != ["--stale"]:
        due = (p for p in parts if words or results.why_stale(REPO, p, results.read(RESULTS, p)))
        run_all([(part, []) for part in due], RESULTS)
    return show_stale(parts)


def refuse_unknown(names: Sequence[str], known: Sequence[str], kind: str, session: str) -> bool:
    """Print an error for the first unknown name, and return whether there is one."""
    for name in names:
        if name not in known:
            like = "".join(f" Is it {one}?" for one in difflib.get_close_matches(name, known, 1))
            print(f"no {kind} {name!r}.{like} See: ./nox -s {session} -- --list", file=sys.stderr)
            return True
    return False


def show_list(suites: Sequence[Suite]) -> int:
    for suite in suites:
        show({suite.name: suite.about, "": results.summary(results.read(RESULTS, suite))})
    return 0


def show(lines: dict[str, str]) -> None:
    for name, text in lines.items():
        print(f"{name:26} {text}")


def show_stale(suites: Sequence[Suite]) -> int:
    reasons = {s.name: results.why_stale(REPO, s, results.read(RESULTS, s)) for s in suites}
    stale = {name: reason for name, reason in reasons.items() if reason}
    show(stale)
    print(f"{len(suites) - len(stale)} of {len(suites)} records hold for the present code")
    return int(bool(stale))


def run_all(runs: Sequence[tuple[Suite, Sequence[str]]], folder: Path) -> int:
    """A failed suite does not stop the next one, which has a new lab."""
    done = {}
    for number, (suite, options) in enumerate(runs, 1):
        print(f"suite {number} of {len(runs)}, {suite.name}: {suite.about}", flush=True)
        done[suite.name] = run(suite, options, collect=folder == RESULTS)
        results.write(folder, suite, done[suite.name])
        if folder == tables.FOLDER:  # the suite may have measured faults
            tables.update()
            headline.update()
    show({name: f"{result}, {result.seconds / 60:.0f} min" for name, result in done.items()})
    return int(not all(result.good for result in done.values()))


def run(suite: Suite, options: Sequence[str], collect: bool) -> results.Result:
    """An error of the collection leaves the result as it is, and makes its record void."""
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as name:
        folder, began = Path(name), time.time()
        file = folder / "junit.xml"
        words = [*suite.tests, *suite.options, *options, f"--junit-xml={file}"]
        if not collect:
            return test(suite, words, {}, file)
        words += () if suite.counts_lab else ("-p", "tests.suites.building")
        try:
            variables = collection.prepare(folder, REPO)
        except Exception as error:
            return without_use(test(suite, words, {}, file), error)
        result = test(suite, words, variables, file)
        try:
            use = collection.gather(folder, [*PYTEST, *words])
            # The collector ignores pytest's listings, but a new file there may have new tests.
            folders = (one for test in suite.tests for one, _, _ in (REPO / test).walk())
            use.listed |= {str(one.relative_to(REPO)) for one in folders}
            used = usage.encode(REPO, result.commit, use)
            marks = usage.decode(REPO, result.commit, used)
            edited = usage.edited(REPO, result.commit, marks, began)
        except Exception as error:
            return without_use(result, error)
    for reason in sorted(use.unseen):
        print(f"a change of any file voids this record: {reason}")
    if edited:
        print(f"this record is void: {edited} was not committed, or was written during the run")
    return replace(
        result, uncommitted=bool(edited), definition=results.definition(suite), used=used
    )


def without_use(result: results.Result, error: Exception) -> results.Result:
    unknown = f"what its run has used was not collected: {error}"
    print(f"this record is void: {unknown}")
    return replace(result, unknown=unknown)


def test(
    suite: Suite, words: Sequence[str], variables: dict[str, str], file: Path
) -> results.Result:
    """Run pytest, which writes its report into ``file``."""
    commit, began = results.git(REPO, "rev-parse", "HEAD") or "", time.monotonic()
    uncommitted = results.git(REPO, "status", "--porcelain") != ""
    if suite.packages:
        debian.install_needed(suite.packages)
    file.write_text("<nothing/>")  # pytest writes none if its options are wrong
    code = pytest(words, {**suite.environment, **variables})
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
