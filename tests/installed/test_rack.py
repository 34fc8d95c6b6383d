"""An installation in its order: plain ports, Debian, the deploy, the groups. Then three
boots."""

from __future__ import annotations

import os
import shlex
import sys
from pathlib import Path

import pexpect
import pytest

from deploys.networking.steps import NO_GROUP
from homelab_tools.lab.paths import REPO
from homelab_tools.lab.vms.installed import PORT
from tests.e2e.support import looking, sites
from tests.e2e.support.drift import until_clean
from tests.e2e.support.health import wait_until_healthy
from tests.e2e.support.pyinfra import changes, deploy
from tests.e2e.support.rig import Rig
from tests.installed.machine import connection, only_on, reboot, wait_until_on
from tests.vms.twin import MACHINE, report_of, settle, vms

COMMAND = "pyinfra inventories/homelab.py deploys/cluster.py"
DEPLOY_S = 3600
HEALTHY_S = 900
SETTLED_S = 420  # for minutes after a boot, an emulated API server answers too slowly for drift


@pytest.fixture(scope="module")
def more_time():
    """On a slow processor, an emulated API server does not start within its own time-outs."""
    return True


@pytest.fixture(scope="module")
def inventory(rig: Rig, dhcp: bool) -> Path:
    fixed = "machines=(_lab.machines[0].replace(first_address=None),)"
    return sites.changed(rig, "rack", "" if dhcp else fixed)


def on_terminal(rig: Rig, command: str) -> tuple[int, str]:
    """Types a command, and Enter for its question; returns its exit code and its output."""
    program, *words = rig.lab.nsenter(shlex.split(command))
    path = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
    env = {**os.environ, **rig.environment, "PATH": path}
    screen = rig.folder / "terminal.txt"
    with (
        screen.open("wb") as log,
        pexpect.spawn(program, words, DEPLOY_S, logfile=log, cwd=REPO, env=env) as terminal,
    ):
        if terminal.expect_exact([pexpect.EOF, "Press enter to execute"]):
            terminal.sendline()
            terminal.expect_exact(pexpect.EOF)
    return terminal.exitstatus, screen.read_text(errors="replace")


@pytest.mark.foundation
def test_the_machine_starts_as_the_installer_leaves_it(rig: Rig, dhcp: bool) -> None:
    machine = rig.lab.machine(MACHINE)
    wait_until_on(rig, PORT, machine.leased if dhcp else machine.address)
    units = rig.root(MACHINE, f"systemctl is-active ifup@{PORT} systemd-networkd || :")
    assert units.split() == ["active", "inactive"]
    assert "cloud" not in rig.root(MACHINE, "uname -r")
    programs = "curl ethtool haproxy keepalived iptables containerd kubelet"
    assert rig.root(MACHINE, f"for p in {programs}; do command -v $p || :; done") == ""


def test_init_finds_all_legs_though_only_one_is_switched_on(rig, dhcp, tmp_path):
    machine = rig.lab.machine(MACHINE)
    address = machine.leased if dhcp else machine.address
    site = looking.init(rig, tmp_path, address, "--dhcp-range", f"{address}-{address}")
    (found,) = site.machines
    assert sorted(nic.mac for nic in found.nics) == sorted(machine.leg_macs)
    assert found.first_address == (address if dhcp else None)
    for field in ("subnet", "gateway", "dns"):
        assert getattr(site.network, field) == getattr(rig.site.network, field)


@pytest.mark.foundation
def test_the_documented_command_makes_a_cluster_on_plain_ports(rig: Rig, inventory: Path) -> None:
    assert f"\n{COMMAND}\n" in (REPO / "docs/operate/inventory.md").read_text()
    typed = COMMAND.replace("inventories/homelab.py", shlex.quote(str(inventory)))
    code, screen = on_terminal(rig, typed)
    assert code == 0, screen[-5000:]
    assert NO_GROUP in screen
    assert connection(rig) == only_on("bond0", rig.address(MACHINE))


@pytest.mark.foundation
def test_with_its_group_the_bond_uses_all_legs(rig: Rig) -> None:
    assert "put the ports into one LACP group" in report_of(rig)[1]
    vms(rig).switch.bundle(rig.lab.machine(MACHINE), "lacp")
    settle(rig)
    code, report = report_of(rig)
    assert code == 0, report


@pytest.mark.foundation
@pytest.mark.parametrize("boot", [1, 2, 3])
def test_after_a_boot_the_address_is_on_the_bond_only(rig: Rig, boot: int) -> None:
    reboot(rig)
    settle(rig)
    assert connection(rig) == only_on("bond0", rig.address(MACHINE))
    # ifup would race with networkd, so the addresses alone could be right by chance
    assert rig.root(MACHINE, f"systemctl show -P ExecMainPID ifup@{PORT}") == "0\n"


@pytest.mark.foundation
def test_the_node_is_ready(rig: Rig) -> None:
    wait_until_healthy(rig, HEALTHY_S)


def test_drift_is_clean(rig: Rig, inventory: Path) -> None:
    seen = until_clean(rig, SETTLED_S, inventory=str(inventory))
    assert (seen.findings, seen.changes, seen.code) == ((), (), 0)


def test_a_second_deploy_changes_nothing(rig: Rig, inventory: Path) -> None:
    run = deploy(rig, "again", "--json", inventory=inventory)
    assert run.returncode == 0, run.output[-3000:]
    assert not changes(run).made
