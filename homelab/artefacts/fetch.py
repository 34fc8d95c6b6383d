"""Download one file by https, http or file URL. It gets its name only after its checksum matched.

A transfer that stalls or is too slow is aborted. The next try, or the next run, continues it.
"""

from __future__ import annotations

import errno
import hashlib
import http.client
import os
import socket
import ssl
import tempfile
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from io import BufferedRandom
from pathlib import Path
from typing import BinaryIO, TypeVar

from homelab import tls
from homelab.artefacts.errors import ArtefactError

TIMEOUT = 30.0  # seconds without data, and the period over which SLOWEST is measured
SLOWEST = 10_000  # bytes per second
LIMIT = 3600.0  # seconds for one file, including all retries
PAUSES = (1.0, 3.0, 9.0)  # seconds before each retry
CHUNK = 1 << 18
AGENT = "x99-homelab"
FIX = "run the same command again"
TEMPORARY = (urllib.error.URLError, ConnectionError, TimeoutError, http.client.HTTPException)
UNREACHABLE = (errno.ENETDOWN, errno.ENETUNREACH, errno.EHOSTUNREACH)  # e.g. no link
NOT_YET_VALID, EXPIRED = 9, 10  # X509_V_ERR_CERT_… of OpenSSL's x509_vfy.h
T = TypeVar("T")  # a released name
OnBytes = Callable[[int], None]
_thread = threading.local()


class Unreachable(ArtefactError):
    """No connection to the server could be made."""


def stop_at(event: threading.Event) -> None:
    """End this thread's downloads and pauses once ``event`` is set. Ctrl-C reaches no worker."""
    _thread.stop = event


def _wait(seconds: float) -> None:
    if not hasattr(_thread, "stop"):
        if seconds:
            time.sleep(seconds)
    elif _thread.stop.wait(seconds):
        raise ArtefactError("interrupted")


class Damaged(ConnectionError):
    """The transfer is too slow or incomplete, or the data has a wrong checksum."""


def open_url(url: str, headers: dict[str, str] | None = None) -> http.client.HTTPResponse:
    """Send a GET request. Raises OSError, of which urllib.error.HTTPError is a subclass."""
    request = urllib.request.Request(url, headers={"User-Agent": AGENT})
    for name, value in (headers or {}).items():
        if name == "Authorization":  # must not be sent to another server after a redirect
            request.add_unredirected_header(name, value)
        else:
            request.add_header(name, value)
    response: http.client.HTTPResponse = urllib.request.urlopen(
        request, timeout=TIMEOUT, context=tls.client_context()
    )
    return response


def read_chunks(source: http.client.HTTPResponse) -> Iterator[bytes]:
    """Yield the body as it arrives. Raises Damaged if it is too slow or ends too early."""
    size = recent = 0
    began = time.monotonic()
    while chunk := source.read1(CHUNK):  # read() would block until it has CHUNK bytes
        yield chunk
        _wait(0)
        size += len(chunk)
        recent += len(chunk)
        seconds = time.monotonic() - began
        if seconds >= TIMEOUT:
            if recent < SLOWEST * seconds:
                raise Damaged(f"received only {recent} bytes in {seconds:.0f} s")
            recent, began = 0, time.monotonic()
    length = source.headers.get("Content-Length")
    if length not in (None, str(size)):  # read1() does not check the length
        raise Damaged(f"received {size} of {length} bytes")


def read_body(source: http.client.HTTPResponse) -> bytes:
    """Read a short response completely."""
    return b"".join(read_chunks(source))


def retry[T](what: str, attempt: Callable[[], T], pauses: tuple[float, ...] = PAUSES) -> T:
    """Run ``attempt``, and again after a pause while its error may be temporary.

    Raises ArtefactError for a permanent error, and after the last retry.
    """
    began = time.monotonic()
    for pause in (*pauses, None):
        kind = ArtefactError
        try:
            return attempt()
        except urllib.error.HTTPError as error:
            error.close()
            temporary = error.code in (408, 425, 429) or error.code >= 500
            why = f"HTTP {error.code} {error.reason}"
        except (OSError, http.client.HTTPException) as error:
            # Any other OSError comes from the disk, e.g. a full one: retrying does not help.
            temporary = isinstance(error, TEMPORARY) or error.errno in UNREACHABLE
            reason = error.reason if isinstance(error, urllib.error.URLError) else error
            why = str(reason) or type(reason).__name__
            if isinstance(reason, ssl.SSLCertVerificationError):
                raise kind(f"can't fetch {what}", why, _fix_for_certificate(reason)) from None
            if isinstance(reason, TimeoutError):
                why = f"no data for {TIMEOUT:g} s"
            if isinstance(reason, socket.gaierror):
                why += " (check the DNS server and the internet connection)"
            no_route = getattr(reason, "errno", None) in UNREACHABLE
            if no_route or isinstance(reason, (socket.gaierror, ConnectionRefusedError)):
                kind = Unreachable
        if pause is None or not temporary:
            waited = time.monotonic() - began
            raise kind(f"can't fetch {what}", f"{why}, after {waited:.0f} s", FIX)
        _wait(pause)
    raise AssertionError("not reached")


def _fix_for_certificate(error: ssl.SSLCertVerificationError) -> str:
    """Return the advice for a certificate that can't be verified. Trying again never helps."""
    if error.verify_code in (NOT_YET_VALID, EXPIRED):
        return f"check this workstation's clock, which says {time.strftime('%Y-%m-%d %H:%M')}"
    paths = ssl.get_default_verify_paths()
    if paths.cafile or (paths.capath and any(Path(paths.capath).iterdir())):
        return (
            "if the server or a proxy has a CA of its own, add it to this workstation's CA "
            "certificates, or name a file with all of them in SSL_CERT_FILE"
        )
    if named := [name for name in ("SSL_CERT_FILE", "SSL_CERT_DIR") if name in os.environ]:
        return f"this workstation's Python finds no CA certificates: unset {' '.join(named)}"
    return (
        "this workstation's Python has no CA certificates: install the package ca-certificates, or "
        'on macOS, run "Install Certificates.command" in Python\'s folder of Applications'
    )


@contextmanager
def write_atomically(dest: Path) -> Iterator[BinaryIO]:
    """Write a temporary file, and rename it to ``dest`` when it is complete and synced to disk.

    Its temporary name starts with a dot and ends in ``.part``. If the process is killed, the file
    remains; the next complete :func:`homelab.artefacts.bundle.collect` deletes it.
    """
    dest.parent.mkdir(parents=True, exist_ok=True)
    handle, part = tempfile.mkstemp(dir=dest.parent, prefix=f".{dest.name}-", suffix=".part")
    try:
        with os.fdopen(handle, "wb") as file:
            yield file
            file.flush()
            os.fsync(file.fileno())
        Path(part).chmod(0o644)
        Path(part).rename(dest)
    except BaseException:
        Path(part).unlink(missing_ok=True)
        raise


def download_into(
    file: BufferedRandom,
    what: str,
    sha256: str,
    request: Callable[[dict[str, str]], http.client.HTTPResponse],
    on_bytes: OnBytes = lambda count: None,
    pauses: tuple[float, ...] = PAUSES,
) -> int:
    """Download ``what`` into ``file``, and return its size in bytes.

    What an earlier try has written to ``file`` is not fetched again. ``request`` sends a request
    with the given headers. A wrong checksum is retried like a temporary error, because proxies may
    truncate files. Raises ArtefactError if the file can't be fetched.
    """
    end = time.monotonic() + LIMIT

    def attempt() -> int:
        held = file.seek(0, os.SEEK_END)
        try:
            with request({"Range": f"bytes={held}-"} if held else {}) as source:
                if source.status != http.HTTPStatus.PARTIAL_CONTENT:  # the server sends all of it
                    file.truncate(file.seek(0))
                for chunk in read_chunks(source):
                    file.write(chunk)
                    on_bytes(len(chunk))
                    if time.monotonic() > end:
                        why = f"received only {file.tell()} bytes in {LIMIT:.0f} s"
                        raise ArtefactError(f"can't fetch {what}", why, FIX)
        except urllib.error.HTTPError as error:
            if error.code != http.HTTPStatus.REQUESTED_RANGE_NOT_SATISFIABLE:
                raise
            error.close()  # already complete: an earlier run was killed before it verified it
        size = file.seek(0, os.SEEK_END)
        file.seek(0)
        found = hashlib.file_digest(file, "sha256").hexdigest()
        if found != sha256:
            file.truncate(file.seek(0))
            raise Damaged(f"its SHA-256 is {found} instead of {sha256}")
        return size

    return retry(what, attempt, pauses)


def download(
    url: str,
    dest: Path,
    sha256: str,
    on_bytes: OnBytes = lambda count: None,
    pauses: tuple[float, ...] = PAUSES,
) -> int:
    """Download ``url`` to ``dest``, and return its size; see :func:`download_into`.

    An incomplete download stays beside ``dest`` for the next run. Its name has the checksum, so
    that it is never continued with another version of the file. Only one run at a time may write
    to the folder.
    """
    dest.parent.mkdir(parents=True, exist_ok=True)
    part = dest.with_name(f".{dest.name}-{sha256[:16]}.part")
    # Reading a local file again does not help.
    pauses = () if url.startswith("file:") else pauses
    with part.open("a+b") as file:
        size = download_into(
            file, url, sha256, lambda headers: open_url(url, headers), on_bytes, pauses
        )
        file.flush()
        os.fsync(file.fileno())
    part.chmod(0o644)
    part.rename(dest)
    return size
