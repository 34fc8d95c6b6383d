"""The findings of the service that learns of a removal."""

from __future__ import annotations

from homelab.drift.rule import Kind, M, Rule

LAYERS = {"removal": Kind("nodes", M, "without this service, a removed machine can take the VIP")}

RULES: dict[str, Rule] = {}
