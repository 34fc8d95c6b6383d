"""Read the whole configuration of this machine."""

from __future__ import annotations

import fcntl
import os
from collections.abc import Callable

from . import kernel, network, software
from .commands import text
from .files import LEFT_OUT, Files
from .items import Items

DEPLOY_LOCK = "/etc/machine-id"  # as in operations/lock.py
ON_DISK = ("file", LEFT_OUT, "package", "password")


class Machine:
    def read(self, salt: str, record: Items) -> tuple[Items, set[str], dict[str, str]]:
        """Return the items, the kinds that were read, and the reasons why others were not."""
        readers: dict[str, Callable[[], Items]] = {
            "file": lambda: Files(salt, record, kernel.remote_mounts()).read(),
            "package": software.packages,
            "password": software.passwords,
            "sysctl": lambda: kernel.sysctls(salt),
            "sysfs": lambda: kernel.knobs(salt),
            "module": kernel.modules,
            "nic": network.nics,
            "mount": kernel.mounts,
            "network": network.state,
            "unit": software.units,
        }
        found: Items = {}
        unread = {}
        for kind, read in readers.items():
            try:
                found |= read()
            except OSError as error:
                unread[kind] = str(error)
        kinds = readers.keys() - unread.keys()
        return found, kinds | ({LEFT_OUT} if "file" in kinds else set()), unread

    is_settled = staticmethod(software.is_settled)
    is_older = staticmethod(software.is_older)

    def boot_id(self) -> str:
        """A container has the boot ID of its host, but each start has its own first process."""
        started = text("/proc/1/stat").rpartition(")")[2].split()[19]
        return f"{text('/proc/sys/kernel/random/boot_id').strip()} {started}"

    def is_dpkg_interrupted(self) -> bool:
        """Return whether dpkg's journal has entries, as after a power cut during its work."""
        return any(name.isdigit() for name in os.listdir("/var/lib/dpkg/updates"))

    def is_running(self, writer: str) -> bool:
        """Return whether dpkg, which is named by its process ID, or a deploy is still at work."""
        if writer.isdigit():
            try:
                return os.path.basename(os.readlink(f"/proc/{writer}/exe")).startswith("dpkg")
            except OSError:
                return False
        with open(DEPLOY_LOCK, "rb") as lock:
            try:
                fcntl.flock(lock, fcntl.LOCK_SH | fcntl.LOCK_NB)
            except BlockingIOError:
                return True
        return False
