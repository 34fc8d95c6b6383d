"""Results for a pipe."""

import os
from pathlib import Path
from typing import IO


def print_result(text: str, stream: IO[str]) -> None:
    """A reader that has left, as ``head`` does, is no failure of the command.

    https://docs.python.org/3/library/signal.html#note-on-sigpipe
    """
    try:
        print(text, end="", file=stream, flush=True)
    except BrokenPipeError:
        with Path(os.devnull).open("w") as nowhere:
            os.dup2(nowhere.fileno(), stream.fileno())
