"""Packet rules that neither the deploy nor a component of the cluster has made."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import TYPE_CHECKING

from deploys.runtime.documents.cni_bridge import masquerade_rule, untranslated_rule
from facts.view import Observed, View
from homelab.drift.finding import Finding, digest
from homelab.site import derived

if TYPE_CHECKING:
    from facts.packet_rules import Chain, PacketRule

FIREWALL, NAT = ("inet", "homelab"), ("ip", "homelab-nat")  # the firewall's layer checks its table
# The host ports of pods: containernetworking/plugins, portmap; cri-o, internal/hostport.
TABLES = ("cni_hostport", "crio-hostports")
# Many programs share the tables of iptables. The components keep their rules in chains with these
# names, and add only jumps to the built-in chains.
SHARED = ("filter", "mangle", "nat", "raw", "security")
CHAINS = ("KUBE-", "CILIUM_", "OLD_CILIUM_", "CNI-", "CRIO-")
# Calico also ends FORWARD with two rules for its mark: felix/rules/static.go. Newer versions of nft
# show their comments.
CALICO = re.compile(
    r'(xt match "?comment"? )*(meta mark & 0x0*10000 == 0x0*10000 counter accept'
    r'|counter (meta mark set mark or 0x10000|xt target "?MARK"?))( comment "[^"]*")*'
)
# Docker makes these inside of a container, for its name server.
IN_CONTAINERS = ("DOCKER_OUTPUT", "DOCKER_POSTROUTING")


def findings(view: View, observed: Observed) -> Iterator[Finding]:
    """A finding for each rule in a table that the cluster uses, and one for each other table.

    An empty table, such as that of Debian's /etc/nftables.conf, has no effect.
    """
    read = observed.facts.packet_rules
    tables: dict[str, list[str]] = {}
    for chain in (read.chains or ()) if read else ():
        table = (chain.family, chain.table)
        if table == FIREWALL or chain.table in TABLES:
            continue
        if table == ("arp", "calico-arp") and derived.has_calico(view.site):
            continue
        if table == NAT or (chain.family.startswith("ip") and chain.table in SHARED):
            yield from _shared(view, observed, chain)
            continue
        policy = [] if chain.policy == "accept" else [f"policy {chain.policy}"]
        for text in (*policy, *(rule.text for rule in chain.rules)):
            tables.setdefault(" ".join(table), []).append(f"{chain.name}: {text}")
    for name, (first, *more) in tables.items():
        actual = f"{first}; and {len(more)} more" if more else first
        # With the digest, accepting a table does not accept a later rule in these chains.
        subject = f"{name} {digest(' '.join((first, *more)))}"
        yield Finding(
            "firewall.foreign-table", observed.name, subject, "no such table", actual, "undeclared"
        )


def _shared(view: View, observed: Observed, chain: Chain) -> Iterator[Finding]:
    place, legacy = f"{chain.family} {chain.table} {chain.name}", chain.family.endswith("legacy")
    if chain.policy != "accept":
        name = "firewall.legacy-policy" if legacy else "firewall.foreign-policy"
        yield Finding(name, observed.name, place, "accept", chain.policy, "undeclared")
    for rule in chain.rules:
        if not _is_declared(view, observed, chain, rule):
            yield Finding(
                "firewall.legacy-rule" if legacy else "firewall.foreign-rule", observed.name,
                f"{place} {digest(rule.text)}",  # the handle changes with a reboot
                "no such rule", rule.text if legacy else f"{rule.text} # handle {rule.handle}",
                "undeclared",
            )  # fmt: skip


def _is_declared(view: View, observed: Observed, chain: Chain, rule: PacketRule) -> bool:
    if (chain.family, chain.table) == NAT:
        declared = (untranslated_rule(view.site), masquerade_rule(view.site))
        return rule.text in declared or _is_pending(observed)
    if derived.has_calico(view.site) and (
        rule.target.startswith("cali-") or (chain.name == "FORWARD" and CALICO.fullmatch(rule.text))
    ):
        return True
    survey = observed.facts.survey
    maybe_container = survey is None or survey.is_container
    return rule.target.startswith(CHAINS) or (maybe_container and rule.target in IN_CONTAINERS)


def _is_pending(observed: Observed) -> bool:
    """Whether the NAT table may be that of an earlier declaration, which its layer reports."""
    if observed.facts.layers is None:
        return True
    state = observed.facts.layers.get("cni-bridge")
    return state is not None and all(layer.digest != state.applied for layer in observed.layers)
