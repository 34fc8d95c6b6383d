"""A planned network change does not go on while the node's pods are out of service."""

from unittest.mock import Mock, patch

import pytest

from deploys.failover.conditions import pods_serve_again
from deploys.networking import steps
from homelab.site import derived
from tests.unit.drill.drill_sites import site


class TurnError(Exception):
    """Ends the step when its turn begins."""


@pytest.mark.parametrize(
    ("name", "phase", "waits"),
    [("w1", "ours", True), ("w1", "bare", False), ("lb1", "ours", False)],
)
def test_the_health_check_of_a_running_node_waits_for_its_pods(name, phase, waits):
    declared = site(balancers=2)
    machine, run = derived.machine(declared, name), Mock(site=declared, layers={})
    run.phase.return_value = phase
    with (
        patch.object(steps, "is_balancer", return_value=False),
        patch.object(steps, "turn", side_effect=TurnError) as turn,
        pytest.raises(TurnError),
    ):
        steps.change_network(run, machine)
    assert (pods_serve_again(machine) in turn.call_args.args[3]) == waits
