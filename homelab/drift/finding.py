"""A finding: one difference from the site file."""

from __future__ import annotations

import hashlib
import re
import shlex
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Literal

from homelab import hints

# drift: changed after the last deploy; not-yet-applied: the site file changed after the last
# deploy; undeclared: it exists, but is not declared; unknown: it could not be read.
Kind = Literal["drift", "not-yet-applied", "undeclared", "unknown"]

CLUSTER = "cluster"  # in place of a machine, for findings that belong to no machine
SWITCH = "switch"  # and for those of the switch


@dataclass(frozen=True)
class Finding:
    """``rule`` is a key of :data:`homelab_tools.drift.catalogue.RULES`, which has severity and fix.

    ``machine`` is a machine's name or :data:`CLUSTER`; ``subject`` is what differs, for example a
    path, a member or a flag. ``expected`` and ``actual`` are one line each, ``diff`` is a unified
    diff of a file; none of them ever contains a secret. ``since`` has a time zone; None if unknown.
    ``cause`` is the id of the finding that this one follows from
    (:mod:`homelab_tools.drift.causes`).
    """

    rule: str
    machine: str
    subject: str
    expected: str
    actual: str
    kind: Kind = "drift"
    diff: str = ""
    since: datetime | None = None
    cause: str = ""
    inventory: str = field(default="INVENTORY", compare=False)  # its path, for the fix
    command: str = field(default="", compare=False)  # the name of one that replaces the rule's fix
    baseline: str = field(default="inventory.accepted.toml", compare=False)  # for the fix too

    @property
    def id(self) -> str:
        """Rule, machine and subject. Baselines contain ids, so a change of the code must not change
        them."""
        return "/".join((self.rule, self.machine, slug(self.subject)))


def with_inventory(finding: Finding, path: str) -> Finding:
    """The finding with commands that can be pasted."""
    actual = finding.actual.replace("-- INVENTORY", f"-- {shlex.quote(path)}")
    if hints.program() and (finding.kind == "unknown" or finding.rule.startswith("network.")):
        actual = hints.reword(finding.actual, path)  # these have a message, others a value
    return replace(finding, actual=actual, inventory=path)


def digest(text: str) -> str:
    """A short word that stands for ``text`` in a subject."""
    return hashlib.sha256(text.encode()).hexdigest()[:8]


def slug(subject: str) -> str:
    """A subject for an id: without spaces, control characters and quotes."""
    return re.sub(r"[^A-Za-z0-9._:@=+-]+", "-", subject).strip("-") or "-"
