"""What the deploy tells the service of a control plane."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .switch import Switch


@dataclass(frozen=True)
class Settings:
    """The deploy writes them together with the programs. All keys are names of machines."""

    machine: str
    planes: Sequence[str]
    addresses: Mapping[str, str]  # of all nodes
    balancers: Mapping[str, str]  # the addresses of the machines that are no nodes
    switches: Mapping[str, Mapping[str, Any]]  # the arguments of Switch
    digests: Mapping[str, str]  # of all that decides which machine a switch hits
    power_on: Sequence[str]  # those that are switched on again
    renew_s: float  # kubelet renews its Lease at this interval
    quiet_s: float  # a deploy's changes may interrupt a node this long after its end
    lock: str  # a deploy's
    passwords: str  # the file
    duty: str  # the file of power_on.py
    notify: Sequence[str]  # a command that takes title and text; empty: only the journal

    def switch(self, name: str) -> Switch:
        password = json.loads(Path(self.passwords).read_text()).get(name, "")
        return Switch(**self.switches[name], password=password)
