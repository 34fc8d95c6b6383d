"""Read what a program prints, or what a file of the kernel holds."""

from __future__ import annotations

import subprocess

ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL": "C"}
SECONDS = 20


def lines(*words: str, may_fail: bool = False) -> list[str]:
    """Return the program's output. Raises OSError if it fails."""
    try:
        done = subprocess.run(
            words, stdin=subprocess.DEVNULL, capture_output=True, env=ENVIRONMENT, timeout=SECONDS,
            check=False,
        )  # fmt: skip
    except subprocess.TimeoutExpired:
        raise OSError(f"{words[0]} did not end within {SECONDS} s") from None
    if done.returncode and not may_fail:
        raise OSError(f"`{' '.join(words[:3])}` failed with exit code {done.returncode}")
    return done.stdout.decode(errors="surrogateescape").splitlines()


def text(path: str) -> str:
    with open(path, "rb", buffering=0) as file:
        return file.read().decode(errors="surrogateescape")
