"""Refuse an inventory in which one machine has lost its ``power=``, while others have kept theirs.

:mod:`.protections` notices only the loss of all. Which machines have a switch is in the settings
of the fencing service.
"""

from __future__ import annotations

import json

from pyinfra import host, inventory

from deploys.fencing.documents import PACKAGE
from deploys.fencing.subject import of_machine
from deploys.membership.request import read_request
from deploys.preflight.view import Problem
from homelab.hints import option
from operations.phase import Part, phase_of
from operations.quiet import read_quietly
from operations.run import Run, ask_all, once, refuse

READ = f"[ ! -e {PACKAGE}/settings.json ] || cat {PACKAGE}/settings.json"


def switched(settings: str) -> set[str]:
    """Return the machines that have a power switch in this text of the service's settings.

    With a missing or damaged file the service fences nothing, and the deploy must repair it.
    """
    try:
        return set(json.loads(settings)["switches"])
    except ValueError, LookupError, TypeError:
        return set()


@once
def _check_all(run: Run) -> None:
    disabled = read_request(run.site, "deploy", host.data.get).disable
    if "fencing" in disabled:
        return
    changing = [
        inventory.get_host(machine.name)
        for machine in run.site.machines
        if any(run.differs(machine, layer) for layer in of_machine(run, machine))
    ]
    settings = ask_all(changing, lambda there: read_quietly(there, READ))
    fenced = {name for text in settings.values() for name in switched(text)}
    flag = option("disable", ",".join(sorted({*disabled, "fencing"})))
    what = "the cluster can fence it, but the inventory has no power=… for it"
    fix = f"Declare it again; is the inventory an old version? To do without it, add: {flag}"
    lost = [one.name for one in run.site.machines if one.name in fenced and not one.power]
    refuse([str(Problem(name, "lost protection", what, fix)) for name in lost])


check = phase_of("Checks", Part(_check_all))
