"""Runs the deploy ``--data deploy=FILE``, and dies by kill -9 in its first step that does something
and is not in the file ``--data killed=FILE``. It adds that step to the file.

A test that watches the output would miss the short steps.
"""

import os
import re
import runpy
import signal
from pathlib import Path

import gevent
import pyinfra
from pyinfra.api import BaseStateCallback

WITHIN_S = 1.5  # a longer step is killed while it runs, a shorter one at its end


class Killer(BaseStateCallback):
    def __init__(self, file):
        self.file, self.timer, self.step = file, None, ""

    def operation_start(self, state, op_hash):
        # The same step of another machine with that role, or with another backup, is no new one.
        name = min(state.get_op_meta(op_hash).names)
        self.step = re.sub(r"\b(cp|w)\d+\b|\b[0-9a-f]{8}\b", r"\1…", name)
        is_new = self.step not in self.file.read_text().splitlines()
        self.timer = gevent.spawn_later(WITHIN_S, self.die) if is_new else None

    def operation_end(self, state, op_hash):
        if self.timer is None:
            return
        self.timer.kill()
        done = (ops[op_hash].operation_meta for ops in state.ops.values() if op_hash in ops)
        if any(one.did_change() for one in done):
            self.die()

    def die(self):
        with self.file.open("a") as file:
            print(self.step, file=file)
        os.killpg(0, signal.SIGKILL)  # Running has given it a process group of its own


if pyinfra.is_cli:
    if pyinfra.host.name == next(iter(pyinfra.inventory)).name:
        pyinfra.state.add_callback_handler(Killer(Path(pyinfra.host.data.killed)))
    runpy.run_path(pyinfra.host.data.deploy)
