"""The TLS settings of the workstation's clients."""

import ssl
from pathlib import Path


def client_context(cafile: str | Path | None = None, cadata: str | None = None) -> ssl.SSLContext:
    """A context that verifies servers by these CAs, or else by the system's.

    It accepts the certificates that curl and Go accept. Python's default refuses a CA without the
    extension keyUsage, which is what a plain ``openssl req -x509`` makes:
    https://docs.python.org/3/library/ssl.html#ssl.create_default_context
    """
    context = ssl.create_default_context(cafile=cafile, cadata=cadata)
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    return context
