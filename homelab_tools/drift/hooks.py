"""Send the JSON report to commands and webhooks. An outbox keeps what was not delivered.

A report may arrive twice, after an answer that came too late or a run that was killed.
"""

from __future__ import annotations

import base64
import contextlib
import hashlib
import os
import secrets
import signal
import subprocess
import tempfile
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import unquote, urlsplit

from homelab import tls
from homelab_tools.drift.history import write_file

TIMEOUT_S = 10.0
PAUSES_S = (1.0, 3.0, 9.0)  # before each further try
KEPT = 100  # reports for each hook


@dataclass(frozen=True)
class Command:
    """A program with its arguments, without a shell. It gets the JSON on standard input."""

    words: tuple[str, ...] = field(repr=False)  # may hold a token

    @property
    def name(self) -> str:
        return f"command {Path(*self.words[:1]).name}"

    def deliver(self, report: bytes) -> str:
        """Why it failed, "" if it did not. A command that hangs is killed with all of its group."""
        try:
            with tempfile.TemporaryFile() as stdin:  # no pipe: nothing to hang on
                stdin.write(report)
                stdin.seek(0)
                code = self._run(stdin.fileno())
        except subprocess.TimeoutExpired:
            return f"not done within {TIMEOUT_S:g} s"
        except Exception as error:
            return _why(error)
        return f"exit code {code}" if code else ""

    def _run(self, stdin: int) -> int:
        process = subprocess.Popen(
            self.words, stdin=stdin, stdout=subprocess.DEVNULL, start_new_session=True
        )
        try:
            return process.wait(TIMEOUT_S)
        except BaseException:  # Ctrl-C does not reach another session
            with contextlib.suppress(OSError):  # what runs as another user can't be killed
                os.killpg(process.pid, signal.SIGKILL)
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(1)
            raise


class _NoRedirect(urllib.request.HTTPRedirectHandler):
    """urllib would go on with a GET: the report would count as delivered, and nobody has it."""

    def redirect_request(self, *args: Any, **more: Any) -> None:
        return None


@dataclass(frozen=True)
class Webhook:
    """An http or https URL that takes a POST; user and password in it become Basic credentials."""

    url: str = field(repr=False)  # most services put their token in its path

    @property
    def name(self) -> str:
        try:
            parts = urlsplit(self.url)
        except ValueError:
            return "webhook ?"
        # With a / in the password, what looks like the host is the user.
        doubtful = "@" in f"{parts.path}{parts.query}{parts.fragment}"
        return f"webhook {'?' if doubtful else parts.hostname or '?'}"

    def deliver(self, report: bytes) -> str:
        """Why it failed, "" if it did not."""
        results: list[str] = []
        # urllib's time-out is for each read, and not for the name's look-up.
        thread = threading.Thread(target=lambda: results.append(self._post(report)), daemon=True)
        thread.start()
        thread.join(TIMEOUT_S)
        return results[0] if results else f"no answer within {TIMEOUT_S:g} s"

    def _post(self, report: bytes) -> str:
        try:
            parts = urlsplit(self.url)
            if parts.scheme not in ("http", "https"):
                return "no http or https URL"
            login, _, host = parts.netloc.rpartition("@")
            headers = {"Content-Type": "application/json", "User-Agent": "homelab-drift"}
            if login:
                basic = base64.b64encode(unquote(login).encode()).decode()
                headers["Authorization"] = f"Basic {basic}"
            url = parts._replace(netloc=host, fragment="").geturl()
            request = urllib.request.Request(url, report, headers, method="POST")
            https = urllib.request.HTTPSHandler(context=tls.client_context())
            with urllib.request.build_opener(_NoRedirect, https).open(request, timeout=TIMEOUT_S):
                return ""
        except Exception as error:
            return _why(error)


Hook = Command | Webhook


@dataclass(frozen=True)
class Outbox:
    """A folder with one file for each hook and report; the names say nothing of the hook's secrets.

    All methods raise OSError.
    """

    folder: Path

    def add(self, hook: Hook, report: bytes) -> None:
        """Append a report to the hook's queue."""
        number = max((int(file.name[17:25]) for file in self.waiting(hook)), default=0) + 1
        # Two runs at once may count the same; the token keeps both.
        write_file(self.folder / f"{_key(hook)}-{number:08}-{secrets.token_hex(4)}.json", report)

    def waiting(self, hook: Hook) -> list[Path]:
        """The oldest first."""
        return sorted(self.folder.glob(f"{_key(hook)}-{'[0-9]' * 8}-*.json"))

    def cut(self, hook: Hook) -> int:
        """Remove all but the latest :data:`KEPT`. Returns how many."""
        dropped = self.waiting(hook)[:-KEPT]
        for file in dropped:
            file.unlink(missing_ok=True)
        return len(dropped)


def notify(
    hooks: Sequence[Hook],
    text: str | None,
    outbox: Outbox | None = None,
    sleep: Callable[[float], object] = time.sleep,
) -> list[str]:
    """Send the waiting reports to each hook, then ``text``. Returns the failures, which contain
    no arguments of a command, and of a URL only the host."""
    # A lone surrogate becomes an escape, which is valid JSON.
    report = (text or "").encode(errors="backslashreplace")
    failures: list[str] = []
    for hook in hooks:
        try:
            failures += (f"{hook.name}: {words}" for words in _send(hook, report, outbox, sleep))
        except Exception as error:
            failures.append(f"{hook.name}: {_why(error)}")
    return failures


def _send(
    hook: Hook, report: bytes, outbox: Outbox | None, sleep: Callable[[float], object]
) -> Iterator[str]:
    queue: list[Path | None] = [None] if report else []  # None: this report, and no file
    if outbox and report:
        try:
            outbox.add(hook, report)
            queue = []
        except OSError as error:
            yield f"can't keep the report for a later try: {_why(error)}"
    if outbox:
        queue = [*outbox.waiting(hook), *queue]
    for number, file in enumerate(queue):
        try:
            why = _tried(hook, file.read_bytes() if file else report, sleep)
            if why:
                yield f"{why} ({len(queue) - number} undelivered)"
                break  # the others would overtake it
            if file:
                file.unlink()
        except FileNotFoundError:
            continue  # another run has just sent it
        except OSError as error:
            yield f"{file}: {_why(error)}"
    if outbox and (dropped := outbox.cut(hook)):
        yield f"{dropped} dropped, the oldest: {KEPT} are kept"


def _tried(hook: Hook, report: bytes, sleep: Callable[[float], object]) -> str:
    for pause in PAUSES_S:
        if not hook.deliver(report):
            return ""
        sleep(pause)
    return hook.deliver(report)


def _key(hook: Hook) -> str:
    """The same 16 characters for a hook in each run."""
    what = hook.words if isinstance(hook, Command) else hook.url
    return hashlib.sha256(repr(what).encode()).hexdigest()[:16]


def _why(error: Exception) -> str:
    """Not the exception's own text: some quote a URL, its credentials too."""
    if isinstance(error, urllib.error.HTTPError):
        error.close()
        return f"HTTP {error.code}"
    reason = error.reason if isinstance(error, urllib.error.URLError) else error
    if isinstance(reason, TimeoutError):
        return f"no answer within {TIMEOUT_S:g} s"
    words = reason.strerror if isinstance(reason, OSError) else None
    return words or type(error).__name__
