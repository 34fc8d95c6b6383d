"""The URLs of the owner's applications: check each one before a fault, and give it a probe.

A query may hold a token, so it is left out of every text, and reaches the probe in its environment.
"""

from __future__ import annotations

import asyncio
import re
import socket
import ssl
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path
from urllib.parse import urlsplit

from homelab import example
from homelab.hints import hint
from homelab_tools.drill.faults import StopError
from homelab_tools.probe.attempt import SLOW_S
from homelab_tools.probe.connections import trusting, visit
from homelab_tools.probe.figures import is_bad
from homelab_tools.probe.pace import Try, attempt_once
from homelab_tools.probe.running import command
from homelab_tools.probe.target import PORTS, Target, target_of

FIRST_S = 5.0  # an idle application may need this long for its first answer
CHECKS = 10  # further requests, because only one of the replicas may be broken


@dataclass(frozen=True)
class Url:
    """A URL that works. ``text`` may hold a secret; ``shown`` does not."""

    number: int
    text: str = field(repr=False)
    shown: str
    address: str
    ca: Path | None = None
    status: int = 200

    @property
    def name(self) -> str:
        """The name of its probe."""
        return f"url {self.number}"

    @property
    def variable(self) -> str:
        return f"HOMELAB_URL_{self.number}"

    @property
    def probe(self) -> list[str]:
        """The command line of its probe, which needs ``text`` in ``variable``."""
        trust = ["--ca", str(self.ca)] if self.ca else []
        return command("application", self.variable, "--address", self.address, *trust)

    @property
    def note(self) -> str:
        text = f"{self.name}: {self.shown} answers at {self.address} with HTTP {self.status}."
        if self.status >= 300:
            text += " If the gateway sends that by itself, the application is not measured."
        return text


def may_hold_secret(text: str) -> bool:
    return bool(re.search("[@?#]", text))


def check(texts: Sequence[str], ca: Path | None, folder: Path) -> list[Url]:
    """Request each URL, and raise StopError unless all work. ``folder`` has what the deploy has
    saved: the gateway's address, and the CA that is used unless ``ca`` names another."""
    if not texts:
        if ca:
            raise StopError("--ca has no effect without --url: leave it out")
        return []
    targets = [parse(number, text) for number, text in enumerate(texts, 1)]
    if not ca and (folder / example.CERTIFICATE).exists():
        ca = folder / example.CERTIFICATE
    try:
        context = trusting(ca)
    except OSError as error:  # ssl.SSLError is one
        why = "it has no certificate" if isinstance(error, ssl.SSLError) else error.strerror
        raise StopError(f"--ca {ca}: {why}. Name a CA's certificate in PEM format") from None
    found = []
    for number, (text, target) in enumerate(zip(texts, targets, strict=True), 1):
        tries = {one: visit(text, one, context) for one in addresses(target, folder)}
        address, status = asyncio.run(_first_that_works(_shown(target), tries))
        found.append(Url(number, text, _shown(target), address, ca, status))
    return found


def parse(number: int, text: str) -> Target:
    """Split the URL, or raise StopError if it is malformed or has a password."""
    named = f"--url number {number}" if may_hold_secret(text) else f"--url {text!r}"
    try:
        parts = urlsplit(text)
        if parts.scheme not in PORTS:
            raise StopError(f"{named}: begin it with https:// or http://")
        if "@" in parts.netloc:
            raise StopError(f"{named}: leave out user and password. HTTP 401 counts as an answer")
        # Python has IDNA 2003, which turns these into other names than a browser does: UTS #46.
        if re.search("[\u00df\u03c2\u200c\u200d]", parts.hostname or ""):
            raise StopError(f"{named}: write this host name in its ASCII form, with xn--")
        target = target_of(text)
        if parts.port != 0 and re.fullmatch(r"[\w.:-]+", target.host):
            return target
    except ValueError:  # its text may repeat the secret
        pass
    raise StopError(f"{named}: its host or port is not valid. Write it as https://HOST:PORT/PATH")


def addresses(target: Target, folder: Path) -> list[str]:
    """Resolve the name once, as a client's cache does. The URL that a deploy prints needs no DNS
    record, so an unknown name in its domain gets the gateway's address."""
    try:
        found = socket.getaddrinfo(target.host, target.port, type=socket.SOCK_STREAM)
    except OSError as error:
        saved = example.saved(folder)
        if saved and target.host.partition(".")[2] == saved.name.partition(".")[2]:
            return [saved.address]
        raise StopError(
            f"--url {_shown(target)}: this computer can't resolve {target.host} "
            f"({error.strerror}). Correct the name, or add it to /etc/hosts"
        ) from None
    return [*dict.fromkeys(str(one[4][0]) for one in found)]


async def _first_that_works(shown: str, tries: dict[str, Try]) -> tuple[str, int]:
    """The first address that answers, and its status."""
    firsts = await asyncio.gather(*(attempt_once(*one, FIRST_S) for one in tries.items()))
    attempt = next((one for one in firsts if one.ok), firsts[0])
    address = attempt.what
    for _ in range(CHECKS if attempt.ok else 0):
        attempt = await attempt_once(address, tries[address], FIRST_S)
        if is_bad(attempt):
            break
    if not is_bad(attempt):
        return address, int(attempt.answer)
    why = attempt.answer.removeprefix("ValueError: ")
    if attempt.ok:
        why = f"an answer took over {SLOW_S:g} s"
    raise StopError(
        f"--url {shown} does not work at {address}, before any fault: {why}. {_fix(why)}"
    )


def _fix(why: str) -> str:
    if why == "HTTP 404":
        return "Check the host name and the path: a gateway answers so if it has no route for them"
    if "mismatch" in why:
        return "Use a host name that the certificate has"
    if re.search("issuer|self.signed", why):
        return f"Name the certificate of its CA by --ca FILE: {hint('docs', 'ingress')}"
    return "Name a page that this computer can load quickly, ten times a second"


def _shown(target: Target) -> str:
    path, has_query, _ = target.resource.partition("?")
    return f"{target.scheme}://{target.authority}{path}" + "?…" * bool(has_query)
