"""The findings of fencing."""

from __future__ import annotations

from homelab.drift.rule import H, Kind, Rule

LAYERS = {"fencing": Kind("nodes", H, "without this service, no dead node is fenced automatically")}

RULES = {
    "node.fenced": Rule("nodes", H, "this node is out of service, and runs no applications",
                        "start or restart it; if the taint stays, see docs/operate/fencing.md"),
}  # fmt: skip
