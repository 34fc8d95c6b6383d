"""Read Debian's packages, systemd's units and sshd's logins by password."""

from __future__ import annotations

import glob
import os
import re
import time
from contextlib import suppress

from .commands import lines, text
from .items import Item, Items

AUTOMATIC, HELD = "automatic", "held"
GENERAL = "for all"
# Logins start these, and other rules check the toolkit's.
_OTHERS = re.compile(r"homelab-|(serial-|container-)?getty@|user(-runtime-dir)?@|sshd?@")
_PROPERTIES = (
    "Id,Description,ActiveState,UnitFileState,Type,TriggeredBy,ConditionResult,"
    "StateChangeTimestampMonotonic"
)


def packages(root: str = "") -> Items:
    """Return the version and the marks of each package, from dpkg's and apt's own records."""
    automatic = set()
    with suppress(FileNotFoundError):
        marked = _stanzas(f"{root}/var/lib/apt/extended_states")
        automatic = {one["Package"] for one in marked if one.get("Auto-Installed") == "1"}
    found = {}
    for one in _stanzas(f"{root}/var/lib/dpkg/status"):
        name, (wanted, _, state) = one["Package"], one["Status"].split()
        if state in ("config-files", "not-installed"):
            continue
        marks = [AUTOMATIC] * (name in automatic) + [HELD] * (wanted == "hold")
        since = 0
        for file in (name, f"{name}:{one.get('Architecture')}"):
            with suppress(FileNotFoundError):
                since = int(os.stat(f"{root}/var/lib/dpkg/info/{file}.list").st_mtime)
        found["package", name] = Item(" ".join((one["Version"], *marks)), since=since)
    return found


def _stanzas(path: str) -> list[dict[str, str]]:
    field = re.compile(r"(?m)^(Package|Status|Version|Architecture|Auto-Installed): (.*)")
    return [one for part in text(path).split("\n\n") if (one := dict(field.findall(part)))]


def is_older(version: str, than: str) -> bool:
    try:
        lines("dpkg", "--compare-versions", version, "ge", than)
    except OSError:
        return True
    return False


def is_settled() -> bool:
    """Return False while the machine boots or shuts down."""
    return lines("systemctl", "is-system-running", may_fail=True) in (["running"], ["degraded"])


def units() -> Items:
    """Return the units that a reboot would start or stop. The links in /etc are files."""
    enabled = set(map(os.path.basename, glob.glob("/etc/systemd/system/*.target.wants/*")))
    listing = ("list-units", "--plain", "--no-legend", "--type=service,timer,socket,path")
    rows = [line.split() for line in lines("systemctl", *listing, "--state=active")]
    running = {row[0] for row in rows if row[3] != "exited" and _may_be_own(row[0])}
    odd = (enabled - {row[0] for row in rows}) | (running - enabled)
    names = [one for one in odd if re.search(r"[^@]\.(service|timer|socket|path)$", one)]
    names = [name for name in names if not _OTHERS.match(name)]
    shown = lines("systemctl", "show", f"--property={_PROPERTIES}", "--", *names) if names else []
    found = {}
    for block in filter(None, "\n".join(shown).split("\n\n")):
        unit = dict(line.partition("=")[::2] for line in block.splitlines())
        if oddity := _oddity(unit):
            changed = int(unit.get("StateChangeTimestampMonotonic") or 0) / 1e6
            since = int(time.time() - time.monotonic() + changed) if changed else 0
            found["unit", unit["Id"]] = Item(oddity, since=since)
    return found


def _may_be_own(name: str) -> bool:
    """Asking systemd takes time, and these two are always static."""
    return not name.startswith(("systemd-", "dbus."))


def _oddity(unit: dict[str, str]) -> str:
    state, file = unit.get("ActiveState"), unit.get("UnitFileState")
    is_toolkits = "/usr/local/lib/homelab/" in unit.get("Description", "")  # by systemd-run
    if is_toolkits or unit.get("TriggeredBy") or unit.get("Type") == "oneshot":
        return ""
    if state == "active" and file in ("disabled", "transient", "linked", "masked"):
        return f"running, but {file}"
    is_stopped = state == "inactive" and unit.get("ConditionResult") == "yes"
    return "enabled, but stopped" if is_stopped and file == "enabled" else ""


def passwords() -> Items:
    """Return where sshd accepts passwords: for all, or else in which Match blocks.

    With PAM, keyboard-interactive asks for the password too: sshd_config(5).
    """
    names = ("passwordauthentication", "kbdinteractiveauthentication")
    general = lines("sshd", "-T")
    if any(f"{name} yes" in general for name in names):
        return {("password", GENERAL): Item("on")}
    found = {("password", GENERAL): Item("off")}
    for path in ("/etc/ssh/sshd_config", *glob.glob("/etc/ssh/sshd_config.d/*.conf")):
        block = ""
        for line in text(path).splitlines():
            name, *words = line.partition("#")[0].replace("=", " ", 1).split() or [""]
            if name.lower() == "match":
                block = " ".join(("Match", *words))
            elif block and name.lower() in names and "yes" in "".join(words).lower():
                found["password", block] = Item("on", since=int(os.stat(path).st_ctime))
    return found
