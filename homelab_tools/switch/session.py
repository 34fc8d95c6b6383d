"""An SSH session with the switch. Only this file uses netmiko.

The questions of ``save`` are from netmiko's huawei.py and
https://github.com/ktbyers/netmiko/issues/986 and /1990; those of ``schedule reboot`` are from
Huawei's command references for the S series and CloudEngine. Its question whether to save first is
always answered with no. None of this was tested with a real switch.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Any

from netmiko import ssh_dispatcher
from netmiko.exceptions import NetmikoBaseException, NetMikoTimeoutException, ReadException
from paramiko.ssh_exception import SSHException

from homelab.site.model import Switch
from homelab.switch.parse import scheduled_reboot
from homelab_tools.switch import login

PLATFORMS = {"vrp5": "huawei_vrp", "vrp8": "huawei_vrpv8"}
ERROR = re.compile(r"^\s*Error:.*$", re.MULTILINE)
QUESTION = r"\[[Yy]/[Nn](?:/[Cc])?\]\s*:?\s*$"
FILE_NAME = r"\[[\w:/.-]+\.(?:zip|cfg)\]\s*:\s*$"
# Questions and their answers; the first match counts. Other questions are answered with no.
SAVING = ((FILE_NAME, ""), (r"continue|written|overwrite|sure", "y"))
ARMING = ((r"sav(?:e|ed|ing)\b|written", "n"), (r"confirm|continue|sure|reboot", "y"))
CHANGING = ((r"vlan|continue", "y"),)
DISARMING = ((r"confirm|continue|sure|cancel", "y"),)
# These write to flash. netmiko's huawei.py waits 100 s for save, and 120 s for commit.
SLOW_S = {"save": 120, "commit": 120}
Answers = Sequence[tuple[str, str]]


class SwitchError(Exception):
    """The switch refused something, or can't be reached; with the fix."""


class Lost(SwitchError):
    """The connection is lost. It is unknown whether the last line was executed."""


class Refused(SwitchError):
    """The switch refused a line; ``answer`` is its message."""

    def __init__(self, line: str, answer: str) -> None:
        super().__init__(f"the switch refused {line!r}: {answer}")
        self.line, self.answer = line, answer


def password(switch: Switch, environ: Mapping[str, str]) -> str | None:
    """The password from the environment variable that the site declares; None if a key is used."""
    if (found := environ.get(switch.password_variable)) or switch.ssh_key:
        return found
    raise SwitchError(
        f"the environment variable {switch.password_variable} with the switch's password is not "
        f"set: `read -rs {switch.password_variable}; export {switch.password_variable}`, or set "
        "switch.ssh_key"
    )


class Session:
    """Runs commands on the switch. Every method raises Lost if the connection is lost."""

    def __init__(self, switch: Switch, secret: str | None, patience_s: float = 30) -> None:
        self._switch, self._secret, self._patience = switch, secret, patience_s
        self._connection: Any = None
        self.connect()

    def connect(self) -> None:
        """Open the connection; close the old one if there is any."""
        self.close()
        switch = self._switch
        where = f"{switch.ssh_user}@{switch.address}:{switch.ssh_port}"
        client, kind = login.Client(switch, self._secret), PLATFORMS[switch.platform]

        class Connection(ssh_dispatcher(kind)):  # type: ignore[misc]
            def _build_ssh_client(self) -> login.Client:  # netmiko has no argument for a client
                return client

        try:
            self._connection = Connection(
                device_type=kind, host=switch.address, conn_timeout=self._patience
            )
        except login.LoginRefused as error:
            raise SwitchError(f"the switch refuses the login {where}: {error}") from None
        except (NetmikoBaseException, NetMikoTimeoutException, SSHException, OSError) as error:
            raise Lost(
                f"can't connect to the switch as {where}: {_first_line(error).rstrip('.')}. "
                "Check switch.address and switch.ssh_port, and that its SSH server is on"
            ) from None
        self._run("undo terminal monitor", ())  # no log messages between output and prompt

    def close(self) -> None:
        if self._connection is not None:
            connection, self._connection = self._connection, None
            try:
                connection.disconnect()
            except NetmikoBaseException, SSHException, OSError, EOFError, ValueError:
                return  # it was already closed

    def read(self, command: str) -> str:
        """The output of a ``display …`` command."""
        output = self._run(command, ())
        lines = output.splitlines()[:-1]  # the last line is the prompt
        echoed = bool(lines) and lines[0].strip() == command
        text = "\n".join(lines[1:] if echoed else lines)
        if found := ERROR.search(text):
            raise Refused(command, found[0].strip())
        return text

    def running(self) -> str:
        return self.read("display current-configuration")

    def saved(self) -> str:
        return self.read("display saved-configuration")

    def armed(self) -> str | None:
        """The switch's line about the scheduled reboot; None if there is none."""
        return scheduled_reboot(self.read("display schedule reboot"))

    def arm(self, minutes: int) -> None:
        """Schedule a reboot into the saved configuration after ``minutes``."""
        self._run_checked(f"schedule reboot delay {minutes}", ARMING)

    def disarm(self) -> None:
        """Cancel the scheduled reboot."""
        self._run_checked("undo schedule reboot", DISARMING)

    def save(self) -> None:
        output = self._run_checked("save", SAVING)
        if not re.search(r"success", output, re.IGNORECASE):
            raise Refused("save", output.strip().splitlines()[-1])

    def configure(self, lines: Sequence[str], tolerant: bool = False) -> None:
        """Send ``lines`` in the system view, and on VRP 8 commit them.

        Raises Refused at the first line that the switch refuses. With ``tolerant`` it continues;
        but if the switch refuses to enter a view, all lines up to the view's ``quit`` are skipped.
        """
        self._run_checked("system-view", ())
        skipping = False
        try:
            for line in lines:
                if skipping:
                    skipping = line != "quit"
                    continue
                output = self._run(line, CHANGING)
                if found := ERROR.search(output):
                    if not tolerant:
                        raise Refused(line, found[0].strip())
                    skipping = line.startswith("interface ")
            if self._switch.platform == "vrp8":
                self._run_checked("commit", CHANGING)
        except Refused:
            if self._switch.platform == "vrp8":  # discard the lines that are not committed
                self._run("clear configuration candidate", CHANGING)
            self._run("return", ())
            raise
        self._run("return", ())

    def _run_checked(self, command: str, answers: Answers) -> str:
        output = self._run(command, answers)
        if found := ERROR.search(output):
            raise Refused(command, found[0].strip())
        return output

    def _run(self, command: str, answers: Answers) -> str:
        """Send a line, answer its questions, and return the output up to the next prompt."""
        limit = max(self._patience, SLOW_S.get(command, 0))
        output = latest = self._type(command, limit, verify=True)
        while re.search(rf"{QUESTION}|{FILE_NAME}", latest):
            question = latest.partition("\n")[2] or latest
            answer = next((a for q, a in answers if re.search(q, question, re.IGNORECASE)), None)
            latest = self._type("n" if answer is None else answer, limit, verify=False)
            output += latest
            if answer is None:
                raise Refused(
                    command, f"unexpected question {_words(question)!r}, answered with no"
                )
        return output

    def _type(self, line: str, limit_s: float, verify: bool) -> str:
        if self._connection is None:
            raise Lost("the switch is not connected")
        name = re.escape(self._connection.base_prompt)
        prompt = rf"[<\[][~*]?{name}[^\]>\r\n]*[\]>]\s*$"
        try:
            output = self._connection.send_command(
                line, expect_string=rf"{prompt}|{QUESTION}|{FILE_NAME}", cmd_verify=verify,
                strip_prompt=False, strip_command=False, read_timeout=limit_s,
            )  # fmt: skip
            return str(output)
        except (NetmikoBaseException, ReadException, SSHException, OSError, EOFError) as error:
            self.close()
            why = _first_line(error)
            raise Lost(f"the connection was lost at {line!r}: {why}") from None


def _words(text: str) -> str:
    return " ".join(text.split())[-120:]


def _first_line(error: BaseException) -> str:
    """The first line of netmiko's message; if that ends in a colon, the last line, too."""
    lines = [line.strip() for line in str(error).splitlines() if line.strip()] or [repr(error)]
    return lines[0] if not lines[0].endswith(":") else f"{lines[0]} {lines[-1]}"
