"""Spare pyinfra the look-ups that it repeats for each step of each machine.

They are most of a plan's time. The steps and their order stay the same.
"""

from __future__ import annotations

import atexit
import gc
import inspect
import sys
from functools import cache
from types import FrameType

from pyinfra.api import arguments, connectors, util


def install() -> None:
    """Replace the functions that pyinfra's modules have imported from the standard library."""
    gc.set_threshold(20_000)  # modules and steps stay until the end: a collection frees little
    atexit.register(gc.freeze)  # and the collections at the exit free nothing that matters
    # pyinfra orders steps by line numbers. It does not use the source text that inspect reads.
    vars(util).update(stack=_stack, getframeinfo=_place)
    for names, name in ((vars(arguments), "get_type_hints"), (vars(connectors), "entry_points")):
        if name in names:  # another version of pyinfra is only slower
            names[name] = cache(names[name])


def _place(frame: FrameType) -> inspect.Traceback:
    code = frame.f_code
    return inspect.Traceback(code.co_filename, frame.f_lineno, code.co_name, None, None)


def _stack() -> list[inspect.FrameInfo]:
    frame: FrameType | None = sys._getframe(1)
    found = []
    while frame:
        found.append(inspect.FrameInfo(frame, *_place(frame)))
        frame = frame.f_back
    return found
