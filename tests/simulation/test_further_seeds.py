"""Seeds beyond those of the unit tests, for the release. `./nox -s simulation` replays one."""

import pytest

from tests.simulation import seeds as fencing
from tests.simulation.__main__ import counted
from tests.simulation.failover import seeds as failover

SEEDS = range(1000, 1500)


@pytest.mark.parametrize(("service", "acts"), [(fencing, "taints"), (failover, "pods taken out")],
                         ids=["fencing", "failover"])  # fmt: skip
def test_the_service_acts_and_does_no_harm(service, acts):
    """A run raises HarmError, with its seed and its timeline, when a property is violated."""
    runs_with_action = sum(bool(counted(service.run(seed))[acts]) for seed in SEEDS)
    assert runs_with_action > len(SEEDS) / 10
