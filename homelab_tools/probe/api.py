"""A minimal client of the Kubernetes API: JSON requests over one connection.

The kubernetes package needs half a second of CPU to import, and has a pool of connections. A probe
must control which connection it uses.
"""

from __future__ import annotations

import http.client
import json
import select
import socket
from typing import Any

from homelab_tools.probe.access import Access


class NeverSentError(Exception):
    """No connection could be opened, so the request had no effect."""


class RefusedError(Exception):
    """The API returned an error which means that the request had no effect."""


class UnknownError(Exception):
    """The request was sent, but it is unknown whether it had an effect."""


class Api:
    """Sends requests over one TLS connection, and opens a new one after an error.

    ``connect_timeout`` is for TCP, ``timeout`` for each response, in seconds. TLS gets the longer
    one, because a busy server answers a handshake as late as a request. A client that gave up
    sooner would never connect, and add to the load. Kubernetes' clients wait 10 s for it:
    TLSHandshakeTimeout in k8s.io/client-go/transport/cache.go.
    """

    def __init__(
        self, access: Access, address: str, *, connect_timeout: float = 0.5, timeout: float = 1.0
    ) -> None:
        self.access = access
        self.address = address
        self.connect_timeout = connect_timeout
        self.timeout = timeout
        self._context = access.client()
        self._connection: http.client.HTTPConnection | None = None

    def request(self, method: str, path: str, body: object = None) -> Any:
        """Return the decoded response. Raises NeverSentError, RefusedError or UnknownError."""
        connection = self._connection
        if connection is None or is_closed(connection):
            self.close()
            connection = self._connect()
        try:
            text = None if body is None else json.dumps(body)
            connection.request(method, path, text, {"Content-Type": "application/json"})
            response = connection.getresponse()
            answer = json.loads(response.read() or b"{}")
        except (OSError, http.client.HTTPException, ValueError) as error:
            self.close()
            raise UnknownError(f"{type(error).__name__}: {error}") from error
        if response.status < 300:
            return answer
        message = f"HTTP {response.status} {str(answer.get('message', ''))[:120]}"
        # After a 5xx the write may exist, e.g. with "etcdserver: request timed out".
        if response.status >= 500:
            self.close()
            raise UnknownError(message)
        raise RefusedError(message)

    def close(self) -> None:
        """Close the connection; the next request opens a new one."""
        if self._connection:
            self._connection.close()
        self._connection = None

    def _connect(self) -> http.client.HTTPConnection:
        connection = http.client.HTTPConnection(self.access.name, self.access.port)
        try:
            plain = socket.create_connection((self.address, self.access.port), self.connect_timeout)
            plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            plain.settimeout(max(self.connect_timeout, self.timeout))
            try:
                secure = self._context.wrap_socket(plain, server_hostname=self.access.name)
            except OSError:
                plain.close()
                raise
        except OSError as error:
            raise NeverSentError(f"{type(error).__name__}: {error}") from error
        secure.settimeout(self.timeout)
        connection.sock = secure
        self._connection = connection
        return connection


def is_closed(connection: http.client.HTTPConnection) -> bool:
    """Between two requests a server sends nothing but the end, as HAProxy does after a reload.

    Kubernetes' clients notice that before they send: readLoop in Go's net/http/transport.go.
    """
    return connection.sock is None or bool(select.select([connection.sock], [], [], 0)[0])
