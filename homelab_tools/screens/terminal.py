"""Lines for the user, and below them one live line if the output is a terminal."""

from __future__ import annotations

import os
import select
import sys
import termios
from typing import IO, TextIO, cast

from rich.console import Console
from rich.live import Live
from rich.text import Text

from homelab.escape import make_visible


class _Lasting:
    """A stream whose reader may go away: that must not end the run in a machine's turn."""

    def __init__(self, stream: TextIO) -> None:
        self.stream, self.encoding = stream, stream.encoding
        self.isatty, self.fileno = stream.isatty, stream.fileno

    def write(self, text: str) -> None:
        try:
            self.stream.write(text.encode(self.encoding, "replace").decode(self.encoding))
            self.stream.flush()
        except OSError:
            os.dup2(os.open(os.devnull, os.O_WRONLY), self.fileno())

    def flush(self) -> None:
        """``write`` has done it."""


class Terminal:
    """Warnings, failures and questions go to ``err``, so that they pass `> FILE`."""

    def __init__(self, out: TextIO, err: TextIO) -> None:
        self.out, self.err = (Console(file=cast(IO[str], _Lasting(one))) for one in (out, err))
        self.is_live = out.isatty() and self.out.is_interactive
        self.live: Live | None = None

    def say(self, text: str, style: str = "", err: bool = False, end: str = "\n") -> None:
        """A long line is left to the terminal: a command in it must stay whole for pasting."""
        self.clear()
        line = Text(make_visible(text.expandtabs(4), lines=True), style)
        (self.err if err else self.out).print(line, soft_wrap=True, end=end)

    def prose(self, lead: str, text: str, style: str = "", err: bool = False) -> None:
        """Text without commands; on a terminal it is wrapped, and indented as far as ``lead``."""
        console, lines = self.err if err else self.out, [text]
        if console.is_terminal:
            wrapped = Text(text).wrap(console, max(console.width - len(lead), 20))
            lines = [line.plain.rstrip() for line in wrapped]
        self.say(lead + f"\n{' ' * len(lead)}".join(lines), style, err)

    def status(self, text: str) -> None:
        if not self.is_live:
            return
        if self.live is None:
            self.live = Live(console=self.out, auto_refresh=False, transient=True)
            self.live.start()
            self.out.show_cursor()  # it would stay hidden after Ctrl-Z or kill -9
        line = Text(make_visible(text), "cyan")
        line.truncate(self.out.width - 3, overflow="ellipsis")  # room for the echo of Ctrl-C
        self.live.update(line, refresh=True)

    def clear(self) -> None:
        live, self.live = self.live, None
        if live:
            live.stop()

    def confirm(self, question: str) -> bool:
        try:
            termios.tcflush(sys.stdin, termios.TCIFLUSH)  # what was typed before is no answer
            self.say(f"{question} [y/N] ", "bold", err=True, end="")
            # gevent's select: the heartbeats of the machines' locks go on while the user reads
            select.select([sys.stdin], [], [])
            answer = os.read(sys.stdin.fileno(), 4096)
        except OSError, termios.error:  # the terminal was closed
            return False
        if not answer.endswith(b"\n"):
            self.say("", err=True)
        return answer.strip().lower() in (b"y", b"yes")
