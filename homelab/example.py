"""How the workstation reaches the example application. The deploy saves it, and prints it last."""

from __future__ import annotations

import json
import re
import shlex
from dataclasses import dataclass
from ipaddress import IPv4Address
from pathlib import Path

FILE, CERTIFICATE = "example.json", "home.crt"


@dataclass(frozen=True)
class Example:
    """Both fields come from the cluster and go into a command, so others are a ValueError."""

    name: str
    address: str

    def __post_init__(self) -> None:
        IPv4Address(self.address)
        if not re.fullmatch(r"[a-z0-9][a-z0-9.-]*", self.name):
            raise ValueError(f"{self.name!r} is not a host name")

    @property
    def url(self) -> str:
        return f"https://{self.name}"

    def command(self, folder: Path) -> str:
        """It needs no DNS record. A certificate from a public CA needs no file either."""
        trust = ["--cacert", str(folder / CERTIFICATE)] if (folder / CERTIFICATE).exists() else []
        return shlex.join(
            ["curl", "--resolve", f"{self.name}:443:{self.address}", *trust, self.url]
        )


def saved(folder: Path) -> Example | None:
    try:
        return Example(**json.loads((folder / FILE).read_text()))
    except OSError, ValueError, TypeError:  # the next deploy writes it again
        return None
