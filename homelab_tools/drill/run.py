"""A drill: for each fault the checks, the question, and its course while the probes run."""

from __future__ import annotations

import secrets
import shutil
import subprocess
import sys
import time
from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime
from functools import cached_property
from pathlib import Path
from tempfile import TemporaryDirectory, TemporaryFile

from click import ClickException

from deploys.host.operations.power import BOOT_ID
from homelab.hints import hint
from homelab.private_folder import make_folder_of
from homelab.site import Machine, Site, derived
from homelab_tools import kubeconfig, membership, ssh
from homelab_tools.drill import applications, faults, health, page, power_switch, scripts, urls
from homelab_tools.drill.clients import Clients
from homelab_tools.drill.course import Course
from homelab_tools.drill.faults import Fault, StopError
from homelab_tools.drill.locks import Locks
from homelab_tools.drill.record import AFTER_S, BEFORE_S, Record
from homelab_tools.drill.report import Report, as_text
from homelab_tools.drill.verdict import judge
from homelab_tools.probe.running import ProbeError, Running
from homelab_tools.screens.terminal import Terminal
from homelab_tools.status.judge import Status
from operations.health_check import run_check

# How long URLs are measured after the cluster is healthy; longer while their requests are bad.
WATCH_S, WATCH_MOST_S = 10, 60


@dataclass(frozen=True)
class Request:
    """The command's arguments."""

    faults: Sequence[str]
    machine: str | None
    html: Path | None
    wait: int
    yes: bool
    dry: bool
    switch: bool = False
    url: Sequence[str] = field(default=(), repr=False)
    ca: Path | None = None


class Drill:
    def __init__(self, site: Site, request: Request, terminal: Terminal) -> None:
        self.site, self.request, self.terminal = site, request, terminal
        self.report = Report(site.name, datetime.now().astimezone())
        name = f"drill-{self.report.at:%Y%m%d-%H%M%S}.html"
        self.file = (request.html or derived.out_folder(site) / name).absolute()
        self.urls: list[urls.Url] = []

    def run(self) -> Report:
        """Whatever ends it, the report and its page have the faults so far."""
        report = self.report
        try:
            if self.request.switch:
                power_switch.require_switch(self.site, self.request.faults, self.request.machine)
            chosen = faults.select(self.site, self.request.faults, self.request.machine)
            self._check_controller()
            self._check_urls()
            try:
                self._each(chosen)
            finally:
                self.locks.release()
        except (StopError, ProbeError, ClickException) as error:
            report.stopped = str(error)
        except KeyboardInterrupt:
            report.stopped, report.interrupted = (
                f"Interrupted. See the cluster: {hint('status')}",
                True,
            )
        if report.outcomes:
            try:
                self.file.write_text(page.render(report), encoding="utf-8")
                report.page = self.file
            except OSError as error:
                report.stopped += f"\n{self.file} can't be written: {error.strerror}"
        return report

    @cached_property
    def locks(self) -> Locks:
        logins = ssh.on_all(ssh.login_of, self.site.machines)
        return Locks({m.name: login for m, login in zip(self.site.machines, logins, strict=True)})

    @cached_property
    def clients(self) -> Clients:
        clients = Clients(self.site, kubeconfig.fetch(self.site))
        self.report.notes += clients.notes
        for note in clients.notes:
            self.terminal.say(note)
        return clients

    def _check_controller(self) -> None:
        if not shutil.which("ssh"):
            raise StopError("ssh is missing: sudo apt install openssh-client")
        try:
            if not self.request.html:
                make_folder_of(self.file)
            TemporaryFile(dir=self.file.parent).close()
        except OSError as error:
            why = f"The page can't be written into {self.file.parent}: {error.strerror}"
            raise StopError(f"{why}. Name another file by --html") from None

    def _check_urls(self) -> None:
        self.urls = urls.check(self.request.url, self.request.ca, derived.out_folder(self.site))
        for url in self.urls:
            self.report.notes.append(url.note)
            self.terminal.say(url.note)

    def _each(self, chosen: Sequence[Fault]) -> None:
        status = None
        for fault in chosen:
            status = status if status and self.request.dry else self._require_health()
            machine = faults.victim(self.site, status, fault, self.request.machine)
            self._require_another_computer(fault, machine)
            clients = self.clients
            lead = f"{fault.name}: "
            effect = power_switch.EFFECT if self.request.switch else fault.effect
            self.terminal.prose(lead, f"{fault.title.format(machine.name)}. {effect}")
            if self.request.dry:
                self.report.planned.append({"fault": fault.name, "machine": machine.name})
                continue
            if not self.request.yes:
                self._ask(fault)
                status = self._require_health()  # the question may have waited for hours
                if fault is faults.VIP and faults.holder(status) != machine.name:
                    raise StopError("The VIP has moved meanwhile. Run the same command again.")
            self._require_own_check(machine)
            record = Record(fault, machine.name, faults.holder(status), urls=self.urls)
            self._measure(clients, machine, record)
            if "healthy" not in record.marks or any(one.faults for one in record.verdicts):
                return

    def _require_health(self) -> Status:
        site, locks = self.site, self.locks
        self.terminal.say(f"Checking that {site.name} is healthy.", "dim")
        locks.take()
        status, wrong = health.read_status(site)
        silent = [name for name in locks.logins if not locks.has(name)]
        wrong += [f"{name}: no lock: {locks.holds[name].failure or 'lost'}" for name in silent]
        wrong += health.unmet(site, {n: one for n, one in locks.logins.items() if n not in silent})
        if not wrong:
            wrong += membership.problems(site, locks.logins)
        if not wrong:
            login = locks.logins[derived.control_planes(site)[0].name]
            reply = ssh.run(login, scripts.quorum_check(site), health.ANSWER_S)
            if reply.failure:
                wrong.append(f"quorum guard: {reply.output.strip() or reply.failure}")
        if wrong:
            then = f"Causes and fixes: {hint('drift')}"
            if status.blank:
                then = f"It has no cluster yet: {hint('plan')}"
            head = f"{site.name} is not healthy, so it gets no fault:"
            raise StopError("\n".join([head, *(f"  {line}" for line in wrong), then]))
        return status

    def _require_another_computer(self, fault: Fault, machine: Machine) -> None:
        if not fault.whole_machine:
            return
        here = subprocess.run(["sh", "-c", BOOT_ID], capture_output=True, text=True).stdout
        if here == ssh.run(self.locks.logins[machine.name], BOOT_ID, health.ANSWER_S).output:
            raise StopError(
                f"{fault.name}: this command runs on {machine.name}, and would end with it. "
                "Start it on another computer, or name another machine by --machine."
            )

    def _require_own_check(self, machine: Machine) -> None:
        program, seconds = self.site.health_check, self.site.timings.gate_s
        if program and (reason := run_check(program, machine.name, seconds)):
            raise StopError(f"{machine.name} gets no fault: your health check fails.\n{reason}")

    def _ask(self, fault: Fault) -> None:
        if not (sys.stdin and sys.stdin.isatty()):
            named = {
                "machine": self.request.machine,
                "html": self.request.html,
                "ca": self.request.ca,
            }
            given = [word for key, one in named.items() if one for word in (f"--{key}", str(one))]
            given += ["--switch"] if self.request.switch else []
            given += [word for url in self.request.url for word in ("--url", url)]
            again = hint("drill", *self.request.faults, *given, "-y")
            if any(map(urls.may_hold_secret, self.request.url)):
                again = "run the same command with -y"
            raise StopError(f"There is no terminal to ask, so nothing was done. Next: {again}")
        if not self.terminal.confirm(f"Do this on the cluster {self.site.name}?"):
            raise StopError(f"Stopped before the fault {fault.name}.")

    def _measure(self, clients: Clients, machine: Machine, record: Record) -> None:
        run = f"drill-{secrets.token_hex(4)}"
        kind = power_switch.SwitchCourse if self.request.switch else Course
        course = kind(self.site, machine, record, self.locks, self.terminal, self.request.wait)
        probes = clients.probes(run) | {url.name: url.probe for url in self.urls}
        with (
            TemporaryDirectory(prefix="homelab-probes-") as folder,
            Running(probes, Path(folder), {url.variable: url.text for url in self.urls}) as running,
        ):
            time.sleep(BEFORE_S)
            try:
                course.run()
                if self.urls and "healthy" in record.marks:
                    record.ended = self._watch(running)
            finally:
                if record.began:
                    record.ended = record.ended or time.monotonic()
                    time.sleep(AFTER_S)
                    running.check()
                    running.stop()
                    record.seen = running.all_attempts()
                    record.verdicts = clients.judge(run, record.seen)
                    self.report.outcomes.append(judge(self.site, record))
                    self.terminal.say(as_text(self.report.outcomes[-1]))

    def _watch(self, running: Running) -> float:
        """Go on measuring the URLs, and return the end: an application may be back later than its
        machine. Requests of the last seconds may still be open, so they are not judged."""
        self.terminal.say("Measuring the URLs after the return.", "dim")
        limit = time.monotonic() + WATCH_MOST_S
        time.sleep(WATCH_S)
        while (end := time.monotonic() - AFTER_S) < limit:
            if all(applications.is_quiet(running.attempts(url.name), end) for url in self.urls):
                break
            time.sleep(1)
        return end
