"""One deploy at a time: a lock on every machine, held by an SSH session of this run.

The run sends numbered heartbeats, and the machine answers each. The lock ends with the connection,
or LIMIT_S after the last heartbeat: a controller without power closes no connection. Nothing is
written to the machine, so ``--dry`` may hold the lock as well.
"""

from __future__ import annotations

import getpass
import os
import shlex
import socket
from contextlib import suppress
from datetime import UTC, datetime

import gevent
from gevent.lock import RLock
from paramiko import Channel, SSHException
from pyinfra.api.exceptions import DeployError
from pyinfra.api.host import Host

from homelab import shell
from homelab.hints import hint
from homelab.paths import CONFIG_RECORD, CONFIG_RECORD_PROGRAM
from operations import connection
from operations.pyinfra_inside.ssh_client import Connector, after_mark, marked
from operations.remote import run_script

# flock(1) locks any existing file. This one exists on every machine, and no other program locks it.
FILE = "/etc/machine-id"
HOLDER = "homelab-deploy-by-"  # begins the argument that describes the lock's holder
LIMIT_S = 30
PACE_S = 5
NOT_FOUND = 127  # the exit code of a shell, in any language
ANSWER_S = 40  # longer than connection.SILENT_S, which detects a dead machine
SINCE = datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


class Hold:
    """The session that holds one machine's lock."""

    def __init__(self, channel: Channel) -> None:
        self.channel = channel
        self.answers = after_mark(channel.makefile("rb"))
        self._beats = 0
        self._turn = RLock()
        channel.settimeout(ANSWER_S)

    def confirm(self) -> bool:
        """Whether the machine answers a new heartbeat, and so still holds the lock for this run.

        Only the answer with its number counts: after a suspend, old answers may still arrive.
        """
        with self._turn:
            # After release(). paramiko's sendall() would loop forever, and block all greenlets.
            if self.channel.eof_sent:
                return False
            self._beats += 1
            try:
                self.channel.sendall(f"{self._beats}\n".encode())
                for line in self.answers:
                    if line.strip() == str(self._beats):
                        return True
            except OSError, SSHException:
                pass
            return False

    def keep(self) -> None:
        """Send heartbeats until one has no answer. If the machine is silent, end the connection."""
        while self.confirm():
            gevent.sleep(PACE_S)
        if not self.channel.eof_received:  # else the machine has ended the lock, and is alive
            connection.end_without_socket(self.channel.get_transport())

    def release(self) -> None:
        """End the session, and wait until the machine has updated its configuration record."""
        with self._turn, suppress(OSError, SSHException, EOFError):
            self.channel.shutdown_write()
            for _ in self.answers:
                pass


_held: dict[str, Hold] = {}


def describe_holder() -> str:
    """This run's user, controller, process and start, to show to another run. Has no spaces."""
    user, controller = getpass.getuser(), socket.gethostname()
    return f"{HOLDER}{user}@{controller}-pid-{os.getpid()}-since-{SINCE}"


def lock_command(sudo: bool) -> str:
    """Shell that holds the lock, prints "held" and each heartbeat; or prints who holds the lock."""
    name = shlex.quote(describe_holder())
    # dash has no ``read -t``
    repeat = f'echo held; while read -rt {LIMIT_S} beat; do echo "$beat"; done'
    hold = f"flock -w 5 {FILE} bash -c {shlex.quote(repeat)} {name}"
    holder = f"grep -aos '{HOLDER}[A-Za-z0-9_.:@-]*' /proc/$(find_holder)/cmdline"
    # Also after a killed run: what changes from now on is not its work (deploys/changes).
    end = f"[ ! -e {CONFIG_RECORD}/before ] || {CONFIG_RECORD_PROGRAM} end {name} >/dev/null 2>&1"
    script = f'{_find_holder()}if {hold}; then {end}; else echo "busy $({holder})"; fi'
    return f"{'sudo -n ' if sudo else ''}sh -c {shlex.quote(script)}"


def acquire_lock(host: Host) -> None:
    """Take the lock on ``host``; DeployError if another deploy runs or sudo is not allowed."""
    client = getattr(host.connector, "client", None)
    if client is None or host.name in _held:
        return  # @local and the planning tests have no SSH, and need no lock
    transport = client.get_transport()
    connection.limit_silence(transport)
    channel = transport.open_session()
    channel.exec_command(marked(lock_command(bool(host.data.get("_sudo")))))
    hold = Hold(channel)
    answer = next(hold.answers, "").strip()
    if answer == "held":
        _held[host.name] = hold
        gevent.spawn(hold.keep)
        return
    if answer.startswith("busy"):
        holder = answer.removeprefix("busy").strip() or "unknown"
        raise DeployError(
            f"{host.name}: another deploy is running ({holder}). Wait until it ends. "
            f"If its workstation is off, the lock ends {LIMIT_S} s after its last heartbeat."
        )
    error = " ".join(map(str.strip, after_mark(channel.makefile_stderr("rb")))) or answer
    user, code = host.data.get("ssh_user"), channel.recv_exit_status()
    if "Unmatched '" in error:  # csh allows no line break in quotes
        raise DeployError(
            f"{host.name}: the login of {user!r} does not run commands (Unmatched quote). "
            "If its shell is csh or tcsh, run there: chsh -s /bin/bash"
        )
    if not host.data.get("_sudo") or code not in (1, NOT_FOUND):
        raise DeployError(
            f"{host.name}: the login of {user!r} does not run commands ({error or 'no answer'}). "
            "Look at its ~/.bashrc and ~/.ssh/authorized_keys there."
        )
    cause = f"{user!r} may not use sudo without a password ({error or 'no answer'})"
    if code == NOT_FOUND:
        cause = "sudo is not installed"
    prepare = hint("prepare", inventory=host.data.get("site_file"))
    raise DeployError(
        f"{host.name}: {cause}. This command asks for the password, and sets sudo up: {prepare}"
    )


def is_lost(host: Host) -> bool:
    """Whether ``host`` no longer holds the lock for this run, or does not answer."""
    hold = _held.get(host.name)
    return hold is not None and not hold.confirm()


def session(host: Host) -> Hold | None:
    """Return the session that holds the lock. A reboot replaces it; hosts without SSH have none."""
    return _held.get(host.name)


def release_before_leaving(host: Host) -> None:
    """Make the run wait for :meth:`Hold.release`, so that it has ended on the machine too."""
    connector = host.connector

    def release() -> None:
        # After take_over(), the old connection ends while the run goes on.
        if host.connector is connector and host.name in _held and not connection.is_lost(host):
            _held.pop(host.name).release()

    if isinstance(connector, Connector):
        connector.before_disconnect = release


def forget(host: Host) -> None:
    """The machine has been switched off, so this run needs its lock no longer."""
    _held.pop(host.name, None)


def release_locks() -> str:
    """Shell that ends the session that holds the machine's lock, if it is one of this run.

    A session is flock, which ends with its child. The next one waits for that.
    """
    ours = f"grep -qszxF {shlex.quote(describe_holder())} /proc/$holder/cmdline"
    return f'{_find_holder()}holder=$(find_holder); ! {ours} || pkill -P "$holder" || :'


def _find_holder() -> str:
    return shell.script("operations/lock_holder.sh", locked=FILE)


def take_over(host: Host) -> None:
    """Move the lock to the host's present connection, after its address has changed.

    The machine does not notice that the old connection is dead, and would keep the lock for it.
    Raises DeployError if another deploy takes the lock first.
    """
    if _held.pop(host.name, None) is None:
        return
    run_script(host, release_locks())
    acquire_lock(host)
