"""The service homelab-fencing: probe, look, decide (decide.py), and do one step."""

from __future__ import annotations

import fcntl
import time
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path

from . import Failure, reach, say, state, taint
from .api import Api
from .cut import PROBE_S, Cut
from .decide import LATE, TOO_LATE, Action, World, decide, vote
from .etcd import Etcd
from .history import History
from .messages import Messages, by_hand
from .power_on import PowerOn
from .settings import Settings
from .state import Case
from .votes import Ballot


class Watch:
    def __init__(self, settings: Settings) -> None:
        self.settings, self.api, self.etcd = settings, Api(), Etcd()
        self.history, self.returns = History(settings.renew_s), taint.Returns(self.api)
        self.ballot = Ballot(self.etcd, settings.machine, settings.renew_s)
        self.messages = Messages(settings.notify, self.etcd)
        self.power_on = PowerOn(settings, self.etcd, self.messages)
        self.busy_until = 0.0
        self.case: tuple[Case | None, float] = None, 0.0  # and when it was first seen
        self.others: dict[str, str] = {}  # the machines to probe, by address

    def run(self) -> None:
        last: set[str] = set()
        while True:
            began, failures = time.monotonic(), set()
            # Each part goes on if those before it fail.
            for part in (self.probe, self.step, self.power_on.work):
                try:
                    part()
                except (Failure, OSError) as failure:
                    failures.add(str(failure))
            for text in sorted(failures - last):
                say(text)
            last = failures
            self.messages.reap()
            time.sleep(max(began + self.settings.renew_s / 5 - time.monotonic(), 0.1))

    def probe(self) -> None:
        """Ask all machines, also while their Leases are fresh: an outage may be shorter."""
        reached = None
        try:
            reached = [self.others[one] for one in reach.answering([*self.others], PROBE_S)]
        finally:
            self.history.probed(time.monotonic(), self.others.values(), reached)

    def step(self) -> None:
        settings, unit = self.settings, self.settings.renew_s
        if _is_locked(settings.lock):  # first, because it must be noticed without the API too
            self.busy_until = time.monotonic() + settings.quiet_s
        began = time.monotonic()
        try:
            shared, revision = state.parse(self.etcd.read())
            self.power_on.follow(shared)
            nodes, renewed = self.api.items(taint.NODES), taint.renewals(self.api)
        except (Failure, OSError):
            self.history.failed(time.monotonic())
            raise
        now = time.monotonic()
        if shared.case != self.case[0]:
            self.case = shared.case, now
        busy, self.others = now < self.busy_until, self._others(nodes)
        seen = self.history.look(now, nodes, renewed, busy)
        world = World(
            settings.machine, settings.planes, seen, settings.digests, {}, shared,
            now - self.case[1], now - self.history.watched_since, busy, unit,
        )  # fmt: skip
        if late := [name for name, one in seen.items() if LATE < one.age / unit < 2 * TOO_LATE]:
            self.ballot.publish({name: (seen[name].renewed, vote(world, name)) for name in late})
            world = replace(world, votes=self.ballot.fresh(time.monotonic()))
        action = decide(world)
        if action and time.monotonic() - began < unit:  # this process may have stood still
            self.act(action, world, revision)
        else:  # an action takes time, after which `nodes` is out of date
            self.returns.look(nodes, renewed)

    def act(self, action: Action, world: World, revision: int) -> None:
        name, case = action.machine, world.state.case
        if action.kind == "tell":
            text = f"It is not fenced: {action.why}.\n{by_hand(name)}"
            self.messages.send_for_all(name, f"{name} is silent", text, world.nodes[name].renewed)
        elif action.kind == "fence":
            assert case
            others = {address: one for address, one in self.others.items() if one != name}
            parts = self.settings, self.api, self.etcd, self.messages, self.power_on
            Cut(*parts, others, case).run(world.state)
        else:
            assert action.state
            if case is None:  # first, because the cut may come before the write's reply
                self.power_on.follow(action.state)
            state.write(self.etcd, action.state, revision)

    def _others(self, nodes: Mapping[str, taint.Object]) -> dict[str, str]:
        """Return the other machines. A node with another address than in the settings is never
        probed, and so is never silent."""
        joined = {
            name: address
            for name, address in self.settings.addresses.items()
            if name in nodes and taint.has_address(nodes[name], address)
        }
        machines = {**joined, **self.settings.balancers}
        return {
            address: name for name, address in machines.items() if name != self.settings.machine
        }


def _is_locked(path: str) -> bool:
    with Path(path).open() as file:
        try:
            fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except BlockingIOError:
            return True
    return False
