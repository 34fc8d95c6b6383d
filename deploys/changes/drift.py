"""Report the differences from a machine's record that no other finding explains."""

from __future__ import annotations

import hashlib
from collections.abc import Collection, Iterable, Iterator
from dataclasses import replace
from pathlib import PurePosixPath

from deploys.changes.declared import declared
from deploys.changes.programs.compare import is_declared
from deploys.changes.programs.items import Item
from facts.host.changes import Change
from facts.view import Observed
from homelab.drift.finding import Finding

MOST = 100  # findings of one machine
RULES = {
    "file": "change.file",
    "package": "change.package",
    "unit": "change.unit",
    "mount": "change.mount",
    **dict.fromkeys(("sysctl", "sysfs", "module"), "change.kernel"),
    **dict.fromkeys(("network", "nic"), "change.network"),
}
_ACCOUNTS = [f"/etc/{n}" for n in ("passwd", "shadow", "group", "gshadow", "subuid", "subgid")]
# Rules whose subject does not name the files.
FILES_OF = {
    "access.user": _ACCOUNTS,
    "access.uid-0": _ACCOUNTS,
    "access.group": ["/etc/group", "/etc/gshadow"],
    "host.hostname": ["/etc/hostname"],
    "host.time-zone": ["/etc/localtime", "/etc/timezone"],
    "network.name-servers": ["/etc/resolv.conf"],
}


def findings(observed: Observed, others: Iterable[Finding]) -> Iterator[Finding]:
    """Yield the findings of one machine. ``others`` are those of all other rules.

    A change that one of them names has it as its cause. If the owner accepts that cause, the change
    is shown, because a later edit of the same file would else stay hidden.
    """
    read = observed.facts.changes
    if read is None or read.changes is None or observed.facts.survey is None:
        return
    own = [one for one in others if one.machine == observed.name and one.kind != "unknown"]
    named = {name: one.id for one in own for name in _names(one)}
    keys = declared(observed.machine, observed.layers, observed.packages)
    ours = {one for one in read.changes if is_declared((one.kind, one.name), Item(one.old), keys)}
    effects = [c for c in read.changes if c.name in named and c.kind in RULES and c not in ours]
    yield from (replace(_finding(observed.name, c), cause=named[c.name]) for c in effects)
    explained = {*ours, *effects, *filter(_is_new_runtime_folder, read.changes)}
    for one in read.changes:
        if one.kind == "password":
            subject = f"password logins {one.name}"
            yield Finding("access.sshd-password", observed.name, subject, "off", "on", since=one.at)
    shown = list(_by_folder([one for one in read.changes if one.kind in RULES], explained))
    shown.sort(key=lambda one: one.kind == "file")  # a flood of files must not hide the rest
    yield from (_finding(observed.name, one) for one in shown[:MOST])
    if rest := shown[MOST:]:
        more = f"{len(rest)} more changes are not listed, from {rest[0].name} to {rest[-1].name}"
        yield Finding("change.left-out", observed.name, f"changes @{_mark(rest)}", "", more)
    folders = read.left_out or ()
    for folder, why in folders[:MOST]:
        words = f"new files in it are not looked for, because {why}"
        more = f"; so it is in {len(folders) - MOST} more folders" * (len(folders) > MOST)
        yield Finding("change.left-out", observed.name, folder, "", words + more)


def _names(finding: Finding) -> Iterator[str]:
    """Yield the names that the record may have for the finding's subject."""
    yield from (*finding.subject.split(), *FILES_OF.get(finding.rule, ()))
    if finding.rule == "network.second-route":
        yield f"route {finding.subject}"
    elif finding.rule == "network.address":
        address, _, device = finding.subject.partition(" on ")
        yield from (f"address {address}/{length} on {device}" for length in range(8, 32))
    elif finding.rule == "vip.arp-setting":
        yield finding.subject.replace("/", ".")


def _is_new_runtime_folder(change: Change) -> bool:
    """Return whether this is a new folder in /run that counts only for its contents.

    systemd creates empty ones: on Debian 13, systemd-network-generator does at each boot once
    networkd is enabled. See context_save() in
    https://github.com/systemd/systemd/blob/v257/src/network/generator/main.c
    """
    is_new = (change.kind, change.old, change.new) == ("file", "", "folder 755 0:0")
    return is_new and change.name.startswith("/run/")


def _by_folder(changes: list[Change], explained: Collection[Change]) -> Iterator[Change]:
    """Yield one change for a folder that is new or gone, in place of those of its contents."""
    whole: dict[str, list[Change]] = {
        one.name: []
        for one in changes
        if one.kind == "file"
        and (one.old + one.new).startswith("folder")
        and "" in (one.old, one.new)
    }
    single: list[Change] = []
    for one in changes:
        above = map(str, reversed(PurePosixPath(one.name).parents)) if one.kind == "file" else ()
        top = next((folder for folder in above if folder in whole), None)
        (whole[top] if top else single).append(one)
    for one in single:
        inside = whole.get(one.name, []) if one.kind == "file" else []
        files = [other for other in inside if other.name not in whole] or inside
        left = [other for other in files if other not in explained]
        if len(left) == 1:
            yield left[0]
        elif left:
            names = ", ".join(other.name.removeprefix(f"{one.name}/") for other in left[:3])
            lines = f"with {len(left)} entries, such as {names}"
            yield replace(one, lines=lines, mark=_mark([one, *left]))
        elif not inside and one not in explained:
            yield one


def _mark(changes: Iterable[Change]) -> str:
    return hashlib.sha256("".join(one.mark for one in changes).encode()).hexdigest()[:8]


def _finding(machine: str, change: Change) -> Finding:
    """The subject has the mark, so that accepting one change accepts no later one."""
    actual = "; ".join(filter(None, (change.new or "gone", change.lines)))
    actual += "" if change.at else " (changed at an unknown time after the one below)"
    return Finding(
        RULES[change.kind], machine, f"{change.name} @{change.mark}", change.old or "not there",
        actual, "drift" if change.old else "undeclared", since=change.at or change.after,
    )  # fmt: skip
