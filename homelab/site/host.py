"""The owner's packages, sysctls, modules, files and mounts. As in ``model.py``, each field's
comment is its text in docs/reference/settings.md."""

from __future__ import annotations

from collections.abc import Mapping
from types import MappingProxyType

from homelab.site.declared import Declared


class HostFile(Declared):
    """A text file that belongs to root."""

    path: str  # on the machine
    content: str | None = None  # its text
    secret_file: str | None = None  # instead of content: a file on the workstation
    mode: str | None = None  # None: "644", or "600" with secret_file
    restart: str | None = None  # a systemd unit to restart after a change


class HostMount(Declared):
    """A disk or an NFS share that the machine mounts. It is never formatted."""

    path: str  # the folder on the machine, such as "/mnt/media"
    source: str  # "UUID=…" or "LABEL=…" from `lsblk -f`, or "nas.home.arpa:/media"
    options: tuple[str, ...] = ()  # of mount, after nosuid and nodev: ("ro", "nfsvers=4.1")


class Host(Declared):
    """Additions to Debian: docs/operate/hosts.md."""

    packages: tuple[str, ...] = ()  # installed by apt
    sysctls: Mapping[str, str] = MappingProxyType({})  # {"vm.swappiness": "10"}
    modules: tuple[str, ...] = ()  # kernel modules to load
    files: tuple[HostFile, ...] = ()  # written after the packages are installed
    mounts: tuple[HostMount, ...] = ()  # disks and NFS shares
