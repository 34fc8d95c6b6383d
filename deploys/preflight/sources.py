"""Conditions about apt. They stop a run only if it has to install a package."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator

from deploys.preflight.view import Problem, View, comment_out

CODENAMES = {"12": "bookworm", "13": "trixie"}
# A source with one of these names is known to be of another release, even if it does not answer.
RELEASES = {"buster", "bullseye", "bookworm", "trixie", "forky", "testing", "unstable", "sid"}
MIRROR = "http://deb.debian.org/debian"
BOM = r"s/^\xef\xbb\xbf//"
NOT_FOUND = re.compile("Unable to locate|no installation candidate")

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
    single = list(_single_sources(view, codename))
    yield from single
    if "update" in apt and not any(problem.fatal for problem in single):
        yield view.problem("package sources", apt["update"].rstrip("."),
                           "Correct that, until apt-get update works.")
    error = apt.get("install", "")
    if NOT_FOUND.search(error) or ("listed" in apt and not view.survey.sources):
        value = f"none has the packages that the deploy needs ({error or 'there is no source'})"
        present = f" {codename} {MIRROR}"
        if any(line.endswith(present) for line in view.survey.sources) and single:
            return  # it does not answer, which is reported
        yield view.problem("package sources", value,
                           view.fix("Add Debian's.", _add_debian(codename)), bool(missing))
    elif error and "--fix-broken" not in error:
        yield view.problem("packages", f"apt can't install {missing} ({error.rstrip('.')})",
                           f"This shows why: apt-get install --simulate {missing}")


def _single_sources(view: View, codename: str) -> Iterator[Problem]:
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
        elif why := errors.get((suite.partition("/")[0], address)):
            fix = "Check the machine's gateway, name server, proxy and clock."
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
