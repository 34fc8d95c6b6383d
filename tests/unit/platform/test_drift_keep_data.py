"""Drift notices that a commit could delete data."""

import pytest

from facts.flux import Flux
from facts.platform import Platform
from homelab_tools.drift.compare import compare
from tests.unit.drift.drift_views import view


@pytest.mark.parametrize(("keeps_data", "found"), [(True, False), (None, False), (False, True)])
def test_a_policy_that_was_read_and_differs_is_a_finding(keeps_data, found):
    seen = view({"cp1": {"platform": Platform(keeps_data=keeps_data)}})
    assert ("platform.keep-data" in {finding.rule for finding in compare(seen)}) == found


@pytest.mark.parametrize(("keeps_data", "found"), [(True, False), (None, False), (False, True)])
def test_the_same_holds_for_flux(keeps_data, found):
    seen = view({"cp1": {"flux": Flux(keeps_data=keeps_data)}})
    assert ("platform.keep-data" in {finding.rule for finding in compare(seen)}) == found
