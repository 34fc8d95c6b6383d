"""Ask all machines whether they reach one that seems to be off."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from deploys.fencing.by_hand import reach_script
from homelab.site import Machine, Site
from homelab_tools import ssh
from homelab_tools.ssh import UNREACHED
from homelab_tools.wording import few

PROBE_S = 3
ANSWER_S = 20  # longer than ssh's ConnectTimeout


@dataclass(frozen=True)
class Sightings:
    """All by the machines' names."""

    reached: Mapping[str, Sequence[str]]  # for each machine that was asked: those that it reaches
    failures: Mapping[str, str]  # for each other machine: why it could not be asked

    def doubt(self, name: str) -> str:
        """Why this machine may be on; "" if nothing speaks for that."""
        if name in self.reached:
            return f"{name} answers this computer"
        if witnesses := self._reaching(name):
            return f"{name} still answers {few(witnesses)}"
        for other, failure in self.failures.items():
            if other == name and not UNREACHED.search(failure):
                return f"{name} may be on ({failure})"
            if self._reaching(other) or not UNREACHED.search(failure):
                return f"{other} runs, but can't be asked whether it reaches {name} ({failure})"
        return ""

    def _reaching(self, name: str) -> list[str]:
        return [witness for witness, names in self.reached.items() if name in names]


def ask(site: Site) -> Sightings:
    """Each machine probes all machines: one that can't be asked must be silent for all, too."""
    names = {machine.address: machine.name for machine in site.machines}
    script = reach_script([*names], PROBE_S)

    def one(machine: Machine) -> ssh.Reply:
        return ssh.run(ssh.login_of(machine), script, ANSWER_S)

    reached, failures = {}, {}
    for machine, reply in zip(site.machines, ssh.on_all(one, site.machines), strict=True):
        head, *found = reply.output.split() or [""]
        if head == "answering:" and not reply.failure:
            reached[machine.name] = [names[address] for address in found if address in names]
        else:
            failures[machine.name] = reply.failure or "the login runs no commands"
    return Sightings(reached, failures)
