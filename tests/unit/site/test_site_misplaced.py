"""A key in the wrong object is sent to its own, and not taken for a similar one."""

import pytest

from homelab.site.model import Kubernetes, Network
from homelab.site.rules.meant import find_owner, name_values


@pytest.mark.parametrize(
    ("wrong", "key", "value", "right"),
    [(Kubernetes, "old_cni", "calico", "Network"), (Network, "cni", "calico", "Kubernetes")],
)
def test_a_key_of_another_object(wrong, key, value, right):
    record = wrong(**{key: value, "qqq": 1, "zzz": 1})
    assert all(key not in one.keys for one in name_values(record, wrong).values())
    assert find_owner(key, record, wrong) == f"write it in {right}(…)"
