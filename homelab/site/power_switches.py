"""What follows from ``Machine.power``."""

from __future__ import annotations

import hashlib
import json
from pathlib import Path
from typing import Any

from homelab.site.model import Machine, Site
from homelab.site.power import PowerSwitch
from homelab.site.text_file import MOST_OF_SETTINGS, TextFileError, read_text


def declared(site: Site) -> dict[str, PowerSwitch]:
    """By the machine's name."""
    return {machine.name: machine.power for machine in site.machines if machine.power}


def arguments(power: PowerSwitch) -> dict[str, Any]:
    """Those of deploys.fencing.programs.switch.Switch, without the password."""
    names = ("agent", "address", "ipport", "plug", "username")
    options = dict(sorted(power.options.items()))
    return {name: getattr(power, name) for name in names} | {"options": options}


def digest(machine: Machine) -> str:
    """Of all that may decide which machine the switch hits. A drill has verified only this."""
    assert machine.power
    parts = [machine.name, machine.address, arguments(machine.power) | {"username": None}]
    return hashlib.sha256(json.dumps(parts).encode()).hexdigest()[:16]


def read_password(power: PowerSwitch) -> str:
    """Raises OSError, or TextFileError, which quotes nothing of the file."""
    if power.password_file is None:
        return ""
    file = Path(power.password_file).expanduser()
    password = read_text(file, MOST_OF_SETTINGS).rstrip("\n")
    if not password:
        raise TextFileError(file, "is empty", "write the password into it")
    if not password.isprintable():
        raise TextFileError(file, "is not one line of text", "write only the password into it")
    return password


def with_password_file(machine: Any, name: str) -> Any:
    """A machine, or any other value, with ``name`` in place of its switch's password file."""
    power = getattr(machine, "power", None)
    if isinstance(power, PowerSwitch) and power.password_file is not None:
        return machine.replace(power=power.replace(password_file=name))
    return machine
