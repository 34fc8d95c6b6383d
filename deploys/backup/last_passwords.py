"""A reset must not delete the last copy of a backup's password."""

from __future__ import annotations

import time
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from pyinfra import inventory, logger

from deploys.backup import credentials
from deploys.backup.documents import CLUSTER_FOLDER, VOLUMES_FOLDER
from deploys.backup.names import ENVIRONMENT
from deploys.backup.programs import Failure
from homelab.site.model import Site
from operations import controller, quiet


def read_copy(machine: str) -> str:
    """The machine's restic.env; "" if it has none."""
    command = f"[ ! -e {ENVIRONMENT} ] || cat {ENVIRONMENT}"
    return quiet.read_quietly(inventory.get_host(machine), command)


def keep(site: Site, machines: Iterable[str]) -> None:
    """Give restic.env its password if it has none, and save all other unknown lines beside it.

    The inventory is not asked, because the machines keep the passwords of a disabled backup.
    """
    file, text = credentials.password_file(site), ""
    copies = {name: read_copy(name) for name in machines}
    with suppress(Failure):  # a damaged file is neither changed nor merged
        text = credentials.read_file(file)
        copy = next(filter(None, copies.values()), "")
        if copy and credentials.CLUSTER not in credentials.values(text):
            text = credentials.merge(text, copy, file.name)
            _save("the backup passwords", file, text)
    known = {"", *text.splitlines()}
    for name, copy in copies.items():
        lines = [*copy.splitlines(), *_read_replaced(name).splitlines(), ""]
        if not known.issuperset(lines):
            beside = file.with_name(f"restic-{name}-{int(time.time())}.txt")
            _save(f"the backup credentials of {name}", beside, "\n".join(lines))
            known.update(lines)


def _read_replaced(machine: str) -> str:
    """The former passwords that ``repository accept`` has kept."""
    files = f"{CLUSTER_FOLDER}/replaced-*.json {VOLUMES_FOLDER}/replaced-*.json"
    command = f'for file in {files}; do [ ! -e "$file" ] || cat "$file" || exit; done'
    return quiet.read_quietly(inventory.get_host(machine), command)


def _save(what: str, path: Path, text: str) -> None:
    logger.warning(
        f"this workstation's restic.env lacks {what}, which a restore may need. The reset saves "
        f"them in {path}; copy that file into your password manager afterwards"
    )
    controller.write_private(name=f"Leave: keep {what}", path=str(path), text=lambda: text)
