"""The service homelab-failover: probe, vote, and act when the control planes agree."""

from __future__ import annotations

import json
import time
from collections.abc import Mapping, Sequence
from pathlib import Path

from ...fencing.programs import Failure, reach, say
from ...fencing.programs.api import ANSWER_S, Api
from ...fencing.programs.etcd import Etcd
from ...fencing.programs.votes import Ballot, Votes
from .settings import Settings
from .silence import Silence
from .take_out import TakeOut

FOLDER = "silent/"
# In intervals between two pings:
PROBE = 3
ETCD = 4  # a write that went to a dead leader is lost, and would take 7 s to fail
FRESH = 12  # a vote counts for so long
CONFIRMED = 6  # after this time, a write needs a further probe
AGAIN = 20  # a pod that has stayed as the last endpoint may have a replacement by then


def is_agreed(vote: Votes, votes: Mapping[str, Votes], planes: Sequence[str]) -> bool:
    """Return whether all control planes that answer have cast this vote, and are a majority.

    One whose vote is missing may reach the node. A vote names the node and all silent machines, so
    a control plane is left out only if none of the others reaches it.
    """
    (silent,) = vote.values()
    voters = [plane for plane in planes if plane not in silent]
    return 2 * len(voters) > len(planes) and all(votes.get(plane) == vote for plane in voters)


class Watch:
    def __init__(self, settings: Settings) -> None:
        self.settings, pace = settings, settings.pace_s
        self.others = {at: one for one, at in settings.addresses.items() if one != settings.machine}
        self.silence = Silence(self.others.values())
        self.ballot = Ballot(Etcd(ETCD * pace), settings.machine, FRESH * pace, FOLDER)
        self.cast: Votes = {}  # what etcd may have of this control plane
        self.work: TakeOut | None = None  # until its node answers again
        self.probed = self.due = 0.0

    def run(self) -> None:
        said = ""
        while True:
            began = time.monotonic()
            try:
                self.probe()
                self.step()
                said = ""
            except (Failure, OSError) as failure:
                if str(failure) != said:
                    say(said := str(failure))
            time.sleep(max(began + self.settings.pace_s - time.monotonic(), 0))

    def probe(self) -> None:
        pace = self.settings.pace_s
        try:
            reached = {
                self.others[at] for at in reach.answering([*self.others], PROBE * pace, pace)
            }
        except OSError:  # without a link, this machine knows nothing about the others
            self.silence = Silence(self.others.values())
            raise
        self.probed = time.monotonic()
        self.silence.probed(self.probed, reached)
        if self.work and self.work.name in reached:
            self.work, self.due = None, 0.0

    def step(self) -> None:
        """Vote after each probe, also when the pods are out, because the others may lag behind."""
        name = self.silence.suspect(self.probed)
        vote = {name: self.silence.silent()} if name else {}
        if vote or self.cast:
            self.cast = vote or self.cast
            self.ballot.publish(vote)
            self.cast = vote
        if self.probed < self.due or not self.silence.is_watchful(self.probed):
            return
        # Also before the own vote: only the second read can tell that a vote is fresh.
        votes = self._read()
        if vote and not is_agreed(vote, votes, self.settings.planes):
            time.sleep(self.settings.pace_s)  # the others' probes may end this much later
            votes = self._read()
        if vote and is_agreed(vote, votes, self.settings.planes):
            self.act(name, vote[name])

    def act(self, name: str, silent: Sequence[str]) -> None:
        began = self.probed

        def confirm() -> None:
            if time.monotonic() - self.probed > CONFIRMED * self.settings.pace_s:
                self.probe()
                if self.silence.suspect(self.probed) != name:
                    raise Failure(f"{name} answers again, or another machine is silent too")
            if time.monotonic() - began > ANSWER_S:
                raise Failure(f"the votes on {name} are too old, and are counted again")

        if self.work is None or self.work.name != name:
            self.work = TakeOut(name, self.settings.addresses[name])
        if self.work.run(Api(), silent, confirm):  # the API server closes idle connections
            self.due = time.monotonic() + AGAIN * self.settings.pace_s

    def _read(self) -> dict[str, Votes]:
        return {**self.ballot.fresh(time.monotonic()), self.settings.machine: self.cast}


def main(file: str) -> None:
    Watch(Settings(**json.loads(Path(file).read_text()))).run()
