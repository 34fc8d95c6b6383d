"""The balancers' phase."""

from __future__ import annotations

from deploys.balancer import steps
from operations import targets
from operations.phase import Part, phase_of

install = phase_of("Balancers", Part(steps.apply_balancer, on=targets.balancers))
# Apart from ``install``, so that other steps use the time in which keepalived elects.
verify = phase_of("Checks", Part(steps.verify_balancer, on=targets.balancers))
