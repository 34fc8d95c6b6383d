"""Clients that keep their HTTP/1.1 connection, and send one request after the other."""

from __future__ import annotations

import http.client
import signal
import socket
import ssl
import threading
import time
from collections.abc import Sequence
from typing import IO

from homelab import tls
from homelab_tools.probe.api import is_closed
from homelab_tools.probe.attempt import SLOW_S, UNFINISHED, Attempt, write
from homelab_tools.probe.connections import check_status
from homelab_tools.probe.target import target_of


class Client:
    """Sends GET ``url``, to ``address`` if given, and never repeats a request.

    ``timeout`` is the longest silence of the server, in seconds. As in a browser, an error page
    does not end the connection.
    """

    def __init__(
        self,
        url: str,
        timeout: float,
        *,
        address: str | None = None,
        context: ssl.SSLContext | None = None,
        any_page: bool = False,
    ) -> None:
        self.url, self.timeout, self.any_page = url, timeout, any_page
        self._target = target = target_of(url)
        self._address = address or target.host
        self._context = (context or tls.client_context()) if target.secure else None
        self._connection = http.client.HTTPConnection(target.host, target.port)

    def ask(self) -> Attempt:
        """Send one request, and read its whole body. Errors are recorded, not raised."""
        start = time.monotonic()
        try:
            answer, ok = self._get(), True
        except TimeoutError:
            self.close()
            answer, ok = f"no answer in {self.timeout:g} s", False
        except (OSError, http.client.HTTPException) as error:
            self.close()
            answer, ok = f"{type(error).__name__}: {error}", False
        except ValueError as error:  # an error page
            answer, ok = f"{type(error).__name__}: {error}", False
        return Attempt(start, time.monotonic(), ok, self.url, answer)

    def close(self) -> None:
        """Close the connection; the next request opens a new one."""
        self._connection.close()

    def _get(self) -> str:
        connection, target = self._connection, self._target
        if is_closed(connection):
            self.close()
            opened = socket.create_connection((self._address, target.port), self.timeout)
            opened.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            if self._context:
                opened = self._context.wrap_socket(opened, server_hostname=target.host)
            connection.sock = opened
        connection.request("GET", target.resource, headers={"Host": target.authority})
        with connection.getresponse() as response:
            return check_status(response.status, response.read(), self.any_page)


def keep_asking(clients: Sequence[Client], every: float, out: IO[str]) -> None:
    """Let each client start a request every ``every`` seconds, or after its last one, until
    SIGTERM. Open requests end as in :func:`.pace.keep_trying`."""
    stop, lock = threading.Event(), threading.Lock()
    open_since: dict[Client, float] = {}

    def run(client: Client, due: float) -> None:
        while not stop.wait(max(0.0, due - time.monotonic())):
            with lock:
                open_since[client] = time.monotonic()
            attempt = client.ask()
            with lock:
                if open_since.pop(client, None) is not None:
                    write(out, attempt)
            due = max(due + every, time.monotonic())

    # The threads inherit the mask, so only sigwait gets the signal.
    signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGTERM})
    first = time.monotonic()
    threads = [
        threading.Thread(target=run, args=(client, first + every * n / len(clients)), daemon=True)
        for n, client in enumerate(clients)
    ]
    for thread in threads:
        thread.start()
    signal.sigwait({signal.SIGTERM})
    stop.set()
    deadline = time.monotonic() + SLOW_S
    for thread in threads:
        thread.join(max(0.0, deadline - time.monotonic()))
    with lock:
        while open_since:
            client, start = open_since.popitem()
            write(out, Attempt(start, time.monotonic(), False, client.url, UNFINISHED))
