"""Ask OpenSSH what its configuration says about a login (``ssh -G``).

This is the part of operations/ssh_config.py that an inventory needs to choose a machine's address.
"""

from __future__ import annotations

import getpass
import os
import pwd
import re
import shutil
import socket
import subprocess
from pathlib import Path


class ConfigError(Exception):
    """ssh refuses a line of its configuration."""


def is_available() -> bool:
    """Whether ssh can run. It needs an entry in passwd, which a service's user may lack."""
    return bool(shutil.which("ssh") and _home_of_ssh())


def _home_of_ssh() -> str:
    """ssh ignores $HOME, but pyinfra and the inventory do not."""
    try:
        return pwd.getpwuid(os.getuid()).pw_dir
    except KeyError:
        return ""


def options(file: Path | None = None) -> list[str]:
    """The arguments with which each ssh reads ``file``, or else the user's configuration."""
    usual = Path("~/.ssh/config").expanduser()
    if file is None and os.access(usual, os.R_OK):
        file = usual
    # -F also turns /etc/ssh/ssh_config off.
    named = ["-F", str(file)] if file and file != Path(_home_of_ssh(), ".ssh/config") else []
    # A file that is shared with a Mac has options such as UseKeychain.
    return [*named, "-o", "IgnoreUnknown=*"]


class Config:
    """The settings of one login. ``key`` is as for ``ssh -i``. Raises ConfigError."""

    def __init__(
        self,
        file: Path | None,
        host: str,
        user: str | None,
        port: int | None,
        key: str | None = None,
    ) -> None:
        self._ssh = ["ssh", *options(file)]
        given = {"-l": user, "-p": port, "-i": key}
        login = [word for name, value in given.items() if value for word in (name, str(value))]
        done = subprocess.run(
            [*self._ssh, "-GT", *login, "--", host],
            stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace",
        )  # fmt: skip
        if done.returncode:
            raise ConfigError("; ".join(done.stderr.splitlines()))
        self._values: dict[str, list[str]] = {}
        for line in done.stdout.splitlines():
            name, _, value = line.partition(" ")
            self._values.setdefault(name, []).extend([] if value == "none" else [value])
        self._tokens = {  # ssh_config(5), TOKENS
            "%": "%", "d": str(Path.home()), "h": self["hostname"], "i": str(os.getuid()),
            "l": socket.gethostname(), "L": socket.gethostname().partition(".")[0], "n": host,
            "p": self["port"], "r": self["user"], "u": getpass.getuser(),
        }  # fmt: skip

    def __getitem__(self, name: str) -> str:
        return next(iter(self._values.get(name, ())), "")

    def _expand(self, text: str) -> str:
        return re.sub("%(.)", lambda token: self._tokens.get(token[1], token[0]), text)

    def paths(self, name: str) -> list[str]:
        """The files of an option, without tokens and variables."""
        texts = (os.path.expandvars(self._expand(text)) for text in self._values.get(name, ()))
        return [os.path.expanduser(text) for text in texts]  # noqa: PTH111 (Path may raise)

    def files(self, name: str) -> list[str]:
        """Those files of an option that exist."""
        return [path for path in self.paths(name) if os.access(path, os.F_OK)]

    def agent(self) -> str | None:
        """The socket that IdentityAgent names; "" for no agent, and None for the usual one."""
        if "identityagent" not in self._values or self["identityagent"] == "SSH_AUTH_SOCK":
            return None
        return next(iter(self.paths("identityagent")), "")

    def has_proxy(self) -> bool:
        return bool(self["proxyjump"] or self["proxycommand"])

    def known_hosts(self) -> tuple[str, ...]:
        """The files with host keys. New keys go into the first one."""
        named = self["userknownhostsfile"]  # ssh prints a name with a space without quotes
        first, *others = re.split(" (?=[/~])", named or os.devnull)
        others += self["globalknownhostsfile"].split()
        if Path(first) == Path(_home_of_ssh(), ".ssh/known_hosts"):
            first = "~/.ssh/known_hosts"
        return (str(Path(first).expanduser()), *filter(os.path.exists, others))
