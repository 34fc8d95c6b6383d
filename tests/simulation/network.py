"""Machines that boot, hang and lose power, and the network between them."""

import errno
from collections import Counter

from tests.simulation.clock import current

PLUGS = "the power switches"


class Machine:
    """``state`` is "off", "booting", "running" or "hung"."""

    def __init__(self, cluster, name, address):
        self.cluster, self.name, self.address = cluster, name, address
        self.state, self.booted = "running", -cluster.chance.uniform(20, 1e6)
        self.outages = Counter()  # why it has no power
        self.changes = 0

    def power(self, why, on):
        self.outages[why] += -1 if on else 1
        if self.outages.total():  # the power supply's capacitors last for a moment
            self.cluster.clock.after(self.cluster.chance.uniform(0, 1.5), self._drain)
        elif self.state == "off":
            self.boot()

    def boot(self, seconds=None):
        if self.outages.total():
            return
        self.become("booting")
        seconds = seconds or self.cluster.chance.uniform(20, 100)
        self.unless_changed(seconds, lambda: self.become("running"))

    def unless_changed(self, seconds, act):
        """Do ``act`` later, if the machine has kept its state."""
        changes = self.changes
        self.cluster.clock.after(seconds, lambda: self.changes == changes and act())

    def become(self, state):
        before, self.state, self.changes = self.state, state, self.changes + 1
        if (before, state) == ("booting", "running"):
            self.booted = self.cluster.clock.now - 15
        self.cluster.clock.log(f"{self.name} is {state}")
        self.cluster.changed(self, before)

    def _drain(self):
        if self.outages.total() and self.state != "off":
            self.become("off")


class Network:
    def __init__(self, cluster):
        self.cluster = cluster
        self.unplugged = Counter()  # by name
        self.lost = Counter()  # by sender and receiver
        self.lossy = Counter()  # the machines whose requests arrive, while replies may not
        self.loss = 0.3  # the share of those replies
        self._names = {one.address: name for name, one in cluster.machines.items()}
        # systemd-networkd removes the routes of a link without a carrier
        self._drops_routes = cluster.chance.random() < 0.5

    def is_up(self, name):
        machine = self.cluster.machines.get(name)
        return not self.unplugged[name] and (machine is None or machine.state == "running")

    def connects(self, one, other):
        """Ping and TCP need both directions."""
        if one == other:
            return self.cluster.machines[one].state == "running"
        is_lost = self.lost and (self.lost[one, other] or self.lost[other, one])
        return self.is_up(one) and self.is_up(other) and not is_lost

    def loses_reply(self, name):
        return self.lossy[name] and self.cluster.chance.random() < self.loss

    def answering(self, addresses, seconds, pace_s=0.25):
        """Takes the place of reach.answering."""
        process, found = current(), set()
        me = process.machine.name
        for _ in range(round(seconds / pace_s)):
            if len(found) == len(addresses):
                break
            if self.unplugged[me] and self._drops_routes:
                raise OSError(errno.ENETUNREACH, "Network is unreachable")
            for address in addresses:
                name = self._names[address]
                if address not in found and self.connects(me, name) and not self.loses_reply(me):
                    found.add(address)
            process.sleep(pace_s)
        self.cluster.judge.probed(me, {self._names[one]: one in found for one in addresses})
        return found
