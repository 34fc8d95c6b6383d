"""End the processes that a run of pytest has started, if that run is killed.

They are known by a variable in their environment, which they inherit also through setsid and a
double fork. A program that starts with an empty environment needs `setpriv --pdeathsig`.
"""

import os
import signal
import subprocess
import sys
import time
from contextlib import contextmanager, suppress
from pathlib import Path

PATIENCE_S = 30  # Docker stops its containers first


@contextmanager
def ended_if_killed():
    """Watch this process from another session. After a normal end, `--keep` keeps its lab."""
    name = f"TEST_RUN_{os.urandom(8).hex()}"
    watcher = subprocess.Popen(
        [sys.executable, "-IS", __file__, str(os.getpid()), name],
        stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
        start_new_session=True, cwd="/",
    )  # fmt: skip
    os.environ[name] = "1"
    try:
        yield
    finally:
        watcher.kill()
        watcher.wait()


def marked(name):
    """Return the processes that have this variable. A zombie has no environment."""
    found = set()
    for file in Path("/proc").glob("[0-9]*/environ"):
        with suppress(OSError):
            if f"{name}=1".encode() in file.read_bytes().split(b"\0"):
                found.add(int(file.parent.name))
    return found


def end(name):
    asked, began = set(), time.monotonic()
    while (left := marked(name)) and time.monotonic() < began + 2 * PATIENCE_S:
        is_late = time.monotonic() > began + PATIENCE_S
        for pid in left if is_late else left - asked:
            with suppress(OSError):
                os.kill(pid, signal.SIGKILL if is_late else signal.SIGTERM)
        asked |= left
        time.sleep(0.1)


if __name__ == "__main__":
    while os.getppid() == int(sys.argv[1]):  # not every build of Python has os.pidfd_open
        time.sleep(0.2)
    end(sys.argv[2])
