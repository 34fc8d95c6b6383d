"""Read and set a power switch: a smart plug by HTTP, or any other by Debian's fence agent."""

from __future__ import annotations

import base64
import hashlib
import http.client
import json
import os
import re
import secrets
import shutil
import signal
import ssl
import subprocess
import time
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any
from urllib.parse import quote, urlencode

from . import Failure

REQUEST_S = 3
# With all its nonces in use, a Shelly answers 429 for two seconds, and then frees one:
# https://shelly-api-docs.shelly.cloud/gen2/General/Authentication
THROTTLE_S = 2.5
# New Shellys come with HTTPS. Their maker's own authority signs their certificates, which therefore
# are not checked: https://shelly-api-docs.shelly.cloud/gen2/General/CustomHTTPSCertificates
HTTPS = 443
AGENT_S = 20
# Some BMCs ignore the request for their cipher suites, and ipmitool then waits for 14 s in each
# call: https://github.com/ipmitool/ipmitool/issues/199
CIPHER = 'if it is reachable, name its cipher suite: options={"cipher": "3"}, or "17" if it is new'
AGENTS = "/usr/sbin"
# fence_ipmilan would give the password to ipmitool as an argument, which `ps` shows. With -E,
# ipmitool(1) takes it from the environment instead of the agent's empty -P.
IPMITOOL = '#!/bin/sh\nexec ipmitool "$@" -E\n'


def agent_package(agent: str) -> str:
    """From Debian 13 on."""
    return f"fence-agents-{agent.removeprefix('fence_')}"


@dataclass(frozen=True)
class Switch:
    """As homelab.site.PowerSwitch, with the password instead of its file."""

    agent: str
    address: str
    ipport: int | None = None
    plug: int | None = None
    username: str | None = None
    options: Mapping[str, str] = field(default_factory=dict)
    password: str = field(default="", repr=False)

    @property
    def is_smart_plug(self) -> bool:
        return not self.agent.startswith("fence_")

    def is_on(self) -> bool:
        """Failure unless the switch clearly says on or off."""
        if self.agent == "tasmota":
            said = self._tasmota(self._relay())
            # A device with one relay leaves its number out.
            state = said.get(self._relay().upper(), said.get("POWER") if self._first() else None)
            # Other words are not guessed, because some owners swap them.
            if isinstance(state, str) and state not in ("ON", "OFF"):
                fix = "in its console, enter: Backlog StateText1 OFF; StateText2 ON"
                raise self._failure(f"has its own words for on and off; {fix}")
            state = {"ON": True, "OFF": False}.get(str(state))
        elif self.agent == "shelly":
            state = self._get(f"/relay/{self.plug or 0}").get("ison")
        else:
            state = {(0, "Status: ON"): True, (2, "Status: OFF"): False}.get(self._agent("status"))
        if not isinstance(state, bool):
            raise self._failure("does not say whether it is on; check its plug and password")
        return state

    def set(self, on: bool, back_s: int = 0) -> None:
        """Switch, and read the state back. After ``back_s``, a smart plug that was switched off
        comes on by itself, even if it has cut off the network."""
        word = "on" if on else "off"
        if self.agent == "tasmota":
            command = f"{self._relay()} {word}"
            # In ten parts of tenths of a second, because any other command, such as the read
            # below, ends the running Delay: CommandHandler in Tasmota's support_command.ino.
            delays = f"Delay {back_s};" * 10
            later = f"Backlog {command};{delays}{self._relay()} on"
            self._tasmota(later if back_s else command)
            if not back_s:  # last, so that no lost request leaves it off without its timer
                self._end_backlog()
        elif self.agent == "shelly":
            self._get(f"/relay/{self.plug or 0}?turn={word}" + f"&timer={back_s}" * bool(back_s))
        else:
            self._agent(word)
        if self.is_on() != on:
            time.sleep(1)  # Tasmota answers before it has begun a backlog
            if not self.is_smart_plug or self.is_on() != on:
                raise self._failure(f"was told to switch {word}, but is not {word}")

    def keep_off(self) -> None:
        """End the timer that ``set`` has started."""
        if self.agent == "tasmota":
            self._end_backlog()
            if self.is_on():
                raise self._failure("has come on again")
        elif self.agent == "shelly":
            self.set(False)
            if self._get(f"/relay/{self.plug or 0}").get("has_timer"):
                raise self._failure("keeps its timer")

    def device(self) -> str:
        """The MAC address of a smart plug, whose IP address DHCP may give to another plug."""
        if self.agent == "tasmota":
            network = self._tasmota("Status 5").get("StatusNET")
            found = network.get("Mac") if isinstance(network, dict) else None
        elif self.agent == "shelly":
            found = self._get("/shelly").get("mac")
        else:
            return ""
        if not found or not isinstance(found, str):
            raise self._failure("does not say its MAC address; check its type and password")
        return found

    def require_device(self, verified: str) -> None:
        if self.device() != verified:
            raise self._failure("is another device than the one that was verified")

    def _end_backlog(self) -> None:
        """Only an empty Backlog does that: CmndBacklog in Tasmota's support_command.ino."""
        self._tasmota("Backlog")

    def _first(self) -> bool:
        return self.plug in (None, 1)

    def _relay(self) -> str:
        return f"Power{self.plug or 1}"

    def _tasmota(self, command: str) -> dict[str, Any]:
        """https://tasmota.github.io/docs/Commands/#with-web-requests"""
        login = {"user": self.username or "admin", "password": self.password}
        query = {**(login if self.password else {}), "cmnd": command}
        return self._get(f"/cm?{urlencode(query, quote_via=quote)}")

    def _get(self, path: str) -> dict[str, Any]:
        """All generations of Shelly have /shelly and /relay:
        https://shelly-api-docs.shelly.cloud/gen2/ComponentsAndServices/Switch"""
        status, body = self._ask(path)
        if status == 429:
            time.sleep(THROTTLE_S)
            status, body = self._ask(path)
        if status != 200:
            fix = {401: "; check its password", 404: "; check its agent and plug"}.get(status, "")
            fix += f"; if it uses HTTPS, write ipport={HTTPS}" * (status // 100 == 3)
            raise self._failure(f"answers with HTTP {status}{fix}")
        try:
            found = json.loads(body)
        except ValueError:
            found = None
        if not isinstance(found, dict):
            raise self._failure("answers with no JSON object")
        return found

    def _ask(self, path: str) -> tuple[int, bytes]:
        # With SetOption128 0, Tasmota refuses a request that does not refer to its own address.
        status, challenge, body = self._request(path, {"Referer": f"http://{self.address}/"})
        if status == 401 and self.agent == "shelly" and self.password:
            status, _, body = self._request(path, {"Authorization": self._login(path, challenge)})
        return status, body

    def _request(self, path: str, headers: Mapping[str, str]) -> tuple[int, str, bytes]:
        """Not urllib, which would follow redirects and use a proxy."""
        link = http.client.HTTPConnection(self.address, self.ipport or 80, timeout=REQUEST_S)
        if self.ipport == HTTPS:
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
            link = http.client.HTTPSConnection(self.address, HTTPS, timeout=REQUEST_S, context=tls)
        try:
            link.request("GET", path, headers=headers)
            answer = link.getresponse()
            return answer.status, answer.getheader("WWW-Authenticate", ""), answer.read(2**16)
        except (OSError, http.client.HTTPException) as error:  # its text may quote the URL
            why = getattr(error, "strerror", None) or type(error).__name__
            raise self._failure(f"does not answer ({why})") from None
        finally:
            link.close()

    def _login(self, path: str, challenge: str) -> str:
        """Shelly's first generation uses Basic, and later ones RFC 7616 with SHA-256, which
        urllib lacks: https://shelly-api-docs.shelly.cloud/gen2/General/Authentication"""
        user = self.username or "admin"
        if not challenge.startswith("Digest"):
            return f"Basic {base64.b64encode(f'{user}:{self.password}'.encode()).decode()}"

        def digest(*parts: str) -> str:
            return hashlib.sha256(":".join(parts).encode()).hexdigest()

        given = dict(re.findall(r'(\w+)="?([^",]*)', challenge))
        realm, nonce, own = given.get("realm", ""), given.get("nonce", ""), secrets.token_hex(8)
        secret = digest(user, realm, self.password)
        response = digest(secret, nonce, "00000001", own, "auth", digest("GET", path))
        return (
            f'Digest username="{user}", realm="{realm}", nonce="{nonce}", uri="{path}", '
            f'cnonce="{own}", nc=00000001, qop=auth, response="{response}", algorithm=SHA-256'
        )

    def _agent(self, action: str) -> tuple[int, str]:
        """Its exit code and output. Without arguments, an agent reads its options from standard
        input: fence_ipmilan(8), STDIN PARAMETERS."""
        program = shutil.which(self.agent, path=f"{os.environ.get('PATH', '')}:{AGENTS}")
        if program is None:
            own = agent_package(self.agent)
            raise Failure(f"{self.agent} is missing: install {own} (Debian 12: fence-agents)")
        given: dict[str, object] = {"action": action, "ip": self.address, "ipport": self.ipport}
        given |= {"plug": self.plug, "username": self.username, "password": self.password}
        environment = dict(os.environ)
        with TemporaryDirectory() as folder:
            if self.agent == "fence_ipmilan":
                tool = Path(folder, "ipmitool")
                tool.write_text(IPMITOOL)
                tool.chmod(0o700)
                given |= {"lanplus": 1, "ipmitool_path": tool, "password": None}
                environment["IPMITOOL_PASSWORD"] = self.password
            if self.agent == "fence_pve" and "pve_node" not in self.options:
                given["pve_node_auto"] = 1
            # The agent removes these quotes, so spaces and quotes at the ends of a value stay.
            lines = [f'{k}="{v}"\n' for k, v in {**given, **self.options}.items() if v]
            with subprocess.Popen(
                [program], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                env=environment, text=True, errors="replace", start_new_session=True,
            ) as agent:  # fmt: skip
                try:
                    out, errors = agent.communicate("".join(lines), AGENT_S)
                except subprocess.TimeoutExpired:
                    os.killpg(agent.pid, signal.SIGKILL)  # its helpers must not switch later
                    is_slow = self.agent == "fence_ipmilan" and "cipher" not in self.options
                    fix = f"; {CIPHER}" if is_slow else ""
                    raise self._failure(f"does not answer within {AGENT_S} s{fix}") from None
        if agent.returncode and out.strip() != "Status: OFF":
            errors = errors.replace(self.password, "…") if self.password else errors
            raise self._failure(f"fails: {' '.join(errors.split())[:300]}")
        return agent.returncode, out.strip()

    def _failure(self, what: str) -> Failure:
        return Failure(f"the power switch {self.address} ({self.agent}) {what}")
