"""Run a script on machines by OpenSSH, for commands that must not wait for a dead machine."""

from __future__ import annotations

import re
import subprocess
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from subprocess import PIPE
from typing import TypeVar

from homelab.escape import make_visible
from homelab.site.groups import ANSWER_S, ssh_address
from homelab.site.model import Machine
from operations.login import Login as Login
from operations.pyinfra_inside.ssh_client import after_mark, marked

T = TypeVar("T")  # a released name
R = TypeVar("R")  # a released name
NO_ANSWER = "no answer"
NO_LOGIN = 255  # ssh(1), EXIT STATUS
AT_ONCE = 100  # each ssh takes three of the usual 1024 file descriptors
# With ControlPersist, ssh discards the errors of a jump host: ssh_proxy_connect in sshconnect.c.
_NO_MASTER = ("-o", "ControlMaster=no", "-o", "ControlPersist=no")
UNATTENDED = ("-T", "-o", "BatchMode=yes", "-o", "ServerAliveInterval=10", *_NO_MASTER)
# Any other failure of ssh, such as a refused key, is the answer of a machine that runs.
UNREACHED = re.compile("no answer|no route|timed out|unreachable|is down", re.IGNORECASE)
# The deploy's key exchange. Debian 12's default, sntrup761, takes most of the CPU time of a login.
KEY_EXCHANGE = ("-o", "KexAlgorithms=^curve25519-sha256")
# After these lines of a jump host's ssh, the last one only says that the connection was closed.
NOT_FORWARDED = re.compile(r"^channel \d+: open failed: ([^\r\n]+)\s+stdio forwarding failed", re.M)


def login_of(machine: Machine, answer_s: float = ANSWER_S) -> Login:
    """The same login as the deploy's."""
    address = ssh_address(machine, answer_s)
    return Login(address, machine.ssh_user, machine.ssh_port, machine.ssh_key, machine.ssh_host_key)


@dataclass(frozen=True)
class Reply:
    """``output`` is all that has come, also after a ``failure``."""

    output: str
    failure: str = ""
    key_refused: bool = False


def command(login: Login, remote: str) -> list[str]:
    """The command line that runs ``remote``. Read its output by ``after_mark``."""
    return ["ssh", *UNATTENDED, *KEY_EXCHANGE, *login.words(), marked(remote)]


def run(
    login: Login, script: str, seconds: float | None, as_root: bool = True, once_in: float = 0
) -> Reply:
    """The script goes by standard input, and the login shell's greeting is dropped.

    ``once_in``: further seconds if the login has succeeded within ``seconds``.
    """
    shell = "sudo -n sh" if as_root and login.user != "root" else "sh"
    try:
        words = command(login, f"env LC_ALL=C {shell}")
        done = _complete(words, f"{{\n{script}\n}} </dev/null\n".encode(), seconds, once_in)
    except subprocess.TimeoutExpired as late:
        return Reply(_text(late.stdout), NO_ANSWER)
    except FileNotFoundError:
        return Reply("", "ssh is missing: sudo apt install openssh-client")
    if done.returncode == 0:
        return Reply(_text(done.stdout))
    why = reason(_text(done.stderr)) or f"exit code {done.returncode}"
    refused = done.returncode == NO_LOGIN and "Permission denied" in why
    if done.returncode == NO_LOGIN:
        why = login.explain(why)
    return Reply(_text(done.stdout), make_visible(why), refused)


def reason(errors: str) -> str:
    """The line of ssh's standard error that says why it has failed."""
    if found := NOT_FORWARDED.search(errors):
        return f"the jump host says: {found[1]}"
    # That line follows a server's reason, such as "Too many authentication failures".
    return errors.partition("\nDisconnected from ")[0].strip().rpartition("\n")[2].strip()


def _complete(
    words: list[str], text: bytes, seconds: float | None, once_in: float
) -> subprocess.CompletedProcess[bytes]:
    with subprocess.Popen(words, stdin=PIPE, stdout=PIPE, stderr=PIPE) as ssh:
        try:
            output, errors = ssh.communicate(text, seconds)
        except subprocess.TimeoutExpired as late:
            if not (once_in and late.stdout):  # the mark is the first output of a login
                raise
            output, errors = ssh.communicate(timeout=once_in)
        finally:
            ssh.kill()
    return subprocess.CompletedProcess(words, ssh.returncode, output, errors)


def on_all[T, R](work: Callable[[T], R], items: Sequence[T]) -> list[R]:
    """At the same time. The results are in the order of ``items``."""
    with ThreadPoolExecutor(AT_ONCE) as pool:
        return list(pool.map(work, items))


def _text(output: bytes | None) -> str:
    return "".join(after_mark((output or b"").splitlines(keepends=True)))
