"""The last result of each suite, with its commit: one JSON file each."""

from __future__ import annotations

import json
import subprocess
from dataclasses import asdict, dataclass
from hashlib import sha256
from pathlib import Path

from tests.suites import usage
from tests.suites.table import Suite

SHOWN = 3  # changes


@dataclass(frozen=True)
class Result:
    commit: str  # "" outside of a Git clone
    uncommitted: bool  # a file that the run has used differed from the commit
    exit_code: int
    passed: int
    failed: int
    skipped: int
    seconds: int
    cni: str
    machine: dict[str, object]
    version: int = 1
    definition: str = ""
    used: str = ""  # see usage.py
    unknown: str = ""  # why ``used`` is empty

    @property
    def good(self) -> bool:
        """pytest also exits with 0 if it has skipped every test."""
        return self.exit_code == 0 and self.passed > 0

    def __str__(self) -> str:
        counts = {"passed": self.passed, "failed": self.failed, "skipped": self.skipped}
        text = ", ".join(f"{count} {word}" for word, count in counts.items() if count)
        return text if self.good else f"FAILED ({text or 'no test ran'})"


def git(repo: Path, *words: str) -> str | None:
    """None if it fails. Without the optional locks, root does not write the user's index."""
    command = ["git", "--no-optional-locks", "-C", str(repo), *words]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    return None if done.returncode else done.stdout.strip()


def definition(suite: Suite) -> str:
    """Return a hash of what the suite runs, so that an edit of the table voids only its suite."""
    parts = (suite.tests, suite.options, {**suite.environment}, suite.packages, suite.counts_lab)
    return sha256(json.dumps(parts, sort_keys=True).encode()).hexdigest()[:12]


def read(folder: Path, suite: Suite) -> Result | None:
    file = folder / "suites" / f"{suite.name}.json"
    return Result(**json.loads(file.read_text())) if file.exists() else None


def write(folder: Path, suite: Suite, result: Result) -> None:
    file = folder / "suites" / f"{suite.name}.json"
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(json.dumps(asdict(result), indent=2) + "\n")


def summary(last: Result | None) -> str:
    """The minutes include the lab and what had to be built for it."""
    if last is None:
        return "no record"
    commit = last.commit[:7] + " with changes" * last.uncommitted
    parts = (str(last), last.cni, f"{last.seconds / 60:.0f} min", commit)
    return ", ".join(filter(None, parts))


def why_stale(repo: Path, suite: Suite, last: Result | None) -> str:
    """Why the suite has to run again; "" if it has passed on the present code."""
    if last is None:
        return "no record"
    if not last.good:
        return "its last run failed"
    if not last.used:
        return last.unknown or "its record is of an older kind, which any change voids"
    if last.uncommitted:
        return "it last ran on code that was not committed"
    if last.definition != definition(suite):
        return "its tests or options in tests/suites have changed"
    try:
        marks = usage.decode(repo, last.commit, last.used)
        found = list(usage.changes(repo, last.commit, marks))
    except usage.UnknownError as error:
        return str(error)
    named = ", ".join(found[:SHOWN]) + f" and {len(found) - SHOWN} more" * (len(found) > SHOWN)
    return named and f"changed since {last.commit[:7]}: {named}"
