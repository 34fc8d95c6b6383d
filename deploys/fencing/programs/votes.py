"""Each control plane publishes its votes in a key of its own, while a node's Lease is late."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence

from .etcd import Etcd

FOLDER = "votes/"
Votes = Mapping[str, Sequence[str]]


class Ballot:
    def __init__(self, etcd: Etcd, machine: str, fresh_s: float, folder: str = FOLDER) -> None:
        self._etcd, self._machine, self._fresh_s, self._folder = etcd, machine, fresh_s, folder
        self._seen: dict[str, tuple[int, float]] = {}  # the revision, and when it was not there yet
        self._last = float("-inf")

    def publish(self, votes: Votes) -> None:
        self._etcd.write(self._folder + self._machine, json.dumps(votes))

    def fresh(self, now: float) -> dict[str, Votes]:
        """Those that were surely written within ``fresh_s``, by control plane."""
        found = {}
        for name, (text, revision) in self._etcd.read().items():
            if self._seen.get(name, (0,))[0] != revision:
                self._seen[name] = revision, self._last
            if name.startswith(self._folder) and now - self._seen[name][1] <= self._fresh_s:
                found[name.removeprefix(self._folder)] = json.loads(text)
        self._last = now
        return found
