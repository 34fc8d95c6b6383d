"""Warn that a deploy points Argo CD or Flux at another source, as after a lost line."""

from __future__ import annotations

from collections.abc import Mapping

from pyinfra import logger

from homelab.documents import keep_data
from homelab.site.gitops import TITLES


def warn(tool: str, old: Mapping[str, str], new: Mapping[str, str]) -> None:
    """Log a warning if a value of ``old`` changes. The keys are fields of ``Platform``."""
    changes = [
        f"platform.{field} from {value!r} to {new[field]!r}"
        for field, value in old.items()
        if value != new[field]
    ]
    if changes:
        logger.warning(
            f"preflight: this changes {' and '.join(changes)}. {TITLES[tool]} then deletes all "
            f"that the new source does not have, except the data that {keep_data.NAME} protects"
        )
