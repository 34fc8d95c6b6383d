"""Whether a file is there, for code that goes on without it or makes a new one.

pathlib's methods also answer "no" if they may not look, for example in a folder of root:
https://docs.python.org/3/library/pathlib.html#querying-file-type-and-status
"""

import stat
from pathlib import Path


def exists(path: Path) -> bool:
    """As ``Path.exists``, but raises OSError if it can't tell."""
    return _mode(path) is not None


def is_file(path: Path) -> bool:
    """As ``Path.is_file``, but raises OSError if it can't tell."""
    return stat.S_ISREG(_mode(path) or 0)


def _mode(path: Path) -> int | None:
    try:
        return path.stat().st_mode
    except FileNotFoundError, NotADirectoryError, ValueError:  # ValueError: a name with a NUL
        return None
