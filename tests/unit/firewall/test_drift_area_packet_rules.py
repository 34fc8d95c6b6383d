"""Drift advises deleting a rule only if it knows that the rule is foreign."""

import pytest

from deploys.firewall.drift.packet_rules import NAT, findings
from facts.packet_rules import Chain, PacketRule, Ruleset
from facts.preflight.survey import Survey
from tests.unit.drift.drift_views import view


@pytest.mark.parametrize(
    ("table", "rule", "unanswered"),
    [
        (NAT, "ip saddr 10.9.0.0/16 masquerade", "layers"),
        (("ip", "nat"), "jump DOCKER_POSTROUTING", "survey"),
    ],
)
def test_a_missing_answer_makes_no_rule_foreign(table, rule, unanswered):
    def rules(**facts):
        read = Ruleset(chains=(Chain(*table, "postrouting", "accept", (PacketRule(rule, 4),)),))
        seen = view({"cp1": {"packet_rules": read, "layers": {}, "survey": Survey(), **facts}})
        return [finding.rule for finding in findings(seen, seen.machine("cp1"))]

    assert rules() == ["firewall.foreign-rule"]
    assert rules(**{unanswered: None}) == []
