"""An upgrade ends with drift's report and its verdict. The exit code stays that of the deploy."""

from __future__ import annotations

import os
import subprocess
from dataclasses import replace

from homelab import hints, installation
from homelab_tools import pyinfra_process
from homelab_tools.exits import Exit
from homelab_tools.screens.results import Result
from homelab_tools.screens.terminal import Terminal


def run_drift() -> int:
    """Its exit code. It gets a process of its own, because it makes its own state of pyinfra."""
    words = [*installation.python("homelab_tools.drift"), os.environ[hints.IN_USE_VARIABLE]]
    words.append("--count-changes")  # or the verdict would be "clean" beside them
    environment = pyinfra_process.environment()
    return subprocess.run(words, stdin=subprocess.DEVNULL, env=environment, check=False).returncode


def with_verdict(last: Result, terminal: Terminal) -> Result:
    terminal.say("The upgrade is done. Drift compares the machines with the inventory.", "dim")
    code = run_drift()
    if code == Exit.OK:
        return replace(last, text=f"{last.text}\nDrift: clean.")
    found = "has findings" if code == Exit.FOUND else "could not read everything"
    return replace(last, text=f"{last.text}\nDrift {found}: see above.", next=hints.hint("drift"))
