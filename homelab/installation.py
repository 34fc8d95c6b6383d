"""Where the toolkit's own files are: in a clone, or in an installed wheel."""

import sys
from pathlib import Path

VERSION = "0.5.0"  # pyproject.toml reads it here

PACKAGES = Path(__file__).resolve().parents[1]  # the clone, or site-packages
_SHARE = PACKAGES / "homelab" / "share"
IS_CLONE = not _SHARE.is_dir()
# Has platform/, inventories/, docs/, config.py and the Vagrantfile. It is only read.
FILES = PACKAGES if IS_CLONE else _SHARE


def python(module: str) -> list[str]:
    """The command that runs a module.

    Without -P a homelab.py in the user's folder would replace the package. A clone has no such
    file, and its packages may be found only through the current folder.
    """
    return [sys.executable, *(() if Path.cwd() == PACKAGES else ("-P",)), "-m", module]
