"""A virtual clock, and processes that wait on it."""

import heapq
from itertools import count

from greenlet import GreenletExit, getcurrent, greenlet


class Clock:
    def __init__(self):
        self.now, self.timeline, self._events, self._order = 0.0, [], [], count()

    def after(self, seconds, act):
        heapq.heappush(self._events, (self.now + seconds, next(self._order), act))

    def run(self, seconds):
        end, events = self.now + seconds, self._events
        while events and events[0][0] <= end:
            self.now, _, act = heapq.heappop(events)
            act()
        self.now = end

    def log(self, text):
        self.timeline.append(f"{self.now:8.1f}  {text}")


class Process(greenlet):
    """Blocking code on ``machine``. It stands still while that hangs."""

    def __init__(self, clock, machine, main):
        super().__init__(main)
        self.clock, self.machine, self.killed, self._is_due = clock, machine, False, False
        clock.after(0, self._wake)

    def sleep(self, seconds):
        self.clock.after(seconds, self._wake)
        self.parent.switch()

    def thaw(self):
        if self._is_due:
            self._wake()

    def kill(self):
        """As SIGKILL: a `finally` block runs, but `current` lets it do nothing."""
        self.killed = True
        self.clock.after(0, self._end)

    def _wake(self):
        self._is_due = self.machine.state == "hung"
        if not (self.killed or self._is_due):
            self.parent = getcurrent()
            self.switch()

    def _end(self):
        if self:
            self.throw()


def current():
    """Return the process that calls."""
    process = getcurrent()
    if process.killed:
        raise GreenletExit
    return process


class Time:
    """Takes the place of the module `time`. Each machine counts from its own boot."""

    @staticmethod
    def monotonic():
        process = current()
        return process.clock.now - process.machine.booted

    @staticmethod
    def sleep(seconds):
        current().sleep(seconds)
