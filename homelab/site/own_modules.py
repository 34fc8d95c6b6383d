"""Let Python import the owner's modules beside an inventory."""

from __future__ import annotations

import sys
from importlib import import_module
from pathlib import Path

PACKAGES = ("deploys", "facts", "operations")  # the owner's folders of these names extend ours


def extend_packages(folder: Path) -> None:
    """Let Python find the owner's modules, after the toolkit's and the installed ones."""
    places = {folder / name: vars(import_module(name))["__path__"] for name in PACKAGES}
    for place, searched in (places | {folder: sys.path}).items():
        if str(place) not in searched:
            searched.append(str(place))
