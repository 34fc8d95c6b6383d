"""The API server of this control plane. A VIP that moves does not interrupt it."""

from __future__ import annotations

import base64
import http.client
import json
import os
import re
import socket
import ssl
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from . import Failure

KUBECONFIG, PORT = Path("/etc/kubernetes/admin.conf"), 6443
ANSWER_S = 5
NOT_FOUND, CONFLICT = 404, 409


class ApiError(Failure):
    """``status`` is 0 without an answer. The request may then have had its effect."""

    def __init__(self, message: str, status: int = 0) -> None:
        super().__init__(message)
        self.status = status


def _trust(context: ssl.SSLContext) -> None:
    fields = dict(re.findall(r"^ *([a-z-]+)-data: *(\S+)$", KUBECONFIG.read_text(), re.MULTILINE))
    with ExitStack() as files:

        def in_memory(key: str) -> str:
            """ssl reads only files, and the key must not be on a disk."""
            file = os.memfd_create(key)
            files.callback(os.close, file)
            os.write(file, base64.b64decode(fields.get(key, "")))
            return f"/proc/self/fd/{file}"

        context.load_verify_locations(in_memory("certificate-authority"))
        context.load_cert_chain(in_memory("client-certificate"), in_memory("client-key"))


class Api:
    """No read names a resourceVersion, so each answer needs etcd's quorum.

    https://kubernetes.io/docs/reference/using-api/api-concepts/#semantics-for-get-and-list
    """

    def __init__(
        self,
        who: str = "the API",
        port: int = PORT,
        host: str = "kubernetes",
        trust: Callable[[ssl.SSLContext], None] = _trust,
        answer_s: float = ANSWER_S,
    ) -> None:
        """The arguments are for another server on this machine. ``host`` is in its certificate."""
        self._who, self._port, self._host, self._trust = who, port, host, trust
        self._answer_s = answer_s
        self._link: http.client.HTTPConnection | None = None

    def request(self, method: str, path: str, body: object = None) -> Any:
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        try:
            self._link = self._link or self._connect()
            text = None if body is None else json.dumps(body)
            self._link.request(method, path, text, {"Content-Type": kind})
            answer = self._link.getresponse()
            found = json.loads(answer.read())
        except (OSError, ValueError, http.client.HTTPException) as error:
            if self._link:
                self._link.close()
            self._link = None
            raise ApiError(f"{self._who} does not answer: {error!r}") from None
        if answer.status >= 300:
            raise ApiError(f"{method} {path}: {found.get('message')}", answer.status)
        return found

    def items(self, path: str) -> dict[str, Any]:
        """The objects of a list, by name."""
        return {item["metadata"]["name"]: item for item in self.request("GET", path)["items"]}

    def _connect(self) -> http.client.HTTPConnection:
        """Reads the certificates each time, because they are renewed."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self._trust(context)
        link = http.client.HTTPConnection("127.0.0.1", self._port)
        link.auto_open = 0  # it would connect again without TLS
        plain = socket.create_connection((link.host, link.port), self._answer_s)
        link.sock = context.wrap_socket(plain, server_hostname=self._host)
        return link
