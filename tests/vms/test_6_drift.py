"""Drift on a machine with its own kernel, bond and clock."""

from __future__ import annotations

import time

import pytest

from homelab_tools.drift.catalogue import RULES
from tests.e2e.support.drift import Seen, drift, until_clean
from tests.e2e.support.drifts import Drift
from tests.e2e.support.drifts.drift import make_drift, printed_command
from tests.e2e.support.rig import Rig
from tests.vms.twin import DEAF, MACHINE

# Reading an emulated machine takes fifteen seconds, and each drift is read twice, so CI runs none
# of these tests.
pytestmark = [pytest.mark.long, pytest.mark.cluster]
SETTLED_S = 180.0
BOND = "/sys/class/net/bond0/bonding"


def printed(rule: str) -> str:
    """The command that a report prints as the fix of this rule."""
    command = printed_command(RULES[rule].fix)
    assert command
    return command[1]


DRIFTS = (
    make_drift("leg-down", MACHINE, "ip link set $(ls -d /sys/class/net/bond0/lower_* | head -1 | sed 's/.*lower_//') down", "ip link set $(ls -d /sys/class/net/bond0/lower_* | head -1 | sed 's/.*lower_//') up", "network.bond/cp1", patience=20),
    make_drift("hash-changed", MACHINE, f"echo layer2 > {BOND}/xmit_hash_policy", f"echo layer3+4 > {BOND}/xmit_hash_policy", "network.bond/cp1"),
    make_drift("network-file-edited", MACHINE, "f=$(ls /etc/systemd/network/*.netdev | head -1); cp -p $f /root/n; echo '# mine' >> $f", "f=$(ls /etc/systemd/network/*.netdev | head -1); cat /root/n > $f; touch -r /root/n $f; rm /root/n", "network.file/cp1"),
    make_drift("kernel-setting", MACHINE, "sysctl -qw kernel.panic=0", "sysctl -qw kernel.panic=10", "host.sysctl/cp1/kernel.panic"),
    make_drift("swap-on", MACHINE, "fallocate -l 64M /root/swap; chmod 600 /root/swap; mkswap -q /root/swap; swapon /root/swap", "swapoff /root/swap; rm /root/swap", "host.swap/cp1"),
    make_drift("time-sync-stopped", MACHINE, "systemctl stop systemd-timesyncd", "systemctl start systemd-timesyncd", "host.unit/cp1"),
    # When somebody sets the clock, timesyncd asks its server again, so the server must not answer.
    make_drift("clock-off", MACHINE, f"{DEAF}; date -s '+30 seconds' >/dev/null", f"nft delete table ip deaf; {printed('host.clock-off')}", "host.clock-off/cp1", beside=("firewall.foreign-table",)),
    make_drift("clock-unsynced", MACHINE, f"{DEAF}; date -s now >/dev/null", f"nft delete table ip deaf; {printed('host.clock-unsynced')}", "host.clock-unsynced/cp1", beside=("firewall.foreign-table",)),
)  # fmt: skip


def test_a_vm_as_declared_has_no_finding(rig: Rig) -> None:
    seen = until_clean(rig, SETTLED_S)
    assert (seen.ids, seen.changes, seen.code) == (set(), (), 0)
    print(f"read in {seen.seconds:.1f} s")


def test_changes_of_the_kernel_need_no_rule(rig: Rig) -> None:
    defrag = "/sys/kernel/mm/transparent_hugepage/defrag"
    rig.root(MACHINE, f"modprobe minix; sysctl vm.swappiness=5; echo never >{defrag}")
    try:
        seen = drift(rig)
    finally:
        rig.root(MACHINE, f"rmmod minix; sysctl vm.swappiness=60; echo madvise >{defrag}")
    assert {one["subject"].split()[0] for one in seen.changes} == {"minix", "vm.swappiness", defrag}
    assert drift(rig).changes == ()


@pytest.mark.parametrize(
    "wanted",
    [pytest.param(d, id=d.name) for d in DRIFTS],
)
def test_each_drift_has_its_finding(rig: Rig, wanted: Drift) -> None:
    rig.root(MACHINE, f"set -e\n{wanted.inject}")
    try:
        seen = drift(rig)
        deadline = time.monotonic() + wanted.patience
        while not seen.findings and time.monotonic() < deadline:
            seen = drift(rig)
    finally:
        rig.root(MACHINE, f"set -e\n{wanted.heal}")
    assert [i for i in seen.ids if i.startswith(wanted.finding)], seen.ids
    assert {i for i in others(seen) if not i.startswith((wanted.finding, *wanted.beside))} == set()
    deadline = time.monotonic() + SETTLED_S
    while others(seen := drift(rig)) and time.monotonic() < deadline:
        pass
    assert others(seen) == set()


def others(seen: Seen) -> set[str]:
    """All findings except notes, because a bond always remembers that a leg once lost its link."""
    return {i for i in seen.ids if not i.startswith("network.note/")}
