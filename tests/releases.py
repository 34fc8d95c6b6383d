"""The code of a released version, from Git's history."""

import subprocess
from pathlib import Path
from unittest import SkipTest  # pytest knows it, and bench has no pytest

REPO = Path(__file__).resolve().parents[1]


def unpack(commit: str, folder: Path) -> Path:
    """Skips the test in a clone without that commit."""
    archive = subprocess.run(["git", "archive", commit], cwd=REPO, capture_output=True)
    if archive.returncode:
        raise SkipTest(f"needs the commit {commit}: git fetch --unshallow")
    folder.mkdir(parents=True)
    subprocess.run(["tar", "-x", "-C", folder], input=archive.stdout, check=True)
    return folder
