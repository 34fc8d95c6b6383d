"""Where an HTTP request for a URL goes, and what it asks for."""

from __future__ import annotations

from dataclasses import dataclass
from urllib.parse import quote, urlsplit

PORTS = {"http": 80, "https": 443}
KEPT = "%/?:@!$&'()*+,;=[]"  # a browser sends these as they are


@dataclass(frozen=True)
class Target:
    """The parts of a URL as a client sends them, in ASCII."""

    scheme: str
    host: str
    port: int
    resource: str  # the path and the query

    @property
    def secure(self) -> bool:
        return self.scheme == "https"

    @property
    def authority(self) -> str:
        """The value of the header Host: RFC 9110, section 7.2."""
        host = f"[{self.host}]" if ":" in self.host else self.host
        return host if self.port == PORTS[self.scheme] else f"{host}:{self.port}"


def target_of(url: str) -> Target:
    """Split an HTTP or HTTPS URL. Raises ValueError for a wrong port or name."""
    parts = urlsplit(url)
    scheme = "https" if parts.scheme == "https" else "http"
    resource = (parts.path or "/") + (f"?{parts.query}" if parts.query else "")
    host = (parts.hostname or "").encode("idna").decode()
    return Target(scheme, host, parts.port or PORTS[scheme], quote(resource, safe=KEPT))
