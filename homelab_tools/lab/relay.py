"""Copy TCP connections between the workstation's network and a lab's, and manage such programs.

A relay opens its ports in one network namespace, moves to the other one, and gives up root. So the
workstation needs no route and no firewall rule, and nothing is left when the relay has ended.
"""

import asyncio
import os
import pwd
import socket
from contextlib import suppress

from homelab import installation
from homelab_tools.lab import processes
from homelab_tools.lab.paths import Paths

Stream = tuple[asyncio.StreamReader, asyncio.StreamWriter]
READY = "listening"
CHUNK = 1 << 16
_joined: set[object] = set()  # asyncio would collect a task whose client has closed its half


def start(module: str, paths: Paths) -> None:
    """Run ``module`` as this lab's relay, unless it runs. It must call :func:`become_nobody`."""
    if any(_is_relay(pid, module, paths) for pid in processes.other_processes()):
        return
    name = module.rpartition(".")[2]
    log = paths.logs / f"{name}.log"
    log.unlink(missing_ok=True)
    found_in = ("env", f"PYTHONPATH={installation.PACKAGES}")
    processes.start_daemon(
        f"the lab's relay for {name} does not start",
        [*found_in, *installation.python(module), str(paths.state)],
        log,
        lambda: READY in log.read_text(errors="replace").splitlines(),
        patience=60,
    )


def stop(module: str, paths: Paths) -> None:
    """End this lab's relay ``module``."""
    processes.end_processes(lambda pid: _is_relay(pid, module, paths))


def _is_relay(pid: int, module: str, paths: Paths) -> bool:
    return processes.command_line(pid)[-4:-1] == ["-m", module, str(paths.state)]


def become_nobody() -> None:
    """Give up root, and tell :func:`start` that the ports are open.

    Nothing can be imported afterwards, because Python may be installed in a private home folder.
    """
    nobody = pwd.getpwnam("nobody")
    os.setgroups([])
    os.setgid(nobody.pw_gid)
    os.setuid(nobody.pw_uid)
    print(READY, flush=True)


async def join(client: Stream, server: Stream) -> None:
    """Copy in both directions until both have ended, or one fails. Then close both connections."""
    _joined.add(task := asyncio.current_task())
    try:
        for _, writer in (client, server):
            _keep_alive(writer.get_extra_info("socket"))
        async with asyncio.TaskGroup() as both:
            both.create_task(_copy(client[0], server[1]))
            both.create_task(_copy(server[0], client[1]))
    except* OSError:
        pass
    finally:
        _joined.remove(task)
        client[1].close()
        server[1].close()


def _keep_alive(connection: socket.socket) -> None:
    """A client's own keepalives end at the relay. Without these, a watch would never notice that
    the VIP's holder has died, nor a pull that the workstation has changed its network."""
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, 5)
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPINTVL, 5)
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)


async def _copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    while data := await reader.read(CHUNK):
        writer.write(data)
        await writer.drain()
    with suppress(RuntimeError):  # the other direction has closed it
        writer.write_eof()
