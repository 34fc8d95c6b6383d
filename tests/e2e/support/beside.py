"""Servers on the lab's gateway, as on a NAS in the LAN."""

import json
import subprocess
import threading
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from homelab_tools.lab.plan import GATEWAY


@contextmanager
def running(log, *argv):
    words = ["setpriv", "--pdeathsig=KILL", *map(str, argv)]
    with log.open("w") as out, subprocess.Popen(words, stdout=out, stderr=out) as process:
        try:
            yield
        finally:
            process.kill()


class _Webhook(BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.server.status == 200:
            self.server.alerts += body["alerts"]
        self.send_response(self.server.status)
        self.end_headers()

    def log_message(self, *_):
        pass


@contextmanager
def webhook():
    """A receiver for Alertmanager. It has ``url`` and ``alerts``, and answers with ``status``."""
    with ThreadingHTTPServer((str(GATEWAY), 0), _Webhook) as server:
        server.url, server.alerts, server.status = f"http://{GATEWAY}:{server.server_port}", [], 200
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()
