"""Settings of sshd that allow more than Debian's. Stricter settings are no finding.

Debian allows password logins, so only the machine's record can tell that they were off: see
deploys/changes.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from types import MappingProxyType

from facts.view import Observed
from homelab.drift.finding import Finding

# The values that allow no more than Debian's (sshd_config(5), Debian's /etc/ssh/sshd_config).
# sshd -T prints prohibit-password as without-password.
SAFE: Mapping[str, tuple[str, ...]] = MappingProxyType({
    "permitrootlogin": ("without-password", "prohibit-password", "forced-commands-only", "no"),
    "permitemptypasswords": ("no",),
    "permituserenvironment": ("no",),
    "hostbasedauthentication": ("no",),
    "gssapiauthentication": ("no",),
    "kerberosauthentication": ("no",),
    "strictmodes": ("yes",),
    "usepam": ("yes",),
    "authorizedkeyscommand": ("none",),
    "trustedusercakeys": ("none",),
    "gatewayports": ("no",),
    "permittunnel": ("no",),
})  # fmt: skip
KEY_FILES = "authorizedkeysfile"
HOME_FILES = (".ssh/authorized_keys", ".ssh/authorized_keys2")


def sshd_findings(observed: Observed) -> Iterator[Finding]:
    """One finding for each unsafe setting. For a Match block, the subject names the block."""
    if observed.facts.sshd is None:
        return
    yield from _unsafe(observed, observed.facts.sshd.settings or {}, "")
    for match in observed.facts.sshd.matches or ():
        yield from _unsafe(observed, match.settings, f" (Match {match.criteria})")


def _unsafe(observed: Observed, settings: Mapping[str, str], block: str) -> Iterator[Finding]:
    for name, safe in SAFE.items():
        value = settings.get(name)  # None: this sshd was built without the feature
        if value is not None and value.lower() not in safe:
            yield Finding("access.sshd", observed.name, name + block, " or ".join(safe), value)
    files = [file.removeprefix("%h/") for file in settings.get(KEY_FILES, "").split()]
    if any(file not in (*HOME_FILES, "none") for file in files):
        expected = " ".join(HOME_FILES)
        yield Finding(
            "access.sshd", observed.name, KEY_FILES + block, expected, settings[KEY_FILES]
        )
