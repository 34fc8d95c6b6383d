"""The controller's known_hosts, keys and SSH agent, used as OpenSSH uses them."""

from __future__ import annotations

import os
import socket
import sys
from collections.abc import Iterable, Iterator
from contextlib import suppress
from fnmatch import fnmatchcase
from getpass import getpass
from pathlib import Path
from typing import Any

from paramiko import AgentKey, HostKeys, Message, PKey, SSHException
from paramiko.agent import AgentSSH
from paramiko.hostkeys import HostKeyEntry, InvalidHostKey
from paramiko.pkey import PublicBlob

from homelab import presence
from operations import key_files
from operations.ssh_config import Settings

DEFAULT_KEYS = ("~/.ssh/id_rsa", "~/.ssh/id_ecdsa", "~/.ssh/id_ed25519")  # if ssh can't be asked
TRIES = 3  # for a passphrase, as NumberOfPasswordPrompts in ssh_config(5)
_unlocked: dict[str, PKey | None] = {}  # by file, so that a run asks once; None: not answered


class _OneOf(list[PKey]):
    """A host's keys of one type. paramiko compares the server's key with only the first."""

    def __ne__(self, other: object) -> bool:
        return other not in self

    def __getattr__(self, name: str) -> Any:
        return getattr(self[0], name)


class _ByType(dict[str, _OneOf]):
    def keys(self) -> Any:
        return list(self)  # paramiko takes the first by its index


class KnownHosts(HostKeys):
    """As sshd(8) describes the file. paramiko stops reading at ``@cert-authority`` or a damaged
    line, and misses a host behind two spaces or in a pattern: any key would be accepted for it."""

    _entries: list[HostKeyEntry]

    def load(self, filename: Any) -> None:
        if not presence.exists(Path(filename)):  # pyinfra would warn
            return
        for line in map(str.strip, Path(filename).read_text(errors="replace").splitlines()):
            if line and not line.startswith(("#", "@")):
                with suppress(InvalidHostKey, SSHException, ValueError):
                    if entry := HostKeyEntry.from_line(" ".join(line.split())):
                        self._entries.append(entry)

    def lookup(self, hostname: str) -> Any:
        found = _ByType()
        for entry in self._entries:
            if self._names(entry, hostname):
                found.setdefault(entry.key.get_name(), _OneOf()).append(entry.key)
        return found or None

    def _names(self, entry: HostKeyEntry, hostname: str) -> bool:
        def fits(name: str) -> bool:
            if name.startswith("|1|"):
                with suppress(ValueError, AssertionError):  # a damaged hash
                    return self.hash_host(hostname, name) == name
            return fnmatchcase(hostname.lower(), name.lower().replace("[", "[[]"))

        fitting = [name for name in entry.hostnames if fits(name.removeprefix("!"))]
        return bool(fitting) and not any(name.startswith("!") for name in fitting)


class Agent(AgentSSH):
    """The agent at ``path``, or with None the usual one. It connects when it is first asked.

    The keys of ``identities`` come first, because sshd ends a login after six wrong ones.
    """

    _conn: socket.socket | None

    def __init__(self, path: str | None, identities: Iterable[str]) -> None:
        super().__init__()
        self._path = os.environ.get("SSH_AUTH_SOCK", "") if path is None else path
        self._identities = list(identities)

    def is_running(self) -> bool:
        if self._path and self._conn is None:
            link = socket.socket(socket.AF_UNIX)
            try:
                link.connect(self._path)
                self._connect(link)  # type: ignore[attr-defined]
            except OSError, SSHException:  # the agent has ended
                link.close()
                self.close()
        return self._conn is not None

    def get_keys(self) -> tuple[AgentKey, ...]:
        if not self.is_running():
            return ()
        named = [key_files.public_half(file) for file in self._identities]
        return tuple(sorted(super().get_keys(), key=lambda key: key.asbytes() not in named))

    def close(self) -> None:
        self._close()  # type: ignore[attr-defined]


class Keys:
    """The keys of one login. paramiko gets this as its agent, and so tries them in this order.

    They are ssh's keys (pubkey_prepare in OpenSSH's sshconnect2.c), but the agent's unrelated ones
    come last: paramiko signs with each key that it offers, and an agent may ask its owner for that.
    """

    def __init__(self, named: str | None, settings: Settings | None, agent: bool = True) -> None:
        if settings:
            others = settings.paths("identityfile")
        else:
            others = [] if named else [os.path.expanduser(one) for one in DEFAULT_KEYS]  # noqa: PTH111
        self.named, self.agent_path = named, settings.agent() if settings else None
        self.files = list(dict.fromkeys(filter(None, [named, *others])))
        self.agent = Agent(self.agent_path if agent else "", self.files)
        self._only = bool(settings and settings["identitiesonly"] == "yes")
        self._certificates = settings.files("certificatefile") if settings else []
        self.are_offered = False

    def get_keys(self) -> Iterator[PKey]:
        """Yield each key once, after its certificates."""
        self.are_offered = True
        files = [*self._certificates, *(f"{file}-cert.pub" for file in self.files)]
        seen = set()
        for key in self._in_order():
            for one in (*_certified(key, files), key):
                certificate = getattr(one, "public_blob", None)
                if (blob := certificate.key_blob if certificate else one.asbytes()) not in seen:
                    seen.add(blob)
                    yield one

    def _in_order(self) -> Iterator[PKey]:
        if self.named and (key := _from_file(self.named)):
            yield key
        yield from self._of_agent(only_named=True)
        yield from filter(None, map(_from_file, self.files))
        yield from self._of_agent()

    def _of_agent(self, only_named: bool = False) -> list[AgentKey]:
        named = [key_files.public_half(file) for file in self.files]
        takes_all = not (only_named or self._only)
        return [key for key in self.agent.get_keys() if takes_all or key.asbytes() in named]

    def can_use(self, file: str) -> bool:
        """Whether its key is at hand. Without a public half, any key of the agent may be it."""
        if _from_file(file):
            return True
        if public := key_files.public_half(file):
            return any(key.asbytes() == public for key in self._of_agent())
        return key_files.has_passphrase(file) and bool(self._of_agent())

    def locked(self) -> list[str]:
        """The files that ssh-add could make usable."""
        return [one for one in self.files if key_files.needs_agent(one) and not self.can_use(one)]

    def needed(self) -> list[str]:
        """The locked files on which the login depends: the named one, or all if no key is left."""
        if self.named:
            is_locked = key_files.needs_agent(self.named) and not self.can_use(self.named)
            return [self.named] if is_locked else []
        return [] if any(self._in_order()) else self.locked()

    def unlock(self, passphrase: str | None) -> None:
        """Open a needed file by ``passphrase``, or by asking in a terminal.

        Call this before connecting: the question stops all logins, whose time would run out.
        """
        for file in filter(key_files.has_passphrase, self.needed()):
            if passphrase and (key := key_files.private_key(file, passphrase)):
                _unlocked[file] = key
            elif file not in _unlocked and sys.stdin and sys.stdin.isatty():
                _unlocked[file] = _ask(file)
            if _unlocked.get(file):
                return

    def close(self) -> None:
        self.agent.close()


def _from_file(file: str) -> PKey | None:
    return _unlocked.get(file) or key_files.private_key(file)


def _ask(file: str) -> PKey | None:
    """An empty answer skips the key, as with ssh."""
    with suppress(EOFError):
        for _ in range(TRIES):
            if not (passphrase := getpass(f"Enter passphrase for key '{file}': ")):
                break
            if key := key_files.private_key(file, passphrase):
                return key
    return None


def _certified(key: PKey, files: Iterable[str]) -> Iterator[PKey]:
    """Yield a copy of ``key`` for each file that has a certificate of it."""
    public = Message(key.asbytes())
    kind, numbers = public.get_text(), public.get_remainder()
    for file in files:
        with suppress(OSError, ValueError):
            blob = PublicBlob.from_file(file)
            fields = Message(blob.key_blob)  # type, nonce, key: OpenSSH's PROTOCOL.certkeys
            its_kind, _nonce = fields.get_text(), fields.get_binary()
            is_of_kind = its_kind == f"{kind.removesuffix('@openssh.com')}-cert-v01@openssh.com"
            if is_of_kind and fields.get_remainder().startswith(numbers):
                copy = object.__new__(type(key))  # copy.copy() loops in AgentKey.__getattr__
                vars(copy).update(vars(key), public_blob=blob)
                yield copy
