"""The course of one fault: cause it, end it, and wait until the rack is healthy again."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field

from deploys.host.operations.power import BOOT_ID
from homelab.hints import hint
from homelab.site import Machine, Site
from homelab_tools import ssh
from homelab_tools.drill import faults, health, scripts
from homelab_tools.drill.faults import StopError
from homelab_tools.drill.locks import SILENT_S, Locks
from homelab_tools.drill.record import Record
from homelab_tools.screens.terminal import Terminal
from homelab_tools.wording import few

PULL_S = 300  # to walk to the rack
OFF_S = 20  # how long the plug stays out
# With --url: longer than the 47 s for which Kubernetes sends requests to a dead node's pods, and
# shorter than a smart plug's own timer, BACK_S in deploys/fencing/programs/command.py.
URL_OFF_S = 50
SETTLE_S = 3.0  # for the balancers to use the machine again
SCRIPT_S = 180
POLL_S = 2.0
REPEAT_S = 30  # of the progress, without a terminal


@dataclass
class Course:
    """``wait_s`` is the limit for a machine to come back. All that happens goes into ``record``."""

    site: Site
    machine: Machine
    record: Record
    locks: Locks
    terminal: Terminal
    wait_s: int
    _off: list[str] = field(default_factory=list)  # the machines that have been silent
    INTERRUPTED = "Do not pull a plug. If one is out, plug it in again."

    @property
    def off_s(self) -> int:
        """How long the machine stays without power."""
        return URL_OFF_S if self.record.urls else OFF_S

    def run(self) -> None:
        """StopError if the fault is not the planned one."""
        fault, name = self.record.fault, self.machine.name
        boot = self._boot(name) if fault.whole_machine else ""
        if fault.whole_machine and not boot:
            raise StopError(f"{name} does not answer. See more: {hint('status')}")
        try:
            self._strike()
            if fault is faults.PLUG:
                self._plug(boot)
            elif fault is faults.REBOOT:
                self._await_return([name], lambda one: self._boot(one) not in ("", boot))
            else:
                for _ in self._waiting("The fault lasts", faults.HOLD_S, 0.2):
                    pass
        except KeyboardInterrupt:
            if fault is faults.PLUG:
                self._tell(self.INTERRUPTED)
            elif fault is faults.REBOOT:
                self._tell(f"A reboot that has begun goes on. Watch it: {hint('status')}")
            raise
        finally:
            self._undo()
        if not self.record.left:
            self._await_health()
        if fault is faults.PLUG and self._off != [name]:
            raise StopError(f"The plug of {name} was to be pulled, but {self._silent_ones()}.")

    def _strike(self) -> None:
        record, name = self.record, self.machine.name
        script = scripts.strike(self.site, record.fault, self.machine)
        began = time.monotonic()
        if record.fault is not faults.PLUG:
            record.began, record.marks["fault"] = began, began
        reply = ssh.run(self.locks.logins[name], script, SCRIPT_S)
        # The machine may close the connection before the script's end.
        reboots = reply.output.splitlines()[-1:] == [scripts.REBOOTS]
        if reply.failure and not reboots:
            record.began = 0.0
            raise StopError(f"{name}: the fault did not begin: {reply.failure}")
        if record.fault is faults.API:  # the script's last command has caused it
            record.marks["fault"] = time.monotonic()
        if record.fault is faults.REBOOT:
            self._off.append(name)

    def _undo(self) -> None:
        record, name = self.record, self.machine.name
        if record.fault.whole_machine and not self.locks.has(name):
            return  # its boot does it
        if record.fault is faults.REBOOT and self._off and not record.left:
            return  # it has rebooted, or is about to
        if failure := ssh.run(self.locks.logins[name], scripts.UNDO, SCRIPT_S).failure:
            note = f"This computer could not undo the fault on {name} ({failure}); its timer does."
            record.notes.append(note)
            self._tell(note)
        elif not record.fault.whole_machine:
            record.away = record.marks["undone"] = time.monotonic()

    def _plug(self, boot: str) -> None:
        record, name, limit = self.record, self.machine.name, min(PULL_S, self.wait_s)
        self._tell(
            f"Pull the power plug of {name} ({self.machine.address}) now, and no other. Plug it in "
            "again when this command says so, or after a minute at the latest."
        )
        if not any(self.locks.silent() for _ in self._waiting("Waiting for the plug", limit, 0.2)):
            raise StopError(
                f"All machines still answer after {limit} s. Do not pull the plug any more. If you "
                f"have pulled one, it is another device's, or {name} has a second power supply."
            )
        self._off = self.locks.silent(SILENT_S / 2)  # those that were lost together
        record.began = record.marks["fault"] = min(self.locks.holds[n].heard for n in self._off)
        if self._off == [name]:
            for _ in self._waiting(
                f"{name} is off. Leave its plug out", self.off_s - SILENT_S, 0.2
            ):
                if self._off != [name]:
                    break
        else:
            self._tell(f"Pull no other plug: {self._silent_ones()}.")
        record.machine = few(self._off)
        self._tell("Plug it in again now, and switch the machine on if it stays off.")
        self._await_return(self._off, lambda one: bool(self._boot(one)))
        if self._off == [name] and not record.left and self._boot(name) == boot:
            record.notes.append(f"{name} has not booted: it has lost its network, not its power.")

    def _silent_ones(self) -> str:
        if len(self._off) == len(self.site.machines):
            return "all machines went silent: the switch, a power strip, or this computer's network"
        return f"{few(self._off)} went silent"

    def _await_return(self, names: list[str], is_back: Callable[[str], bool]) -> None:
        """``names`` may grow meanwhile."""
        back: set[str] = set()
        absent = time.monotonic()
        for _ in self._waiting(f"Waiting for {few(names)}", self.wait_s, POLL_S):
            away, asked = [name for name in names if name not in back], time.monotonic()
            for name, answers in zip(away, ssh.on_all(is_back, away), strict=True):
                if answers:
                    self.locks.take_one(name)
                    if self.locks.has(name):
                        back.add(name)
            if back >= {*names}:
                self.record.away, self.record.marks["back"] = absent, time.monotonic()
                return
            absent = asked
        away = [name for name in names if name not in back]
        self.record.left = not_back(away, self.wait_s, still_on=self.locks.has(away[0]))

    def _await_health(self) -> None:
        limit, logins = self.site.timings.gate_s, self.locks.logins
        hit = {name: logins[name] for name in (self.machine.name, *self._off)}
        wrong = ["no time to ask"]
        for _ in self._waiting("Waiting until the cluster is healthy", limit, POLL_S):
            if wrong := health.unmet(self.site, hit):
                continue
            if "ready" not in self.record.marks:
                time.sleep(SETTLE_S)
                self.record.marks["ready"] = time.monotonic()
            status, wrong = health.read_status(self.site)
            if not wrong:
                self.record.marks["healthy"] = time.monotonic()
                self.record.holder_after = faults.holder(status)
                return
        head = f"The cluster is not healthy {limit} s after the fault. Interrupt no other machine."
        self.record.left = "\n".join([head, *wrong, f"Causes and fixes: {hint('drift')}"])

    def _waiting(self, what: str, seconds: float, pause: float) -> Iterator[None]:
        """Yields until the time is over. It shows the progress, and notices another plug."""
        began, shown = time.monotonic(), -1
        while (spent := time.monotonic() - began) < seconds:
            text = f"{what}: {spent:.0f} of {seconds:.0f} s"
            self.terminal.status(text)
            if not self.terminal.is_live and spent // REPEAT_S > shown:
                shown = int(spent // REPEAT_S)
                self.terminal.say(text)
            if self.record.fault is faults.PLUG and self._off:
                for name in self.locks.silent():
                    if name not in self._off:
                        self._off.append(name)
                        self._tell(f"{name} is silent too. Plug everything in again at once.")
            yield
            time.sleep(pause)

    def _boot(self, name: str) -> str:
        """What changes with each boot; "" if the machine does not answer."""
        reply = ssh.run(self.locks.logins[name], BOOT_ID, health.ANSWER_S)
        return "" if reply.failure else reply.output.strip()

    def _tell(self, text: str) -> None:
        self.terminal.say(text, "bold", err=True)


def not_back(names: list[str], seconds: int, still_on: bool) -> str:
    if still_on:
        look = "See there what delays it: systemctl list-jobs"
        return f"{few(names)} has not rebooted within {seconds} s, and still may. {look}"
    return (
        f"{few(names)} has not come back within {seconds} s. Interrupt no other machine.\n"
        "Check its plug, press its power button, and look at its screen. Its BIOS may be set to "
        "stay off after a power loss, or wait for a key.\n"
        f"Then: {hint('status')}\n"
        f"Only if it is dead, take it out of the cluster: {hint('reset', machine=names[0])}"
    )
