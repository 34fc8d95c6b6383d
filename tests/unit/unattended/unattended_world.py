"""A model of the API and of the machines, in which the programs for updates run and are killed."""

import fcntl
import json
from dataclasses import replace
from pathlib import Path

from deploys.unattended import programs
from deploys.unattended.documents import settings
from deploys.unattended.programs import GO, WEEK, Failure, turns, updates
from tests.unit.documents.document_sites import rack

SITE = rack(updates="Sat 02:00-05:00")
NAMES = ("b1", "b2", "x1", "x2", "x3")
DISRUPTIVE = ("hand over", "install updates", "reboot")


class Killed(BaseException):
    """The program ends at once."""


class World:
    """``failing``: steps that fail. ``left``: commands until the kill, which comes before or after
    a command's effect. ``meanwhile`` runs whenever a program sleeps."""

    def __init__(self, folder: Path, monkeypatch):
        self.folder, self.log, self.failing, self.left = folder, [], set(), -1
        self.requests = {name: {} for name in NAMES}
        self.versions, self.lease, self.cordoned = dict.fromkeys(NAMES, 1), None, set()
        self.pending, self.needs_reboot, self.unproven = set(), set(), set()
        self.is_open, self.meanwhile, self.backing_up = True, lambda: None, set()
        for module in (programs, updates, turns):
            monkeypatch.setattr(module, "run", self.run)
        monkeypatch.setattr(programs.time, "sleep", lambda _: self.meanwhile())
        monkeypatch.setattr(programs.Settings, "is_open", lambda *_: self.is_open)
        monkeypatch.setattr(updates, "LOCK_S", 0)
        self.handlers = {}
        monkeypatch.setattr(updates.signal, "signal", self.handlers.__setitem__)
        self.settings = {machine.name: self._settings(machine) for machine in SITE.machines}

    def _settings(self, machine):
        real, own = settings(SITE, machine), self.folder / machine.name
        own.mkdir(parents=True)
        (own / "lock").touch()
        names = ("lock", "begun", "used", "rebooted", "rebooting")
        files = {name: str(own / name) for name in names}
        steps = {name: f"{machine.name}:{name}" for name in real.steps}
        commands = {"request": ("curl", machine.name), "kubectl": ("kubectl",)}
        return replace(real, steps=steps, minutes=WEEK, **commands, **files)

    def state(self, name):
        return self.requests[name].get("state", "")

    def write(self, name, **data):
        self.requests[name] |= data
        self.versions[name] += 1

    def boot(self, name):
        self.needs_reboot.discard(name)
        Path(self.settings[name].rebooting).unlink(missing_ok=True)

    def run(self, words, what, stdin=""):
        self._count()
        answer = getattr(self, words[0])(*words[1:], stdin=stdin)
        self._count()
        return answer

    def _count(self):
        self.left -= 1
        if self.left == 0:
            raise Killed

    def curl(self, name, *words, stdin):
        if words:
            data = json.loads(words[-1])["data"]
            assert "state" not in data or name not in self.unproven, "ended without the gate"
            self.write(name, **data)
        return json.dumps({"data": self.requests[name]})

    def kubectl(self, verb, *words, stdin):
        if verb == "create":
            assert self.lease is None
            self.lease = json.loads(stdin)
        elif verb == "delete":
            self.lease = None
        elif verb == "patch":
            name, patch = words[1].removeprefix("machine-"), json.loads(words[-1])
            if patch["metadata"]["resourceVersion"] != str(self.versions[name]):
                raise Failure("Conflict")
            self.write(name, **patch["data"])
        items = [
            {"kind": "ConfigMap", "data": data,
             "metadata": {"name": f"machine-{name}", "resourceVersion": str(self.versions[name])}}
            for name, data in self.requests.items()
        ]  # fmt: skip
        return json.dumps({"items": [*items, *filter(None, [self.lease])]})

    @property
    def holder(self):
        return self.lease and self.lease["spec"]["holderIdentity"]

    def sh(self, _, script, stdin):
        name, step = script.split(":")
        if step == "list running backups":
            return "homelab-volumes\n" * (name in self.backing_up)
        self.log.append(step)
        verb, _, target = step.partition(" ")
        if step in DISRUPTIVE or verb in ("drain", "uncordon") or step == "serve again":
            assert is_locked(self.settings[name].lock), f"{step} without the deploy's lock"
        if step in DISRUPTIVE:
            assert self.state(name) == GO, f"{step} without the turn"
            self.unproven.add(name)
        if step in self.failing:
            raise Failure(f"{step} failed")
        if verb == "drain":
            self.cordoned.add(target)
        elif verb == "uncordon":
            self.cordoned.discard(target)
        elif step == "gate":
            self.unproven.discard(name)
        elif step == "install updates" and name in self.pending:
            self.pending.remove(name)
            self.needs_reboot.add(name)
        elif step == "reboot":
            self.boot(name)
            raise Killed
        due = {"list updates": self.pending, "reasons to reboot": self.needs_reboot}
        return "Inst tea [1] (2)\n" if name in due.get(step, ()) else ""


def is_locked(path):
    with Path(path).open() as file:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return True
    return False
