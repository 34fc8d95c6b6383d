"""The administrator's declared key: the public half of the key that the site names."""

from __future__ import annotations

import base64
import hashlib
from pathlib import Path

from homelab.site.model import Machine, Site
from operations.key_files import public_half


def admin_keys(site: Site, machine: Machine) -> frozenset[str] | None:
    """The key's fingerprint, as ``ssh-keygen -l`` shows it.

    None if this controller does not know the key: the site names none (an agent has it), its file
    shows no public half, or the named key is the reader's.
    """
    if machine.ssh_key is None:
        return None
    if (blob := public_half(str(Path(machine.ssh_key).expanduser()))) is None:
        return None
    if site.reader is not None and blob == base64.b64decode(site.reader.split()[1]):
        return None
    digest = base64.b64encode(hashlib.sha256(blob).digest()).decode().rstrip("=")
    return frozenset({f"SHA256:{digest}"})
