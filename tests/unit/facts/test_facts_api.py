"""The program that asks the Kubernetes API: it runs as on a machine, with a real TLS server."""

from __future__ import annotations

import datetime
import json
import ssl
import subprocess
import threading
import time
from base64 import b64encode
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from ipaddress import ip_address
from pathlib import Path
from typing import Any

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID

from facts.access import rbac
from facts.kubernetes import api
from facts.kubernetes.cluster import ClusterState
from facts.questions import Answer, answers

SECRET = {
    "kind": "Secret",
    "metadata": {"name": "bootstrap-token-abcdef", "annotations": {"x": "s3cret"}},
    "data": {"token-secret": "s3cret", "expiration": b64encode(b"2026-01-01T00:00:00Z").decode()},
}


def page(name: str, **metadata: str) -> bytes:
    """A page of a list with one pod, whose environment has a password."""
    container = {"name": "c", "image": "x", "env": [{"name": "PASSWORD", "value": "s3cret"}]}
    pod = {"metadata": {"name": name}, "spec": {"containers": [container]}}
    return json.dumps({"kind": "PodList", "metadata": metadata, "items": [pod]}).encode()


APPLICATION = {
    "spec": {"source": {"helm": {"values": "password: s3cret"}}},
    "status": {"resources": [{"kind": "ClusterRole", "name": "x"}], "history": ["s3cret"]},
}
SAID: dict[str, tuple[int, bytes]] = {
    "/version": (200, b'{"gitVersion": "v1.36.4"}\n'),
    "/lines": (200, b'{\n"a": "1\\n@@answer 0 "\n}\n'),
    "/none": (404, b'{"kind": "Status", "message": "configmaps \\"x\\" not found"}'),
    "/refused": (503, b'{"kind": "Status", "message": "etcd\\nis away"}'),
    "/page": (502, b"<html>@@answer 0 \n</html>"),
    "/text": (200, b"@@ask nodes\n{}\n@@answer 0 \n"),
    "/list": (200, b"[1]"),
    "/long": (200, b'"' + b"x" * 8_000_000 + b'"'),
    "/secret": (200, json.dumps(SECRET).encode()),
    "/strange": (200, b'{"kind": "SecretList", "items": [1]}'),
    "/pods?limit=1": (200, page("a", **{"continue": "next"})),
    "/pods?limit=1&continue=next": (200, page("b")),
    "/applications": (
        200,
        json.dumps({"kind": "ApplicationList", "items": [APPLICATION]}).encode(),
    ),
    "/secrets": (200, json.dumps({"kind": "SecretList", "items": [SECRET]}).encode()),
}


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"  # the connection stays open

    def do_GET(self) -> None:
        self.server.seen.append(self.client_address)  # type: ignore[attr-defined]
        status, body = SAID.get(self.path, (200, b'{"kubeletconfig": {}}'))
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        if self.path.endswith("/w1/proxy/configz"):  # sends a byte now and then, and never ends
            for byte in body[:16]:
                self.wfile.write(bytes([byte]))
                time.sleep(0.5)
        self.wfile.write(body)

    def log_message(self, format: str, *args: Any) -> None:
        pass


class Server(ThreadingHTTPServer):
    seen: list[Any]

    def handle_error(self, request: Any, client_address: Any) -> None:
        """The tests close connections on purpose."""


def identity(folder: Path, name: str) -> tuple[Path, str, str]:
    """A self-signed certificate and its key: in one file, and each as PEM."""
    key, now = ec.generate_private_key(ec.SECP256R1()), datetime.datetime.now(datetime.UTC)
    subject = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)])
    sans = x509.SubjectAlternativeName([x509.IPAddress(ip_address("127.0.0.1"))])
    certificate = (
        x509.CertificateBuilder()
        .subject_name(subject)
        .issuer_name(subject)
        .public_key(key.public_key())
        .serial_number(1)
        .not_valid_before(now - datetime.timedelta(days=1))
        .not_valid_after(now + datetime.timedelta(days=1))
        .add_extension(sans, critical=False)
        .add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
        .sign(key, hashes.SHA256())
        .public_bytes(serialization.Encoding.PEM)
        .decode()
    )
    secret = key.private_bytes(
        serialization.Encoding.PEM,
        serialization.PrivateFormat.PKCS8,
        serialization.NoEncryption(),
    ).decode()
    both = folder / f"{name}.pem"
    both.write_text(certificate + secret)
    return both, certificate, secret


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("api")


@pytest.fixture(scope="module")
def server(folder: Path) -> Iterator[Server]:
    """It requires a client certificate and listens on 127.0.0.1; ``folder`` has kubeconfigs for
    it."""
    (served, trusted, _), (client, certificate, key) = (
        identity(folder, name) for name in ("server", "admin")
    )
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(served)
    context.load_verify_locations(client)
    context.verify_mode = ssl.CERT_REQUIRED
    server = Server(("127.0.0.1", 0), Handler)
    server.seen = []
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    (folder / "admin.conf").write_text(kubeconfig(server.server_port, trusted, certificate, key))
    (folder / "stranger.conf").write_text(
        kubeconfig(server.server_port, certificate, certificate, key)
    )
    yield server
    server.shutdown()
    server.server_close()


def kubeconfig(port: int, ca: str, certificate: str, key: str) -> str:
    """A kubeconfig with the format of kubeadm's."""
    trusted, mine, secret = (b64encode(pem.encode()).decode() for pem in (ca, certificate, key))
    return f"""apiVersion: v1
clusters:
- cluster:
    certificate-authority-data: {trusted}
    server: https://127.0.0.1:{port}
  name: kubernetes
users:
- name: kubernetes-admin
  user:
    client-certificate-data: {mine}
    client-key-data: {secret}
"""


def lines(command: str) -> list[str]:
    env = {"PATH": "/usr/bin:/bin"}  # Debian's python3, as on a machine
    done = subprocess.run(
        ["sh", "-c", command], env=env, capture_output=True, text=True, check=True
    )
    return done.stdout.splitlines()


def ask(conf: Path, *names: str, seconds: int = 18) -> dict[str, Answer]:
    return answers(lines(api.gets({name: f"/{name}" for name in names}, str(conf), seconds)))


def test_all_questions_use_one_connection(server: Server, folder: Path) -> None:
    server.seen.clear()
    found = ask(folder / "admin.conf", "version", "lines", "none", "version2")
    assert found["version"].json() == {"gitVersion": "v1.36.4"}
    assert found["lines"].json() == {"a": "1\n@@answer 0 "}
    assert found["none"].code == api.NOT_FOUND
    assert found["none"].error == 'HTTP 404 Not Found: configmaps "x" not found'
    assert list(found) == ["version", "lines", "none", "version2"]
    assert len(set(server.seen)) < len(server.seen) == 4


@pytest.mark.parametrize(
    ("name", "why"),
    [
        ("refused", "HTTP 503 Service Unavailable: etcd is away"),
        ("page", "HTTP 502 Bad Gateway: b'<html>@@answer 0 \\\\n</html>'"),
        ("text", "Expecting value: line 1 column 1 (char 0)"),
        ("list", "the answer is not an object"),
        ("long", "more than 8000000 bytes"),
        ("secret", "a Secret stays on its machine"),
        ("strange", "argument of type 'int' is not iterable"),
    ],
)
def test_a_failed_question_does_not_stop_the_next(
    server: Server, folder: Path, name: str, why: str
) -> None:
    found = ask(folder / "admin.conf", name, "version")
    assert (found[name].code, found[name].error, found[name].output) == (1, why, "")
    assert found["version"].code == 0


def test_only_the_names_and_expiry_dates_of_secrets_are_read(server: Server, folder: Path) -> None:
    said = lines(api.gets({"tokens": "/secrets"}, str(folder / "admin.conf")))
    assert "s3cret" not in "\n".join(said)
    others = [name for name in rbac.PATHS if name != "tokens"]
    empty = [f'@@ask {name}\n{{"items": []}}\n@@answer 0 ' for name in others]
    found = rbac.parse([*"\n".join(empty).splitlines(), *said])
    assert found.tokens == {"bootstrap-token-abcdef": "2026-01-01T00:00:00Z"}


def test_only_the_resources_of_applications_are_read(server: Server, folder: Path) -> None:
    """The values of a Helm chart may be passwords, and the owner of the reader's key sees them."""
    said = lines(api.gets({"applications": "/applications"}, str(folder / "admin.conf")))
    assert "s3cret" not in "\n".join(said)
    (application,) = answers(said)["applications"].json()["items"]
    assert application == {"status": {"resources": [{"kind": "ClusterRole", "name": "x"}]}}


def test_all_pages_of_pods_are_read_without_their_environment(server: Server, folder: Path) -> None:
    said = lines(api.gets({"pods": "/pods?limit=1"}, str(folder / "admin.conf")))
    assert "s3cret" not in "\n".join(said)
    items = answers(said)["pods"].json()["items"]
    assert [item["metadata"]["name"] for item in items] == ["a", "b"]


def test_an_endless_answer_does_not_stop_the_other_questions(server: Server, folder: Path) -> None:
    nodes = ["w1", "w2"]
    found = answers(lines(ClusterState().command(nodes, str(folder / "admin.conf"))))
    assert "timed out" in found["configz/w1"].error
    assert found["configz/w2"].code == found["server"].code == 0


def test_questions_after_the_time_limit_are_skipped(server: Server, folder: Path) -> None:
    server.seen.clear()
    found = ask(folder / "admin.conf", "version", seconds=-1)
    assert found["version"].error == "not requested, because earlier requests took too long"
    assert server.seen == []


def test_nothing_is_sent_to_a_server_with_another_certificate(server: Server, folder: Path) -> None:
    server.seen.clear()
    found = ask(folder / "stranger.conf", "version")
    assert "CERTIFICATE_VERIFY_FAILED" in found["version"].error
    assert server.seen == []


def test_an_unreachable_server(server: Server, folder: Path) -> None:
    text = (folder / "admin.conf").read_text().replace(f":{server.server_port}", ":9")
    (folder / "nobody.conf").write_text(text)
    found = ask(folder / "nobody.conf", "version")
    assert found["version"].error == "127.0.0.1:9: Connection refused"


def test_a_missing_or_unknown_kubeconfig(folder: Path) -> None:
    gone = ask(folder / "gone.conf", "a", "b")
    assert gone["a"].error == f"{folder}/gone.conf: No such file or directory"
    assert gone["a"].error == gone["b"].error
    (folder / "token.conf").write_text("users:\n- user:\n    token: s3cret\n")
    other = ask(folder / "token.conf", "a")
    assert other["a"].error.endswith("token.conf has no certificate-authority-data")
