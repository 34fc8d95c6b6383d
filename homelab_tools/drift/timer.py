"""``--timer FOLDER``: write systemd units that run drift at the interval of ``--watch``.

They use the Python that runs this program, and the other options of the command line.
"""

from __future__ import annotations

import shlex
import stat
import sys
from argparse import Namespace
from pathlib import Path

from homelab import installation, own_files
from homelab.documents.drift_timer import STATE, Timer
from homelab.site import lock
from homelab.site.model import Site
from homelab_tools.drift import baseline
from homelab_tools.drift.history import write_file
from homelab_tools.drift.report import CLEAN, UNKNOWN

REPO = installation.PACKAGES
PYTHON = Path(sys.executable)
PREFIXES = (Path(sys.prefix), Path(sys.base_prefix), PYTHON.resolve().parents[1])


def write_units(args: Namespace, site: Site) -> int:
    """Write the units and print their paths. Returns the exit code."""
    try:
        for name, text in timer(args, site).documents.items():
            write_file(args.timer / name, text.encode(), 0o644)
            print(args.timer / name)
    except (ValueError, OSError) as error:
        print(f"drift: {error}", file=sys.stderr)
        return UNKNOWN
    if any(len(words) > 1 for words in args.commands):
        print("drift: all users can read the arguments of --notify in the service; if they have a "
              "secret, use --notify FILE or --webhook", file=sys.stderr)  # fmt: skip
    return CLEAN


def timer(args: Namespace, site: Site) -> Timer:
    """The service's command, and the files that it can read."""
    inventory = Path(args.inventory).resolve()
    accepted = args.baseline.resolve() if args.baseline else baseline.baseline_path(inventory)
    folder = _working_folder(inventory)
    seen = [REPO, folder, inventory, lock.beside(inventory), accepted, *PREFIXES]
    seen += [Path(program).absolute() for program, *_ in args.commands if "/" in program]
    if not args.reader:
        seen += own_files.needed(site, inventory)
    if site.artefacts.source == "bundle":  # the site is invalid if the bundle does not exist
        seen.append(bundle := Path(base := str(site.artefacts.base)).expanduser())
        if base.startswith("~"):
            problem = f"artefacts.base = {base!r}: the service has another home"
            raise ValueError(f"{inventory}: {problem}; write {str(bundle)!r}")
    return Timer(
        folder=folder,
        installed=not installation.IS_CLONE,
        python=PYTHON,
        words=(str(inventory), *_options(args, accepted)),
        seen=tuple(seen),
        key=args.key.resolve(),
        known_hosts=args.known_hosts.resolve(),
        notify=args.notify.resolve() if args.notify else None,
        every_s=args.watch,
        environment=bool(args.webhook),
    )


def _working_folder(inventory: Path) -> Path:
    """The base of the inventory's relative paths, if the service may see it: never a whole home."""
    here = Path.cwd()
    is_users = inventory.is_relative_to(here) and not Path.home().is_relative_to(here)
    is_open = here.stat().st_mode & stat.S_IXOTH
    return here if is_users and is_open and not installation.IS_CLONE else REPO


def _options(args: Namespace, accepted: Path) -> list[str]:
    words = [*("--history", str(STATE)), *("--fail-on", args.fail_on)]
    if args.count_changes:
        words.append("--count-changes")
    if args.reader:
        words.append("--reader")
    if args.baseline:
        words += ["--baseline", str(accepted)]
    for program, *rest in args.commands:
        found = str(Path(program).absolute()) if "/" in program else program
        words += ["--notify", shlex.join((found, *rest))]
    for variable in args.webhook:
        words += ["--webhook", variable]
    return words
