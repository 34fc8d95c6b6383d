"""Judge the requests to the owner's applications, in a machine's failure and in its return."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from homelab_tools.drill.record import BEFORE_S, Record
from homelab_tools.drill.urls import Url
from homelab_tools.probe.attempt import Attempt
from homelab_tools.probe.figures import QUIET_S, BadRequests, bad_requests, is_bad

AIM_S = 8.0  # from the first bad request to the last


@dataclass(frozen=True)
class Application:
    """The requests to one URL. A phase is None if no request was made in it; the return also if
    the failure lasted to the end."""

    url: Url
    attempts: list[Attempt]
    phases: dict[str, BadRequests | None]  # "failure" and "return"
    before: int  # the bad requests before the fault
    works: bool  # the last seconds had requests, and only good ones

    @property
    def measured(self) -> dict[str, BadRequests]:
        return {name: one for name, one in self.phases.items() if one}

    @property
    def missed(self) -> list[str]:
        """The phases that took longer than the target."""
        return [name for name, one in self.measured.items() if one.seconds > AIM_S]


def judge(record: Record, url: Url) -> Application:
    """Split the requests when the machine is last known to be away. Bad requests that go on at
    that moment belong to the failure, because two halves could each meet the target."""
    attempts, end = record.seen[url.name], record.ended
    split = record.away or end
    bad = sorted(filter(is_bad, attempts), key=lambda attempt: attempt.start)
    for attempt in bad:
        if attempt.start <= split:
            split = max(split, attempt.end + QUIET_S + 0.1)
    phases = {
        "failure": _between(attempts, record.began, min(split, end)),
        "return": _between(attempts, split, end) if split < end else None,
    }
    before = sum(record.began - BEFORE_S <= attempt.end <= record.began for attempt in bad)
    return Application(url, attempts, phases, before, is_quiet(attempts, end))


def is_quiet(attempts: Sequence[Attempt], now: float) -> bool:
    """Whether the latest requests are all good."""
    found = _between(attempts, now - QUIET_S, now)
    return bool(found and found.over)


def findings(one: Application, record: Record) -> Iterator[str]:
    """One text for each missed target, and one if it fails in a healthy cluster."""
    for phase in one.missed:
        advice = (
            "Does each part of it have a replica on another machine?"
            if phase == "failure"
            else "Do its pods have a readiness probe?"
        )
        yield (
            f"{one.url.shown} had bad requests for {seconds(one.measured[phase])} in the {phase}; "
            f"the target is {AIM_S:g} s. {advice} kubectl get pods -A -o wide"
        )
    if not one.works and "healthy" in record.marks:
        last = next((a.answer for a in reversed(one.attempts) if not a.ok), "no answer in time")
        yield (
            f"{one.url.shown} does not work, though the cluster is healthy again "
            f"({last.removeprefix('ValueError: ')}). See its pods: kubectl get pods -A -o wide"
        )


def seconds(bad: BadRequests) -> str:
    return f"{bad.seconds:.1f} s" + " and more" * (not bad.over)


def _between(attempts: Sequence[Attempt], since: float, until: float) -> BadRequests | None:
    try:
        return bad_requests(attempts, since, until)
    except ValueError:
        return None
