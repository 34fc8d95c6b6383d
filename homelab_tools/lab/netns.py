"""The lab's network namespace. It contains the lab's bridge, machines and controller only."""

import contextlib
import os
import subprocess
from collections.abc import Iterator, Sequence
from pathlib import Path

from homelab_tools.lab.shell import run

RUN = Path("/run/netns")


def exists(name: str) -> bool:
    """Whether the namespace exists."""
    return (RUN / name).exists()


def path(name: str) -> Path:
    """Where the namespace is mounted."""
    return RUN / name


def create(name: str) -> None:
    """Create the namespace if it is missing."""
    if not exists(name):
        run(["ip", "netns", "add", name])
    run(["ip", "-n", name, "link", "set", "lo", "up"])


def remove(name: str) -> None:
    """Remove the namespace and the interfaces in it."""
    if exists(name):
        run(["ip", "netns", "delete", name])


def folder_is() -> str:
    """The state of the folder of all namespaces: "mounted", "there" (not mounted) or "missing"."""
    points = (line.split()[4] for line in Path("/proc/self/mountinfo").read_text().splitlines())
    if str(RUN) in points:
        return "mounted"
    return "there" if RUN.is_dir() else "missing"


def restore_folder(before: str) -> None:
    """Restore the folder's state `before`, if it contains no namespace.

    `ip netns add` mounts it on itself, and `ip netns delete` does not unmount it. If another
    program creates a namespace meanwhile, the folder is busy, and both calls below fail.
    """
    if before == "mounted" or folder_is() == "missing" or any(RUN.iterdir()):
        return
    if folder_is() == "mounted":
        subprocess.run(["umount", str(RUN)], capture_output=True, check=False)
    if before == "missing":
        with contextlib.suppress(OSError):
            RUN.rmdir()


def prefix(name: str) -> list[str]:
    """The prefix of a command line that runs a command in the namespace.

    Not `ip netns exec`, because it mounts a new /sys without control groups, and dockerd then fails
    with "Devices cgroup isn't mounted".
    """
    return ["nsenter", f"--net={RUN / name}", "--"]


def inside(name: str, argv: Sequence[str]) -> list[str]:
    """The command line that runs `argv` in the namespace."""
    return [*prefix(name), *argv]


def enter(namespace: Path) -> None:
    """Move the calling thread, and the threads and processes that it starts, into a namespace."""
    with namespace.open() as file:
        try:
            os.setns(file, os.CLONE_NEWNET)
        except OSError as error:
            raise OSError(error.errno, f"can't enter {namespace}; are you root?") from None


@contextlib.contextmanager
def entered(namespace: Path) -> Iterator[None]:
    """Enter a namespace as :func:`enter` does, and go back afterwards."""
    with Path("/proc/thread-self/ns/net").open() as home:
        enter(namespace)
        try:
            yield
        finally:
            enter(Path(f"/proc/self/fd/{home.fileno()}"))
