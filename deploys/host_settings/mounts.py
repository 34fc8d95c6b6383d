"""The layer with a machine's mounts, and the scripts that check and remove them."""

from __future__ import annotations

import shlex

from deploys.host_settings.programs.mounts import MARK
from facts.layer import APPLIED
from homelab import shell
from homelab.documents.document import Document, Layer
from homelab.documents.job import UNITS
from homelab.documents.text import enable_unit, header, unit
from homelab.site.host import Host, HostMount
from homelab.site.host_settings import is_nfs
from homelab.site.model import Site
from operations.step import step_script

LAYER = "host-mounts"
SOURCE = "deploys/host_settings/programs/mounts.py"
PROGRAM = "/usr/local/lib/homelab/mounts"
SERVICE = "homelab-mounts.service"
REMAINS = Layer(LAYER, (), absent=(PROGRAM,))  # only read: remove_script() does the work
# Pods write there, so no file may give root's rights. The owner's options follow, and win.
SAFE = ("nosuid", "nodev")
# kubelet waits for a mount, but not for long: systemd.mount(5). A change here remounts all.
AT_BOOT = ("nofail", "x-systemd.before=kubelet.service", "x-systemd.mount-timeout=30")
DISK_AT_BOOT = "x-systemd.device-timeout=30"

UNIT = f"""
[Unit]
Description=Mount the disks and shares that were missing at the boot
# At a boot, the mounts' own units come first.
After=network-online.target kubelet.service

[Service]
ExecStart={PROGRAM} retry
RemainAfterExit=yes

[Install]
WantedBy=multi-user.target
"""


def fstab_line(mount: HostMount) -> str:
    """Return the line of fstab(5). It asks for no fsck, which could delay kubelet for hours."""
    kind, more = ("nfs", ()) if is_nfs(mount) else ("auto", (DISK_AT_BOOT,))
    options = ",".join((*SAFE, *mount.options, *AT_BOOT, *more, MARK))
    source = mount.source.replace(" ", r"\040")
    return f"{source} {mount.path} {kind} {options} 0 0\n"


def layer(site: Site, host: Host) -> Layer | None:
    """Return None if ``host`` has no mounts."""
    if not host.mounts:
        return None
    program = f"#!/usr/bin/python3 -IBS\n{header(site, __name__)}{shell.python(SOURCE)}"
    lines = _lines(host)
    return Layer(
        LAYER,
        (
            Document(PROGRAM, program, 0o755),
            Document(f"{UNITS}/{SERVICE}", unit(site, __name__, UNIT)),
        ),
        activate=f"set -e\n{enable_unit(SERVICE)}systemctl stop {SERVICE}\n"
        f"trap 'systemctl start {SERVICE}' EXIT\n{PROGRAM} apply {lines}",
        units=(SERVICE,),
        live=f"{PROGRAM} verify {lines}",
    )


def look_script(host: Host) -> str:
    """Return the script for the preflight. Without Python, the deploy's step checks it alone."""
    look = f"python3 -IBS -c {shlex.quote(shell.python(SOURCE))} look {_lines(host)}"
    return f"if command -v python3 >/dev/null; then {look}; fi"


def remove_script() -> str:
    """Return the script that unmounts all. The program goes last, so a killed run tries again."""
    return step_script(
        f"systemctl disable --now {SERVICE} 2>/dev/null || :",
        f"{PROGRAM} apply",
        f"rm -f {UNITS}/{SERVICE} {APPLIED}/{LAYER}",
        "systemctl daemon-reload",
        f"rm {PROGRAM}",
    )


def _lines(host: Host) -> str:
    return shlex.quote("".join(map(fstab_line, host.mounts)))
