"""The stamps that the jobs of timers leave on a machine (:mod:`homelab.documents.job`)."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime

from pyinfra.api.facts import FactBase

from facts.questions import answers, questions
from facts.record import Reading, mark_unread, parse_output
from homelab.documents.job import STAMPS


@dataclass(frozen=True)
class Stamps(Reading):
    """``times`` by the name of the file: "homelab-drill.done"."""

    times: Mapping[str, datetime] | None = None


def parse(output: list[str]) -> Stamps:
    """Parse the output of :class:`JobStamps`; ValueError or similar if it is invalid."""
    replies = answers(output)
    if not replies:
        return JobStamps.default()
    if failure := replies["jobs"].failure:
        return Stamps(unread={"jobs": failure})
    lines = (line.split(" ", 1) for line in replies["jobs"].output.splitlines())
    return Stamps({name: datetime.fromisoformat(time) for time, name in lines})


class JobStamps(FactBase[Stamps]):
    """When each job has succeeded last, and since when it fails.

    .. code:: python

        host.get_fact(JobStamps).times["homelab-renewal.done"]
    """

    def command(self) -> str:
        find = f"TZ=UTC find {STAMPS} -ignore_readdir_race -type f -printf '%TFT%TH:%TMZ %f\\n'"
        return questions({"jobs": f"[ ! -e {STAMPS} ] || {find}"})

    @staticmethod
    def default() -> Stamps:
        return Stamps(unread=mark_unread("jobs"))

    def process(self, output: list[str]) -> Stamps:
        return parse_output("jobs", parse, output)
