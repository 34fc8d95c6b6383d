"""This computer's copy of what the drill has verified: `wake` can't ask a cluster that is off."""

from __future__ import annotations

import json
from pathlib import Path

from homelab.private_folder import make_folder_of
from homelab.site import Machine, Site, derived, power_switches


def _file(site: Site, machine: Machine) -> Path:
    return derived.out_folder(site) / f"power-{machine.name}.json"


def record(site: Site, machine: Machine, device: str) -> None:
    file = _file(site, machine)
    make_folder_of(file)
    file.write_text(json.dumps({"digest": power_switches.digest(machine), "device": device}))


def forget(site: Site, machine: Machine) -> None:
    _file(site, machine).unlink(missing_ok=True)


def device(site: Site, machine: Machine) -> str | None:
    """As Switch.device() has named it; None unless the declared switch is verified."""
    try:
        found = json.loads(_file(site, machine).read_text())
        is_same = machine.power and found["digest"] == power_switches.digest(machine)
        return str(found["device"]) if is_same else None
    except OSError, ValueError, LookupError, TypeError:
        return None
