"""The part of the toolkit without pyinfra: the site, artefacts, and the types of documents.

Nothing in this package imports pyinfra, so all of it can be tested without a machine.
"""

import sys

# pip checks this only when it installs, so `git pull` would end in a SyntaxError.
if sys.version_info < (3, 15):
    sys.exit(
        f"error: x99-homelab needs Python 3.15, but {sys.executable} is {sys.version.split()[0]}. "
        'See "Update the toolkit" in docs/operate/upgrade.md'
    )

from homelab import aliases  # noqa: F401  (modules import by their released names)
