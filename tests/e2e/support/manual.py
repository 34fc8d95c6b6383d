"""The manual's commands, for the tests that follow it."""

import re

from homelab_tools.lab.paths import REPO


def commands(page, heading):
    """Each block of shell in one section, as a script that stops at its first failure."""
    section = (REPO / "docs" / page).read_text().split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return [f"set -e\n{block}" for block in re.findall("```sh\n(.*?)```", section, re.S)]
