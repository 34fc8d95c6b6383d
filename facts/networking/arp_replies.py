"""The MAC addresses that answer for the VIP and the machines. A neighbour table keeps only one."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from pyinfra.api.facts import FactBase

from facts.networking import arp_probe
from facts.questions import answers, questions
from facts.record import Reading, Record, mark_unread, parse_output
from homelab.program import python_command


@dataclass(frozen=True)
class Reply(Record):
    address: str
    mac: str


@dataclass(frozen=True)
class Replies(Reading):
    """A machine does not hear its own replies."""

    replies: tuple[Reply, ...] | None = None


def parse(output: list[str]) -> Replies:
    """Parse the output of :class:`ArpReplies`; ValueError or similar if it is invalid."""
    found = answers(output)
    if not found:
        return ArpReplies.default()
    if failure := found["probe"].failure:
        return Replies(unread={"probe": failure})
    lines = (line.split() for line in found["probe"].output.splitlines())
    return Replies(tuple(Reply(address, mac) for address, mac in lines))


class ArpReplies(FactBase[Replies]):
    """Who answers for the machine's ``address``, the ``vip``, and the ``others`` that it talks to.

    .. code:: python

        host.get_fact(ArpReplies, address="10.0.0.1", vip="10.0.0.9").replies
    """

    def command(self, address: str, vip: str, others: Sequence[str] = ()) -> str:
        return questions({"probe": python_command(arp_probe.__name__, address, vip, *others)})

    @staticmethod
    def default() -> Replies:
        return Replies(unread=mark_unread("probe"))

    def process(self, output: list[str]) -> Replies:
        return parse_output("arp_replies", parse, output)
