"""The findings about changes that no other rule explains."""

from __future__ import annotations

from homelab.drift.rule import H, Kind, L, Rule

LAYERS = {"config-record": Kind("host", L, "drift needs it to find changes that have no rule")}

KEEP = "undo it on {machine}, or declare it in the inventory; to keep it as it is: {accept}"


def _change(what: str) -> Rule:
    return Rule("changes", L, f"{what} changed, but not by a deploy or an update", KEEP)


RULES = {
    "change.file": _change("a file"),
    "change.package": _change("a package"),
    "change.unit": _change("a service or timer"),
    "change.mount": _change("a mount"),
    "change.kernel": _change("a kernel parameter or module"),
    "change.network": _change("the network's state"),
    "change.left-out": Rule(
        "changes", L, "there is more than a report can check or list",
        "move what is no configuration elsewhere; to keep it as it is: {accept}",
    ),
    "access.sshd-password": Rule(
        "access", H, "sshd accepts passwords where it did not, and passwords can be guessed",
        "remove the line from /etc/ssh/sshd_config or sshd_config.d on {machine}, and reload ssh",
    ),
}  # fmt: skip
