"""A power switch for tests. It speaks the HTTP APIs of Tasmota, Shelly, Redfish and Proxmox, as
their manuals describe them. Standard library only, so a sandbox can run it."""

import base64
import hashlib
import json
import re
import ssl
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, urlsplit

REALM, NONCE = "shellyplus1-0123456789ab", "60dc59c6"
SYSTEM, VM = "/redfish/v1/Systems/1", "/api2/json/nodes/pve/qemu/104/status"


class Plug(ThreadingHTTPServer):
    """A context manager. ``switched`` is called with each new state, before the answer."""

    def __init__(self, kind, address=("127.0.0.1", 0), password="", switched=bool, pem=None):
        super().__init__(address, _Handler)
        self.kind, self.password, self.switched = kind, password, switched
        self.on, self.mac, self.port = True, "02:00:00:00:00:01", self.server_address[1]
        self.dead = self.stuck = self.keeps_timer = False
        self.refusals = []  # the statuses of a Shelly's next answers
        self.changes, self.back_s, self._timer = [], 0, None
        self.words = ("OFF", "ON")  # Tasmota's StateText1 and StateText2
        self.delays = []  # of Tasmota's backlog, in seconds
        if pem:
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain(pem)
            self.socket = tls.wrap_socket(self.socket, server_side=True)

    def __enter__(self):
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()
        return self

    def __exit__(self, *_):
        if self._timer:
            self._timer.cancel()
        self.shutdown()
        self.server_close()

    def handle_error(self, *_):
        """A client may be gone before its answer."""

    def has_timer(self):
        return bool(self._timer) and not self._timer.finished.is_set()

    def turn(self, on, back_s=0):
        if self._timer:
            self._timer.cancel()
        if back_s:
            self.back_s, self._timer = back_s, threading.Timer(back_s, self.turn, (True,))
            self._timer.start()
        if on != self.on and not self.stuck:
            self.on = on
            self.changes.append(on)
            self.switched(on)


class _Handler(BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def do_GET(self):
        if self.server.dead:
            return
        url = urlsplit(self.path)
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        answer = getattr(self, self.server.kind.rstrip("12"))
        status, found, *headers = answer(self.server, url.path, dict(parse_qsl(url.query)))
        text = json.dumps(found).encode()
        self.send_response(status)
        for header in (("Content-Length", len(text)), *headers):
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(text)

    def do_POST(self):
        self.do_GET()

    def tasmota(self, plug, path, query):
        """With SetOption128 0. As in the firmware, each command ends the running Delay."""
        if not self.headers.get("Referer", "").startswith(f"http://{plug.server_address[0]}"):
            raise ConnectionAbortedError
        if plug.password and (query.get("user"), query.get("password")) != ("admin", plug.password):
            return 200, {"WARNING": "Need user=<username>&password=<password>"}
        command = query["cmnd"].lower() if path == "/cm" else ""
        if command == "backlog":
            plug.delays = []
            plug.turn(plug.on)
            return 200, {"Backlog": "Aborted"}
        if plug.delays and not plug.on:
            del plug.delays[0]
            plug.turn(not plug.delays, sum(plug.delays))
        if command == "status 5":
            return 200, {"StatusNET": {"Mac": plug.mac}}
        if re.fullmatch(r"backlog power1 off;(delay \d+;)+power1 on", command):
            plug.delays = [int(tenths) / 10 for tenths in re.findall(r"delay (\d+)", command)]
            plug.turn(False, sum(plug.delays))
            return 200, {}
        if not (found := re.fullmatch(r"power1?(?: (on|off))?", command)):
            return 200, {"Command": "Unknown"}
        if found[1]:
            plug.turn(found[1] == "on", sum(plug.delays))  # the backlog goes on
        return 200, {"POWER": plug.words[plug.on]}

    def shelly(self, plug, path, query):
        if plug.refusals:
            return plug.refusals.pop(0), {}
        if path == "/shelly":
            return 200, {"mac": plug.mac.replace(":", "")}
        if plug.password and plug.kind == "shelly1" and not self._basic(plug):
            return 401, {}, ("WWW-Authenticate", 'Basic realm="shelly"')
        if plug.password and plug.kind == "shelly2" and not self._digest(plug):
            challenge = f'Digest qop="auth", realm="{REALM}", nonce="{NONCE}", algorithm=SHA-256'
            return 401, {}, ("WWW-Authenticate", challenge)
        if path != "/relay/0":
            return 404, {}
        if "turn" in query and not (plug.keeps_timer and plug.has_timer()):
            plug.turn(query["turn"] == "on", int(query.get("timer", 0)))
        return 200, {"ison": plug.on, "has_timer": plug.has_timer()}

    def redfish(self, plug, path, _):
        if not self._basic(plug):
            return 401, {}
        if path == f"{SYSTEM}/Reset":
            plug.turn({"On": True, "ForceOff": False}[json.loads(self.body)["ResetType"]])
        return 200, {
            "Systems": {"@odata.id": "/redfish/v1/Systems"},
            "Members": [{"@odata.id": SYSTEM}],
            "PowerState": "On" if plug.on else "Off",
            "Actions": {"#ComputerSystem.Reset": {"target": f"{SYSTEM}/Reset"}},
        }

    def pve(self, plug, path, _):
        if path.endswith("/ticket") and dict(parse_qsl(self.body)).get("password") == plug.password:
            return 200, {"data": {"ticket": "t", "CSRFPreventionToken": "c"}}
        if path in (f"{VM}/start", f"{VM}/stop"):
            plug.turn(path.endswith("start"))
        state = {"status": "running" if plug.on else "stopped"}
        found = {"/api2/json/nodes": [{"node": "pve"}], f"{VM}/current": state}
        return 200, {"data": found.get(path)}

    def _basic(self, plug):
        login = base64.b64encode(f"admin:{plug.password}".encode()).decode()
        return self.headers.get("Authorization") == f"Basic {login}"

    def _digest(self, plug):
        def sha(text):
            return hashlib.sha256(text.encode()).hexdigest()

        said = dict(re.findall(r'(\w+)="?([^",]*)', self.headers.get("Authorization", "")))
        secret, request = sha(f"admin:{REALM}:{plug.password}"), sha(f"GET:{self.path}")
        right = sha(f"{secret}:{NONCE}:{said.get('nc')}:{said.get('cnonce')}:auth:{request}")
        return said.get("response") == right
