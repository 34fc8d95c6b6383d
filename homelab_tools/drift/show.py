"""Drift's main function: read the machines, then print, save and send the report."""

from __future__ import annotations

import os
import sys
import time
import traceback
from argparse import Namespace
from collections.abc import Callable, Collection, Iterable, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import UTC, date, datetime
from pathlib import Path
from typing import Any

from rich.console import Console

from facts.view import View
from homelab import presence
from homelab.artefacts.contents import lock_of
from homelab.artefacts.errors import ArtefactError
from homelab.drift.finding import with_inventory
from homelab.drift.rule import Severity
from homelab.hints import hint, page
from homelab.site import SiteError, bind, derived, load_site
from homelab.site.early import print_faults
from homelab.site.groups import HOST_KEY_POLICY
from homelab.site.lock import has_own_lock
from homelab.site.model import Site
from homelab.site.rules.notify import read_receiver
from homelab.site.text_file import TextFileError
from homelab_tools.drift import baseline, fix, history, notifications, own, timer
from homelab_tools.drift.compare import compare
from homelab_tools.drift.forms import RENDER, json_form, terminal
from homelab_tools.drift.options import options
from homelab_tools.drift.rack import rack
from homelab_tools.drift.read import read
from homelab_tools.drift.reading import nothing_read
from homelab_tools.drift.report import UNKNOWN, Acceptance, Report, is_change
from homelab_tools.drift.transport import by_reader
from homelab_tools.output import print_result

Ask = Callable[[Site, Iterable[tuple[str, dict[str, Any]]]], View]


def main(arguments: Sequence[str], ask: Ask = read) -> int:
    return start(options(arguments), ask)


def start(args: Namespace, ask: Ask = read) -> int:
    """Read every machine of the site with ``ask``. Returns the exit code
    (homelab_tools.drift.report).

    If the site file or the baseline has errors, they are printed, and no machine is read.
    """
    args.printed = False  # a second report of one run would make standard output invalid
    try:
        _check_receiver(args)
        site = _with_versions(_site(args), args.inventory)
        accepted = _accepted(args)
    except (Exception, SystemExit) as error:
        return _report_failure(args, Path(args.inventory).stem, _explain(args, error))
    if args.reader and site.reader is None:
        reason = f"--reader: the inventory declares no reader ({page('docs/operate/drift.md')})"
        print(f"drift: {reason}", file=sys.stderr)
        return _report_failure(args, site.name, reason)
    if args.timer:
        return timer.write_units(args, site)
    code = UNKNOWN
    try:
        while True:
            code = _run_once(args, site, accepted, ask)
            if not args.watch:
                return code
            time.sleep(args.watch)
    except KeyboardInterrupt:
        print("interrupted", file=sys.stderr)
        return code


def _site(args: Namespace) -> Site:
    """The site, with the key of ``--key`` instead of its own.

    With ``--reader`` that is the reader's key. Then the site keeps its own key, if the file exists
    here: it shows which of the administrator's keys is declared.
    """
    if args.reader:
        with suppress(SiteError):
            return load_site(args.inventory)
    return load_site(args.inventory, args.key)


def _with_versions(site: Site, inventory: str) -> Site:
    """Drift writes no lock file. Without one it expects what a deploy would put into it."""
    if has_own_lock(site):
        return site
    held = None
    with suppress(ArtefactError):  # the report has it, as unknown
        held = lock_of(site)
    source = f"the {site.artefacts.source}" if held else "the toolkit"
    print(f"no lock file beside {inventory}: the versions of {source} count", file=sys.stderr)
    return site.replace(lock=held or site.lock)


def _run_once(args: Namespace, site: Site, accepted: tuple[Acceptance, ...], ask: Ask) -> int:
    """Returns the exit code: UNKNOWN also if a report could not be written to its file."""
    args.printed = args.unwritten = False
    try:
        report = run(args, site, accepted, ask)
        if args.fix and fix.fix(args.inventory, report):
            report = run(args, site, accepted, ask)
    except (Exception, SystemExit) as error:
        return _report_failure(args, site.name, _explain(args, error))
    return UNKNOWN if args.unwritten else report.exit_code


def _check_receiver(args: Namespace) -> None:
    if args.notify and (not args.timer or os.access(args.notify, os.R_OK)):  # it may be root's
        try:
            read_receiver(args.notify)
        except (OSError, TextFileError) as error:  # the report is still of use
            print(f"drift: no notification can be sent: {error}", file=sys.stderr)


def _explain(args: Namespace, error: BaseException) -> str:
    """Print why a run failed. Returns the reason for a notification."""
    if isinstance(error, SiteError):
        print_faults(error)
        return " | ".join(map(str, error.faults[:5]))
    if isinstance(error, SystemExit):  # bind() has printed the faults; its code 2 would mean drift
        check = hint("check", inventory=args.inventory)
        reason = f"the inventory or its lock file can't be used: {check}"
    elif isinstance(error, OSError):
        reason = f"{error.filename or 'a file'}: {error.strerror}"
    else:  # its text may have a secret, so that is not sent
        traceback.print_exception(error)
        reason = f"a bug in drift ({type(error).__name__}); its output has the details"
    print(f"drift: {reason}", file=sys.stderr)
    return reason


def _report_failure(args: Namespace, name: str, reason: str) -> int:
    """Tell the receivers, and replace the reports' files, which may still say "clean"."""
    if not args.timer:
        report = Report(name, datetime.now(UTC), 0, (), (nothing_read(args.inventory, reason),))
        for form in RENDER:
            where = getattr(args, form)
            with suppress(OSError):  # this may be the reason
                if where == "-" and not args.printed:
                    print_result(RENDER[form](report) + "\n", sys.stdout)
                elif where and where != "-":
                    _write(form, where, report)
        notifications.send_failure(args, report)
    return UNKNOWN


def run(args: Namespace, site: Site, accepted: tuple[Acceptance, ...], ask: Ask) -> Report:
    """Read the machines once, then print, save and send the report."""
    start = time.monotonic()
    groups = bind(site, args.inventory)
    hosts = {name: data for group in groups.values() for name, data in group}
    if args.known_hosts:
        file, policy = str(args.known_hosts), HOST_KEY_POLICY["known"]
        trusted = {"ssh_known_hosts_file": file, "ssh_strict_host_key_checking": policy}
        hosts = {name: data | trusted for name, data in hosts.items()}
    if args.reader:
        hosts = {name: by_reader(data, args.key) for name, data in hosts.items()}
    print(f"reading {len(hosts)} machines", file=sys.stderr)
    view = ask(site, hosts.items())
    now = datetime.now(UTC)
    # If one of these is unread, findings about the cluster may be missing.
    sources = {m.name for m in (*derived.control_planes(site), *derived.balancers(site))}
    not_checked = site.deploys if args.reader else ()  # a reader runs only known questions
    of_owner = [] if args.reader else own.findings(view, args.inventory, hosts)
    compared = compare(view, [lambda _: iter(of_owner)])
    file = str(args.baseline or baseline.baseline_path(Path(args.inventory)))
    found = tuple(replace(with_inventory(one, args.inventory), baseline=file) for one in compared)
    findings, pairs = baseline.apply_baseline(found, accepted, now.date(), sources, not_checked)
    waived = {finding.id for finding, _ in pairs}
    findings = tuple(
        f for f in findings if not (is_change(f.rule) and f.cause) or f.cause in waived
    )
    report = Report(
        site.name, now, time.monotonic() - start, rack(view), findings, pairs,
        fail_on=Severity[args.fail_on.upper()], not_checked=not_checked,
        count_changes=args.count_changes, as_found=_as_found(view),
    )  # fmt: skip
    if args.history:
        unread = history.unread_machines(findings, sources, not_checked)
        report = _compare_with_history(report, args, unread)
    _show(args, report)
    if args.history:
        history.keep_run(args.history, json_form.render(report))
    notifications.send_news(args, report)
    return report


def _as_found(view: View) -> date | None:
    records = (one.facts.changes for one in view.machines)
    return max((one.as_found.date() for one in records if one and one.as_found), default=None)


def _accepted(args: Namespace) -> tuple[Acceptance, ...]:
    default = baseline.baseline_path(Path(args.inventory))
    file = args.baseline or (default if presence.exists(default) else None)
    return baseline.read(file) if file else ()


def _compare_with_history(report: Report, args: Namespace, unread: Collection[str]) -> Report:
    """The report, compared with the last run or with that of ``--since``."""
    last, warnings = history.last_run(args.history, report.site)
    earlier = last
    if args.since:
        earlier, warnings = history.run_at(args.history, report.site, args.since)
    for warning in warnings:
        print(f"history: {warning}", file=sys.stderr)
    return history.compare_with_run(report, last, earlier, unread)


def _show(args: Namespace, report: Report) -> None:
    on_stdout = False
    for form, render in RENDER.items():
        where = getattr(args, form)
        if where == "-":
            on_stdout = args.printed = True
            print_result(render(report) + "\n", sys.stdout)
        elif where:
            try:
                _write(form, where, report)
            except OSError as error:  # the findings are still of use
                print(f"drift: --{form} {where}: {error.strerror}", file=sys.stderr)
                args.unwritten = True
    console = Console(stderr=on_stdout)
    with console.capture() as drawn:
        terminal.show(report, console)
    print_result(drawn.get(), console.file)


def _write(form: str, file: str, report: Report) -> None:
    # node_exporter runs as another user; the file has only counts, no secrets
    mode = 0o644 if form == "prometheus" else 0o600
    target, content = Path(file), RENDER[form](report).encode()
    if target.is_char_device() or target.is_fifo():  # a rename would replace /dev/null
        target.write_bytes(content)
    else:
        history.write_file(target, content, mode)
    print(f"{form}: {file}", file=sys.stderr)
