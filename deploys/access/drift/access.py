"""Who can log in, and who can become root: accounts, groups, SSH keys, sudo, and modes of files.

A user, each group membership, each key and each line for sudo is a separate finding. So if the
baseline accepts a user, it does not accept a key that somebody adds later.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import TYPE_CHECKING

from deploys.access import documents as reader
from deploys.access.drift.sshd import sshd_findings
from deploys.certificates.drift.keys import FOLDERS  # keys.py checks the modes in these folders
from facts.view import Observed, View
from homelab.drift.finding import Finding, Kind, digest

if TYPE_CHECKING:
    from facts.access.accounts import Account, Accounts
    from facts.access.authorized_keys import AuthorizedKey

# Users of Debian's base-passwd whose shell is another program.
HARMLESS = (("sync", "/bin/sync"),)
PASSWORDS = {"P": "with a password", "L": "password locked", "NP": "no password needed", None: "?"}

# The options that cloud-init sets for root's keys (cloudinit/ssh_util.py, DISABLE_USER_OPTS): they
# only print the name of the right user.
CLOUD_INIT = re.compile(
    r"no-port-forwarding,no-agent-forwarding,no-X11-forwarding,command=\"echo 'Please login as the "
    r"user \\\"[\w-]+\\\" rather than the user \\\"root\\\"\.';echo;sleep 10(;exit 142)?\""
)

# /etc/sudoers of Debian 12 and 13, as facts.access.sudoers reads it; before Debian 11 with
# #includedir.
SUDOERS = frozenset({
    "Defaults env_reset",
    "Defaults mail_badpass",
    'Defaults secure_path="/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"',
    "Defaults use_pty",
    "root ALL=(ALL:ALL) ALL",
    "%sudo ALL=(ALL:ALL) ALL",
    "@includedir /etc/sudoers.d",
    "#includedir /etc/sudoers.d",
})  # fmt: skip

OTHERS_READ_OR_WRITE, OTHERS_WRITE = 0o077, 0o022


def findings(view: View, observed: Observed) -> Iterator[Finding]:
    """The rules ``access.*``, except those for files that root runs and for pods."""
    if observed.facts.accounts is not None:
        yield from _users(view, observed, observed.facts.accounts)
        yield from _groups(observed, observed.facts.accounts)
        yield from _keys(view, observed, observed.facts.accounts)
        yield from _sudoers(view, observed, observed.facts.accounts)
        yield from _access_files(observed, observed.facts.accounts)
    yield from sshd_findings(observed)
    yield from _secrets(observed)


def _users(view: View, observed: Observed, read: Accounts) -> Iterator[Finding]:
    declared = ("root", *_logins(view, observed))
    for user in read.users or ():
        if user.uid == 0 and user.name != "root":
            yield _found(
                observed, "access.uid-0", user.name, "only root has user id 0", _described(user)
            )
        elif user.name not in declared and (user.name, user.shell) not in HARMLESS:
            yield _found(
                observed, "access.user", user.name, "no such user with a shell", _described(user)
            )
        elif user.name in declared and user.password == "NP":
            expected = "locked, or with a password"
            yield _found(observed, "access.password", user.name, expected, PASSWORDS["NP"], "drift")


def _logins(view: View, observed: Observed) -> tuple[str, ...]:
    """The users with declared keys: the administrator, and drift's reader."""
    return (observed.machine.ssh_user, *([reader.ACCOUNT] if view.site.reader else []))


def _described(user: Account) -> str:
    return f"user id {user.uid}, {user.shell or '/bin/sh'}, {PASSWORDS[user.password]}"


def _groups(observed: Observed, read: Accounts) -> Iterator[Finding]:
    root = {user.name for user in read.users or () if user.uid == 0}
    for group, members in (read.groups or {}).items():
        for name in members:
            if name not in root | {observed.machine.ssh_user}:
                yield _found(
                    observed, "access.group", f"{name} {group}", "no member", f"{name} is a member"
                )


def _keys(view: View, observed: Observed, read: Accounts) -> Iterator[Finding]:
    """One finding for each user and key, even if several files contain the key."""
    root = {user.name for user in read.users or () if user.uid == 0} | {"root"}
    by_user: dict[tuple[str, str], list[AuthorizedKey]] = {}
    seen: set[tuple[str, str]] = set()  # users may share a home directory
    for key in read.keys or ():
        if not _declared(view, observed, key) and (key.file, key.fingerprint) not in seen:
            by_user.setdefault((key.user, key.fingerprint), []).append(key)
        seen.add((key.file, key.fingerprint))
    for (user, fingerprint), keys in by_user.items():
        expected = "only the declared key" if user in _logins(view, observed) else "no key"
        comment = keys[0].comment or "without a comment"
        options = f", {keys[0].options}" if keys[0].options else ""
        actual = f"{keys[0].type} {comment}{options}, in {', '.join(key.file for key in keys)}"
        rule = "access.root-key" if user in root else "access.key"
        yield _found(observed, rule, f"{user} {fingerprint}", expected, actual)


def _declared(view: View, observed: Observed, key: AuthorizedKey) -> bool:
    """Whether the site declares this key.

    If the controller does not have the administrator's public key, any key of the administrator
    counts as declared. The reader's key must have the options that restrict it to reading.
    """
    if key.user == reader.ACCOUNT and view.site.reader is not None:
        same = key.fingerprint == reader.fingerprint(view.site.reader)
        return same and key.options == reader.OPTIONS
    if key.user == observed.machine.ssh_user:
        return observed.admin_keys is None or key.fingerprint in observed.admin_keys
    return key.user == "root" and CLOUD_INIT.fullmatch(key.options) is not None


def _sudoers(view: View, observed: Observed, read: Accounts) -> Iterator[Finding]:
    declared = SUDOERS | ({reader.RULE} if view.site.reader else set())
    admin = rf"{re.escape(observed.machine.ssh_user)} ALL ?= ?(\(ALL(:ALL)?\) ?)?(NOPASSWD: ?)?ALL"
    for file in read.sudoers or ():
        for line in file.lines:
            if line not in declared and not re.fullmatch(admin, line):
                # an id cannot contain % and !, so lines that differ only in these need a digest
                subject = f"{file.path} {digest(line)}"
                yield _found(observed, "access.sudoers", subject, "no such line", line)


def _access_files(observed: Observed, read: Accounts) -> Iterator[Finding]:
    """Files of sudo and authorized keys that other users can change."""
    for file in read.sudoers or ():
        if file.mode & OTHERS_WRITE or file.owner != "root":
            yield _mode(observed, file.path, "440 root:root", file.mode, file.owner, file.group)
    owners: dict[str, set[str]] = {}
    for access in read.key_files or ():
        owners.setdefault(access.path, {"root"}).add(access.user)
    for access in read.key_files or ():
        if access.mode & OTHERS_WRITE or access.owner not in owners[access.path]:
            expected = f"600 {access.user}:{access.group}"
            yield _mode(observed, access.path, expected, access.mode, access.owner, access.group)


def _secrets(observed: Observed) -> Iterator[Finding]:
    """Kubeconfigs, their copies, and sshd's keys. Another area checks the deploy's own files."""
    read, ours = observed.facts.keys, observed.written_paths
    if read is None or ours is None:
        return
    for file in read.files or ():
        if file.path in ours or file.path.startswith(FOLDERS):
            continue
        if file.mode & OTHERS_READ_OR_WRITE or file.owner != "root":
            yield _mode(observed, file.path, "600 root:root", file.mode, file.owner, file.group)
    for copy in read.copies or ():
        if copy.public_key_sha256 is None and copy.mode & OTHERS_READ_OR_WRITE:
            expected = f"600 {copy.owner}:{copy.group}"
            yield _mode(observed, copy.path, expected, copy.mode, copy.owner, copy.group)


def _mode(
    observed: Observed, path: str, expected: str, mode: int, owner: str, group: str
) -> Finding:
    return _found(observed, "access.mode", path, expected, f"{mode:o} {owner}:{group}", "drift")


def _found(
    observed: Observed,
    rule: str,
    subject: str,
    expected: str,
    actual: str,
    kind: Kind = "undeclared",
) -> Finding:
    return Finding(rule, observed.name, subject, expected, actual, kind)
