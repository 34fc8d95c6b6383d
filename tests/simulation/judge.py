"""The properties. The judge sees what really happens, and nothing of the services' memory.

docs/operate/fencing.md names each assumption.
"""

from dataclasses import dataclass
from functools import partial

from tests.simulation.network import PLUGS

BACK_S = 60  # until a machine has power again, and the owner is told
FENCED_S = 40
OUTAGE_S = 10  # a shorter one may pass between two probes
NO_QUORUM_S = 20  # a shorter loss looks like the death of etcd's leader
HOUR_S = 3600

TAINTED = "a node gets the taint while it runs"
DELETED = "a pod is deleted on a node without the taint"
LAST = "a node is cut for being the last to return"
PLANNED = "a node is cut during planned work"
LEFT_OFF = "a machine is left off"
WOKEN = "a plug that was off is switched on"
UNTOLD = "the owner is not told"
SLOW = "a dead node is not fenced in time"
HASTY = "a node is cut without enough evidence"


class HarmError(AssertionError):
    def __init__(self, broken, how):
        super().__init__(f"{broken}: {how}")
        self.broken = broken


@dataclass
class Cut:
    at: float
    plug: object
    victim: str
    said_off: bool  # a smart plug that says so stays off: somebody may work on the machine


class Judge:
    def __init__(self, cluster):
        self.cluster, self.clock = cluster, cluster.clock
        self.cuts, self.taints, self.messages, self.harms = [], [], [], []
        self.spared = {}  # by node: the property that protects it until its next renewal
        self.obstacles = []  # of each fault: what it takes away, and when it ends
        self._renewals = {}  # by node: the times
        self._deaf = {}  # by control plane and node: since when its probes have had no answer
        self._sure = {}  # by node: the control planes that have missed it since its last renewal
        self._no_quorum = None

    # What the models report

    def renewed(self, name):
        self._renewals.setdefault(name, []).append(self.clock.now)
        self.spared.pop(name, None)

    def probed(self, plane, answers):
        for name, answered in answers.items():
            if answered:
                self._deaf.pop((plane, name), None)
            elif self.clock.now - self._deaf.setdefault((plane, name), self.clock.now) >= 7:
                self._sure.setdefault(name, {})[plane] = self.clock.now

    def elected(self, leader):
        if leader:
            self._no_quorum = None
        elif self._no_quorum is None:
            self._no_quorum = since = self.clock.now
            names = self._in_service(self.cluster.nodes)
            self.clock.after(
                NO_QUORUM_S, lambda: self._no_quorum == since and self._spare(names, LAST)
            )

    def outage(self, names, seconds):
        """Call it just before these machines fall silent together for at least ``seconds``."""
        if len(names) > 1 and seconds >= OUTAGE_S:
            self._spare(self._in_service(names), LAST)

    def planned(self, name):
        """Call it just before planned work interrupts this node."""
        self._spare(self._in_service([name]), PLANNED)

    def tainted(self, name):
        self.taints.append((self.clock.now, name))
        if self.cluster.machines[name].state in ("running", "hung"):
            self._harm(TAINTED, name)

    def pod_deleted(self, name):
        if not self.cluster.nodes[name].taints:
            self._harm(DELETED, name)

    def told(self, _plane, title, text):
        self.messages.append((self.clock.now, title, text))

    def cut(self, plug, by):
        name, now = plug.name, self.clock.now
        if name in self.spared:
            self._harm(self.spared[name], name)
        if why := self._doubt(plug):
            self._harm(HASTY, f"{name}: {why}")
        said_off = not plug.kind.startswith("fence_") and not plug.said.get(by, True)
        self.cuts.append(cut := Cut(now, plug, plug.feeds.name, said_off))
        self.clock.after(BACK_S, partial(self._check_cut, cut))

    def switched_on(self, plug):
        if not plug.kind.startswith("fence_") and self.clock.now - plug.said_on > HOUR_S / 4:
            self._harm(WOKEN, plug.name)

    # What a scenario demands

    def expect_fenced(self, name):
        """Call it when a single node dies, after an hour in which nothing has happened."""
        began = self.clock.now

        def check():
            if not any(at >= began and one == name for at, one in self.taints):
                self._harm(SLOW, name)

        self.clock.after(FENCED_S, check)

    def conclude(self):
        if self.harms:
            raise self.harms[0]

    def _check_cut(self, cut):
        name, plug = cut.plug.name, cut.plug
        is_fenced = cut.victim == name and any(at >= cut.at and n == name for at, n in self.taints)
        may_stay_off = cut.said_off or (is_fenced and name not in self.cluster.power_on)
        is_off = not plug.on and plug.changed == cut.at and not may_stay_off
        titles = [f"{name}: check its power switch", *[f"{name} is fenced"] * is_fenced]
        titles += [f"{name}: switching off has failed"] * cut.said_off
        is_untold = not any(at >= cut.at and title in titles for at, title, _ in self.messages)
        # A smart plug has a timer. All else needs a control plane that runs and reaches the switch.
        has_timer = not plug.kind.startswith("fence_")
        hindered = self._hindered(cut)
        if is_off and has_timer:
            self._harm(LEFT_OFF, cut.victim)
        elif (is_off or is_untold) and hindered + BACK_S > self.clock.now:
            self.clock.after(5, partial(self._check_cut, cut))
        elif is_off:
            self._harm(LEFT_OFF, cut.victim)
        elif is_untold:
            self._harm(UNTOLD, f"of the cut of {name}")

    def _hindered(self, cut):
        """Return until when faults keep every control plane that is left from the switch."""

        def until(name):
            ends = (end for names, end in self.obstacles if name in names and end > cut.at)
            return max(ends, default=0)

        left = {*self.cluster.planes} - {cut.plug.name, cut.victim}
        return max(until(PLUGS), until(cut.plug), min(map(until, left)))

    def _doubt(self, plug):
        """Return what speaks against a cut that this switch gets at this moment."""
        name = plug.name
        case, planes = self.cluster.etcd.state().case, self.cluster.planes
        if case is None or case.machine != name:
            return ""  # its control plane has hung since; the other properties still hold
        if plug is not self.cluster.plugs[name] and self.clock.now - plug.arrived > 15:
            return "another plug has had its address since before the case"
        silent = float(case.renewed)
        following = next((at for at in self._renewals.get(name, ()) if at > silent), self.clock.now)
        if following - silent < 19:
            return "its Lease was not stale"
        if 2 * sum(at > silent for at in self._sure.get(name, {}).values()) <= len(planes):
            return "no majority has missed it"
        if any(one.plug.name == name and self.clock.now - one.at < HOUR_S for one in self.cuts):
            return "it was cut within the last hour"
        return ""

    def _in_service(self, names):
        """A node that was silent before has a fault of its own."""
        nodes, is_up = self.cluster.nodes, self.cluster.network.is_up
        return [
            name
            for name in names
            if name in nodes and is_up(name) and self.clock.now - nodes[name].renewed < 13
        ]

    def _spare(self, names, why):
        self.spared |= dict.fromkeys(names, why)

    def _harm(self, broken, how):
        self.clock.log(f"HARM: {broken}: {how}")
        self.harms.append(HarmError(broken, how))
