"""Read ~/.ssh/config with OpenSSH itself (``ssh -G``), and start the proxy that it names.

pyinfra's own reader differs from OpenSSH: for ``ProxyJump none`` (pyinfra #1445), ``Match``, an
``Include`` of several files, and an ``IdentityFile`` that does not exist.
"""

from __future__ import annotations

import atexit
import getpass
import os
import pwd
import re
import shlex
from pathlib import Path

import gevent
from gevent import socket, subprocess
from paramiko import SSHException
from pyinfra import logger


class Settings:
    """What ``file`` says about one login. Raises SSHException with the line that ssh refuses."""

    def __init__(self, file: Path, host: str, user: str | None, port: int | None) -> None:
        # A file that is shared with a Mac has options such as UseKeychain.
        self._ssh = ["ssh", "-F", str(file), "-o", "IgnoreUnknown=*"]
        login = [*(("-l", user) if user else ()), *(("-p", str(port)) if port else ())]
        done = subprocess.run(
            [*self._ssh, "-GT", *login, "--", host],
            stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace",
        )  # fmt: skip
        if done.returncode:
            raise SSHException("; ".join(done.stderr.splitlines()))
        self._values: dict[str, list[str]] = {}
        for line in done.stdout.splitlines():
            name, _, value = line.partition(" ")
            if value != "none":
                self._values.setdefault(name, []).append(value)
        self._tokens = {  # ssh_config(5), TOKENS
            "%": "%", "d": str(Path.home()), "h": self["hostname"], "i": str(os.getuid()),
            "l": socket.gethostname(), "L": socket.gethostname().partition(".")[0], "n": host,
            "p": self["port"], "r": self["user"], "u": getpass.getuser(),
        }  # fmt: skip

    def __getitem__(self, name: str) -> str:
        return self._values.get(name, [""])[0]

    def _expand(self, text: str) -> str:
        return re.sub("%(.)", lambda token: self._tokens.get(token[1], token[0]), text)

    def paths(self, name: str) -> list[str]:
        """The files of an option, without tokens and variables."""
        texts = (os.path.expandvars(self._expand(text)) for text in self._values.get(name, ()))
        return [str(Path(text).expanduser()) for text in texts]

    def files(self, name: str) -> list[str]:
        """Those files of an option that exist."""
        return [path for path in self.paths(name) if Path(path).exists()]

    def known_hosts(self) -> tuple[str, ...]:
        """The files with host keys. New keys go into the first one."""
        named = self["userknownhostsfile"]  # ssh prints a name with a space without quotes
        first, *others = re.split(" (?=[/~])", named or os.devnull)
        others += self["globalknownhostsfile"].split()
        if first == f"{pwd.getpwuid(os.getuid()).pw_dir}/.ssh/known_hosts":
            first = "~/.ssh/known_hosts"  # ssh ignores $HOME, but pyinfra does not
        return (str(Path(first).expanduser()), *(file for file in others if Path(file).exists()))

    def start_proxy(self) -> socket.socket | None:
        """A connection through ProxyJump or ProxyCommand, if there is one."""
        command = self._expand(self["proxycommand"])
        if self["proxyjump"]:
            before, _, last = self._expand(self["proxyjump"]).rpartition(",")
            target = f"[{self['hostname']}]:{self['port']}"
            hops = ["-J", before] if before else []
            command = shlex.join([*self._ssh, *hops, "-W", target, *_login(last)])
        if not command:
            return None
        # paramiko's ProxyCommand has no shell, hides errors, and does not notice the proxy's end.
        ours, theirs = socket.socketpair()
        with theirs:
            os.set_blocking(theirs.fileno(), True)
            proxy = subprocess.Popen(
                f"exec {command}", shell=True, stdin=theirs, stdout=theirs, stderr=subprocess.PIPE
            )
        atexit.register(proxy.terminate)  # it would wait for a dead machine
        gevent.spawn(_show_errors, proxy)
        return ours


def _login(hop: str) -> list[str]:
    """The arguments of ssh for ``[USER@]HOST[:PORT]``. An IPv6 address is in brackets."""
    user, _, place = hop.rpartition("@")
    words = ["-l", user] if user else []
    if with_port := re.fullmatch(r"(.*):(\d+)", place):
        place = with_port[1]
        words += ["-p", with_port[2]]
    return [*words, "--", place.strip("[]")]


def _show_errors(proxy: subprocess.Popen) -> None:
    """By a pipe: a child of the proxy that outlives this run must not keep our stderr open."""
    with proxy:
        for line in proxy.stderr:
            logger.warning(f"SSH proxy: {line.decode(errors='replace').strip()}")
