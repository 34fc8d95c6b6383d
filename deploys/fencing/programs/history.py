"""What a control plane remembers from one look to the next. It reads no clock and no network."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass

from . import taint
from .decide import STALE, Node
from .taint import Object

NOT_SEEN = "it has not run since the fencing service started"
BUSY = "a deploy, a drill or an update was running"
NO_API = "it fell silent while the API did not answer"


@dataclass
class _Track:
    renewed: str
    earliest: float  # the look before the one that has found this renewal
    changed: float
    steady: float
    unreached: float | None = None  # the first probe of a series without an answer
    probed: float = 0.0  # the last one
    reached: bool = False
    excuse: str = NOT_SEEN  # after a power cut, machines boot at different speeds


class History:
    def __init__(self, renew_s: float) -> None:
        self._renew_s = renew_s
        self._tracks: dict[str, _Track] = {}
        self._last = self.watched_since = float("-inf")
        self._silent: dict[str, float] = {}  # by machine: the last probe without an answer
        self._failing: float | None = None  # the first of a series of looks that have failed
        self._no_api = float("-inf")  # the last time at which such a series was long

    def look(
        self, now: float, nodes: Mapping[str, Object], renewed: Mapping[str, str], busy: bool
    ) -> dict[str, Node]:
        """An excuse lasts until the node renews its Lease: a killed deploy may leave it booting."""
        before, self._last, self._failing = self._last, now, None
        is_break = now - before > self._renew_s
        self.watched_since = now if is_break else self.watched_since
        self._tracks = {name: one for name, one in self._tracks.items() if name in nodes}
        found = {}
        for name, node in nodes.items():
            renewal = renewed.get(name, "")
            track = self._tracks.setdefault(name, _Track(renewal, now, now, now))
            if is_break or now - track.changed > STALE * self._renew_s:
                track.steady = now
            if is_break:
                track.unreached = None
            if renewal != track.renewed:
                track = self._tracks[name] = _Track(renewal, before, now, track.steady, excuse="")
            track.excuse = _excuse(node, busy) or track.excuse
            found[name] = Node(
                renewal,
                age=now - track.changed,
                steady=now - track.steady,
                unreached=0.0 if track.unreached is None else track.probed - track.unreached,
                reached=track.reached,
                excuse=track.excuse,
                outage=self._outage(name, track.earliest),
                tainted=any(one["key"] == taint.KEY for one in taint.taints(node)),
                uid=node["metadata"]["uid"],
            )
        return found

    def probed(self, now: float, asked: Collection[str], reached: Collection[str] | None) -> None:
        """Record a probe. ``reached`` is None if this machine could not ask.

        That is an outage, but no proof of silence, so each node then begins a new series.
        """
        self._silent |= {name: now for name in asked if name not in (reached or ())}
        for name, track in self._tracks.items():
            track.reached, track.probed = name in (reached or ()), now
            if track.reached or reached is None or name not in asked:
                track.unreached = None
            elif track.unreached is None:
                track.unreached = now

    def failed(self, now: float) -> None:
        """Record a look without an answer. The election after a leader's death costs one or two."""
        self._failing = now if self._failing is None else self._failing
        if now - self._failing >= self._renew_s:
            self._no_api = now

    def _outage(self, name: str, since: float) -> str:
        """Return what else has failed. A common cause lets its machines return one by one."""
        for other, at in self._silent.items():
            if other != name and at >= since:
                return f"{other} was silent too"
        return NO_API if self._no_api >= since else ""


def _excuse(node: Object, busy: bool) -> str:
    """Only kubelet sets Ready to False, for example when the machine shuts down."""
    if node["spec"].get("unschedulable"):
        return "it was cordoned"
    if taint.readiness(node) == "False":
        return "it had reported a shutdown or a fault"
    return BUSY if busy else ""
