"""The service that learns of a machine's removal, and the units that obey it."""

from __future__ import annotations

from ipaddress import IPv4Network

from homelab import shell
from homelab.documents.document import Document, Layer
from homelab.documents.job import SLICE, UNITS, UNLESS_REMOVED
from homelab.documents.ports import interface
from homelab.documents.text import enable_unit, header, program, unit
from homelab.documents.traits import Traits
from homelab.paths import REMOVAL_SERVICE, REMOVED
from homelab.site.model import Machine, Site
from homelab.site.ports import REMOVAL_PORT
from operations.wipe import reset_script

PROGRAM = "/usr/local/lib/homelab/homelab-removal"  # its name is that of the port's process
WIPE = "/usr/local/lib/homelab/wipe-removed"
# Each job's unit has the same lines. A drop-in for a unit that a machine lacks has no effect.
SERVICES = ("keepalived", "kubelet", "haproxy", "homelab-fencing", "homelab-failover")
# Pods and jobs stop with their slices. kubelet's cgroupRoot is a prefix of the pods' slice.
STOPPED = (*(f"{name}.service" for name in SERVICES), SLICE, "*kubepods.slice")

# No unit requires this one, so they all start if it fails.
UNIT = """
[Unit]
Description=Keep this machine out of the cluster if it was removed
Wants=network-online.target
After=network-online.target
StartLimitIntervalSec=0

[Service]
Type=notify
ExecStart={command}
TimeoutStartSec=30s
Restart=on-failure
RestartSec=10s

[Install]
WantedBy=multi-user.target
"""


def removal(site: Site, machine: Machine, traits: Traits) -> Layer:
    """Return the layer of one machine. Its activation restarts none of :data:`SERVICES`."""
    broadcast = IPv4Network(site.network.subnet).broadcast_address
    words = (PROGRAM, REMOVED, broadcast, REMOVAL_PORT, interface(site, machine, traits))
    command = " ".join(map(str, (*words, machine.address, *STOPPED)))
    listen = shell.python("deploys/removal/programs/listen.py")
    wipe = program(
        site, __name__, "deploys/removal/programs/wipe.sh", mark=REMOVED, reset=reset_script()
    )
    drop_in = unit(site, __name__, f"[Unit]\n{UNLESS_REMOVED}")
    return Layer(
        "removal",
        (
            Document(PROGRAM, f"#!/usr/bin/python3 -IBS\n{header(site, __name__)}{listen}", 0o755),
            Document(
                f"{UNITS}/{REMOVAL_SERVICE}", unit(site, __name__, UNIT.format(command=command))
            ),
            *(
                Document(f"{UNITS}/{name}.service.d/homelab-removed.conf", drop_in)
                for name in SERVICES
            ),
            Document(WIPE, wipe, 0o755),  # last, so that a wipe that is killed can run again
        ),
        activate=f"set -e\n{enable_unit(REMOVAL_SERVICE)}systemctl restart {REMOVAL_SERVICE}",
        units=(REMOVAL_SERVICE,),
    )
