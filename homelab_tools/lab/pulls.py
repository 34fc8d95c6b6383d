"""The relay through which a lab's nodes pull images from the internet.

The lab's name server resolves every name to the gateway, so each HTTPS connection arrives here. The
relay reads the server's name in TLS's first message, and connects to that server from the
workstation. It decrypts nothing, and the nodes need no setting.

Pods can use the relay as the nodes do, so it connects only to what is public: :func:`connect`.
"""

import asyncio
import json
import re
import socket
import ssl
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from ipaddress import IPv4Address
from pathlib import Path

from homelab import tls
from homelab_tools.lab import netns, relay
from homelab_tools.lab.paths import Paths
from homelab_tools.lab.plan import GATEWAY

MODULE = "homelab_tools.lab.pulls"
HTTPS = 443
PATIENCE = 8  # seconds; containerd gives a handshake 10
MOST_CONNECTIONS = 256
MOST_LINES = 1000  # of the log, which a pod must not be able to fill
LONGEST_HELLO = 1 << 15
# TLS's fatal alert "unrecognized name" (RFC 8446, section 6). Each refusal gets the same one, so
# that a pod does not learn which names the LAN has.
REFUSAL = bytes.fromhex("15 0303 0002 02 70")
# OpenVPN and others replace the default route by its two halves.
TO_THE_INTERNET = ("default", "0.0.0.0/1", "128.0.0.0/1")


class RefusedError(Exception):
    """The relay does not connect; the text says why."""


async def read_hello(reader: asyncio.StreamReader) -> tuple[str, bytes]:
    """Return the server's name that a TLS client asks for, and all bytes that it has sent."""
    names: list[str | None] = []
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.sni_callback = lambda _socket, name, _context: names.append(name)
    incoming, sent = ssl.MemoryBIO(), b""
    parser = context.wrap_bio(incoming, ssl.MemoryBIO(), server_side=True)
    while not names and len(sent) < LONGEST_HELLO and (data := await reader.read(LONGEST_HELLO)):
        sent += data
        incoming.write(data)
        try:
            parser.do_handshake()
        except ssl.SSLWantReadError:
            continue
        except ssl.SSLError:  # it has no certificate, so this follows the name too
            break
    if not names or not re.fullmatch(r"[A-Za-z0-9][A-Za-z0-9_.-]{0,252}", names[0] or ""):
        raise RefusedError("it names no server")
    return str(names[0]), sent


async def require_on_the_internet(address: str) -> None:
    """Raise RefusedError unless the address is public, and the default route leads to it.

    A workstation or its LAN may have public addresses too, but those have routes of their own.
    """
    if not IPv4Address(address).is_global:
        raise RefusedError(f"{address} is a private address")
    asked = await asyncio.create_subprocess_exec(
        *("ip", "-json", "route", "get", "fibmatch", address),
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.DEVNULL,
    )
    routes = json.loads((await asked.communicate())[0] or "[]")
    if not routes:
        raise RefusedError(f"the workstation has no route to {address}")
    if routes[0]["dst"] not in TO_THE_INTERNET or "type" in routes[0]:
        raise RefusedError(f"{address} has the route {routes[0]['dst']}, as a LAN or a VPN does")


async def connect(name: str, trusted: ssl.SSLContext) -> relay.Stream:
    """Connect to a public server with a valid certificate, or raise RefusedError or OSError.

    Only IPv4 is used, because a LAN's IPv6 addresses are public. The certificate tells a registry
    from the router's own web page, which its LAN often reaches at the router's public address.
    """

    async def by_address(address: str) -> relay.Stream:
        await require_on_the_internet(address)
        _, check = await asyncio.open_connection(address, HTTPS, ssl=trusted, server_hostname=name)
        check.transport.abort()
        return await asyncio.open_connection(address, HTTPS)

    # Resolved once, because a second answer could name another machine.
    loop = asyncio.get_running_loop()
    found = await loop.getaddrinfo(name, HTTPS, family=socket.AF_INET, type=socket.SOCK_STREAM)
    *first, last = (str(one[4][0]) for one in found)
    for address in first:
        with suppress(RefusedError, OSError):
            return await asyncio.wait_for(by_address(address), PATIENCE / 2)
    return await by_address(last)


class Pulls:
    """Handles each connection, and logs each refusal once."""

    def __init__(self) -> None:
        self.trusted = tls.client_context()
        self.slots = asyncio.Semaphore(MOST_CONNECTIONS)
        self.logged: set[str] = set()

    async def __call__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        if self.slots.locked():
            writer.close()
            return
        async with self.slots:
            name = "a client"
            try:
                async with asyncio.timeout(PATIENCE):
                    name, sent = await read_hello(reader)
                    server = await connect(name, self.trusted)
            except (RefusedError, OSError, UnicodeError) as error:
                self.log(f"{name}: {str(error) or f'no answer in {PATIENCE} s'}")
                with suppress(OSError):
                    writer.write(REFUSAL)
                writer.close()
                return
            server[1].write(sent)
            await relay.join((reader, writer), server)

    def log(self, line: str) -> None:
        if line not in self.logged and len(self.logged) < MOST_LINES:
            self.logged.add(line)
            print(line, flush=True)


async def serve(paths: Paths) -> None:
    """Listen on the lab's gateway, connect from this process's own network, and never return."""
    with netns.entered(netns.path(paths.netns)):
        listening = socket.create_server((str(GATEWAY), HTTPS))
    await asyncio.start_server(Pulls(), sock=listening)
    # The executor and the codec would be imported at the first connection.
    asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(16))
    "".encode("idna")
    relay.become_nobody()
    await asyncio.Event().wait()


if __name__ == "__main__":
    asyncio.run(serve(Paths(Path(sys.argv[1]).name)))
