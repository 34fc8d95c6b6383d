"""`homelab drift`."""

from __future__ import annotations

import os
import re
import shlex
import shutil
import sys
from argparse import Namespace
from contextlib import suppress
from datetime import datetime
from pathlib import Path

import click
from click import BadParameter, UsageError

from homelab.documents.drift_timer import STATE
from homelab.drift.rule import Severity
from homelab_tools.cli.common import Tool, flag, inventory_option, options, value
from homelab_tools.drift.options import FORMS, INPUTS

SEVERITIES = [str(severity) for severity in Severity]
EXAMPLE = "homelab drift --html drift.html\nhomelab drift --json --fail-on high"


def _check(chosen: Namespace) -> None:
    chosen.mend = chosen.fix
    chosen.commands = [one for one in chosen.notify if not isinstance(one, Path)]
    files = [one for one in chosen.notify if isinstance(one, Path)]
    chosen.notify = files.pop() if files else None
    for file in files:
        print(f"drift: --notify takes one file, so {file} gets nothing", file=sys.stderr)
    _check_targets(chosen)
    if chosen.since and not chosen.history:
        raise UsageError("--since needs --history FOLDER, where the runs are kept")
    if chosen.watch and chosen.fix:
        raise UsageError("--fix asks for a confirmation, so it can't be used with --watch")
    if chosen.reader and not chosen.key:
        raise UsageError("--reader needs --key FILE, the reader's private key")
    if chosen.timer:
        _check_timer(chosen)


def _check_targets(chosen: Namespace) -> None:
    """In ``--json inventory.py``, the user has meant standard output and named the inventory."""
    inputs = (chosen.inventory, chosen.baseline, chosen.key, chosen.known_hosts, chosen.notify)
    read = {os.path.realpath(file) for file in inputs if file}
    for form in FORMS:
        target = getattr(chosen, form)
        if target == "/dev/stdout":  # it may be a link to a file
            setattr(chosen, form, "-")
        elif target and (os.path.realpath(target) in read or target.endswith(INPUTS)):
            raise UsageError(
                f"--{form} would overwrite {target}; name another file, or - for standard output"
            )


def _check_timer(chosen: Namespace) -> None:
    if not (chosen.watch and chosen.key and chosen.known_hosts):
        raise UsageError("--timer needs --watch INTERVAL, --key FILE and --known-hosts FILE")
    for name in (*FORMS, "history", "since"):
        if getattr(chosen, name):
            why = f"the service keeps its JSON in {STATE}"
            raise UsageError(f"--timer does not allow --{name}: {why}")


def _file(text: str) -> Path:
    file = Path(text).expanduser()
    if not file.is_file():
        raise BadParameter(f"{text!r} is not a file")
    return file


def _file_or_command(text: str) -> Path | tuple[str, ...]:
    """The content tells a program from a file: on some disks every file is executable."""
    file = Path(text).expanduser()
    with suppress(OSError):  # a long command is no valid file name
        if file.is_file():
            if not _is_program(file):
                return file
            if not os.access(file, os.X_OK):
                fix = shlex.join(("chmod", "+x", str(file)))
                raise BadParameter(f"{text!r} is a program that can't run: {fix}")
            return (text if shutil.which(text) else str(file.absolute()),)
    try:
        program, *words = shlex.split(text)
    except ValueError:  # click would print the command, which may have a token
        raise BadParameter("the command is empty, or a quote is not closed") from None
    if "://" in program:
        raise BadParameter("write the URL into a file, and give that file's name")
    if not shutil.which(program) and (not words or "/" in program):
        raise BadParameter(f"{program!r} is not a file, nor a program")
    return (program, *words)


def _is_program(file: Path) -> bool:
    with suppress(OSError), file.open("rb") as stream:
        return stream.read(4).startswith((b"#!", b"\x7fELF"))
    return False


def _variable(text: str) -> str:
    if "/" in text:
        raise BadParameter("put the URL into a variable, and give that one's name")
    return text


def _moment(text: str) -> datetime:
    moment = datetime.fromisoformat(text)
    return moment if moment.tzinfo else moment.astimezone()


def _seconds(text: str) -> int:
    found = re.fullmatch(r"(\d+)([smh]?)", text)
    if not found or not int(found[1]):
        raise BadParameter(f"{text!r} is not an interval such as 90s, 15m or 1h")
    return int(found[1]) * {"": 1, "s": 1, "m": 60, "h": 3600}[found[2]]


# fmt: off
@click.command("drift", cls=Tool, example=EXAMPLE, check=_check)
@options(*(value(f"--{form}", "[FILE]",
                 f"Write the report as {form} to FILE; - is standard output.",
                 is_flag=False, flag_value="-") for form in FORMS))
@value("--fail-on", SEVERITIES,
       f"Exit with 2 at this severity or above ({', '.join(SEVERITIES)}); default: low.",
       metavar="SEVERITY", default=str(Severity.LOW))
@flag("--count-changes",
      "Count changes that no rule explains for the exit code and for notifications.")
@value("--baseline", "FILE", "Accepted findings; default: INVENTORY.accepted.toml, if it exists.",
       Path)
@value("--history", "FOLDER", "Keep the JSON report of each run in FOLDER.", Path)
@value("--since", "TIME", "Compare with the run at TIME (ISO 8601), not the last.", _moment)
@value("--watch", "INTERVAL", "Repeat at this interval, e.g. 15m.", _seconds)
@value("--notify", "FILE|COMMAND",
       "Send what is new: as text to the receiver in FILE, or as JSON to COMMAND's input.",
       _file_or_command, multiple=True)
@value("--webhook", "VARIABLE", "Send what is new as JSON to the URL in this environment variable.",
       _variable, multiple=True)
@value("--key", "FILE", "Log in with this SSH key instead of the inventory's.", _file)
@flag("--reader", "Log in as the read-only user, with the key of --key.")
@value("--known-hosts", "FILE", "Trust only the host keys in FILE.", _file)
@value("--timer", "FOLDER", "Read no machine; write systemd units that run drift.", Path)
@flag("--fix --mend", "Show the plan, ask, deploy, then check again.")
@inventory_option
def command(given: Namespace) -> int:
    """Report what differs from the inventory, and how to fix it."""
    from gevent import get_hub, monkey

    # Before any module opens a socket: pyinfra's greenlets would otherwise block each other.
    # pyinfra_cli does the same.
    monkey.patch_all()
    # Otherwise gevent prints the exception's name before it passes Ctrl-C on.
    get_hub().NOT_ERROR += (KeyboardInterrupt,)
    try:
        from homelab_tools.drift.show import start

        return start(given)
    except KeyboardInterrupt:  # before the first run
        raise SystemExit("interrupted") from None
