"""An address with its mask is one value, not two entries without a comma."""

import pytest

from homelab.site.fault import Fault
from homelab.site.slips import explain_faults


@pytest.mark.parametrize(
    ("text", "is_split"),
    [("10.8.0.0 0.0.0.255", False), ("10.8.0.0 255.255.255.0", False), ("10.8.0.1 10.8.0.2", True)],
)
def test_only_whole_entries_are_split(text, is_split):
    fault = Fault("admin_cidrs[0]", text, "is no range", "write a range")
    (found,) = explain_faults([fault], f"admin_cidrs = ({text!r},)", "rack.py")
    assert (found.fix != fault.fix) == is_split
