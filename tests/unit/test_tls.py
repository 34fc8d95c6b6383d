"""The workstation's clients accept an owner's CA that curl accepts, and no other."""

import asyncio
import ssl
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import pytest

from homelab.artefacts import fetch, location
from homelab.artefacts.errors import ArtefactError
from homelab_tools.drift.hooks import Webhook
from homelab_tools.probe import connections

REPO = Path(__file__).resolve().parents[2]
NEW = "openssl req -newkey ed25519 -nodes"
# The CAs have no keyUsage, as in most guides.
SCRIPT = f"""set -e
for ca in own other; do {NEW} -x509 -subj /CN=$ca -keyout $ca.key -out $ca; done
{NEW} -subj /CN=nas -addext subjectAltName=IP:127.0.0.1 -keyout pem |
    openssl x509 -req -CA own -CAkey own.key -copy_extensions copy >leaf
cat leaf >>pem"""


class Empty(BaseHTTPRequestHandler):
    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.send_response(200 if self.path == "/" else 404)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def do_POST(self):
        self.do_GET()

    def log_message(self, *_):
        pass


@pytest.fixture
def url(tmp_path):
    subprocess.run(SCRIPT, shell=True, check=True, cwd=tmp_path, capture_output=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "pem")
    with HTTPServer(("127.0.0.1", 0), Empty) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        yield f"https://127.0.0.1:{server.server_port}/"
        server.shutdown()


def webhook(url):
    if why := Webhook(url).deliver(b"{}"):
        raise OSError(why)


CLIENTS = {
    "download": lambda url: fetch.open_url(url).close(),
    "mirror": location.request_manifest,
    "webhook": webhook,
    "drill": lambda url: asyncio.run(
        connections.visit(url, "127.0.0.1", connections.trusting(None))()
    ),
}


@pytest.mark.parametrize("client", CLIENTS)
def test_a_ca_without_key_usage_is_trusted_if_it_is_named(client, url, tmp_path, monkeypatch):
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "own"))
    CLIENTS[client](url)
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "other"))
    with pytest.raises((OSError, ArtefactError), match=r"(?i)certificate"):
        CLIENTS[client](url)


def test_no_other_module_takes_pythons_default():
    words = ["git", "grep", "-l", "--untracked", "create_default_context", "--", "*.py", ":!tests"]
    assert subprocess.check_output(words, cwd=REPO, text=True) == "homelab/tls.py\n"
