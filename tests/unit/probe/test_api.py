"""After a failed request, could the server have executed it? Tested with a real TLS server."""

from __future__ import annotations

import datetime
import select
import socket
import ssl
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID

from homelab_tools.probe.access import Access
from homelab_tools.probe.api import Api, NeverSentError, RefusedError, UnknownError

NAME = "api.lab.test"


@pytest.fixture(scope="module")
def identity() -> tuple[str, str]:
    """A self-signed certificate and its key (PEM), for both server and client."""
    key = ec.generate_private_key(ec.SECP256R1())
    name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, NAME)])
    now = datetime.datetime.now(datetime.UTC)
    certificate = (
        x509.CertificateBuilder()
        .subject_name(name)
        .issuer_name(name)
        .public_key(key.public_key())
        .serial_number(1)
        .not_valid_before(now - datetime.timedelta(days=1))
        .not_valid_after(now + datetime.timedelta(days=1))
        .add_extension(x509.SubjectAlternativeName([x509.DNSName(NAME)]), critical=False)
        .add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
        .sign(key, hashes.SHA256())
    )
    return (
        certificate.public_bytes(serialization.Encoding.PEM).decode(),
        key.private_bytes(
            serialization.Encoding.PEM,
            serialization.PrivateFormat.PKCS8,
            serialization.NoEncryption(),
        ).decode(),
    )


@contextmanager
def serving(identity: tuple[str, str], folder: Path, *answers: str, busy_s=0) -> Iterator[Api]:
    """An API server that accepts one connection for each answer. For an empty answer, it closes
    the connection after the request."""
    (folder / "both.pem").write_text("\n".join(identity))
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / "both.pem")
    listener = socket.create_server(("127.0.0.1", 0))

    def serve() -> None:
        for answer in answers:
            plain, _ = listener.accept()
            time.sleep(busy_s)
            with context.wrap_socket(plain, server_side=True) as connection:
                receive(connection)
                connection.sendall(answer.encode())

    thread = threading.Thread(target=serve, daemon=True)
    thread.start()
    port = listener.getsockname()[1]
    api = Api(Access(NAME, port, identity[0], *identity), "127.0.0.1")
    try:
        yield api
    finally:
        api.close()
        thread.join(5)
        listener.close()


def receive(connection: ssl.SSLSocket) -> None:
    """Reads the whole request: a server that closes the connection earlier causes a reset."""
    with connection.makefile("rb") as file:
        length = 0
        while (line := file.readline()) not in (b"\r\n", b""):
            name, _, value = line.partition(b":")
            length = int(value) if name.lower() == b"content-length" else length
        file.read(length)


def http(status: str, body: str) -> str:
    return f"HTTP/1.1 {status}\r\nConnection: close\r\nContent-Length: {len(body)}\r\n\r\n{body}"


def test_an_answer_is_decoded_and_a_closed_connection_is_opened_again(
    identity: tuple[str, str], tmp_path: Path
) -> None:
    with serving(identity, tmp_path, http("200 OK", '{"a": 1}'), http("201 C", "{}")) as api:
        assert api.request("GET", "/") == {"a": 1}
        assert api.request("POST", "/", {}) == {}


def test_a_connection_that_was_closed_between_two_requests_fails_none(identity, tmp_path):
    unannounced = http("200 OK", "{}").replace("Connection: close\r\n", "")
    with serving(identity, tmp_path, unannounced, http("201 C", '{"a": 1}')) as api:
        api.request("GET", "/")
        assert select.select([api._connection.sock], [], [], 60)[0]
        assert api.request("POST", "/", {}) == {"a": 1}


@pytest.mark.parametrize(
    ("answer", "error"),
    [
        (http("409 Conflict", '{"message": "it already exists"}'), RefusedError),
        (http("500 Internal", '{"message": "etcdserver: request timed out"}'), UnknownError),
        (http("200 OK", "{not json"), UnknownError),
        ("", UnknownError),
    ],
)
def test_an_error_says_whether_the_request_may_have_been_executed(
    answer: str, error: type[Exception], identity: tuple[str, str], tmp_path: Path
) -> None:
    with serving(identity, tmp_path, answer) as api, pytest.raises(error):
        api.request("POST", "/", {})


def test_a_handshake_may_take_as_long_as_a_response(identity, tmp_path):
    with serving(identity, tmp_path, http("200 OK", '{"a": 1}'), busy_s=1) as api:
        api.connect_timeout, api.timeout = 0.5, 30
        assert api.request("GET", "/") == {"a": 1}


def test_a_request_without_a_server_was_never_sent(identity: tuple[str, str]) -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
    with pytest.raises(NeverSentError):
        Api(Access(NAME, port, identity[0], *identity), "127.0.0.1").request("GET", "/")
