"""The probes' access to the API, read from an admin kubeconfig."""

from __future__ import annotations

import base64
import ssl
import tempfile
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import yaml

from homelab import tls


@dataclass(frozen=True)
class Access:
    """The API's name and port, its CA, and a client's certificate and key, as PEM texts."""

    name: str
    port: int
    ca: str
    certificate: str
    key: str = field(repr=False)

    def server(self) -> ssl.SSLContext:
        """A TLS context that trusts only the cluster's CA, without a client certificate."""
        return tls.client_context(cadata=self.ca)

    def client(self) -> ssl.SSLContext:
        """As :meth:`server`, with the admin's client certificate."""
        context = self.server()
        # ssl reads certificates only from files; NamedTemporaryFile has the mode 0600.
        with tempfile.NamedTemporaryFile("w", suffix=".pem") as file:
            file.write(f"{self.certificate}\n{self.key}\n")
            file.flush()
            context.load_cert_chain(file.name)
        return context


def from_kubeconfig(path: Path) -> Access:
    """Read the current context of a kubeconfig with embedded certificates, as kubeadm writes it.

    Raises KeyError or StopIteration for another one.
    """
    config = yaml.safe_load(path.read_text())
    context = _find_by_name(config["contexts"], config["current-context"])["context"]
    cluster = _find_by_name(config["clusters"], context["cluster"])["cluster"]
    user = _find_by_name(config["users"], context["user"])["user"]
    server = urlsplit(cluster["server"])
    return Access(
        name=server.hostname or "",
        port=server.port or 443,
        ca=_decode(cluster["certificate-authority-data"]),
        certificate=_decode(user["client-certificate-data"]),
        key=_decode(user["client-key-data"]),
    )


def _find_by_name(entries: list[dict[str, Any]], name: str) -> dict[str, Any]:
    return next(entry for entry in entries if entry["name"] == name)


def _decode(data: str) -> str:
    return base64.b64decode(data).decode()
