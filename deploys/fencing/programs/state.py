"""What all control planes share, in one key of etcd. Each write is a compare-and-swap."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping, Sequence
from dataclasses import asdict, dataclass, field, fields, replace

from . import Failure
from .etcd import Etcd, Keys

NAME = "state"
# The steps of a case:
AGREED = "agreed"  # one control plane has decided, and another one is to switch
UNSWITCHED = "not switched"  # the switch has failed before any cut, or was off already
SWITCHING = "switching off"  # some machine may have lost its power
OFF = "off"  # it is fenced, and is to be switched on again
STARTING = "switching on"  # written by 0.4.0, and means OFF


@dataclass(frozen=True)
class Case:
    """The one machine that is being fenced. 0.4.0 can't read a case with further keys."""

    machine: str
    renewed: str  # the last renewal of its Lease
    step: str
    holder: str  # the control plane that has recorded the step
    attempt: int = 0  # written by 0.4.0


@dataclass(frozen=True)
class State:
    """All keys are names of machines."""

    # what the drill has seen: the switch's "digest" and "device", and the UID of the "node"
    verified: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    recent: Sequence[str] = ()  # fenced, and not yet alive for long enough since
    told: Mapping[str, str] = field(default_factory=dict)  # the renewal of the last notification
    case: Case | None = None

    def without_proof(self, name: str) -> State:
        return replace(self, verified={k: v for k, v in self.verified.items() if k != name})

    def with_told(self, name: str, key: str) -> State:
        return replace(self, told={**self.told, name: key})

    def device(self, name: str) -> str:
        return self.verified.get(name, {}).get("device", "")


def parse(keys: Keys) -> tuple[State, int]:
    """With its revision."""
    text, revision = keys.get(NAME, ("{}", 0))
    known = {one.name for one in fields(State)}
    found = {key: value for key, value in json.loads(text).items() if key in known}
    case, recent = found.pop("case", None), tuple(found.pop("recent", ()))
    return State(**found, recent=recent, case=Case(**case) if case else None), revision


def write(etcd: Etcd, state: State, revision: int) -> bool:
    """False if another one has written it since ``revision``. True shows that etcd has a quorum."""
    return etcd.write(NAME, json.dumps(asdict(state)), revision)


def update(etcd: Etcd, change: Callable[[State], State | None]) -> bool:
    """Apply ``change`` to the present state. False if it returns None."""
    for _ in range(5):
        state, revision = parse(etcd.read())
        if (changed := change(state)) is None:
            return False
        if write(etcd, changed, revision):
            return True
    raise Failure("the state of fencing in etcd keeps changing")
