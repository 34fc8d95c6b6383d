"""A killed run of pytest takes its servers with it, and nobody else's."""

import os
import subprocess
import sys
import time
from contextlib import ExitStack, suppress
from pathlib import Path
from signal import SIGKILL

import pytest

from homelab_tools.lab.paths import REPO

SUITE = """
import subprocess, sys

def test_it():
    server = "sleep 600 >/dev/null 2>&1 & echo server $!"
    subprocess.run(server, shell=True, stdin=subprocess.DEVNULL, start_new_session=True)
    sys.stdin.read()
"""


def runs(pid):
    with suppress(OSError):
        return b"600" in Path(f"/proc/{pid}/cmdline").read_bytes()  # a zombie has none
    return False


def ends(pid, seconds):
    deadline = time.monotonic() + seconds
    while runs(pid) and time.monotonic() < deadline:
        time.sleep(0.1)
    return not runs(pid)


def kill(pid):
    if runs(pid):
        os.kill(pid, SIGKILL)


@pytest.mark.parametrize("is_killed", [True, False])
def test_a_server_ends_only_with_a_killed_run(tmp_path, is_killed):
    (tmp_path / "test_it.py").write_text(SUITE)
    argv = [sys.executable, "-m", "pytest", "-sq", "-p", "tests.conftest", "test_it.py"]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    with ExitStack() as stack:
        other = stack.enter_context(subprocess.Popen(["sleep", "600"]))
        stack.callback(other.kill)
        env = os.environ | {"PYTHONPATH": str(REPO)}
        run = stack.enter_context(
            subprocess.Popen(argv, cwd=tmp_path, env=env, start_new_session=True, **pipes)
        )
        line = next(line for line in run.stdout if "server" in line)
        server = int(line.split()[-1])
        stack.callback(kill, server)
        while not runs(server):  # during exec, it has no command line
            assert Path(f"/proc/{server}").exists()
        if is_killed:
            os.killpg(run.pid, SIGKILL)
        run.stdin.close()
        assert run.wait() == -SIGKILL * is_killed
        assert ends(server, 60 if is_killed else 1) == is_killed
        assert other.poll() is None
