"""The relay from ports on the workstation's loopback address to the lab's API and web pages.

Each connection goes to the VIP or to a LoadBalancer address, so its client sees each failover.
"""

import asyncio
import socket
import sys
from collections.abc import Mapping
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any

from homelab_tools.lab import netns, relay, stored
from homelab_tools.lab.paths import Paths

MODULE = "homelab_tools.lab.ports"
LOOPBACK = "127.0.0.1"
FILE = "ports.json"
Address = tuple[str, int]


def open_ports(paths: Paths, targets: Mapping[str, Address], namespace: str) -> None:
    """Give each target a port. ``namespace`` has the targets; "" is the workstation's own."""
    before = _read(paths.state)
    wanted = {"targets": {name: [*to] for name, to in targets.items()}, "namespace": namespace}
    if any(before.get(key) != value for key, value in wanted.items()):
        relay.stop(MODULE, paths)
        stored.write(paths.state / FILE, {"ports": before.get("ports", {}), **wanted})
    relay.start(MODULE, paths)


def of(paths: Paths) -> dict[str, int]:
    """Return the port of each target; none if the lab has no relay."""
    return dict(_read(paths.state).get("ports", {}))


def _read(state: Path) -> dict[str, Any]:
    return stored.read(state / FILE) if (state / FILE).exists() else {}


def listen(port: int) -> socket.socket:
    """Open this port, so that a URL outlasts a reboot, or a free one if it is 0 or taken."""
    with suppress(OSError):
        return socket.create_server((LOOPBACK, port))
    return socket.create_server((LOOPBACK, 0))


async def forward(to: Address, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    """Connect one client with the target."""
    try:
        server = await asyncio.open_connection(*to)
    except OSError:
        writer.close()
        return
    await relay.join((reader, writer), server)


async def serve(state: Path) -> None:
    """Open the ports that the lab's file asks for, note their numbers in it, and never return."""
    record = _read(state)
    sockets = {name: listen(record["ports"].get(name, 0)) for name in record["targets"]}
    numbers = {name: one.getsockname()[1] for name, one in sockets.items()}
    stored.write(state / FILE, record | {"ports": numbers})
    if record["namespace"]:
        netns.enter(netns.path(record["namespace"]))
    for name, (address, port) in record["targets"].items():
        await asyncio.start_server(partial(forward, (address, port)), sock=sockets[name])
    relay.become_nobody()
    await asyncio.Event().wait()


if __name__ == "__main__":
    asyncio.run(serve(Path(sys.argv[1])))
