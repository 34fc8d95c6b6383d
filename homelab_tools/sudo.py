"""Start a tool again as root."""

from __future__ import annotations

import os
import platform
import shutil
import sys
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from homelab import installation

KEPT = ("PATH", "HOMELAB_", "XDG_CACHE_HOME", "VIRTUAL_ENV", "TERM")
SECRET = "GITHUB_TOKEN"


def become_root(module: str, words: Sequence[str]) -> None:
    """Returns only if this process is root already. The tools that need root need Linux too."""
    if platform.system() != "Linux":
        sys.exit(f"this command needs Linux, and this is {platform.system()}; a Linux VM works too")
    if os.geteuid() == 0:
        return
    os.execvp("sudo", as_root([*installation.python(module), *words]))


def as_root(command: Sequence[str]) -> list[str]:
    """The command line that runs ``command`` as root."""
    if os.geteuid() == 0:
        return [*command]
    if not shutil.which("sudo"):
        sys.exit("this needs root, and sudo is missing: run `su`, then the same command again")
    kept = [f"{name}={value}" for name, value in os.environ.items() if name.startswith(KEPT)]
    secret = [f"--preserve-env={SECRET}"] if SECRET in os.environ else []  # `ps` shows the others
    if not installation.PACKAGES.is_relative_to(sys.prefix):  # a clone, or pip install --user
        kept.append(f"PYTHONPATH={installation.PACKAGES}")
    # With files of root in it, the user could not update or remove the installation.
    kept.append("PYTHONPYCACHEPREFIX=/var/cache/homelab/python")
    return ["sudo", *secret, "env", *kept, *command]


def make_users_folder(folder: Path, mode: int = 0o777) -> None:
    """Make a folder that stays the user's, although this process was started by sudo."""
    with suppress(OSError):  # it exists; or the deploy will say why it can't write there
        folder.mkdir(mode)
        if "SUDO_UID" in os.environ and os.geteuid() == 0:
            owner = folder.parent.stat()
            os.chown(folder, owner.st_uid, owner.st_gid, follow_symlinks=False)
