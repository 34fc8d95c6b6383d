"""Which URLs a drill accepts, against servers on loopback."""

import json
import socket
import ssl
import subprocess
import threading
from contextlib import closing, contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from homelab import example
from homelab_tools.drill import urls
from homelab_tools.drill.faults import StopError
from homelab_tools.probe.connections import trusting
from homelab_tools.probe.keep_alive import Client
from tests.unit.probe.test_connections import serving
from tests.unit.probe.test_keep_alive import BUSY, OK
from tests.unit.probe.test_keep_alive import serving as answering

NAME = "example.home.test"


@pytest.fixture(autouse=True)
def no_dns(monkeypatch):
    """Only 127.0.0.1 resolves, and a busy computer makes no request slow."""
    resolve = socket.getaddrinfo

    def only_loopback(host, *more, **named):
        if host != "127.0.0.1":
            raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")
        return resolve(host, *more, **named)

    monkeypatch.setattr(socket, "getaddrinfo", only_loopback)
    monkeypatch.setattr("homelab_tools.probe.figures.SLOW_S", 60)
    monkeypatch.setattr(urls, "FIRST_S", 60)


@pytest.fixture
def folder(tmp_path):
    (tmp_path / example.FILE).write_text(json.dumps({"name": NAME, "address": "127.0.0.1"}))
    return tmp_path


@contextmanager
def recording(context=None):
    """Yields the port, and the Host and path of the requests."""
    seen = set()

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            seen.add((self.headers["Host"], self.path))
            self.wfile.write(OK)

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        if context:
            server.socket = context.wrap_socket(server.socket, server_side=True)
        thread = threading.Thread(target=server.serve_forever, args=(0.02,))
        thread.start()
        try:
            yield server.server_port, seen
        finally:
            server.shutdown()
            thread.join()


def refusal(url, folder, ca=None):
    with pytest.raises(StopError) as error:
        urls.check([url], ca, folder)
    assert "hunter2" not in str(error.value)
    return str(error.value)


@pytest.mark.parametrize(
    ("url", "words"),
    [
        ("a.test", "--url 'a.test': begin it with https://"),
        ("", "begin it with"),
        ("me:hunter2@a.test", "--url number 1: begin it with"),
        ("https://me:hunter2@a.test", "leave out user and password"),
        ("https://me:hunter2/x@a.test", "host or port"),
        ("http://a.test:99999/?k=hunter2", "host or port"),
        ("http://a.test:0", "host or port"),
        ("http:///path", "host or port"),
        ("http://a b.test", "host or port"),
        ("http://a..test", "host or port"),
        ("http://[::1", "host or port"),
        ("http://straße.test", "xn--"),
        ("http://a.test/?k=hunter2", "can't resolve a.test"),
    ],
)
def test_a_malformed_url_is_refused_without_its_secret(url, words, folder):
    assert words in refusal(url, folder)


@pytest.mark.parametrize("status", ["200", "204", "302", "401", "403", "103 \r\n\r\nHTTP/1.1 200"])
def test_redirects_and_logins_are_answers(status, folder):
    with serving(f"HTTP/1.1 {status} X\r\n\r\n") as port:
        (url,) = urls.check([f"http://127.0.0.1:{port}"], None, folder)
    assert url.status == int(status[-3:])
    assert ("not measured" in url.note) == (url.status >= 300)


@pytest.mark.parametrize(
    ("answer", "words"),
    [
        ("HTTP/1.1 404 X\r\n\r\nhunter2", "HTTP 404. Check the host name"),
        ("HTTP/1.1 429 X\r\n\r\n", "HTTP 429"),
        ("HTTP/1.1 103 X\r\n\r\nHTTP/1.1 502 X\r\n\r\n", "HTTP 502"),
        ("GET hunter2 x\r\n\r\n", "not HTTP"),
        pytest.param("HTTP/1.1 200 X\r\nA: " + "a" * 70_000, "too long", id="long"),
    ],
)
def test_other_answers_are_refused(answer, words, folder):
    with serving(answer) as port:
        assert words in refusal(f"http://127.0.0.1:{port}/?k=hunter2", folder)


def test_one_broken_replica_is_noticed(folder):
    with answering(OK, OK, BUSY) as server:
        assert "HTTP 503" in refusal(server.url, folder)


def test_an_application_that_is_always_slow_is_refused(folder, monkeypatch):
    monkeypatch.setattr("homelab_tools.probe.figures.SLOW_S", 0)
    with recording() as (port, _):
        assert "took over 1 s" in refusal(f"http://127.0.0.1:{port}", folder)


def test_the_request_is_a_browsers_and_its_query_is_shown_nowhere(folder):
    with recording() as (port, seen):
        (url,) = urls.check([f"http://Bücher.home.test:{port}/ä b%2F?k=hunter2#top"], None, folder)
    host = f"xn--bcher-kva.home.test:{port}"
    assert seen == {(host, "/%C3%A4%20b%2F?k=hunter2")}
    assert url.shown == f"http://{host}/%C3%A4%20b%2F?…"
    assert "hunter2" not in f"{url}{url.note}{url.probe}"


def test_https_needs_its_ca_unless_the_deploy_has_saved_it(folder):
    ca, key = folder / "ca.pem", folder / "key.pem"
    subprocess.run(
        ["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=test",
         "-addext", f"subjectAltName=DNS:{NAME}", "-keyout", key, "-out", ca],
        check=True, capture_output=True,
    )  # fmt: skip
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(ca, key)
    with recording(context) as (port, _):
        url = f"https://{NAME}:{port}"
        assert "by --ca FILE" in refusal(url, folder)
        assert "has no certificate" in refusal(url, folder, key)
        assert "No such file" in refusal(url, folder, folder / "none")
        assert "name that the certificate has" in refusal(url.replace("exa", "exe"), folder, ca)
        assert urls.check([url], ca, folder)[0].probe[-2:] == ["--ca", str(ca)]
        with closing(Client(url, 60, address="127.0.0.1", context=trusting(ca))) as client:
            assert client.ask().answer == "ok"
        saved = ca.rename(folder / example.CERTIFICATE)
        assert urls.check([url], None, folder)[0].ca == saved


def test_a_ca_without_a_url_is_refused(folder):
    with pytest.raises(StopError, match="without --url"):
        urls.check([], folder / "ca.pem", folder)
