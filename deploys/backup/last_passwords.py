"""A reset that leaves no control plane must not delete the last copy of the backup's passwords."""

from __future__ import annotations

import os
import time
from collections.abc import Iterable
from contextlib import suppress
from functools import partial

from pyinfra import inventory, logger

from deploys.backup import credentials
from deploys.backup.documents import CLUSTER_FOLDER
from deploys.backup.programs import Failure
from homelab.site.model import Site
from operations import controller, quiet


def read_copy(machine: str) -> str:
    """The machine's restic.env; "" if it has none."""
    copy = f"{CLUSTER_FOLDER}/restic.env"
    return quiet.read_quietly(inventory.get_host(machine), f"[ ! -e {copy} ] || cat {copy}")


def keep(site: Site, machines: Iterable[str]) -> None:
    """Save each copy with a line that the workstation lacks, and overwrite nothing.

    The inventory is not asked, because the machines keep the passwords of a disabled backup.
    """
    file, known = credentials.password_file(site), {""}
    with suppress(Failure):  # a damaged file counts as an empty one
        known.update(credentials.read_file(file).splitlines())
    is_free = not os.path.lexists(file)
    for name in machines:
        text = read_copy(name).rstrip("\n") + "\n"
        if known.issuperset(text.splitlines()):
            continue
        path = file if is_free else file.with_stem(f"restic-{name}-{int(time.time())}")
        logger.warning(
            f"{name} has backup credentials that this workstation lacks. The reset saves them as "
            f"{path}; copy that file into your password manager afterwards"
        )
        controller.write_private(
            name=f"Leave: keep the backup passwords of {name}",
            path=str(path),
            text=partial(str, text),
        )
        known.update(text.splitlines())
        is_free = False
