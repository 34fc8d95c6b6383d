"""Ask a live system."""

from __future__ import annotations

import json
from collections.abc import Callable
from typing import Any, TypeVar

from deploys.provisioning import program
from deploys.provisioning.programs.survey import Hardware
from homelab_tools import ssh
from homelab_tools.init.read import MALFORMED
from homelab_tools.metal import MetalError

T = TypeVar("T")  # a released name
SURVEY_S = 300  # old disks have to spin up


def hardware(login: ssh.Login, *address: str) -> Hardware:
    """``address``: the one that the box shall get."""
    return ask(login, Hardware.of, SURVEY_S, "survey", *address)


def ask[T](login: ssh.Login, parse: Callable[[Any], T], seconds: float, *words: str) -> T:
    """The answer of a program of deploys/provisioning."""
    reply = ssh.run(login, program.command(*words), seconds)
    if reply.failure:
        raise MetalError(reply.failure)
    try:
        return parse(json.loads(reply.output))
    except MALFORMED as error:
        raise MetalError(f"its answer can't be read ({error!r})") from None
