"""Conditions about apt. They stop a run only if it has to install a package."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator

from deploys.preflight.view import Problem, View, comment_out
from homelab.site import host_settings

CODENAMES = {"12": "bookworm", "13": "trixie"}
# A source with one of these names is known to be of another release, even if it does not answer.
RELEASES = {"buster", "bullseye", "bookworm", "trixie", "forky", "testing", "unstable", "sid"}
MIRROR = "http://deb.debian.org/debian"
BOM = r"s/^\xef\xbb\xbf//"
NOT_FOUND = re.compile("Unable to locate|no installation candidate")
NO_DNS = re.compile("Temporary failure resolving")  # no server answers: EAI_AGAIN of getaddrinfo(3)
NO_ROUTE = re.compile("Network is unreachable")
CHECK = "Check the machine's gateway, DNS server, proxy and clock."

# fmt: off


def package_database(view: View) -> Iterator[Problem]:
    apt, broken = view.survey.apt, view.survey.half_installed
    if "busy" in apt:
        return
    if broken or "interrupted" in apt or "--fix-broken" in apt.get("install", ""):
        # dpkg fails for a package whose dependency is missing, and apt refuses to run before dpkg
        finish = "apt-get install --fix-broken"
        if incomplete := [name for name, state in broken.items() if state == "H"]:
            finish += f" --reinstall {shlex.join(incomplete)}"
        yield view.problem(
            "dpkg", f"an installation was not finished ({', '.join(broken) or 'see dpkg --audit'})",
            view.fix("Finish it.", "dpkg --configure -a", finish, by="; "),
            fatal="missing" in apt)


def package_sources(view: View) -> Iterator[Problem]:
    apt, codename = view.survey.apt, CODENAMES.get(view.survey.os_version)
    if codename is None:  # debian() refuses it
        return
    missing = apt.get("missing", "")
    if missing and apt.keys() & {"busy", "slow"}:
        why = "another apt is running" if "busy" in apt else "apt is too slow"
        yield view.problem("package sources", f"not checked, because {why}",
                           "The deploy tries them when it installs packages.", fatal=False)
    if error := apt.get("unreadable"):
        fix = "Correct the files in /etc/apt, until apt-get update works."
        if place := re.search(r"(?:entry|line|stanza) (\d+) in [a-z ]+ (/\S+)", error):
            fix = view.fix("Correct it, or switch it off.", _repair(place[2], place[1]))
        yield view.problem("package sources", error.rstrip("."), fix, bool(missing))
    offline = _offline(view)
    single = list(_single_sources(view, codename, with_errors=not offline))
    yield from single
    if offline:
        yield offline
        return  # without lists, nothing more is known
    if "update" in apt and not any(problem.fatal for problem in single):
        yield view.problem("package sources", apt["update"].rstrip("."),
                           "Correct that, until apt-get update works.")
    error = apt.get("install", "")
    if names := _unknown_own_packages(view, codename):
        yield view.problem("host.packages", f"no source of this machine has {', '.join(names)}",
                           f"Correct the name for Debian {view.survey.os_version}, or add its "
                           "source first. Firmware needs the component non-free-firmware.")
    elif NOT_FOUND.search(error) or ("listed" in apt and not view.survey.sources):
        value = f"none has the packages that the deploy needs ({error or 'there is no source'})"
        present = f" {codename} {MIRROR}"
        if any(line.endswith(present) for line in view.survey.sources) and single:
            return  # it does not answer, which is reported
        yield view.problem("package sources", value,
                           view.fix("Add Debian's.", _add_debian(codename)), bool(missing))
    elif error and "--fix-broken" not in error:
        yield view.problem("packages", f"apt can't install {missing} ({error.rstrip('.')})",
                           f"This shows why: apt-get install --simulate {missing}")


def _unknown_own_packages(view: View, codename: str) -> list[str]:
    """Return those of the inventory that apt does not find, although it has Debian's lists."""
    error = view.survey.apt.get("install", "")
    if not NOT_FOUND.search(error) or codename not in view.survey.source_releases.values():
        return []
    words = error.replace("'", " ").split() + view.survey.apt.get("unknown", "").split()
    own = host_settings.of_machine(view.site, view.machine).packages
    return [name for name in own if name in words]


def _offline(view: View) -> Problem | None:
    """The machine is at fault if no server answers, and that is not just one source's matter."""
    survey = view.survey
    errors = {_server(key): why for key, why in survey.source_errors.items()}
    servers = {_server(line) for line in survey.sources} - {""}
    whys = [errors.get(server, "") for server in sorted(servers)]
    if not whys or not all(why and not why[:3].isdigit() for why in whys):  # an HTTP status
        return None
    fatal = any(survey.apt.get(key) for key in ("update", "install", "fetches"))
    if all(map(NO_DNS.search, whys)):
        asked, declared = survey.nameservers or [], view.site.network.dns
        value = f"{', '.join(asked)} gives no answer" if asked else "/etc/resolv.conf names none"
        fix = "Check the machine's gateway, and that server."
        if {*asked} != {*declared} or not asked:
            lines = " ".join(declared or [view.site.network.gateway])
            write = f'rm -f /etc/resolv.conf; printf "nameserver %s\\n" {lines} >/etc/resolv.conf'
            fix = view.fix("apt needs one before the deploy sets network.dns.", f"sh -c '{write}'")
        return view.problem("DNS server", f"{value} ({whys[0]})", fix, fatal)
    if len(servers) > 1 or NO_ROUTE.search(whys[0]):
        return view.problem("package sources", f"none can be reached ({whys[0]})", CHECK, fatal)
    return None


def _server(source: str) -> str:
    """Of a text that ends in a source's address; "" for a folder or a medium."""
    found = re.search(r"https?://([^/ ]+)\S*$", source)
    return found[1] if found else ""


def _single_sources(view: View, codename: str, with_errors: bool) -> Iterator[Problem]:
    survey = view.survey
    fails = bool(survey.apt.keys() & {"update", "install"})
    errors = {(re.split("[/ ]", key)[0], key.partition(" ")[2]): why  # without the component
              for key, why in survey.source_errors.items()}
    for line in dict.fromkeys(survey.sources):
        if not (parts := re.fullmatch(r"(.+?):(\d+) (\S*) (.+)", line)):
            continue
        file, number, suite, address = parts.groups()
        source, key = f"{address} {suite} in {file}", f"{suite} {address}"
        off = _switch_off(file, number, _without_suite(suite))
        release = survey.source_releases.get(key, "")
        if not release and ".debian.org/" in address and _base(suite) in RELEASES:
            release = suite
        if address.startswith("cdrom:"):
            yield view.problem("package source", f"{source} is the installer's medium",
                               view.fix("Switch it off.", off), "missing" in survey.apt)
        elif release and _base(release) != codename:
            yield view.problem("package source", f"{source} is for {release}, not for {codename}",
                               view.fix("Switch it off.", off), fails or "mixes" in survey.apt)
        elif with_errors and (why := errors.get((suite.partition("/")[0], address))):
            fix = CHECK
            if not address.startswith(MIRROR) or why.startswith("404"):
                fix = view.fix(f"{fix} If the source itself is broken, switch it off.", off)
            needed = f"{address}/" in survey.apt.get("fetches", "")
            yield view.problem("package source", f"{source} fails ({why})", fix, fails or needed)


def _base(suite: str) -> str:
    return re.split("[-/]", suite)[0]


def _without_suite(suite: str) -> str:
    """Perl that takes a suite out of a stanza. If it is the only one, the stanza is disabled."""
    disable = r"s/^Enabled:.*\n//gmi, s/^(?=\w)/Enabled: no\n/m"
    if not re.fullmatch(r"\w[\w.-]*", suite):
        return disable
    word = rf"{re.escape(suite)}(?!\S)"
    return rf"s/^Suites:(?=\h*\S+\h+\S).*?\K\h+{word}//mi or /[\s:]{word}/ and {disable}"


def _repair(file: str, number: str) -> str:
    """Remove a BOM, or else switch off the entry. In a .list also each line that is no source."""
    if file.endswith(".sources"):  # apt rejects a malformed stanza before it looks at "Enabled"
        return _switch_off(file, number, r"s/^(?=\S)/# /gm", first=f"next if {BOM}; ")
    edit = rf"1{BOM}; t; {number}s/^/# /; /^\s*(#|$|deb(-src)?\s)/!s/^/# /"
    return shlex.join(["sed", "-Ei", "--follow-symlinks", edit, file])


def _switch_off(file: str, number: str, edit: str, first: str = "") -> str:
    """``number`` counts the lines of a .list, and the stanzas of a .sources (sources.list(5)).

    ``edit`` is the Perl for a stanza, ``first`` that for the whole file.
    """
    if not file.endswith(".sources"):
        return comment_out(file, number)
    each = rf"for (@s = split /^(?=\r?\n)/m) {{ {edit} if /^\w/m && ++$n == {number} }}"
    return shlex.join(["perl", "-0777", "-pi", "-e", f'{first}{each} $_ = join "", @s', file])


def _add_debian(codename: str) -> str:
    lines = (f'"deb {MIRROR} {codename} main" "deb {MIRROR} {codename}-updates main" '
             f'"deb {MIRROR}-security {codename}-security main"')
    return f"""sh -c 'printf "%s\\n" "" {lines} >>/etc/apt/sources.list'"""
