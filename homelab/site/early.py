"""Check site files before pyinfra reads them as inventories, and print all faults.

pyinfra would print a traceback for a file that does not run. Its ``config.py`` calls this first.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Sequence

from homelab import versions
from homelab.site.fault import SiteError
from homelab.site.inventory import load_inventory
from homelab.site.text_file import TextFileError, read_text


def refuse_faulty_sites(argv: Sequence[str]) -> None:
    """Validate each site file among the arguments; SystemExit(2) with its faults on stderr."""
    for file in site_files(argv):
        try:
            version = load_inventory(file).kubernetes.version
        except SiteError as error:
            print_faults(error)
            raise SystemExit(2) from None
        if versions.OLDEST_MINOR <= versions.parse(version)[1] < versions.OLDEST_MAINTAINED:
            warning = versions.warn_if_untested(version, {})
            print(f"{file}: warning: {warning}", file=sys.stderr)
        # pyinfra reads only plain UTF-8, but looks into its cache first (util.py, exec_file).
        # It is not imported here, because that would patch a process that is not pyinfra's.
        cache = getattr(sys.modules.get("pyinfra_cli.util"), "PYTHON_CODES", {})
        cache[file] = compile(read_text(file), file, "exec", dont_inherit=True)


def site_files(argv: Sequence[str]) -> list[str]:
    """The arguments of a command line that name a site file."""
    return [argument for argument in argv[1:] if _is_site_file(argument)]


def print_faults(error: SiteError) -> None:
    """Print all faults to stderr, one per line, then their number."""
    count = len(error.faults)
    print(error, file=sys.stderr)
    if error.faults[0].field:
        number = "1 error" if count == 1 else f"{count} errors"
        print(f"{error.faults[0].file}: {number}; nothing was connected to", file=sys.stderr)


def _is_site_file(argument: str) -> bool:
    try:
        text = read_text(argument) if argument.endswith(".py") else ""
    except TextFileError:
        return True  # so that it is refused with its cause
    except OSError, ValueError:
        return False
    return re.search(r"^_site\b.*=", text, re.MULTILINE) is not None


# Released names, which programs of users may import.
refuse, tell = refuse_faulty_sites, print_faults
