"""Chapter 8: "Change a name, address or role" of docs/operate/nodes.md."""

import pytest

from tests.e2e.support import etcd, sites
from tests.e2e.support.cluster import Cluster
from tests.e2e.support.drift import converge
from tests.e2e.support.health import wait_until_healthy
from tests.e2e.support.pyinfra import RESET, Running
from tests.e2e.support.rig import INVENTORY

pytestmark = [pytest.mark.usefixtures("healthy"), pytest.mark.long]


def remove(rig, inventory, *names):
    for name in names:
        words = (RESET, "-y", "--data", f"machine={name}")
        left = Running(rig, f"reset-{name}", *words, inventory=inventory).wait()
        assert left.returncode == 0, left.output[-3000:]


def test_a_control_plane_and_a_renamed_worker_swap_their_roles_and_back(rig):
    roles = {machine.name: {"roles": machine.roles} for machine in rig.site.machines}
    change = sites.machines(rig, cp3=roles["w2"], w2={**roles["cp3"], "name": "cp4"})
    swapped = sites.changed(rig, "swapped", change)

    remove(rig, INVENTORY, "cp3", "w2")
    converge(rig, "swap", inventory=str(swapped))
    assert {member.name for member in etcd.members(rig, "cp1")} == {"cp1", "cp2", "cp4"}
    with Cluster(rig) as cluster:
        assert {*cluster.nodes()} == {"cp1", "cp2", "cp3", "cp4", "w1"}
    # The demoted machine must neither take the VIP nor keep the cluster's keys.
    assert rig.root("cp3", "pgrep -lx 'keepalived|haproxy|etcd' || true") == ""
    assert rig.root("cp3", "find /etc/kubernetes -name '*.key' -o -name admin.conf") == ""

    remove(rig, swapped, "cp4", "cp3")
    converge(rig, "swap-back")
    wait_until_healthy(rig)
