"""Models of power switches: Tasmota and Shelly by their HTTP requests, and a fence agent."""

import json
from urllib.parse import parse_qsl, urlsplit

from deploys.fencing.programs import Failure
from deploys.fencing.programs.switch import AGENT_S, REQUEST_S
from tests.simulation.clock import current
from tests.simulation.network import PLUGS

KINDS = "tasmota", "shelly", "fence_ipmilan"
BACKLOG_S = 0.2  # between two commands: Tasmota's SetOption34
POWER_WAIT_S = 2  # of fence_ipmilan, after which it reads the state again


class Plug:
    """``name``: the machine whose switch it is by the inventory. ``feeds``: what it switches."""

    def __init__(self, cluster, name, kind, feeds):
        self.cluster, self.name, self.kind, self.feeds = cluster, name, kind, feeds
        self.mac, self.arrived = f"mac of {feeds.name}", cluster.clock.now
        self.on, self.dead, self.changed = True, 0, -1e9
        self.lag_s = 0  # for so long, it reports the state before its last change
        self.says_on = 0
        self.said, self.said_on = {}, -1e9  # its last report by control plane; when one was "on"
        self._timers, self._backlog = 0, []

    def turn(self, on, by=None):
        """``by``: the control plane that has asked for it."""
        if on == self.on:
            return
        self.on, self.changed = on, self.cluster.clock.now
        self.cluster.clock.log(f"the switch of {self.name} goes {'on' if on else 'off'}")
        if by and on:
            self.cluster.judge.switched_on(self)
        if by and not on:
            self.cluster.judge.cut(self, by)
            self.cluster.happened("cut")
        self.feeds.power("switch", on)

    def reported(self):
        is_stale = self.cluster.clock.now - self.changed < self.lag_s
        is_on = bool(self.says_on) or self.on != is_stale
        self.said[current().machine.name] = is_on
        self.said_on = self.cluster.clock.now if is_on else self.said_on
        return is_on

    def shelly(self, by, path, query):
        """Each switching ends the timer."""
        if path == "/shelly":
            return {"mac": self.mac}
        if "turn" in query:
            self.turn(query["turn"] == "on", by)
            back_s = float(query.get("timer", 0))
            self._set_timer(back_s, lambda: back_s and self.turn(not self.on))
        return {"ison": self.reported(), "has_timer": "timer" in query}

    def tasmota(self, by, _, query):
        """As CommandHandler and CmndBacklog in Tasmota's support_command.ino: each command ends the
        running Delay, a Backlog is appended to the queue, and only an empty one clears that."""
        word, _, rest = query["cmnd"].lower().partition(" ")
        if word == "backlog":
            self._backlog = (
                [*self._backlog, *((by, one) for one in rest.split(";"))] if rest else []
            )
        self._set_timer(BACKLOG_S, self._next_of_backlog)
        if word == "status":
            return {"StatusNET": {"Mac": self.mac}}
        if word == "power1" and rest:
            self.turn(rest == "on", by)
        return {"POWER": "ON" if self.reported() else "OFF"} if word == "power1" else {}

    def _next_of_backlog(self):
        if self._backlog:
            by, command = self._backlog.pop(0)
            word, _, rest = command.partition(" ")
            if word == "power1":
                self.turn(rest == "on", by)
            self._set_timer(int(rest) / 10 if word == "delay" else BACKLOG_S, self._next_of_backlog)

    def _set_timer(self, seconds, act):
        self._timers = mine = self._timers + 1
        self.cluster.clock.after(seconds, lambda: self._timers == mine and act())


def request(cluster, switch, path, _headers):
    """Takes the place of Switch._request."""

    def answer(plug, me):
        url = urlsplit(path)
        return getattr(plug, plug.kind)(me, url.path, dict(parse_qsl(url.query)))

    return 200, "", json.dumps(_ask(cluster, switch, answer, 0.3, REQUEST_S)).encode()


def agent(cluster, switch, action):
    """Takes the place of Switch._agent."""

    def answer(plug, me):
        if action != "status":
            plug.turn(action == "on", me)
            return 0, "Success"
        return (0, "Status: ON") if plug.reported() else (2, "Status: OFF")

    found = _ask(cluster, switch, answer, 1, AGENT_S)
    current().sleep(0 if action == "status" else POWER_WAIT_S + cluster.chance.uniform(0, 1))
    return found


def _ask(cluster, switch, answer, slowest_s, limit_s):
    process, plug = current(), cluster.at_address[switch.address]
    me = process.machine.name
    process.sleep(cluster.chance.uniform(0.01, slowest_s / 2))
    if not plug.dead and cluster.network.connects(me, PLUGS):
        found = answer(plug, me)
        process.sleep(cluster.chance.uniform(0.01, slowest_s / 2))
        if cluster.network.connects(me, PLUGS) and not cluster.network.loses_reply(me):
            return found
    process.sleep(limit_s)
    raise Failure(f"the power switch {switch.address} does not answer")
