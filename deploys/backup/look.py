"""Look into the repository while a run is planned, also with --dry.

A control plane does it, since the controller may not reach the repository. That machine may be
blank or have older programs, so it gets programs and credentials for this one question.
"""

from __future__ import annotations

import json
import secrets
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path
from typing import Any

from pyinfra import host, inventory

from deploys.backup import documents, secret_files
from deploys.backup.programs import Failure
from deploys.backup.programs.settings import Settings
from homelab import shell
from homelab.documents.document import Document
from operations.layer import pack_documents
from operations.remote import run_script
from operations.run import Run

SECONDS = 1800


def look(run: Run, *words: str) -> Any:
    """What ``restore WORDS`` says on the first control plane. Failure if it says nothing."""
    files = secret_files.cluster_files(run.site, run.backup_environment, Path(host.data.site_file))
    script, tar = question(documents.settings(run.site, run.anchor), files.documents, *words)
    return ask(run.anchor.name, script, tar)


def question(settings: Settings, files: Iterable[Document], *words: str) -> tuple[str, str]:
    """A script and its standard input. The credentials are among ``files``."""
    assert settings.cluster_repository
    # not in /run or /tmp, which may be small, and may forbid programs
    folder, home = Path(f"/var/lib/homelab-look-{secrets.token_hex(4)}"), documents.CLUSTER_FOLDER
    repository = replace(settings.cluster_repository, folder=folder)
    moved = replace(settings, cluster_repository=repository, state=folder, run=folder)
    sent = [replace(d, path=d.path.removeprefix(home)) for d in files if d.path.startswith(home)]
    sent += [
        replace(d, path=d.path.removeprefix(documents.COMMANDS))
        for d in documents.program_files(moved)
    ]
    script = shell.script(
        "deploys/backup/look.sh", *words, folder=str(folder), known_hosts=f"{home}/known_hosts"
    )
    return script, pack_documents(tuple(sent))


def ask(machine: str, script: str, stdin: str = "") -> Any:
    """The JSON that ``script`` prints on ``machine``. No log shows its input."""
    try:
        status, output = run_script(inventory.get_host(machine), script, SECONDS, stdin=stdin)
        if not status:
            raise Failure(f"{machine}: {output.stderr}")
        return json.loads(output.stdout)
    except TimeoutError, ValueError:
        raise Failure(f"{machine}: no answer") from None
