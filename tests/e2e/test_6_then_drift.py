"""A reboot and a package upgrade, which happen to every machine, must not cause drift."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.e2e.support.health import wait_until_healthy
from tests.e2e.support.rig import Rig

pytestmark = [pytest.mark.usefixtures("healthy", "then_clean"), pytest.mark.long]

# One package of each kind: restarted by the deploy behind its guard, configured by the deploy, and
# only used by it.
UPGRADED = ("haproxy", "keepalived", "nftables", "openssh-server", "sudo", "tzdata")
REPACK = (Path(__file__).parent / "support/repack.sh").read_text()


def test_a_reboot_causes_no_drift(rig: Rig, machine: str) -> None:
    rig.lab.kill(machine)
    rig.lab.start(machine)


def test_a_package_upgrade_causes_no_drift(rig: Rig, machine: str) -> None:
    """Uses apt with the packages' own scripts, which restart their services."""
    installed = rig.root(
        machine, f"dpkg-query -W -f '${{Package}}\n' {' '.join(UPGRADED)} 2>/dev/null || :"
    )
    names = installed.split()
    assert "openssh-server" in names
    rig.root(machine, f"set -- {' '.join(names)}\n{REPACK}", timeout=300)
    versions = rig.root(machine, f"dpkg-query -W -f '${{Version}}\n' {' '.join(names)}").split()
    assert all(version.endswith("+homelab1") for version in versions), versions
    wait_until_healthy(rig)
