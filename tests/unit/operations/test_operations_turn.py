"""What a turn passes to the guard. Plans show only the names of its steps."""

from types import SimpleNamespace
from unittest.mock import Mock

from homelab.site import derived
from operations import conditions, turn
from operations.condition import Condition
from tests.unit.documents.document_sites import lab


def test_a_machine_that_keeps_the_vip_gets_clients_after_its_restart(monkeypatch):
    guard, site = Mock(), lab()
    monkeypatch.setattr(turn, "guard", guard)
    monkeypatch.setattr(turn, "gate", Mock())
    run = SimpleNamespace(site=site, phase=lambda machine: "ours", turns={}, joining=[])
    own = Condition("the caller's", "true", ":")
    with turn.turn(run, derived.control_planes(site)[0], "Upgrade", [own], keep_vip=True):
        assert guard.give_leadership_away.call_args.kwargs["keep_vip"] is True
        guard.take_clients.assert_not_called()
    restarted = guard.take_clients.call_args.kwargs["restarted"]
    assert restarted == [own, *conditions.static_pods_current()]
