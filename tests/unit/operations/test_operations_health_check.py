"""The site's own health check is a real program here."""

from __future__ import annotations

import time
from pathlib import Path
from unittest.mock import Mock

import pytest

from operations import health_check
from operations.health_check import run_check


@pytest.mark.parametrize(
    ("text", "said"),
    [
        ("#!/bin/sh\necho fine; exit 0", ""),
        ("#!/bin/sh\nseq 30; echo no $1 >&2; exit 3", "{} x99-2: exit code 3\n12\n13\n"),
        ("#!/bin/sh\necho waiting; sleep 60", "{} x99-2: it did not end within 1 s\nwaiting"),
        ("exit 0", "{} can't be run: Exec format error"),
    ],
    ids=["succeeds", "fails", "hangs", "no script"],
)
def test_the_reason_of_a_failure(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, text: str, said: str
) -> None:
    """A relative path begins in the folder in which pyinfra was started."""
    monkeypatch.chdir(tmp_path)
    Path("check.sh").write_text(text)
    Path("check.sh").chmod(0o755)
    began = time.monotonic()
    found = run_check("check.sh", "x99-2", 1 if "sleep" in text else 60)
    assert time.monotonic() - began < 30
    assert found.startswith(said.format(tmp_path / "check.sh"))
    assert bool(found) == bool(said)
    assert "exit 3" not in text or found.endswith("\n30\nno x99-2")


@pytest.mark.parametrize("recovers", [True, False])
def test_only_a_machine_that_stays_broken_is_spared_the_check(monkeypatch, recovers):
    host, logger = Mock(), Mock()
    host.get_fact.side_effect = [False, False, False, recovers]
    replaced = {"host": host, "logger": logger, "time": Mock(), "run_state": Mock()}
    for name, value in replaced.items():
        monkeypatch.setattr(health_check, name, value)
    assert len(list(health_check.pass_check._inner("./check", "cp1", [], 5))) == recovers
    assert logger.warning.called != recovers
