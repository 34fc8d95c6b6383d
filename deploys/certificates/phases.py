"""The phases that keep certificates valid."""

from __future__ import annotations

from deploys.certificates import steps
from operations import targets
from operations.phase import Part, phase_of

install_timers = phase_of("Timers", Part(steps.install_timers, on=targets.control_planes))
renew_expired = phase_of("Expired certificates", Part(steps.renew_expired, on=targets.members))
