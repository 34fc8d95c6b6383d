"""Debian's updates for a machine, and the services that still run replaced files."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass

from pyinfra.api import FactBase

from facts.questions import answers, questions
from facts.record import Reading, mark_unread, parse_output
from homelab import shell

SECONDS = 240  # apt may have to fetch 10 MB
UNFINISHED = "/var/lib/homelab/patch-unfinished"


@dataclass(frozen=True)
class Updates(Reading):
    """``packages``: what apt would install, with the new versions. ``replaced``: systemd's units
    that run programs or libraries which an update has replaced. ``unfinished``: a run has begun
    this machine's turn, and has not ended it."""

    packages: Mapping[str, str] | None = None
    replaced: tuple[str, ...] | None = None
    unfinished: bool | None = None


def parse(output: list[str]) -> Updates:
    """Parse the output of :class:`PendingUpdates`; ValueError or similar if it is invalid."""
    replies = answers(output)
    if not replies:
        return PendingUpdates.default()
    unread = {name: answer.failure for name, answer in replies.items() if answer.failure}
    packages = replaced = unfinished = None
    if "packages" not in unread:
        packages = dict(map(_package, replies["packages"].output.splitlines()))
    if "replaced" not in unread:
        replaced = tuple(replies["replaced"].output.splitlines())
    if "unfinished" in replies and "unfinished" not in unread:
        unfinished = bool(replies["unfinished"].output)
    return Updates(packages, replaced, unfinished, unread=unread)


def _package(line: str) -> tuple[str, str]:
    found = re.fullmatch(r"Inst (\S+) (?:\[\S+\] )?\((\S+) .*", line)
    if not found:
        raise ValueError(f"expected a package, got {line[:60]!r}")
    return found[1], found[2]


class PendingUpdates(FactBase[Updates]):
    """What apt would install, by the newest lists of its sources; changes nothing.

    .. code:: python

        host.get_fact(PendingUpdates).packages  # {"openssl": "3.0.17-1~deb12u2"}
    """

    def command(self) -> str:
        return questions(
            {
                "packages": shell.script("facts/host/updates.sh"),
                "replaced": shell.script("facts/host/replaced.sh"),
                "unfinished": f"[ ! -e {UNFINISHED} ] || echo yes",
            },
            seconds=SECONDS,
        )

    @staticmethod
    def default() -> Updates:
        return Updates(unread=mark_unread("updates"))

    def process(self, output: list[str]) -> Updates:
        return parse_output("updates", parse, output)
