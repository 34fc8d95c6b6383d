"""Attempts over TCP, TLS, HTTP and DNS, each on a new connection."""

from __future__ import annotations

import asyncio
import re
import secrets
import socket
import ssl
from pathlib import Path

from homelab import tls
from homelab_tools.probe.pace import Try
from homelab_tools.probe.target import Target, target_of

LOGIN = (401, 403)  # a living application refuses a client that has not logged in


def connect(address: str, port: int) -> Try:
    """An attempt that opens a TCP connection and closes it."""

    async def attempt() -> str:
        _, writer = await asyncio.open_connection(address, port)
        writer.transport.abort()
        return "connected"

    return attempt


def get(
    url: str,
    *,
    address: str | None = None,
    context: ssl.SSLContext | None = None,
    any_page: bool = False,
) -> Try:
    """An attempt that sends GET ``url``, to ``address`` if given. Only status 200 is a success;
    with ``any_page`` each status below 500, as of a gateway that has no route for this host.

    TLS sessions are never resumed, so each attempt has a full handshake, as for a new client.
    """
    target = target_of(url)
    if target.secure and not context:  # once, because loading the system's CAs delays all attempts
        context = tls.client_context()

    async def attempt() -> str:
        return check_status(*await _exchange(target, address, context, 200), any_page)

    return attempt


def visit(url: str, address: str, context: ssl.SSLContext) -> Try:
    """An attempt that asks an application for ``url``, and follows no redirect. A status below 400
    or of :data:`LOGIN` is a success. Only the status is kept, because a page may repeat the URL."""
    target = target_of(url)

    async def attempt() -> str:
        status, _ = await _exchange(target, address, context, 0)
        if status >= 400 and status not in LOGIN:
            raise ValueError(f"HTTP {status}")
        return str(status)

    return attempt


def trusting(ca: Path | None) -> ssl.SSLContext:
    """A context that trusts the system's CAs, and those in the file ``ca``."""
    context = tls.client_context()
    if ca:
        context.load_verify_locations(ca)
    return context


async def _exchange(
    target: Target, address: str | None, context: ssl.SSLContext | None, length: int
) -> tuple[int, bytes]:
    """Send GET on a new connection. Return the status, and up to ``length`` bytes of the body."""
    reader, writer = await asyncio.open_connection(
        address or target.host,
        target.port,
        ssl=context if target.secure else None,
        server_hostname=target.host if target.secure else None,
    )
    try:
        writer.write(
            f"GET {target.resource} HTTP/1.1\r\nHost: {target.authority}\r\n"
            "User-Agent: homelab-probe\r\nAccept: */*\r\nConnection: close\r\n\r\n".encode()
        )
        while found := re.match(rb"HTTP/1\.\d (\d{3})", await reader.readuntil(b"\r\n\r\n")):
            if int(found[1]) >= 200:  # not an interim response, such as 103 Early Hints
                return int(found[1]), await reader.read(length)
        raise ValueError("the answer is not HTTP")
    except asyncio.LimitOverrunError:
        raise ValueError("the answer's headers are too long") from None
    finally:
        writer.transport.abort()


def check_status(status: int, body: bytes, any_page: bool) -> str:
    """Return the start of the body, or raise ValueError if the status is a failure."""
    text = body[:200].decode(errors="replace").strip()[:80]
    if status != 200 and not (any_page and status < 500):
        raise ValueError(f"HTTP {status} {text}")
    return text


def resolve(server: str, name: str, port: int = 53) -> Try:
    """An attempt that asks the name server once, by UDP, for the IPv4 address of ``name``."""
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    # RFC 1035, section 4.1: recursion desired, one question, type A, class IN
    question = b"\1\0\0\1\0\0\0\0\0\0" + labels + b"\0\0\1\0\1"

    async def attempt() -> str:
        loop, number = asyncio.get_running_loop(), secrets.token_bytes(2)
        with socket.socket(type=socket.SOCK_DGRAM) as client:  # a new port for each attempt
            client.setblocking(False)
            client.connect((server, port))
            await loop.sock_sendall(client, number + question)
            answer = await loop.sock_recv(client, 512)
        if answer[:2] != number or answer[3] % 16 or not answer[6:8].strip(b"\0"):
            raise ValueError(f"no address, code {answer[3] % 16}")
        return socket.inet_ntoa(answer[-4:])

    return attempt
