"""Checking confirmed writes after a fault."""

from __future__ import annotations

import io
import os
import signal
import threading
from random import Random

from hypothesis import given
from hypothesis import strategies as st

from homelab_tools.probe.api import UnknownError
from homelab_tools.probe.attempt import Attempt, parse
from homelab_tools.probe.writes import UNKNOWN, judge, keep_sending


def write(number: int, outcome: str, revision: int = 0) -> Attempt:
    said = {"ok": str(revision), "unknown": f"{UNKNOWN}time-out"}.get(outcome, "not written: no")
    return Attempt(number, number + 0.5, outcome == "ok", f"r-{number}", said)


def test_a_missing_confirmed_write_is_lost() -> None:
    verdict = judge([write(0, "ok", 5), write(1, "ok", 6)], {"r-0": 5})
    assert verdict.lost == ("r-1",)
    assert verdict.faults == {"lost": ("r-1",)}


def test_a_write_with_an_unknown_result_may_exist_or_not() -> None:
    attempts = [write(0, "unknown"), write(1, "unknown")]
    verdict = judge(attempts, {"r-1": 9})
    assert not verdict.faults
    assert verdict.unknown == 2


def test_a_failed_write_must_not_exist() -> None:
    assert judge([write(0, "refused")], {"r-0": 3}).phantom == ("r-0",)


def test_a_write_must_keep_its_confirmed_revision() -> None:
    assert judge([write(0, "ok", 5)], {"r-0": 7}).changed == ("r-0",)


def test_a_later_write_must_have_a_later_revision() -> None:
    attempts = [write(0, "ok", 5), write(1, "ok", 4)]
    assert judge(attempts, {"r-0": 5, "r-1": 4}).disordered == ("r-1",)


def test_only_writes_that_overlap_may_have_any_order():
    slow, fast = Attempt(0, 3, True, "slow", "5"), Attempt(1, 2, True, "fast", "7")
    late = Attempt(3.5, 4, True, "late", "6")
    verdict = judge([fast, slow, late], {"slow": 5, "fast": 7, "late": 6})
    assert verdict.faults == {"disordered": ("late",)}


def test_the_fixed_rate_writer_goes_on_while_a_write_hangs_and_records_that_too():
    third, out, apis = threading.Event(), io.StringIO(), []

    class Api:
        def __init__(self):
            apis.append(self)

        def request(self, method, path, body):
            number = int(body["metadata"]["name"].removeprefix("r-"))
            if number == 0:
                assert third.wait(60)
                raise UnknownError("timed out")
            if number == 3:
                os.kill(os.getpid(), signal.SIGTERM)
                third.set()
            return {"metadata": {"resourceVersion": str(number)}}

        def close(self):
            apis.remove(self)

    before = signal.getsignal(signal.SIGTERM)
    try:
        keep_sending(Api, "r", 0.01, out)
    finally:
        signal.signal(signal.SIGTERM, before)
    seen = {one.what: one for one in parse(out.getvalue().splitlines(keepends=True))}
    assert [seen[f"r-{number}"].ok for number in range(4)] == [False, True, True, True]
    assert seen["r-3"].start < seen["r-0"].end
    assert apis == []


@given(st.lists(st.sampled_from(["ok", "unknown", "refused"])), st.randoms())
def test_a_correct_store_has_no_lost_writes(outcomes: list[str], chance: Random) -> None:
    attempts, found = [], {}
    for number, outcome in enumerate(outcomes):
        attempts.append(write(number, outcome, revision=10 + number))
        applied = outcome == "ok" or (outcome == "unknown" and chance.random() < 0.5)
        if applied:
            found[f"r-{number}"] = 10 + number
    verdict = judge(attempts, found)
    assert not verdict.faults
    assert verdict.acknowledged == outcomes.count("ok")
