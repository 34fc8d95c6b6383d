"""The findings of fast failover."""

from __future__ import annotations

from homelab.drift.rule import H, Kind, Rule

LAYERS = {
    "failover": Kind("nodes", H, "without this service, a dead node's pods keep getting requests")
}

RULES: dict[str, Rule] = {}
