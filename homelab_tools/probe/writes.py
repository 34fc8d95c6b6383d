"""A client that writes continuously, and records which writes were acknowledged.

Every write creates an Event with a new number, and no write is repeated. If a response is lost, the
result of that write is recorded as unknown. Events are stored like all objects, but etcd deletes
them by itself after an hour. To delete other objects takes it longer than to write them.
"""

from __future__ import annotations

import signal
import time
from bisect import bisect_right
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from itertools import accumulate, count
from threading import Lock
from typing import IO

from homelab_tools.probe.api import Api, NeverSentError, RefusedError, UnknownError
from homelab_tools.probe.attempt import Attempt, write

NAMESPACE = "homelab-probe"
EVENTS = f"/api/v1/namespaces/{NAMESPACE}/events"
UNKNOWN = "unknown: "  # prefix of the answer if it is unknown whether the write had an effect
PAGE = 500
AT_ONCE = 100  # above the writes that start within one time-out
RETRY_PAUSE_S = 0.01  # avoids a busy loop while connections are refused


def keep_writing(api: Api, run: str, every: float, out: IO[str]) -> None:
    """Write every ``every`` seconds until SIGTERM; after a failure write again immediately.

    The namespace must exist (:func:`prepare`). Creating it can take longer than a write's timeout.
    """
    for key in _keys_until_stopped(run):
        attempt = _write(api, run, key)
        write(out, attempt)
        pause = every - (time.monotonic() - attempt.start) if attempt.ok else RETRY_PAUSE_S
        time.sleep(max(pause, 0))


def keep_sending(connect: Callable[[], Api], run: str, every: float, out: IO[str]) -> None:
    """Start a write every ``every`` seconds until SIGTERM, without waiting for earlier ones.

    A writer that waits for a lost request measures its own time-out. Here each write takes an idle
    connection or opens one, as Go's client does with HTTP/1.1. Writes that are under way at the end
    are awaited, because one that is stored but not recorded would count as a fault.
    """
    idle: list[Api] = []
    lock = Lock()

    def send(key: str) -> None:
        with lock:
            api = idle.pop() if idle else connect()
        attempt = _write(api, run, key)
        with lock:
            idle.append(api)
            write(out, attempt)

    due = time.monotonic()
    with ThreadPoolExecutor(AT_ONCE) as pool:
        for key in _keys_until_stopped(run):
            pool.submit(send, key)
            due = max(due + every, time.monotonic())
            time.sleep(max(due - time.monotonic(), 0))
    for api in idle:
        api.close()


def _keys_until_stopped(run: str) -> Iterator[str]:
    stopping: list[int] = []
    signal.signal(signal.SIGTERM, lambda number, frame: stopping.append(number))
    for number in count():
        if stopping:
            return
        yield f"{run}-{number}"


def prepare(api: Api) -> None:
    """Create the namespace if it does not exist."""
    try:
        api.request("POST", "/api/v1/namespaces", {"metadata": {"name": NAMESPACE}})
    except RefusedError as error:
        if "already exists" not in str(error):
            raise


def read_stored(api: Api, run: str) -> dict[str, int]:
    """The revision of every Event of ``run``.

    A list without resourceVersion is served by a quorum read of etcd
    (https://kubernetes.io/docs/reference/using-api/api-concepts/#semantics-for-get-and-list),
    and its pages are of one revision.
    """
    found: dict[str, int] = {}
    path = f"{EVENTS}?labelSelector=run%3D{run}&limit={PAGE}"
    more = ""
    while True:
        page = api.request("GET", path + more)
        for item in page["items"]:
            found[item["metadata"]["name"]] = int(item["metadata"]["resourceVersion"])
        token = page["metadata"].get("continue")
        if not token:
            return found
        more = f"&continue={token}"


@dataclass(frozen=True)
class Verdict:
    """The comparison of a run's writes with the stored objects.

    An ``unknown`` write may or may not be stored; both are correct.
    """

    acknowledged: int
    unknown: int
    lost: tuple[str, ...] = ()  # acknowledged, but not stored
    changed: tuple[str, ...] = ()  # stored with another revision than acknowledged
    disordered: tuple[str, ...] = ()  # sent after another was acknowledged, with no higher revision
    phantom: tuple[str, ...] = ()  # stored, though the write failed

    @property
    def faults(self) -> dict[str, tuple[str, ...]]:
        """The wrong writes by kind of fault; empty if there are none."""
        named = {
            "lost": self.lost,
            "changed": self.changed,
            "disordered": self.disordered,
            "phantom": self.phantom,
        }
        return {name: keys for name, keys in named.items() if keys}


def judge(attempts: Sequence[Attempt], found: dict[str, int]) -> Verdict:
    """Compare the attempts, sorted by their end, with the stored revisions ``found``."""
    acknowledged = {attempt.what: int(attempt.answer) for attempt in attempts if attempt.ok}
    unknown = {a.what for a in attempts if not a.ok and a.answer.startswith(UNKNOWN)}
    return Verdict(
        acknowledged=len(acknowledged),
        unknown=len(unknown),
        lost=tuple(key for key in acknowledged if key not in found),
        changed=tuple(k for k, rev in acknowledged.items() if k in found and found[k] != rev),
        disordered=_disordered([attempt for attempt in attempts if attempt.ok]),
        phantom=tuple(key for key in found if key not in acknowledged and key not in unknown),
    )


def _disordered(done: Sequence[Attempt]) -> tuple[str, ...]:
    """Writes that overlap in time may have any order."""
    ends = [one.end for one in done]
    highest = [0, *accumulate((int(one.answer) for one in done), max)]
    return tuple(
        one.what
        for number, one in enumerate(done)
        if int(one.answer) <= highest[bisect_right(ends, one.start, hi=number)]
    )


def _write(api: Api, run: str, key: str) -> Attempt:
    body = {
        "metadata": {"name": key, "labels": {"run": run}},
        "involvedObject": {"kind": "Namespace", "name": NAMESPACE, "namespace": NAMESPACE},
    }
    start = time.monotonic()
    try:
        created = api.request("POST", EVENTS, body)
        answer, ok = created["metadata"]["resourceVersion"], True
    except UnknownError as error:
        answer, ok = f"{UNKNOWN}{error}", False
    except (NeverSentError, RefusedError) as error:
        answer, ok = f"not written: {error}", False
    return Attempt(start, time.monotonic(), ok, key, answer)
