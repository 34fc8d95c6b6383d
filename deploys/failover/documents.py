"""The service of a control plane that takes a silent node's pods out of their Services."""

from __future__ import annotations

import json
import re
from dataclasses import asdict

from deploys.failover.programs.settings import Settings
from homelab import shell
from homelab.documents.document import Document, Layer
from homelab.documents.job import UNITS
from homelab.documents.text import enable_unit, header, unit
from homelab.paths import FAILOVER_MODULES as MODULES
from homelab.site import derived
from homelab.site.model import Machine, Site

LAYER, SERVICE = "failover", "homelab-failover.service"
PROGRAM, SETTINGS = "/usr/local/lib/homelab/failover", f"{MODULES}/settings.json"
OF_FENCING = ("__init__", "api", "etcd", "reach", "taint", "votes")
MIN_PACE_S = 0.1
# The folders above the programs are namespace packages. Without -S, an installed package with the
# name "deploys" would hide them: https://peps.python.org/pep-0420/#specification
PYTHON = "/usr/bin/python3 -IBS"

LAUNCHER = f"""\
import sys

sys.path.append("{MODULES}")
from deploys.failover.programs.watch import main

main("{SETTINGS}")
"""
CHECK = (
    f"{PYTHON} -c 'import sys; sys.path.append(sys.argv[1]); "
    f'import deploys.failover.programs.watch\' "$STAGE{MODULES}"'
)
# In system.slice, so that busy pods do not delay it.
UNIT = f"""
[Unit]
Description=Take the pods of a silent node out of their Services
After=network-online.target
Wants=network-online.target
StartLimitIntervalSec=0

[Service]
ExecStart={PROGRAM}
Restart=always
RestartSec=1s

[Install]
WantedBy=multi-user.target
"""

# A service that waits for its restart is "activating".
STOPPED = f"! systemctl is-active {SERVICE} | grep -q ^activ || {{ echo 'it still runs'; exit 1; }}"
# The files go first. If the run is killed then, the next one finds the service by ``live``.
REMAINS = Layer(
    LAYER,
    (),
    absent=(f"{UNITS}/multi-user.target.wants/{SERVICE}", f"{UNITS}/{SERVICE}", PROGRAM, MODULES),
    activate=f"systemctl stop {SERVICE} 2>/dev/null || :\nsystemctl daemon-reload\n{STOPPED}",
    live=STOPPED,
)


def runs_on(site: Site, machine: Machine) -> bool:
    """Return whether the machine has the service. A single node has no other one to watch."""
    is_wanted = site.kubernetes.fast_failover and len(derived.nodes(site)) > 1
    return is_wanted and machine in derived.control_planes(site)


def failover(site: Site, machine: Machine) -> Layer:
    """Return the service's layer, or the one that removes it from a machine that has none."""
    if not runs_on(site, machine):
        return REMAINS
    text = json.dumps(asdict(settings(site, machine)), indent=1)
    return Layer(
        LAYER,
        (
            *_modules(),
            Document(SETTINGS, f"{text}\n"),
            Document(PROGRAM, f"#!{PYTHON}\n{header(site, __name__)}{LAUNCHER}", 0o755),
            Document(f"{UNITS}/{SERVICE}", unit(site, __name__, UNIT)),
        ),
        check=CHECK,
        activate=f"set -e\n{enable_unit(SERVICE)}systemctl restart {SERVICE}",
        units=(SERVICE,),
    )


def settings(site: Site, machine: Machine) -> Settings:
    return Settings(
        machine=machine.name,
        planes=[plane.name for plane in derived.control_planes(site)],
        addresses={one.name: one.address for one in site.machines},
        pace_s=max(site.timings.reach_ms / 1000, MIN_PACE_S),
    )


def _modules() -> list[Document]:
    """Return the program's modules, at the paths that they have in the repository."""
    own = sorted(shell.ROOT.glob("deploys/failover/programs/[!.]*.py"))
    files = [f"deploys/fencing/programs/{name}.py" for name in OF_FENCING]
    files += [f"deploys/failover/programs/{one.name}" for one in own]
    return [Document(f"{MODULES}/{file}", _code(file)) for file in files]


def _code(file: str) -> str:
    """Return the module without comments and docstrings, so that rewording restarts nothing.

    ``shell.python`` keeps a docstring that is the whole body of a class.
    """
    return re.sub(r'(?m)^(class .*:\n +)"""(?s:.*?)"""$', r"\1pass", shell.python(file))
