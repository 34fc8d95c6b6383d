"""The notifications of the service. A doubled one is better than none."""

from __future__ import annotations

import subprocess
from collections.abc import Sequence
from contextlib import suppress

from . import Failure, say, state
from .etcd import Etcd


def by_hand(name: str) -> str:
    return f"If {name} is off, move its pods to other nodes: homelab fence {name}"


class Messages:
    def __init__(self, command: Sequence[str], etcd: Etcd) -> None:
        self._command, self._etcd = command, etcd
        self._senders: list[subprocess.Popen[bytes]] = []
        self._sent: dict[str, str] = {}  # by title: its last key

    def send(self, title: str, text: str, key: str) -> None:
        """Send it once for each ``key``, without waiting for the receiver. It needs no etcd."""
        if self._sent.get(title) == key:
            return
        self._sent[title] = key
        say(f"{title}: {text}")
        if self._command:
            command = [*self._command, title, text]
            self._senders.append(subprocess.Popen(command, stdin=subprocess.DEVNULL))

    def send_for_all(self, name: str, title: str, text: str, key: str) -> None:
        """Send it, unless etcd says that another control plane has done so."""
        with suppress(Failure):
            if not state.update(
                self._etcd, lambda s: None if s.told.get(name) == key else s.with_told(name, key)
            ):
                return
        self.send(title, text, key)

    def reap(self) -> None:
        self._senders = [one for one in self._senders if one.poll() is None]
