"""The program that keeps the record, and what calls it at a boot and around dpkg."""

from __future__ import annotations

from homelab import shell
from homelab.documents.document import Document, Layer
from homelab.documents.job import UNITS
from homelab.documents.text import enable_unit, header, unit
from homelab.paths import CONFIG_RECORD, CONFIG_RECORD_MODULES, CONFIG_RECORD_PROGRAM
from homelab.site.model import Site

LAYER, SERVICE = "config-record", "homelab-config-record.service"
HOOKS = "/etc/dpkg/dpkg.cfg.d/homelab-config-record"
FOLDER, _, PACKAGE = CONFIG_RECORD_MODULES.rpartition("/")

LAUNCHER = f"""\
import sys

sys.path.append("{FOLDER}")
from {PACKAGE}.record import main

main("{CONFIG_RECORD}", *sys.argv[1:])
"""
UNIT = f"""
[Unit]
Description=Note the kernel's settings after a boot, for drift reports
After=multi-user.target

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart={CONFIG_RECORD_PROGRAM} boot
TimeoutStartSec=5min

[Install]
WantedBy=multi-user.target
"""
# dpkg(1) runs these by sh, and stops if one fails. Python itself may be half unpacked.
HOOK = "timeout 120 " + CONFIG_RECORD_PROGRAM + " {} $PPID >/dev/null 2>&1 </dev/null || true\n"


def config_record(site: Site) -> Layer:
    """Return the layer, which is the same for all machines."""
    files = sorted(shell.ROOT.glob("deploys/changes/programs/[!.]*.py"))
    modules = {one.name: shell.python(f"deploys/changes/programs/{one.name}") for one in files}
    top = header(site, __name__)
    hooks = f"pre-invoke={HOOK.format('begin')}post-invoke={HOOK.format('end')}"
    return Layer(
        LAYER,
        (
            *(Document(f"{CONFIG_RECORD_MODULES}/{name}", text) for name, text in modules.items()),
            Document(CONFIG_RECORD_PROGRAM, f"#!/usr/bin/python3 -IBS\n{top}{LAUNCHER}", 0o755),
            Document(f"{UNITS}/{SERVICE}", unit(site, __name__, UNIT)),
            Document(HOOKS, top + hooks),
        ),
        activate=(
            f"set -e\n{enable_unit(SERVICE)}{CONFIG_RECORD_PROGRAM} start\n"
            # A boot that still waits for another unit would block the deploy.
            f"systemctl start --job-mode=ignore-dependencies {SERVICE}"
        ),
        units=(SERVICE,),
    )
