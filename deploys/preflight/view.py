"""The input of a condition, :class:`View`, and its output, :class:`Problem`."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass

from facts.preflight.survey import Survey
from homelab.site import derived
from homelab.site.model import Machine, Site


@dataclass(frozen=True)
class Problem:
    """A condition that a machine does not meet. It stops the run if ``fatal``, or is a warning."""

    machine: str
    condition: str
    value: str
    fix: str
    fatal: bool = True

    def __str__(self) -> str:
        return f"{self.machine}: {self.condition}: {self.value}. {self.fix}"


@dataclass(frozen=True)
class View:
    """One machine, and the surveys of all."""

    site: Site
    machine: Machine
    survey: Survey
    all: Mapping[str, Survey]
    vms: bool = False  # the owner asks about VMs, also without KubeVirt

    def problem(self, condition: str, value: object, fix: str, fatal: bool = True) -> Problem:
        return Problem(self.machine.name, condition, str(value), fix, fatal)

    def fix(self, text: str, *commands: str, by: str = " && ") -> str:
        """A fix that ends in root's commands, as the SSH user can paste them."""
        return f"{text} Run there: {by.join(self.sudo + command for command in commands)}"

    @property
    def sudo(self) -> str:
        return "" if self.machine.ssh_user == "root" else "sudo "

    @property
    def is_new(self) -> bool:
        """Whether the machine does not serve the site yet."""
        if self.machine in derived.nodes(self.site):
            return self.survey.membership(self.site.name) != "ours"
        return not self.survey.balances


def comment_out(file: str, lines: str) -> str:
    """A command that turns ``lines`` (an address of sed) into comments."""
    return shlex.join(["sed", "-i", "--follow-symlinks", f"{lines}s/^/# /", file])


Condition = Callable[[View], Iterator[Problem]]
