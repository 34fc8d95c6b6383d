"""The packages, sysctls, modules and files of the site's and each machine's ``Host``."""

from __future__ import annotations

import re
import stat
from collections.abc import Iterator

from homelab.hints import page
from homelab.site import host_owners
from homelab.site.fault import Fault, show_value
from homelab.site.host import Host, HostFile
from homelab.site.host_settings import read_secret
from homelab.site.model import Machine, Site
from homelab.site.rules.access import stat_file
from homelab.site.rules.meant import BOOLS
from homelab.site.rules.rule import items, machines, repeated_keys, rule
from homelab.site.text_file import TextFileError

# Debian Policy 5.6.1. apt would remove a package whose name ends in a dash.
PACKAGE = re.compile(r"[a-z0-9][a-z0-9+.-]*[a-z0-9+]")
MODULE = re.compile(r"\w[\w-]*", re.ASCII)
# A slash stands for a dot in an interface's name: sysctl.d(5).
SYSCTL = re.compile(r"[a-z]+(\.[\w-]+(/[\w-]+)*)+", re.ASCII)
THOUSANDS = re.compile(r"\d{1,3}([,._])\d{3}(\1\d{3})*")
LISTS = ("_ports", "cpumask", "_bitmap", "_mask")  # the ends of sysctls whose values have commas
PATH = re.compile(r"(/(?!\.\.?(/|$))[\w.@+:,-]+)+", re.ASCII)
MOST_IN_PATH = 200  # a machine saves the replaced file under a name that contains its path
UNIT = re.compile(r"\w[\w.@:-]{0,200}", re.ASCII)


@rule
def host_package(site: Site) -> Iterator[Fault]:
    """A package has a name of Debian's form, and does not work against the cluster."""
    for path, host in declared_hosts(site):
        for field, name in items(f"{path}.packages", host.packages):
            if not PACKAGE.fullmatch(name):
                fix = 'write each name by itself, without a version: ("nfs-common", "open-iscsi")'
                yield Fault(field, name, "is no name of a Debian package", fix)
            elif why := host_owners.reason(host_owners.PACKAGES, name):
                yield Fault(field, name, f"is refused: {why}", "leave it out")


@rule
def host_module(site: Site) -> Iterator[Fault]:
    """A module is only a name."""
    for path, host in declared_hosts(site):
        for field, name in items(f"{path}.modules", host.modules):
            if not MODULE.fullmatch(name):
                fix = 'write it like "iscsi_tcp"; options belong into a file in /etc/modprobe.d'
                yield Fault(field, name, "is no name of a kernel module", fix)


@rule
def host_sysctl(site: Site) -> Iterator[Fault]:
    """A sysctl has a full name and one line as its value, and the cluster does not depend on it."""
    for path, host in declared_hosts(site):
        for name, value in host.sysctls.items():
            field = f"{path}.sysctls[{show_value(name)}]"
            if not SYSCTL.fullmatch(name) or len(name) > MOST_IN_PATH:
                fix = 'write it with dots and without wildcards: {"vm.swappiness": "10"}'
                yield Fault(field, value, "has no name of a sysctl", fix)
            elif why := host_owners.of_sysctl(site, name):
                shown = "…" if "secret" in why else value
                yield Fault(field, shown, f"is refused: {why}", "leave it out")
            elif not re.fullmatch(r"[ -~\t]*[!-~][ -~\t]*", value):
                yield Fault(field, value, "is no value", "write it as `sysctl -n` prints it")
            elif fix := _fix_for_number(name, value):
                yield Fault(field, value, "is no number for the kernel", fix)
            elif (least := host_owners.LIMITS.get(name)) and not _is_at_least(value, least):
                problem = f"must be a number from {least}, which the cluster needs"
                yield Fault(field, value, problem, f'write "{least}" or more, or leave it out')


def _fix_for_number(name: str, value: str) -> str:
    """Return the fix for a number as people write it; "" for any other value."""
    words = value.split()
    if not name.endswith(LISTS) and any(map(THOUSANDS.fullmatch, words)):
        return f'write "{" ".join(re.sub("[,._]", "", word) for word in words)}"'
    if re.fullmatch(r"\d+ ?[KMG]i?B?", value.strip(), re.IGNORECASE):
        return "write only digits, without a unit"
    meant = {"true": 1, "yes": 1, "false": 0, "no": 0}.get(value.strip().lower())
    return "" if meant is None else f'write "{meant}"'


def _is_at_least(value: str, least: int) -> bool:
    """A leading zero would make it octal, and the kernel takes no more than an int."""
    return bool(re.fullmatch(r"\s*[1-9]\d{0,9}\s*", value)) and least <= int(value) < 2**31


@rule
def host_file_path(site: Site) -> Iterator[Fault]:
    """A file has a plain path that neither the cluster nor Debian's packages own."""
    for field, file in _files(site):
        field, path = f"{field}.path", file.path
        if not PATH.fullmatch(path) or len(path) > MOST_IN_PATH:
            fix = 'write a path like "/etc/multipath.conf", '
            fix += f"of up to {MOST_IN_PATH} letters, digits and ._-@+:,"
            yield Fault(field, path, "is no absolute path of a file", fix)
        elif not path.startswith(host_owners.FOLDERS):
            problem = "is in a folder that the kernel or Debian's packages manage"
            yield Fault(field, path, problem, f"choose one below {', '.join(host_owners.FOLDERS)}")
        elif why := host_owners.of_file(path):
            yield Fault(field, path, f"is refused: {why}", "leave it out")


@rule
def host_file_repeated(site: Site) -> Iterator[Fault]:
    """One list has each path once, and no machine gets a file in place of another one's folder."""
    common = _paths("host", site.host)
    for path, host in declared_hosts(site):
        own = _paths(path, host)
        for field, first, name in repeated_keys((f, name, name) for f, name in own):
            yield Fault(field, name, f"is the same as {first}", "remove one of them")
        for field, name in own:
            others = own if path == "host" else [*common, *own]
            outer = [f for f, other in others if name.startswith(f"{other}/")]
            inner = [f for f, other in common if path != "host" and other.startswith(f"{name}/")]
            for other in (outer + inner)[:1]:
                problem = f"makes one path both a file and a folder, with {other}"
                yield Fault(field, name, problem, "correct one of them")


@rule
def host_file_content(site: Site) -> Iterator[Fault]:
    """A file has either a text or a secret file, and no private key is in the inventory."""
    for field, file in _files(site):
        if (file.content is None) == (file.secret_file is None):
            problem = "needs either content or secret_file"
            fix = "write HostFile(path=…, content=…) or HostFile(path=…, secret_file=…)"
            yield Fault(field, file, problem, f'{fix}; an empty file has content="\\n"')
        elif "PRIVATE KEY-----" in (file.content or ""):
            fix = 'save it outside of Git, and write secret_file="PATH"'
            yield Fault(f"{field}.content", file.content, "has a private key", fix)
        elif re.search("[\0\ud800-\udfff]", file.content or ""):
            fix = f"copy a binary file as {page('docs/operate/own-deploys.md')} describes"
            yield Fault(f"{field}.content", file.content, "is no plain text", fix)


@rule
def host_file_secret(site: Site) -> Iterator[Fault]:
    """A secret is in a text file on the workstation, which only its owner can read."""
    for field, file in _files(site):
        name = file.secret_file
        # load_site() puts its ``ssh_key`` in place of a file that only another workstation has
        if name is None or all(one.ssh_key == name for _, one in machines(site)):
            continue
        if wrong := _unusable(name):
            # The value is never shown, because it may be the secret itself.
            yield Fault(f"{field}.secret_file", name, *wrong)


def _unusable(name: str) -> tuple[str, str] | None:
    found = stat_file(name)
    if found is None or not stat.S_ISREG(found.st_mode):
        return "is no file on this workstation", "write the path of the file with the secret"
    if found.st_mode & 0o077:
        return f"can be read by others (mode {found.st_mode & 0o777:04o})", f"chmod 600 {name}"
    try:
        read_secret(name)
    except TextFileError as error:
        return error.problem, error.fix
    except OSError as error:
        return f"can't be read ({error.strerror})", "check its owner and mode"
    return None


@rule
def host_file_mode(site: Site) -> Iterator[Fault]:
    """Only root can change a file, and read a secret one."""
    for field, file in _files(site):
        if file.mode is None:
            continue
        if not re.fullmatch("0?[4-7][0145][0145]", file.mode):
            problem = "is no mode with which only root can write"
            yield Fault(f"{field}.mode", file.mode, problem, 'write "644", "600" or "755"')
        elif file.secret_file and not file.mode.endswith("00"):
            yield Fault(f"{field}.mode", file.mode, "lets others read a secret", 'write "600"')


@rule
def host_file_restart(site: Site) -> Iterator[Fault]:
    """A file restarts one unit, on which the cluster does not depend."""
    for field, file in _files(site):
        if file.restart is None:
            continue
        if not UNIT.fullmatch(file.restart) or file.restart.lower() in BOOLS:
            problem, fix = "is no name of a systemd unit", 'write one name, like "iscsid"'
            yield Fault(f"{field}.restart", file.restart, problem, fix)
        elif why := host_owners.of_unit(file.restart):
            fix = f"use guarded.restart, as {page('docs/operate/own-deploys.md')} describes"
            yield Fault(f"{field}.restart", file.restart, f"is refused: {why}", fix)


def declared_hosts(site: Site) -> Iterator[tuple[str, Host]]:
    """Those that are declared, with their paths."""
    hosts = [("host", site.host), *((f"{path}.host", m.host) for path, m in machines(site))]
    given = ((path, host) for path, host in hosts if host is not Machine.host)  # spares comparisons
    return ((path, host) for path, host in given if host != Site.host)


def _files(site: Site) -> Iterator[tuple[str, HostFile]]:
    for path, host in declared_hosts(site):
        yield from complete_files(path, host)


def complete_files(path: str, host: Host) -> list[tuple[str, HostFile]]:
    return [(f, file) for f, file in items(f"{path}.files", host.files) if hasattr(file, "path")]


def _paths(path: str, host: Host) -> list[tuple[str, str]]:
    return [(f"{field}.path", file.path) for field, file in complete_files(path, host)]
