"""Which machine has which secret, and which secrets the control planes disclose.

Each secret is a file, named "own.HASH", "member.HASH.MACHINE" or "disclosed.HASH.MACHINE". The
survey lists these names, so a run reads no secret unless it has to copy one.
"""

from __future__ import annotations

import hashlib
import re
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass, field

from homelab.paths import REMOVAL, REMOVED

FILES = f"{REMOVAL}/*"
_PATH = re.compile(rf"{REMOVAL}/(own|member|disclosed)\.([0-9a-f]{{64}})(?:\.([a-z0-9.-]+))?")


def hash_of(secret: str) -> str:
    return hashlib.sha256(secret.encode()).hexdigest()


@dataclass(frozen=True)
class Ledger:
    """The lists of a control plane. Each has the machines' names by the hashes of their secrets."""

    members: Mapping[str, str] = field(default_factory=dict)
    disclosed: Mapping[str, str] = field(default_factory=dict)

    @property
    def files(self) -> dict[str, str]:
        """The hash by the file's name."""
        lists = {"disclosed": self.disclosed, "member": self.members}
        return {f"{kind}.{h}.{name}": h for kind in lists for h, name in lists[kind].items()}

    def hash_for(self, name: str) -> str:
        return next(h for h, one in self.members.items() if one == name)

    def with_members(self, members: Mapping[str, str]) -> Ledger:
        """Return the lists with these members. The secrets of all others are disclosed."""
        gone = {h: name for h, name in self.members.items() if h not in members}
        return Ledger(members, {**self.disclosed, **gone})

    def without(self, name: str) -> Ledger:
        return self.with_members({h: one for h, one in self.members.items() if one != name})


@dataclass(frozen=True)
class Stored:
    """What one machine has. ``own``: a hash. ``is_marked``: it has heard of its removal."""

    own: str = ""
    ledger: Ledger = field(default_factory=Ledger)
    is_marked: bool = False

    def is_removed(self, known: Ledger) -> bool:
        return self.is_marked or self.own in known.disclosed


def parse(paths: Collection[str]) -> Stored:
    """Return what a machine with these paths has."""
    files = [found.groups("") for path in paths if (found := _PATH.fullmatch(path))]
    own = next((h for kind, h, _ in files if kind == "own"), "")
    members = {h: name for kind, h, name in files if kind == "member" and name}
    disclosed = {h: name for kind, h, name in files if kind == "disclosed" and name}
    return Stored(own, Ledger(members, disclosed), REMOVED in paths)


def merge(ledgers: Iterable[Ledger]) -> Ledger:
    """Return the sum of the lists. A control plane that was off may have missed a removal."""
    found = list(ledgers)
    disclosed = {h: name for one in found for h, name in one.disclosed.items()}
    members = {h: name for one in found for h, name in one.members.items() if h not in disclosed}
    return Ledger(members, disclosed)


def after_deploy(known: Ledger, machines: Mapping[str, Stored], new: Callable[[], str]) -> Ledger:
    """Return the lists for a cluster of exactly these machines. ``new``: a new secret's hash.

    Every other secret is disclosed: a deploy reaches all machines, so its owner was replaced or
    deleted. A removed machine that joins again gets a new one, and so does the copy of a disk.
    """
    members: dict[str, str] = {}
    owners_first = sorted(machines, key=lambda name: known.members.get(machines[name].own) != name)
    for name in owners_first:
        stored = machines[name]
        keeps = stored.own and stored.own not in members and not stored.is_removed(known)
        members[stored.own if keeps else new()] = name
    return known.with_members(members)
