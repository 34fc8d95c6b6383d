"""This subject has only the rules that every layer has."""

from __future__ import annotations

from homelab.drift.rule import Kind, M, Rule

LAYERS = {
    "host-settings": Kind(
        "host", M, "`Host` declares these sysctls, modules and files", "the file's own unit, if any"
    ),
    "host-mounts": Kind("host", M, "`Host` declares these disks and shares"),
}
RULES: dict[str, Rule] = {}
