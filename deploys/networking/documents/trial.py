"""Installs ``network_trial.sh``, by which a machine tries a network and rolls it back."""

from __future__ import annotations

from deploys.networking.documents import network_managers
from homelab import shell
from homelab.documents.document import Document, Layer
from homelab.documents.text import enable_unit, program, unit
from homelab.site.model import Machine, Site

SCRIPT = "/usr/local/lib/homelab/network-trial"
KEEP = shell.script("deploys/networking/programs/trial_keep.sh")


def network_trial(site: Site, machine: Machine) -> Layer:
    """The script and its boot unit; empty if this project does not manage the machine's network."""
    if machine.network == "foreign":
        return Layer(name="network-trial", documents=())
    return Layer(
        name="network-trial",
        documents=(
            Document(
                SCRIPT,
                program(site, "trial", "deploys/networking/programs/network_trial.sh"),
                mode=0o755,
            ),
            Document(f"/etc/systemd/system/{UNIT_NAME}", unit(site, "trial", UNIT)),
        ),
        check=f'sh -n "$STAGE"{SCRIPT}',
        activate=f"set -e\n{enable_unit(UNIT_NAME)}",
    )


UNIT_NAME = "homelab-network-boot.service"
MANAGERS = " ".join(name for name in network_managers.UNITS if "@" not in name)
# It runs before any network manager reads its files.
UNIT = f"""
[Unit]
Description=Roll back a network change that was not confirmed
DefaultDependencies=no
RequiresMountsFor=/var/lib/homelab
ConditionPathExists=/var/lib/homelab/network/trial
After=local-fs.target
Wants=network-pre.target
Before=network-pre.target systemd-networkd.service {MANAGERS}

[Service]
Type=oneshot
ExecStart={SCRIPT} boot

[Install]
WantedBy=sysinit.target
"""
