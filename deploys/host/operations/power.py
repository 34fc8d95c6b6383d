"""Reboot a machine and wait until it is back, or switch it off."""

from __future__ import annotations

import time
from collections.abc import Generator

from pyinfra import logger
from pyinfra.api import FunctionCommand, operation
from pyinfra.api.host import Host
from pyinfra.api.state import State
from pyinfra.facts.server import Command

from deploys.networking.operations import ask_machine, follow_address
from facts.host.apt import AptState
from operations import connection, lock
from operations.remote import run_script
from operations.step import step_script

BOOT_S = 900  # a server tests its memory first
OFF_S = 300  # kubelet delays it, so that pods and etcd can end
PACE_S = 2.0
# Containers have the boot ID of their host, but each start has its own first process.
BOOT_ID = 'echo "$(cat /proc/sys/kernel/random/boot_id) $(cut -d " " -f 22 /proc/1/stat)"'
AGAIN = "Then run the same command again: it goes on from there"


@operation()
def reboot_if_due() -> Generator[FunctionCommand]:
    """Reboot if an update needs it, and wait until the machine answers again."""
    yield FunctionCommand(_reboot_if_due, [], {})


@operation()
def switch_off() -> Generator[FunctionCommand]:
    """Shut the machine down, and wait until its connection ends."""
    yield FunctionCommand(_switch_off, [], {})


# pyinfra passes "state" and "host" by name, and then the result False means failure.
def _reboot_if_due(state: State, host: Host) -> bool:
    apt = host.get_fact(AptState)
    if apt.unread:
        return _fail(host, f"can't read whether a reboot is due: {'; '.join(apt.unread.values())}")
    if not apt.reboot_reasons:
        return True
    logger.info(f"{host.name}: reboots: {'; '.join(apt.reboot_reasons)}")
    before = host.get_fact(Command, BOOT_ID)
    keys = frozenset((host.get_fact(Command, "cat /etc/ssh/ssh_host_*_key.pub") or "").split())
    if not _accepts(host, "reboot"):
        return False
    answer, end = None, time.monotonic() + BOOT_S
    while time.monotonic() < end:
        time.sleep(PACE_S)
        answer = ask_machine(host, host.data.ssh_hostname, BOOT_ID, keys)
        if answer and answer != before:
            reason = follow_address(host, host.data.ssh_hostname, keys)
            return not reason or _fail(host, f"it has rebooted, but {reason}. {AGAIN}")
    if answer:
        look = "`systemctl list-jobs` there shows what delays it"
        return _fail(host, f"it has not rebooted within {BOOT_S} s. {look}. {AGAIN}")
    return _fail(host, f"no answer {BOOT_S} s after its reboot. Look at its console. {AGAIN}")


def _switch_off(state: State, host: Host) -> bool:
    if not _accepts(host, "poweroff"):
        return False
    end = time.monotonic() + OFF_S
    while not connection.is_lost(host):
        if time.monotonic() > end:
            look = "`systemctl list-jobs` there shows what delays it"
            return _fail(host, f"it is still on after {OFF_S} s. {look}. {AGAIN}")
        time.sleep(PACE_S)
    lock.forget(host)
    return True


def _accepts(host: Host, verb: str) -> bool:
    """Whether systemd accepts ``systemctl VERB``. The connection may end before its answer."""
    accepted, output = run_script(host, step_script(f"systemctl {verb}"))
    return accepted or connection.is_lost(host) or _fail(host, f"{verb}: {output.stderr}")


def _fail(host: Host, why: str) -> bool:
    logger.error(f"{host.name}: {why}")
    return False
