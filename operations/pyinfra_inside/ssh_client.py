"""pyinfra's SSH connector, adapted to logins as people have them.

Commands answer in English, whatever the machine's language. What the login shell prints before a
command is dropped. OpenSSH reads ~/.ssh/config, and the keys are those that it would offer.
"""

from __future__ import annotations

import os
import re
import socket
from collections.abc import Callable, Iterable, Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any

from paramiko import Channel, PKey, SFTPClient, SSHException
from paramiko.ssh_exception import NoValidConnectionsError
from pyinfra import logger
from pyinfra.api.exceptions import ConnectError
from pyinfra.connectors import ssh
from pyinfra.connectors.sshuserclient.client import SSHClient, get_missing_host_key_policy
from pyinfra.connectors.util import remove_any_sudo_askpass_file

from homelab import presence
from operations.login import NOT_ACCEPTED, TOO_MANY, Login
from operations.pyinfra_inside.ssh_keys import Keys, KnownHosts
from operations.pyinfra_inside.table import replace
from operations.ssh_config import Settings

MARK = "homelab-output-begins"
# LANGUAGE would still translate the programs of a script that sets C.UTF-8 (gettext(3)).
ENGLISH = {"LC_ALL": "C", "LANGUAGE": "C"}
SFTP_SERVER = "/usr/lib/openssh/sftp-server"
_QUOTED = re.compile(r"""'[^']*'|"(?:\\.|[^"\\])*"|\\.""", re.DOTALL)


def install() -> None:
    """Make pyinfra use these classes."""
    replace("pyinfra.connectors.ssh", SSHConnector=Connector, SSHClient=Client)
    replace(SSHClient.__module__, HostKeys=KnownHosts, append_hostkey=add_host_key)


def add_host_key(login: Any, hostname: str, key: PKey) -> None:
    """pyinfra's own fails if the folder is missing, as ~/.ssh is on a new controller."""
    file = Path(login._host_keys_filename)
    try:
        file.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        is_open = file.is_file() and file.read_bytes()[-1:] not in (b"", b"\n")
        with file.open("a") as known:
            known.write("\n" * is_open + f"{hostname} {key.get_name()} {key.get_base64()}\n")
    except OSError as error:  # ssh goes on, too
        logger.warning(f"the host key of {hostname} can't be saved in {file}: {error.strerror}")


def marked(command: str) -> str:
    """``command`` after a mark on both streams, see :func:`after_mark`."""
    return f"echo {MARK}; echo {MARK} >&2; {_QUOTED.sub(_also_for_fish, command)}"


def _also_for_fish(quoted: re.Match[str]) -> str:
    """In single quotes, fish reads a backslash before a backslash or a quote as an escape. Outside
    of quotes, all login shells agree."""
    text = quoted[0]
    return re.sub(r"\\(?=[\\'])", r"'\\\\'", text) if text.startswith("'") else text


def after_mark(stream: Iterable[bytes]) -> Iterator[str]:
    """The lines after the mark. All lines if there is none: sshd has run a forced command."""
    lines = (line.decode(errors="replace") for line in stream)
    before = []
    for line in lines:
        if line.endswith(f"{MARK}\n"):  # a greeting may lack its last newline
            yield from lines
            return
        before.append(line)
    yield from before


@dataclass
class _Output:
    """What pyinfra uses of paramiko's ChannelFile."""

    channel: Channel
    stream: Iterable[Any]

    def __iter__(self) -> Iterator[str]:
        return after_mark(self.stream)


class Client(SSHClient):
    _settings: Settings | None = None

    def connect(  # type: ignore[override]  # pyinfra and paramiko do not call it
        self,
        *args: Any,
        key_file: str | None = None,
        passphrase: Callable[[], str | None] = lambda: None,
        **options: Any,
    ) -> None:
        """Log in with the keys that ``ssh -i key_file`` would offer."""
        hostname = args[0] if args else options["hostname"]
        file = _config_file(options.get("_pyinfra_ssh_config_file"))
        user, port = options.get("username"), options.get("port")
        # ssh looks for its default keys only if no key is named.
        key = key_file or (None if options.get("look_for_keys", True) else os.devnull)
        login = Login(hostname, user, port, key, config_file=file)
        self._settings = login.settings()
        # pyinfra turns the agent off for a named key, and in a retry with one key of the agent.
        uses_agent = bool(key_file or options.get("allow_agent", True))
        with closing(Keys(login.key_file, self._settings, uses_agent)) as keys:
            if key_file or not options.get("password"):
                keys.unlock(passphrase())
            self._agent = keys
            try:
                options |= {"allow_agent": True, "look_for_keys": False}
                super().connect(*args, **options)  # type: ignore[no-untyped-call]
            except SSHException as error:
                # paramiko goes on after sshd has ended the login, and so loses the reason.
                if keys.are_offered and "No existing session" in str(error):
                    raise SSHException(f"{error}: {TOO_MANY}") from error
                raise
            finally:
                self.identity_agent = keys.agent_path  # for that retry
        # A command is several small packets. By default each waits for the acknowledgement of the
        # one before, which Linux delays by 40 ms (tcp(7)). A proxy has no TCP socket.
        link = getattr(self.get_transport(), "sock", None)
        if isinstance(link, socket.socket) and link.family != socket.AF_UNIX:
            link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def exec_command(self, command: str, *args: Any, **options: Any) -> Any:
        if options.get("get_pty"):  # one stream, for a person
            return super().exec_command(command, *args, **options)
        stdin, _, _ = super().exec_command(marked(command), *args, **options)
        channel = stdin.channel
        streams = channel.makefile("rb"), channel.makefile_stderr("rb")
        return stdin, *(_Output(channel, stream) for stream in streams)

    @cached_property
    def sftp_after_greeting(self) -> SFTPClient | None:
        """None if the login shell is silent. Its greeting breaks the SFTP that sshd starts."""
        if not super().exec_command("true")[1].read():
            return None
        transport = self.get_transport()
        assert transport is not None, "not connected"
        channel = transport.open_session()
        channel.exec_command(marked(f"exec {SFTP_SERVER}"))
        lines: Iterable[Any] = channel.makefile("rb")
        for line in lines:  # this reads no further: the server is silent until it is asked
            if line.endswith(f"{MARK}\n".encode()):
                break
        return SFTPClient(channel)

    def parse_config(
        self,
        hostname: str,
        initial_cfg: dict[str, Any] | None = None,
        ssh_config_file: str | None = None,
        strict_host_key_checking: str | None = None,
    ) -> Any:
        settings = self._settings
        if settings is None:
            return super().parse_config(  # type: ignore[no-untyped-call]
                hostname, initial_cfg, ssh_config_file, strict_host_key_checking
            )
        login = {"username": settings["user"], "port": int(settings["port"])}
        checking = strict_host_key_checking or settings["stricthostkeychecking"]
        return (
            settings["hostname"],
            {**login, "sock": settings.start_proxy(), **(initial_cfg or {})},
            settings["forwardagent"] == "yes",
            get_missing_host_key_policy({"true": "yes", "false": "no"}.get(checking, checking)),
            settings.known_hosts(),
            int(settings["serveraliveinterval"]),
            None,  # pyinfra would put the agent into SSH_AUTH_SOCK, for all parallel logins
        )


def _config_file(name: str | None) -> Path | None:
    """pyinfra takes a missing file for an empty one."""
    if not name:
        return None
    file = Path(name).expanduser()
    return file if presence.exists(file) else Path(os.devnull)


def reason(error: Exception) -> str:
    """pyinfra's message, with what paramiko hides, and in the same words for each refused key."""
    why, cause = str(error), error.__context__
    if isinstance(cause, NoValidConnectionsError):
        (address, port, *_), first = next(iter(cause.errors.items()))
        return f"Could not connect ({address} port {port}: {getattr(first, 'strerror', first)})"
    if TOO_MANY in why:
        return f"{NOT_ACCEPTED} ({TOO_MANY})"
    if "No authentication methods available" in why:
        return f"{NOT_ACCEPTED} (no key to offer)"
    return why


@contextmanager
def _end_as_failure() -> Iterator[None]:
    """paramiko raises EOFError if the connection ends while it waits for a reply. pyinfra takes
    that for a bug of its own, and prints a traceback."""
    try:
        yield
    except EOFError as error:
        raise SSHException("the connection has ended") from error


class Connector(ssh.SSHConnector):
    before_disconnect: Callable[[], None] | None = None  # pyinfra's own callback comes after it

    def make_paramiko_kwargs(self) -> dict[str, Any]:
        """Leave the key to :class:`Client`. pyinfra would load the file, and ignore the agent."""
        data = self.data
        self.data = {**data, "ssh_key": ""}
        try:
            options = super().make_paramiko_kwargs()
        finally:
            self.data = data
        if key := data["ssh_key"]:
            if self.state.cwd and not Path(key).expanduser().exists():
                key = str(Path(self.state.cwd, Path(key).expanduser()))
            options |= {"key_file": key, "allow_agent": False, "look_for_keys": False}
        # A function, because pyinfra logs these options with --debug.
        return options | {"passphrase": lambda: data["ssh_key_password"]}

    def connect(self) -> None:
        try:
            super().connect()
        except ConnectError as error:
            data = self.data
            if data["ssh_password"]:  # the advice is about keys
                raise
            login = Login(
                data["ssh_hostname"] or self.host.name, data["ssh_user"], data["ssh_port"],
                data["ssh_key"], config_file=_config_file(data["ssh_config_file"]),
            )  # fmt: skip
            raise ConnectError(login.explain(reason(error))) from error

    @_end_as_failure()
    def run_shell_command(self, *args: Any, **arguments: Any) -> Any:
        arguments["_env"] = {**ENGLISH, **(arguments.get("_env") or {})}
        return super().run_shell_command(*args, **arguments)

    @_end_as_failure()
    def put_file(self, *args: Any, **arguments: Any) -> Any:
        return super().put_file(*args, **arguments)

    @_end_as_failure()
    def get_file(self, *args: Any, **arguments: Any) -> Any:
        return super().get_file(*args, **arguments)

    def get_file_transfer_connection(self) -> Any:
        if isinstance(self.client, Client) and self.client.sftp_after_greeting:
            return self.client.sftp_after_greeting
        try:
            return super().get_file_transfer_connection()
        except ConnectError as error:  # pyinfra blames sshd's settings for any failure
            transport = self.client.get_transport() if self.client else None
            if transport and transport.is_active():
                raise
            raise SSHException("the connection has ended") from error

    def disconnect(self) -> None:
        """pyinfra's own leaves the login open, and would look for the cache on the method above."""
        if self.before_disconnect:
            self.before_disconnect()
        if self.host.connector is self:  # pyinfra does this afterwards, when it is too late
            remove_any_sudo_askpass_file(self.host)
        super().get_file_transfer_connection.cache.clear()
        if self.client:
            self.client.close()
