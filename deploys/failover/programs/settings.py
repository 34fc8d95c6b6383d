"""What the deploy tells the service of a control plane."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass


@dataclass(frozen=True)
class Settings:
    """The deploy writes them together with the programs."""

    machine: str
    planes: Sequence[str]
    addresses: Mapping[str, str]  # by name: of all machines, also this one and separate balancers
    pace_s: float  # between two pings to a machine
