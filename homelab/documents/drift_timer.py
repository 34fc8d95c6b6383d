"""The systemd units that run drift at regular intervals. A user installs them, not the deploy.

The service runs as a user that exists only during the run. It can read the toolkit and two
credentials, and write only to its own folder. systemd.exec(5) explains each option.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

NAME = "homelab-drift"
FILES = tuple(f"/etc/systemd/system/{NAME}.{kind}" for kind in ("service", "timer"))
STATE = Path("/var/lib") / NAME  # a link into private/, which only root can enter
ENVIRONMENT = Path("/etc") / f"{NAME}.env"  # the variables of --webhook
# The service sees these folders empty, except for bound paths: ProtectHome= and PrivateTmp=.
HIDDEN = ("/home", "/run/user", "/tmp", "/var/tmp")


@dataclass(frozen=True)
class Timer:
    """``folder`` has the toolkit, ``python`` is the interpreter. ``words`` are drift's arguments
    without the credentials. ``seen`` are the files and folders that drift reads, which need not
    exist yet. ``key``, ``known_hosts`` and ``notify`` are files that root can read.
    """

    folder: Path
    python: Path
    words: tuple[str, ...]
    seen: tuple[Path, ...]
    key: Path
    known_hosts: Path
    notify: Path | None
    every_s: int
    environment: bool = False  # the service reads ENVIRONMENT
    installed: bool = False  # ``python`` has the toolkit, and ``folder`` is the user's

    @property
    def documents(self) -> dict[str, str]:
        """The units' texts by file name. ValueError if a unit can't contain or read a path."""
        return {f"{NAME}.service": self._service(), f"{NAME}.timer": self._timer()}

    def _service(self) -> str:
        credentials = {"key": self.key, "known_hosts": self.known_hosts}
        if self.notify:
            credentials["notify"] = self.notify
        options = " ".join(f"--{name.replace('_', '-')} %d/{name}" for name in credentials)
        loaded = "\n".join(f"LoadCredential={n}:{_path(p)}" for n, p in credentials.items())
        environment = f"EnvironmentFile={ENVIRONMENT}\n" if self.environment else ""
        if self.installed:  # a homelab.py in the folder would replace the package
            environment += "Environment=PYTHONSAFEPATH=1\n"
        return f"""{HEADER}
[Unit]
Description=What is no longer as declared
Wants=network-online.target
After=network-online.target

[Service]
Type=oneshot
# The colon switches variables off: a path may have a $.
ExecStart=:"{_path(self.python)}" -m deploys.drift {_words(self.words)} \\
  {options}
WorkingDirectory={_path(self.folder)}
# Exit code 2 means that drift was found, which the report shows. 1 means that something could not
# be read, and the unit fails.
SuccessExitStatus=2
TimeoutStartSec=30min
{environment}
# systemd reads these files as root; the service gets copies below %d.
{loaded}
{self._bind_lines()}{SANDBOX}"""

    def _bind_lines(self) -> str:
        for path in self.seen:
            if path.is_relative_to("/root"):  # ProtectHome=tmpfs keeps /root closed to other users
                raise ValueError(f"{path}: the service needs it, but can't read /root; move it")
        hidden = {path for path in self.seen if any(path.is_relative_to(h) for h in HIDDEN)}
        outermost = sorted(p for p in hidden if hidden.isdisjoint(p.parents))
        return "".join(f"BindReadOnlyPaths={_words([f'-{path}'])}\n" for path in outermost)

    def _timer(self) -> str:
        return f"""{HEADER}
[Unit]
Description=What is no longer as declared, again and again

[Timer]
# After a power failure the machines need some minutes to boot. This also replaces runs that were
# missed; Persistent= would have no effect here, because it needs OnCalendar=.
OnBootSec=5min
OnUnitActiveSec={self.every_s}s
# The default is one minute, which may be longer than the interval.
AccuracySec=1s

[Install]
WantedBy=timers.target
"""


HEADER = f"# Written by `drift --timer`; source: homelab/documents/{Path(__file__).name}"

SANDBOX = f"""
DynamicUser=yes
StateDirectory={NAME}
StateDirectoryMode=0700
# A dynamic user has no home, but an inventory may need one.
Environment=HOME=%S/{NAME}
UMask=0077
NoNewPrivileges=yes
CapabilityBoundingSet=

# The toolkit may be in a home folder. The service sees only the paths that are bound above.
ProtectHome=tmpfs
ProtectSystem=strict
PrivateTmp=yes
PrivateDevices=yes
ProtectProc=invisible
ProcSubset=pid
ProtectClock=yes
ProtectControlGroups=yes
ProtectHostname=yes
ProtectKernelLogs=yes
ProtectKernelModules=yes
ProtectKernelTunables=yes
RemoveIPC=yes

# For SSH, messages and DNS; AF_UNIX for the system's log and resolver.
RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX
RestrictNamespaces=yes
RestrictRealtime=yes
RestrictSUIDSGID=yes
LockPersonality=yes
# Python, gevent, cffi and OpenSSL generate no code at run time.
MemoryDenyWriteExecute=yes
SystemCallArchitectures=native
SystemCallFilter=@system-service
SystemCallFilter=~@privileged @resources
# A forbidden system call returns an error; without this line it would kill the program.
SystemCallErrorNumber=EPERM

# Far more than a rack needs: reading one machine takes 73 MB.
MemoryMax=1G
TasksMax=64
"""


def _words(words: Iterable[str]) -> str:
    """The words, quoted for a unit (systemd.service(5), "Command lines")."""
    quoted = (re.sub(r'([\\"])', r"\\\1", _escaped(word)) for word in words)
    return " ".join(
        word if re.fullmatch(r"[\w./=@+,%-]+", word, re.ASCII) else f'"{word}"' for word in quoted
    )


def _path(path: Path) -> str:
    """The path as the only value of a line, without quotes. systemd refuses quotes and backslashes
    in a program's path (string_is_safe), and drops a space at the end of a line."""
    if re.search(r"""["'\\]| $""", str(path)):
        raise _invalid_in_unit(str(path))
    return _escaped(str(path))


def _escaped(text: str) -> str:
    if not text.isprintable():
        raise _invalid_in_unit(text)
    return text.replace("%", "%%")


def _invalid_in_unit(text: str) -> ValueError:
    return ValueError(f"{text!r} can't be written into a systemd unit: use another one")
